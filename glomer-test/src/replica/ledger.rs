//! What a node knows about its replica without looking into it: which edits it has, and in which order.

use std::collections::BTreeSet;
use std::fmt;
use std::rc::Rc;

use serde::{Deserialize, Serialize};

use super::{Order, Rng};

/// A number of edits for each node.
pub(super) type Clock = Vec<u64>;

/// The name of an edit: its node, and its place among the edits of that node, from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Name {
    pub(super) node: usize,
    pub(super) number: u64,
}

/// Shows the second edit of `n1` as `n1.2`.
impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}.{}", self.node, self.number)
    }
}

/// An edit on its way to the peers.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Edit {
    pub(super) name: Name,
    pub(super) seed: u32,
    /// The edits on which this one may depend.
    pub(super) after: Clock,
    /// How the edit changed the value of its replica, for people.
    pub(super) change: String,
    /// The update of the library, as JSON.
    pub(super) update: String,
}

/// Something that happened to a replica.
#[derive(Clone, Debug)]
pub(super) enum Event {
    Started { id: u64 },
    Loaded { id: u64 },
    Made(Rc<Edit>),
    Got(Rc<Edit>),
    Synced { peer: usize },
}

/// Identifies a set of edits.
pub(super) type Fingerprint = u64;

#[derive(Debug)]
pub(super) struct Ledger {
    applied: BTreeSet<Name>,
    fingerprint: Fingerprint,
    /// The applied edits up to the first gap.
    without_gap: Clock,
    /// All edits of which the replica may know, also through other updates and through syncs.
    known: Clock,
    pub(super) events: Vec<Event>,
}

impl Ledger {
    pub(super) fn new(nodes: usize) -> Ledger {
        Ledger {
            applied: BTreeSet::new(),
            fingerprint: 0,
            without_gap: vec![0; nodes],
            known: vec![0; nodes],
            events: Vec::new(),
        }
    }

    pub(super) fn has(&self, name: Name) -> bool {
        self.applied.contains(&name)
    }

    /// Returns the number of a node's edits up to the first that the replica lacks.
    pub(super) fn count_of(&self, node: usize) -> u64 {
        self.without_gap[node]
    }

    pub(super) fn known(&self) -> &Clock {
        &self.known
    }

    /// Returns whether this replica and another one each know of an edit that the other does not.
    pub(super) fn is_concurrent_with(&self, known: &Clock) -> bool {
        !covers(&self.known, known) && !covers(known, &self.known)
    }

    /// Returns which edits the replica has, if these decide its value. Returns `None` while it lacks an edit of
    /// which it knows: the library may hold others back, or have the edit from a sync.
    pub(super) fn fingerprint(&self) -> Option<Fingerprint> {
        covers(&self.without_gap, &self.known).then_some(self.fingerprint)
    }

    /// Returns whether the replica has the edits that must come before this one.
    pub(super) fn is_ready_for(&self, edit: &Edit, order: Order) -> bool {
        let is_next: bool = edit.name.number == self.count_of(edit.name.node) + 1;
        match order {
            Order::Any => true,
            Order::BySender => is_next,
            Order::Causal => is_next && covers(&self.without_gap, &edit.after),
        }
    }

    pub(super) fn add(&mut self, edit: &Edit) {
        let Name { node, number } = edit.name;
        if !self.applied.insert(edit.name) {
            return;
        }
        // A kill may lose an edit that was not durable. The next edit then has its name, but another seed.
        self.fingerprint ^= Rng::named(edit.seed.into(), &[&edit.name.to_string()]).next_u64();
        raise(&mut self.known, &edit.after);
        self.known[node] = self.known[node].max(number);
        let next = |count: u64| Name {
            node,
            number: count + 1,
        };
        while self.has(next(self.without_gap[node])) {
            self.without_gap[node] += 1;
        }
    }

    /// Notes a sync with a peer that knew of these edits.
    pub(super) fn add_sync(&mut self, known: &Clock) {
        raise(&mut self.known, known);
    }
}

fn covers(clock: &Clock, other: &Clock) -> bool {
    clock.iter().zip(other).all(|(own, other)| own >= other)
}

fn raise(clock: &mut Clock, other: &Clock) {
    for (own, other) in clock.iter_mut().zip(other) {
        *own = (*own).max(*other);
    }
}
