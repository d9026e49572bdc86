//! Links that hold messages, copy them, or keep their order.

use std::collections::BTreeMap;
use std::time::Duration;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, Program, Turn, ms, secs};
use glomer_test::Test;
use glomer_test::faults::schedule::Schedule;
use glomer_test::faults::{
    Aimed, Hold, Kill, LateCopy, LinkKind, Loss, OneMessage, OneWayPartition, Partition,
};
use serde_json::Value;

use super::{echoes, failure};

/// Sends numbered messages to its peers for five seconds.
#[derive(Default)]
struct Counting {
    sent: u64,
    /// The numbers from each peer, in the order of their arrival.
    received: BTreeMap<String, Vec<u64>>,
    /// The longest time that a message took, unless a node has restarted.
    slowest: Duration,
    /// For each peer: how many of its numbers had arrived before each new connection.
    connections: BTreeMap<String, Vec<usize>>,
}

#[every("100ms")]
fn send_next(node: &mut Counting, cx: &Context) {
    if cx.now() < secs(5) {
        node.sent += 1;
        for peer in cx.peers() {
            cx.send(
                peer,
                Count {
                    number: node.sent,
                    at: cx.now(),
                },
            );
        }
    }
}

#[handler("count")]
fn count(node: &mut Counting, cx: &Context, number: u64, at: Duration) {
    node.slowest = node.slowest.max(cx.now().saturating_sub(at));
    node.received
        .entry(cx.sender().to_owned())
        .or_default()
        .push(number);
}

#[handler("reconnected")]
fn reconnected(node: &mut Counting, cx: &Context) {
    let received = node.received.get(cx.sender()).map_or(0, Vec::len);
    node.connections
        .entry(cx.sender().to_owned())
        .or_default()
        .push(received);
}

#[handler("echo", reply = "echo")]
fn echo(_: &Counting, echo: Value) -> Value {
    echo
}

fn counting() -> Test {
    let test = echoes()
        .seeds(0..3)
        .time_limit(secs(5))
        .recovery_time(secs(2));
    test.latency(Latency::constant(ms(10)))
}

fn is_late(_: &mut (), turn: &Turn<'_, Counting>) {
    turn.sometimes("a message took a second", turn.state.slowest > secs(1));
}

/// Checks that each node has received each number of its peers, as often as `times` allows.
fn assert_received(states: &BTreeMap<&str, &Counting>, times: &[usize]) {
    for node in states.values() {
        assert_eq!(node.received.len(), 2);
        for (peer, numbers) in &node.received {
            for sent in 1..=states[peer.as_str()].sent {
                let arrivals = numbers.iter().filter(|number| **number == sent).count();
                assert!(
                    times.contains(&arrivals),
                    "{sent} of {peer} arrived {arrivals} times"
                );
            }
        }
    }
}

#[test]
fn held_messages_arrive_late_and_once() {
    let test = counting()
        .nemesis_interval(secs(2))
        .nemesis(Hold)
        .always(is_late);
    let tests = test
        .eventually(|states| assert_received(states, &[1]))
        .run::<Counting>();
    assert_eq!(tests.warnings(), [""; 0]);
    tests.assert_valid();
}

#[test]
fn a_late_copy_follows_its_message() {
    let test = counting()
        .nemesis_interval(secs(2))
        .nemesis(LateCopy)
        .always(is_late);
    let tests = test
        .eventually(|states| assert_received(states, &[1, 2]))
        .run::<Counting>();
    assert_eq!(tests.warnings(), [""; 0]);
    tests.assert_valid();
}

#[test]
fn a_schedule_replays_holds_and_late_copies() {
    let prompt = counting().always(|_: &mut (), turn: &Turn<'_, Counting>| {
        assert!(turn.state.slowest < secs(1), "a message was late");
    });
    for test in [
        prompt.clone().nemesis_interval(secs(2)).nemesis(Hold),
        prompt.clone().nemesis_interval(secs(2)).nemesis(LateCopy),
        prompt
            .clone()
            .nemesis_interval(secs(2))
            .nemesis(Aimed::hold("node", |_: &Counting| true)),
    ] {
        let tests = test.clone().run::<Counting>();
        let json = tests.smallest().unwrap().schedule.to_json().unwrap();
        let smallest = Schedule::from_json(&json).unwrap();
        assert_eq!(smallest.size(), "0 operations, 1 fault");
        let replay = test.seeds([smallest.seed]).schedule(smallest);
        assert!(
            replay
                .shrink(secs(0))
                .run::<Counting>()
                .refused()
                .unwrap()
                .run
                .violation
                .is_some()
        );
    }
}

#[test]
fn a_hold_without_messages_is_named_in_the_evidence() {
    let test = counting()
        .nodes(1)
        .nemesis_interval(secs(2))
        .nemesis((Hold, LateCopy));
    let evidence = test.run::<Counting>().evidence();
    let expected = "so `hold` and `late-copy` had no effect";
    assert!(evidence.contains(expected), "{evidence}");
}

fn stormy() -> Test {
    let test = counting().latency(Latency::exponential(ms(150)));
    test.nemesis_interval(ms(700)).shrink(secs(0))
}

#[test]
fn ordered_links_neither_reorder_nor_copy() {
    // As members of a set, the faults that copy need not take effect.
    let faults = (glomer_test::faults::network(), OneMessage::held("count"));
    let test = stormy()
        .nemesis(faults)
        .always(|_: &mut (), turn: &Turn<'_, Counting>| {
            assert!(turn.state.connections.is_empty());
            for numbers in turn.state.received.values() {
                assert!(numbers.is_sorted_by(|a, b| a < b), "out of order");
                turn.sometimes(
                    "messages follow a gap",
                    numbers.windows(2).any(|pair| pair[1] > pair[0] + 1),
                );
            }
        });
    let unordered = test.clone().run::<Counting>();
    assert!(
        unordered
            .refused()
            .unwrap()
            .to_string()
            .contains("out of order")
    );
    test.links(LinkKind::Ordered)
        .seeds(0..12)
        .run::<Counting>()
        .assert_valid();
}

#[test]
fn a_delayed_message_keeps_its_place_on_an_ordered_link() {
    let fault_free = counting().seeds([0]).shrink(secs(0));
    let mut schedule = Schedule::default();
    schedule.workload = "echo".to_owned();
    schedule.nodes = ["n0", "n1", "n2"].map(str::to_owned).into();
    schedule.concurrency = 3;
    schedule.time_limit = secs(5);
    let test = fault_free
        .schedule(schedule.with_message(&"delay:n0:n1:3:1.5".parse().unwrap()))
        .eventually(|states: &BTreeMap<&str, &Counting>| {
            assert_received(states, &[1]);
            assert!(states["n1"].slowest > ms(1_500));
            assert!(states["n0"].slowest < ms(100));
            assert!(states["n1"].received["n0"].is_sorted(), "out of order");
        });
    let text = failure(test.clone().run::<Counting>());
    assert!(text.contains("out of order"), "{text}");
    let tests = test.links(LinkKind::Ordered).run::<Counting>();
    tests.assert_valid();
}

#[test]
fn a_node_learns_of_a_new_connection_before_each_gap() {
    let faults = (Partition, OneWayPartition, Kill, Loss, Hold);
    let test = stormy().seeds(0..6).nemesis(faults).links(LinkKind::Tcp);
    test.always(|_: &mut (), turn: &Turn<'_, Counting>| {
        for (peer, numbers) in &turn.state.received {
            let last = numbers.len() - 1;
            let before = last.checked_sub(1).map_or(0, |index| numbers[index]);
            let connections = turn.state.connections.get(peer);
            let is_new = connections.is_some_and(|starts| starts.contains(&last));
            assert!(
                is_new || numbers[last] == before + 1,
                "a gap in {numbers:?} of {peer}"
            );
            turn.sometimes("a connection lost its tail", numbers[last] > before + 1);
        }
    })
    .run::<Counting>()
    .assert_valid();
}

#[test]
fn nodes_connect_again_without_a_message_of_their_own() {
    // Each first message breaks its connection, and the nodes stop sending before the loss ends.
    let test = counting()
        .time_limit(secs(6))
        .p_loss(1.0)
        .links(LinkKind::Tcp);
    test.eventually(|states: &BTreeMap<&str, &Counting>| {
        for node in states.values() {
            assert_eq!((node.received.len(), node.connections.len()), (0, 2));
        }
    })
    .run::<Counting>()
    .assert_valid();
}

/// Has no handler for `reconnected`, and perhaps none for what its peers send.
#[derive(Default)]
struct Indifferent {
    greets: bool,
}

#[handler("echo", reply = "echo")]
fn echo_and_greet(node: &Indifferent, cx: &Context, echo: Value) -> Value {
    for peer in cx.peers() {
        if node.greets {
            cx.send(
                peer,
                Count {
                    number: 0,
                    at: cx.now(),
                },
            );
        } else {
            cx.send(peer, Noted {});
        }
    }
    echo
}

#[handler("noted")]
fn noted(_: &Indifferent) {}

#[test]
fn a_node_needs_no_handler_for_reconnected() {
    let refusals = |greets| {
        let test = counting()
            .rate(20.0)
            .nemesis_interval(secs(2))
            .nemesis(Partition)
            .links(LinkKind::Tcp);
        let test = test.judge(|tested| {
            let mut events = tested.run.journal.all();
            assert!(events.any(|event| event.body.contains("reconnected")));
        });
        let tests = test.run_programs(|_| Program::with(move |_| Indifferent { greets }));
        let warnings = tests.warnings().join("\n");
        tests.assert_valid();
        warnings
    };
    assert_eq!(refusals(false), "");
    assert!(refusals(true).contains("`count`"));
}
