//! One search for each library in this process, with its faults and invariants.

use std::collections::BTreeMap;

use glomer_runtime::sim::{Turn, secs};
use glomer_workbench::Test;
use glomer_workbench::faults::*;
use libraries::front::Front;
use libraries::{on_omnipaxos, on_raft};

use crate::chores::lin_kv_with_chores;

fn three_nodes() -> Test {
    Test::new(lin_kv_with_chores())
        .nodes(3)
        .time_limit(secs(20))
}

pub(crate) fn omnipaxos() -> Test {
    let leader = Aimed::isolate("leader", on_omnipaxos::Node::leads);
    three_nodes()
        .nemesis((Partition, Kill, Hold, LateCopy, leader))
        .always(no_lost_entries)
        .always(|log, turn: &Turn<'_, on_omnipaxos::Node>| one_log(log, &turn.state.front))
}

pub(crate) fn raft() -> Test {
    let leader = Aimed::isolate("leader", |it: &on_raft::Node| it.leading_term().is_some());
    three_nodes()
        .nemesis((Partition, Kill, Hold, LateCopy, leader))
        .always(one_leader)
        .always(|log, turn: &Turn<'_, on_raft::Node>| one_log(log, &turn.state.front))
}

/// A node has each entry that it calls decided.
fn no_lost_entries(_: &mut (), turn: &Turn<'_, on_omnipaxos::Node>) {
    let (decided, kept) = (turn.state.decided(), turn.state.front.log().len());
    assert!(
        kept == decided,
        "{decided} entries are decided, but the node has {kept}"
    );
}

/// All nodes apply the same commands in the same order, also after restarts.
fn one_log(longest: &mut Vec<u64>, front: &Front) {
    let ids = front.ids();
    if let Some(new) = ids.strip_prefix(longest.as_slice()) {
        longest.extend(new);
    } else if !longest.starts_with(ids) {
        let common = ids.iter().zip(longest).take_while(|(a, b)| a == b);
        panic!("two commands are decided at index {}", common.count());
    }
}

/// No term has two leaders.
fn one_leader(leaders: &mut BTreeMap<u64, String>, turn: &Turn<'_, on_raft::Node>) {
    if let Some(term) = turn.state.leading_term() {
        turn.sometimes(
            "the leader changed",
            !leaders.is_empty() && !leaders.contains_key(&term),
        );
        let first = leaders.entry(term).or_insert_with(|| turn.node.to_owned());
        assert_eq!(first, turn.node, "two leaders in term {term}");
    }
}
