//! Nodes that stop serving, or never pass a write on.

use std::collections::{BTreeMap, BTreeSet};
use std::future::pending;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::{Test, workloads};
use serde_json::{Value, json};

use super::{Failure, replay};

fn probing(test: Test, workload: &str, operations: Value) -> Test {
    let test = replay(test, workload, operations, json!([])).require_progress();
    test.latency(Latency::constant(ms(10))).turn_latency(ms(0))
}

/// Asks n0 for permission, after a second of refusals.
#[derive(Debug, Default)]
struct Asking {
    forgets_client: bool,
    ignores_permits: bool,
}

#[handler("echo", reply = "echo")]
async fn echo(node: &Shared<Asking>, cx: &Context, echo: Value) -> Result<Value, Error> {
    if cx.now() < secs(1) {
        return Err(Error::temporarily_unavailable("no leader yet"));
    }
    cx.sleep(ms(300)).await;
    cx.rpc("n0", Permit {}).await?;
    if node.read(|node| node.forgets_client) {
        pending::<()>().await;
    }
    Ok(echo)
}

#[handler("permit")]
async fn permit(node: &Shared<Asking>) {
    if node.read(|node| node.ignores_permits) {
        pending::<()>().await;
    }
}

#[every("200ms")]
fn distract(_: &Asking, cx: &Context) {
    cx.send("n0", Noise {});
}

#[handler("noise")]
fn noise(_: &Asking) {}

fn echoes(times: &[f64]) -> Test {
    let echo = |at: &f64| json!({"thread": 1, "at": at, "f": "echo", "value": "\"a\""});
    probing(
        Test::new(workloads::Echo),
        "echo",
        times.iter().map(echo).collect(),
    )
}

#[test]
fn the_first_request_that_ended_as_the_probes_did_is_followed() {
    let tests = echoes(&[0.5, 2.0]).run_with(|init| Asking {
        forgets_client: init.node_id == "n1",
        ..Asking::default()
    });
    let said = [
        "n1 is stuck",
        "the `echo` of 2.000 s",
        "The last event that it caused",
        "permit_ok #",
        "from n0 to n1 arrived at 2.320 s",
    ];
    Failure::new(tests).assert_shows(&[], &said);
}

#[test]
fn a_missing_reply_is_named_with_the_end_of_the_wait() {
    let tests = echoes(&[2.0]).run_with(|_| Asking {
        ignores_permits: true,
        ..Asking::default()
    });
    Failure::new(tests).assert_shows(&[], &["the permit #", "It had no reply by 3.300 s."]);
}

#[test]
fn a_failed_failover_names_the_message_of_the_request_and_no_heartbeat() {
    let said = ["cannot do without n0", "the permit #", "to n0 was dropped"];
    Failure::new(echoes(&[2.0]).require_failover().run::<Asking>()).assert_shows(&[], &said);
}

/// Sends values to n0, which never relays them.
#[derive(Debug, Default)]
struct Spoke(BTreeSet<u64>);

#[handler("add")]
fn add(node: &mut Spoke, cx: &Context, element: u64) {
    node.0.insert(element);
    for peer in cx
        .peers()
        .filter(|peer| [cx.node_id(), peer].contains(&"n0"))
    {
        cx.send(peer, Push { element });
    }
}

#[handler("push")]
fn push(node: &mut Spoke, element: u64) {
    node.0.insert(element);
}

#[handler("read", reply = "value")]
fn read(node: &Spoke) -> BTreeSet<u64> {
    node.0.clone()
}

#[test]
fn a_write_that_never_shows_is_explained_like_a_lost_value() {
    let add = json!([{"thread": 0, "at": 0, "f": "add", "value": "0"}]);
    let tests = probing(Test::new(workloads::GSet::default()), "g-set", add).run::<Spoke>();
    let said = [
        "still missing a write",
        "n2 acknowledged that write",
        "n0 got it; no message to n1 shows it in plain form.",
    ];
    Failure::new(tests).assert_shows(&[" push element="], &said);
}

/// Logs whose third commit hangs, and all from the tenth on.
#[derive(Debug, Default)]
struct Logs {
    logs: BTreeMap<String, Vec<(usize, u64)>>,
    committed: BTreeMap<String, usize>,
    commits: usize,
}

#[handler("send", reply = "offset", message = Append)]
fn send(node: &mut Logs, key: String, msg: u64) -> usize {
    let log = node.logs.entry(key).or_default();
    log.push((log.len(), msg));
    log.len() - 1
}

#[handler("poll", reply = "msgs")]
fn poll(node: &Logs, offsets: BTreeMap<String, usize>) -> BTreeMap<String, Vec<(usize, u64)>> {
    let rest = |(key, from): (String, usize)| {
        Some((key.clone(), node.logs.get(&key)?.get(from..)?.to_vec()))
    };
    offsets.into_iter().filter_map(rest).collect()
}

#[handler("commit_offsets")]
async fn commit_offsets(node: &Shared<Logs>, offsets: BTreeMap<String, usize>) {
    node.with(|node| node.commits += 1);
    if matches!(node.read(|node| node.commits), 3 | 10..) {
        pending::<()>().await;
    }
    node.with(|node| node.committed.extend(offsets));
}

#[handler("list_committed_offsets", reply = "offsets")]
fn list_committed_offsets(node: &Logs) -> BTreeMap<String, usize> {
    node.committed.clone()
}

#[test]
fn a_hanging_request_has_the_type_and_the_time_of_its_message() {
    let test = Test::new(workloads::Kafka::default())
        .nodes(1)
        .concurrency(1)
        .rate(20.0)
        .time_limit(secs(15));
    let tests = test
        .seeds([1])
        .shrink(ms(0))
        .require_progress()
        .run::<Logs>();
    let journal = &tests.refused().unwrap().run.journal;
    let events = journal.events();
    let served = events
        .iter()
        .rposition(|event| event.body.contains("commit_offsets_ok"));
    let later = events[served.unwrap()..].iter();
    let hanging: Vec<String> = later
        .filter(|event| event.body.contains(r#""commit_offsets""#))
        .map(|event| {
            format!(
                "was the `commit_offsets` of {:.3} s",
                event.time as f64 / 1e9
            )
        })
        .collect();
    let failure = Failure::new(tests);
    let first = hanging.iter().find(|words| failure.0.contains(*words));
    let first = first.expect(&failure.0);
    failure.assert_shows(&[], &[first, "sent no message", "The `commit_offsets` of"]);
}

mod beating {
    use glomer_runtime::prelude::*;

    /// Ignores all requests, and sends a heartbeat every 10 ms.
    #[derive(Debug, Default)]
    pub(super) struct State;

    #[every("10ms")]
    fn tick(_: &State, cx: &Context) {
        cx.peers().for_each(|peer| cx.send(peer, Beat {}));
    }

    #[handler("beat")]
    fn beat(_: &State) {}

    #[handler("generate", reply = "id")]
    async fn generate(_: &Shared<State>, cx: &Context) -> u64 {
        if cx.now().as_secs() >= 1 {
            std::future::pending::<()>().await;
        }
        cx.rng().next_u64()
    }
}

#[test]
fn a_search_does_not_take_a_heartbeat_for_the_effect_of_a_request() {
    let test = Test::new(workloads::UniqueIds)
        .nodes(2)
        .rate(20.0)
        .time_limit(secs(2));
    let tests = test.seeds(0..2).run::<beating::State>();
    let stuck = tests
        .refused()
        .unwrap()
        .reasons()
        .next()
        .unwrap()
        .to_string();
    assert!(stuck.contains("stuck"), "{stuck}");
    assert!(!stuck.contains("beat #"), "{stuck}");
}
