//! Nodes that pass values on.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::{Test, faults, workloads};

use super::{Failure, assert_in_order};

/// A node of a star, which gives a value up after three tries.
#[derive(Debug, Default)]
struct Node {
    seen: BTreeSet<u64>,
    /// For each peer and value: the time of the next try, and the number of tries.
    pending: BTreeMap<String, BTreeMap<u64, (Duration, u32)>>,
    /// Whether a confirmation counts for all values.
    confirms_all: bool,
}

#[handler("topology")]
fn topology(_: &Node) {}

#[handler("broadcast")]
fn broadcast(node: &mut Node, cx: &Context, message: u64) {
    if node.seen.insert(message) {
        let linked = |peer: &&str| cx.node_id() == "n0" || *peer == "n0";
        for peer in cx
            .peers()
            .filter(linked)
            .filter(|peer| *peer != cx.sender())
        {
            let pending = node.pending.entry(peer.to_owned()).or_default();
            pending.insert(message, (Duration::ZERO, 0));
        }
    }
}

#[handler("read", reply = "messages")]
fn read(node: &Node) -> BTreeSet<u64> {
    node.seen.clone()
}

#[handler("gossip")]
fn gossip(node: &mut Node, cx: &Context, values: Vec<u64>) {
    values.iter().for_each(|value| broadcast(node, cx, *value));
    cx.send(cx.sender(), Confirm { values });
}

#[handler("confirm")]
fn confirm(node: &mut Node, cx: &Context, values: Vec<u64>) {
    let pending = node.pending.entry(cx.sender().to_owned()).or_default();
    pending.retain(|value, _| !node.confirms_all && !values.contains(value));
}

#[every("100ms")]
fn flush(node: &mut Node, cx: &Context) {
    for (peer, pending) in &mut node.pending {
        pending.retain(|_, (_, tries)| *tries < 3);
        let mut values = Vec::new();
        for (value, (due, tries)) in pending.iter_mut().filter(|(_, (due, _))| *due <= cx.now()) {
            *due = cx.now() + Duration::from_millis(500);
            *tries += 1;
            values.push(*value);
        }
        if !values.is_empty() {
            cx.send(peer, Gossip { values });
        }
    }
}

#[test]
fn an_answer_to_an_older_message_is_drawn() {
    let test = Test::new(workloads::Broadcast::default())
        .nodes(2)
        .rate(50.0)
        .latency(Latency::constant(ms(40)))
        .time_limit(secs(1));
    let tests = test.run_with(|_| Node {
        confirms_all: true,
        ..Node::default()
    });
    let failure = Failure::new(tests);
    let drawn = [" gossip values=", ": broadcast message=", " confirm "];
    assert_in_order(&failure.explained(), &drawn);
    failure.assert_shows(&drawn[1..], &["is lost"]);
    assert!(failure.0.contains(" confirm from n0"), "{}", failure.0);
}

/// A counter that does not recognise copies.
#[derive(Debug, Default)]
struct Sum(u64);

#[handler("add")]
fn add(sum: &mut Sum, cx: &Context, delta: u64) {
    sum.0 += delta;
    for peer in cx.peers() {
        cx.send(peer, More { delta });
    }
}

#[handler("more")]
fn more(sum: &mut Sum, delta: u64) {
    sum.0 += delta;
}

#[handler("read", reply = "value", message = ReadSum)]
fn read_sum(sum: &Sum) -> u64 {
    sum.0
}

#[test]
fn a_copy_is_drawn_and_named() {
    let test = Test::new(workloads::GCounter)
        .nodes(2)
        .rate(5.0)
        .time_limit(secs(5));
    let failure = Failure::new(test.nemesis(faults::Duplicate).run::<Sum>());
    failure.assert_shows(&["a copy"], &["The network delivered the more #", "twice"]);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn the_default_limit_lets_a_small_node_shrink_to_the_end() {
        let test = Test::new(workloads::Broadcast::default())
            .rate(10.0)
            .time_limit(secs(20));
        let tests = test.nemesis(faults::network()).run::<Node>();
        let smallest = tests.smallest().unwrap();
        assert!(smallest.is_smallest);
        assert_eq!(smallest.schedule.operations.len(), 1);
        // Each of the three tries on each of two hops may need its own fault, since shrinking never lengthens one.
        assert!(smallest.schedule.faults.len() <= 6, "{smallest}");
        Failure::within(75, tests).assert_shows(&[], &[" sent it to ", "2 more messages followed"]);
    }
}
