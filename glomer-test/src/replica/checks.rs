//! The invariants of replicas.

use std::collections::BTreeMap;
use std::rc::Rc;

use glomer_runtime::sim::Turn;

use super::Replica;
use super::ledger::{Event, Fingerprint};
use super::listing::Listing;
use super::node::ReplicaNode;

/// A replica at the moment at which it was the first to have a set of edits.
pub(super) struct Witness<V> {
    node: String,
    value: Rc<V>,
    events: Vec<Event>,
}

pub(super) fn no_panic<R: Replica>(_: &mut (), turn: &Turn<'_, ReplicaNode<R>>) {
    if let Some((text, place)) = &turn.state.panic {
        let text: Vec<&str> = text.lines().filter(|line| !line.is_empty()).collect();
        let mut listing = listing(turn);
        listing.advise_on_delivery(R::ORDER);
        panic!(
            "the replica of {} panicked at {place}: {}\n\n{listing}",
            turn.node,
            text.join("\n"),
        );
    }
}

pub(super) fn same_value_after_load<R: Replica>(_: &mut (), turn: &Turn<'_, ReplicaNode<R>>) {
    if let (Some(before), Some(after)) = (&turn.state.before_load, &turn.state.value) {
        let listing = listing(turn).values([("the saved one", before), ("the loaded one", after)]);
        panic!(
            "saving and loading changed the value of {}\n\n{listing}",
            turn.node
        );
    }
}

pub(super) fn same_edits_same_value<R: Replica>(
    first: &mut BTreeMap<Fingerprint, Witness<R::Value>>,
    turn: &Turn<'_, ReplicaNode<R>>,
) {
    let (node, ledger) = (turn.node, &turn.state.ledger);
    let (Some(edits), Some(value)) = (ledger.fingerprint(), &turn.state.value) else {
        return;
    };
    let witness = first.entry(edits).or_insert_with(|| Witness {
        node: node.to_owned(),
        value: Rc::clone(value),
        events: ledger.events.clone(),
    });
    if witness.value == *value {
        return;
    }
    let mut listing = listing(turn);
    let mut is_past: bool = true;
    turn.each_state(|name, state| {
        is_past &= name != witness.node || state.ledger.events.len() != witness.events.len();
    });
    let other = match is_past {
        true => format!("{} earlier", witness.node),
        false => witness.node.clone(),
    };
    listing.add(&other, &witness.events);
    let mut listing = listing.values([(node, value), (&other, &witness.value)]);
    listing.advise_on_delivery(R::ORDER);
    panic!("{node} and {other} have the same edits, but different values\n\n{listing}");
}

pub(super) fn all_agree<R: Replica>(nodes: &BTreeMap<&str, &ReplicaNode<R>>) {
    let values: Vec<_> = nodes.values().map(|node| &node.value).collect();
    if values.windows(2).all(|pair| pair[0] == pair[1]) {
        return;
    }
    let mut listing = Listing::default().values(nodes.iter().map(|(name, node)| (*name, node)));
    for (name, node) in nodes {
        listing.add(name, &node.ledger.events);
    }
    listing.advise(match nodes.values().any(|node| node.syncs) {
        true => "Does `apply` ignore edits that it has, and `sync_reply` omit none? Then raise `recovery_time`.",
        // With the same edits, the run would have failed before.
        false => "Not all updates have arrived yet; raise `recovery_time`.",
    });
    panic!("the replicas did not converge\n\n{listing}");
}

/// Lists what happened to the replicas of all running nodes.
fn listing<R: Replica>(turn: &Turn<'_, ReplicaNode<R>>) -> Listing {
    let mut listing = Listing::default();
    turn.each_state(|name, node| listing.add(name, &node.ledger.events));
    listing
}
