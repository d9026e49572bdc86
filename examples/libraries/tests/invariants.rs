//! What must hold in the states of the nodes.

use std::collections::BTreeMap;

use glomer_runtime::sim::Turn;
use libraries::front::Front;
use libraries::{on_chitchat, on_omnipaxos, on_raft};

/// All nodes apply the same commands in the same order, even after restarts.
pub(crate) fn one_log(longest: &mut Vec<u64>, front: &Front) {
    let ids = front.ids();
    if let Some(new) = ids.strip_prefix(longest.as_slice()) {
        longest.extend(new);
    } else if !longest.starts_with(ids) {
        let common = ids.iter().zip(longest).take_while(|(a, b)| a == b);
        panic!("two commands are decided at index {}", common.count());
    }
}

/// A node has each entry that it calls decided.
pub(crate) fn no_lost_entries(_: &mut (), turn: &Turn<'_, on_omnipaxos::Node>) {
    let decided = turn.state.decided();
    let kept = turn.state.front.log().len();
    assert!(
        kept == decided,
        "the node has {kept} of {decided} decided entries"
    );
}

/// After the faults, no node is alone with the highest ballot.
pub(crate) fn shared_ballot(nodes: &BTreeMap<&str, &on_omnipaxos::Node>) {
    for (name, node) in nodes {
        let lower = nodes
            .values()
            .filter(|other| other.promise() < node.promise());
        assert!(
            lower.count() < nodes.len() - 1,
            "{name} is alone with the highest ballot"
        );
    }
}

/// No term has two leaders.
pub(crate) fn one_leader(leaders: &mut BTreeMap<u64, String>, turn: &Turn<'_, on_raft::Node>) {
    if let Some(term) = turn.state.leading_term() {
        let first = leaders.entry(term).or_insert_with(|| turn.node.to_owned());
        assert_eq!(first, turn.node, "two leaders in term {term}");
        turn.sometimes(
            "the leader changed",
            leaders.values().any(|leader| leader != turn.node),
        );
    }
}

/// All nodes see the same keys, and so those of their owners.
pub(crate) fn same_keys(nodes: &BTreeMap<&str, &on_chitchat::Node>) {
    let views: Vec<_> = nodes.values().map(|node| node.view()).collect();
    let agree = views.windows(2).all(|pair| pair[0] == pair[1]);
    assert!(agree, "the nodes see different keys");
}
