//! The fault `tail-latency`, and a custom fault of the same name.

use std::collections::BTreeMap;
use std::time::Duration;

use glomer_runtime::Rng;
use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Delivery, Latency, Turn, ms, secs};
use glomer_test::Test;
use glomer_test::edn::Edn;
use glomer_test::faults::plan::Plan;
use glomer_test::faults::schedule::Schedule;
use glomer_test::faults::{self, Effect, Fault, LinkKind, Strike, TailLatency};
use serde_json::Value;

use super::{echoes, failure, per_run};

/// For two seconds, sends the time to its peers, and writes to a service.
#[derive(Default)]
struct Timing {
    sent: usize,
    /// The time at which each message of a peer was sent, and its latency.
    received: BTreeMap<String, Vec<(Duration, Duration)>>,
    round_trips: Vec<Duration>,
}

#[every("10ms")]
fn probe(node: &mut Timing, cx: &Context) {
    if cx.now() > secs(2) {
        return;
    }
    node.sent += 1;
    for peer in cx.peers() {
        cx.send(peer, Timed { sent: cx.now() });
    }
    cx.send(cx.node_id(), TimeService {});
}

#[handler("timed")]
fn timed(node: &mut Timing, cx: &Context, sent: Duration) {
    let link = node.received.entry(cx.sender().to_owned()).or_default();
    link.push((sent, cx.now() - sent));
}

#[handler("time_service")]
async fn time_service(node: &Shared<Timing>, cx: &Context) {
    let start = cx.now();
    cx.lin_kv().write("key", 1).await.unwrap();
    node.with(|node| node.round_trips.push(cx.now() - start));
}

#[handler("echo", reply = "echo")]
fn echo(_: &Timing, echo: Value) -> Value {
    echo
}

fn lasting() -> Test {
    let test = echoes().seeds([1]).recovery_time(secs(1));
    test.latency(Latency::constant(ms(1)))
        .nemesis_interval(secs(1_000))
}

/// Checks that about this share of the times is long, and that none exceeds `max`.
fn assert_tail(times: &[Duration], share: f64, max: Duration) {
    let late = times.iter().filter(|time| **time > ms(30)).count();
    let found = late as f64 / times.len() as f64;
    assert!((share / 4.0..share * 2.0).contains(&found), "{found}");
    assert!(times.iter().all(|time| *time < max), "{times:?}");
}

#[test]
fn a_few_messages_of_nodes_and_services_are_late_and_none_is_lost() {
    for delivery in [Delivery::OnTime, Delivery::InTurn] {
        let test = lasting().nemesis(TailLatency).delivery(delivery);
        let test = test.eventually(|nodes: &BTreeMap<&str, &Timing>| {
            for node in nodes.values() {
                assert_eq!(node.round_trips.len(), node.sent);
                assert_tail(&node.round_trips, 0.1, ms(630));
                for (peer, link) in &node.received {
                    assert_eq!(link.len(), nodes[peer.as_str()].sent);
                    assert!(!link.is_sorted(), "no message was overtaken");
                    let latencies: Vec<_> = link.iter().map(|(_, latency)| *latency).collect();
                    assert_tail(&latencies, 0.05, ms(315));
                }
            }
        });
        let tests = test.run::<Timing>();
        assert!(!tests.evidence().contains("no effect"), "{tests}");
        tests.assert_valid();
    }
}

#[test]
fn a_connection_keeps_its_order_behind_a_late_message() {
    for delivery in [Delivery::OnTime, Delivery::InTurn] {
        let test = lasting().nemesis(TailLatency).delivery(delivery);
        let test = test.eventually(|nodes: &BTreeMap<&str, &Timing>| {
            for link in nodes.values().flat_map(|node| node.received.values()) {
                assert!(link.is_sorted());
                assert!(link.iter().any(|(_, latency)| *latency > ms(100)));
            }
        });
        test.links(LinkKind::Ordered).run::<Timing>().assert_valid();
    }
}

#[test]
fn a_schedule_replays_the_fault_and_no_set_has_it() {
    let prompt = lasting().always(|_: &mut (), turn: &Turn<'_, Timing>| {
        let last = turn.state.round_trips.last();
        assert!(last.is_none_or(|time| *time < ms(100)), "a reply was late");
    });
    let tests = prompt.clone().nemesis(TailLatency).run::<Timing>();
    let json = tests.smallest().unwrap().schedule.to_json().unwrap();
    assert!(json.contains(r#"{"tail-latency":["#), "{json}");

    // The failure lists the late request or reply, with the time that it took.
    let text = failure(tests);
    let late = text.lines().filter(|line| line.contains("lin-kv"));
    let mut flights = late.filter_map(|line| line.split_once(" takes ")?.1.split_once(" s"));
    assert!(
        flights.any(|(flight, _)| flight.parse::<f64>().unwrap() > 0.09),
        "{text}"
    );

    let replay = |json: &str| {
        let schedule = Schedule::from_json(json).unwrap();
        let test = prompt.clone().seeds([schedule.seed]).schedule(schedule);
        let tests = test.shrink(secs(0)).run::<Timing>();
        tests
            .refused()
            .is_some_and(|run| run.run.violation.is_some())
    };
    assert!(replay(&json));
    assert!(!replay(&json.replace("[0.05,0.3]", "[0.05,0.03]")));
    for wrong in ["[1.5,0.3]", "[0.05,-1]", "0.05"] {
        assert!(Schedule::from_json(&json.replace("[0.05,0.3]", wrong)).is_err());
    }
    assert!(faults::all().named("tail-latency").is_none());
}

/// A custom fault with the name of a built-in one. It leaves its effect on purpose.
#[derive(Debug)]
struct Namesake;

impl Fault for Namesake {
    fn name(&self) -> &str {
        "slow"
    }

    fn about(&self) -> &str {
        "the network gets slow, and stays so"
    }

    fn begin(&self, _: &Plan, _: &Rng) -> Strike {
        Strike {
            value: Edn::Nil,
            effects: vec![Effect::Slow(50.0)],
            done: None,
        }
    }

    fn end(&self, _: &Plan) -> Strike {
        Strike::network_healed([])
    }
}

#[test]
fn a_custom_fault_of_the_same_name_stays_custom() {
    let test = lasting().nemesis(Namesake).nemesis_interval(ms(300));
    let stays_slow = test.eventually(|nodes: &BTreeMap<&str, &Timing>| {
        let latencies = nodes["n0"].received["n1"].iter().skip(5);
        assert!(latencies.into_iter().all(|(_, latency)| *latency >= ms(50)));
    });
    let schedules = per_run::<Timing, _>(stays_slow.clone(), |tested| tested.run.schedule.clone());
    let json = schedules[0].to_json().unwrap();
    let replay = stays_slow.schedule(Schedule::from_json(&json).unwrap());
    replay.run::<Timing>().assert_valid();

    // The stored command cannot name the fault, so the advice is to copy the test.
    let advice = |test: Test| {
        let test = test.always(|_: &mut (), turn: &Turn<'_, Timing>| {
            assert!(turn.state.round_trips.iter().all(|time| *time < ms(50)));
        });
        failure(test.run::<Timing>())
    };
    let custom = advice(lasting().nemesis(Namesake));
    assert!(!custom.contains("`nemesis`"), "{custom}");
    let built_in = advice(lasting().nemesis(TailLatency));
    assert!(built_in.contains("`nemesis`"), "{built_in}");
}
