//! A kill may land inside a turn, and the node then loses the messages that it had not sent yet.

use std::collections::BTreeSet;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::faults::schedule::Schedule;
use glomer_test::faults::{Effect, Kill};
use glomer_test::workloads::GSet;
use glomer_test::{NemesisTiming, Test, Tests};
use serde_json::json;

use super::{failure, per_run};

/// Stores an element, and sends it to each peer once.
#[derive(Debug, Default)]
struct Relay(BTreeSet<u64>);

#[handler("init")]
fn init(node: &mut Relay, cx: &Context) -> Result<(), Error> {
    node.0 = cx.disk().load("elements")?.unwrap_or_default();
    Ok(())
}

#[handler("add")]
fn add(node: &mut Relay, cx: &Context, element: u64) {
    node.0.insert(element);
    cx.disk().put("elements", &node.0);
    for peer in cx.peers() {
        cx.send(peer, Pass { element });
    }
}

#[handler("pass")]
fn pass(node: &mut Relay, cx: &Context, element: u64) {
    node.0.insert(element);
    cx.disk().put("elements", &node.0);
}

#[handler("read", reply = "value")]
fn read(node: &Relay) -> &BTreeSet<u64> {
    &node.0
}

fn replay(steps: u64) -> Tests {
    with_kill("n0", &format!(":after-steps {steps}")).run::<Relay>()
}

fn with_kill(victim: &str, details: &str) -> Test {
    let schedule = json!({
        "version": 7, "workload": "g-set", "seed": 0, "nodes": ["n0", "n1", "n2"], "concurrency": 3, "time-limit": 3,
        "operations": [{"thread": 0, "at": 1.1, "f": "add", "value": "7"}],
        "faults": [{
            "fault": "kill", "value": format!("#glomer/crash {{{details}}}"),
            "begin": 1, "end": 2, "effects": [{"kill": victim}],
        }],
    });
    let schedule = Schedule::from_json(&schedule.to_string()).unwrap();
    Test::new(GSet::default()).schedule(schedule)
}

#[test]
fn the_rest_of_the_turn_is_lost() {
    let text = failure(replay(1));
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(
        text.contains(
            "n0 was killed right after its pass to n1; its pass to n2, add_ok to c6 never left"
        ),
        "{text}"
    );
    replay(2).assert_valid();
    // The node takes only three steps, so this kill lands between turns.
    replay(4).assert_valid();
}

#[test]
fn some_kills_of_a_search_wait_for_steps() {
    let test = Test::new(GSet::default())
        .nodes(1)
        .nemesis(Kill)
        .disk_latency(Latency::default());
    let counts = per_run::<Relay, _>(test.time_limit(secs(10)).seeds(0..10), |tested| {
        let kills = tested.run.schedule.faults.iter();
        let waits = |effect: &Effect| matches!(effect, Effect::AfterSteps { .. });
        Vec::from_iter(kills.map(|kill| kill.effects.iter().any(waits)))
    });
    let waits = counts.concat();
    let waiting = waits.iter().filter(|waits| **waits).count();
    assert!(
        (waits.len() / 5..waits.len() / 2).contains(&waiting),
        "{waiting} of {}",
        waits.len()
    );
}

#[test]
fn a_kill_can_wait_for_a_received_message() {
    let landing_ms = |kind: &str| {
        let test = with_kill("n1", &format!(":from-step [:receive {kind:?}]"));
        let test = test.disk_latency(Latency::default()).turn_latency(ms(0));
        per_run::<Relay, _>(test, |tested| {
            tested.run.journal.faults()[0].start / 1_000_000
        })
    };
    assert_eq!(landing_ms("pass"), [1_100]);
    assert_eq!(landing_ms("other"), [2_000]);
}

/// All nodes send many pings. n2 also sends a rare message.
#[derive(Default)]
struct Chatter;

#[handlers]
impl Chatter {
    #[handler("echo", reply = "echo")]
    fn echo(&self, echo: String) -> String {
        echo
    }

    #[every("10ms")]
    fn send_ping(&self, cx: &Context) {
        cx.send("n0", Ping {});
    }

    #[every("400ms")]
    fn send_rare(&self, cx: &Context) {
        if cx.node_id() == "n2" {
            cx.send("n0", Rare {});
        }
    }

    #[handler("ping")]
    fn ping(&self) {}

    #[handler("rare")]
    fn rare(&self) {}
}

#[test]
fn kills_prefer_a_rare_message_and_move_to_its_sender() {
    let test = Test::new(glomer_test::workloads::Echo)
        .nemesis(Kill)
        .nemesis_timing(NemesisTiming::Rounds);
    let test = test
        .latency(Latency::constant(ms(1)))
        .time_limit(secs(20))
        .seeds(0..30);
    let faults = per_run::<Chatter, _>(test, |tested| tested.run.schedule.faults.clone()).concat();
    let victims = |step: &str| {
        let kills = faults
            .iter()
            .filter(|kill| format!("{:?}", kill.effects).contains(step));
        Vec::from_iter(kills.map(|kill| &kill.effects))
    };
    let rare = victims(r#"Send, object: "rare" "#);
    assert!(
        rare.len() > 3 * victims(r#"Send, object: "ping" "#).len(),
        "{rare:?}"
    );
    let of_sender = rare.iter().filter(|effects| effects[0] == Effect::Kill(2));
    assert!(2 * of_sender.count() > rare.len(), "{rare:?}");
}
