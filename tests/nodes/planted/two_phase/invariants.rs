//! What must hold for two-phase commit after every turn.

use std::collections::{BTreeMap, BTreeSet};

use glomer_runtime::sim::Turn;
use glomer_test::Test;

use super::Store;

pub fn add(test: Test) -> Test {
    test.always(all_nodes_decide_alike)
        .always(promises_last)
        .always(all_participants_promised)
        .always(reads_stay_true)
}

/// Whether each transaction was committed.
type Decisions = BTreeMap<u64, bool>;

/// Decisions that the disk does not have yet are unknown to other nodes, and may still change.
fn all_nodes_decide_alike(decisions: &mut Decisions, turn: &Turn<'_, Store>) {
    if !turn.is_durable {
        return;
    }
    let committed = turn.state.committed.keys().map(|id| (id, &true));
    for (id, commit) in turn.state.finished.iter().chain(committed) {
        let first = decisions.entry(*id).or_insert(*commit);
        assert_eq!(
            first, commit,
            "some nodes committed a transaction that others aborted"
        );
    }
}

/// For each node, the transactions that it has promised to commit.
type Promises = BTreeMap<String, BTreeSet<u64>>;

/// A participant keeps a promise until it knows the decision.
fn promises_last(promises: &mut Promises, turn: &Turn<'_, Store>) {
    if !turn.is_durable {
        return;
    }
    let node = turn.node;
    let store = turn.state;
    let before = promises.entry(node.to_owned()).or_default();
    for id in &*before {
        let is_known = store.promises.contains_key(id) || store.finished.contains_key(id);
        assert!(is_known, "{node} forgot a promise");
    }
    *before = store.promises.keys().copied().collect();
}

/// A coordinator commits only what all participants have promised.
fn all_participants_promised(checked: &mut BTreeSet<u64>, turn: &Turn<'_, Store>) {
    for (id, participants) in &turn.state.committed {
        if !checked.insert(*id) {
            continue;
        }
        turn.each_state(|node, store| {
            let is_known = store.promises.contains_key(id) || store.finished.contains_key(id);
            assert!(
                is_known || !participants.contains(node),
                "{node} never promised a committed transaction"
            );
        });
    }
}

/// What a transaction has read does not change before its decision.
fn reads_stay_true(_: &mut (), turn: &Turn<'_, Store>) {
    for promise in turn.state.promises.values() {
        for (list, length) in &promise.read {
            let now = turn.state.lists.get(list).map_or(0, Vec::len);
            assert_eq!(
                now, *length,
                "list {list} changed after a transaction read it"
            );
        }
    }
}
