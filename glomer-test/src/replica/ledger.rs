//! Tracks the causal order of updates: which edits each replica has, and which calls may come next.
//!
//! A library's updates are opaque. One may carry a single edit or its maker's whole state, and a
//! sync may bring any part of what the requester lacks. So the ledger looks only at the calls, and
//! keeps two sets for each replica:
//!
//! - `applied`: the updates that the replica made, or that were passed to its `apply`.
//! - `known`: the edits that may have reached it by any route. This is its causal history under the
//!   happened-before relation (Lamport, "Time, Clocks, and the Ordering of Events in a Distributed
//!   System", 1978).
//!
//! Each update records its maker's sets, and applying the update merges that `known` into the
//! receiver's. Loading a save restores the sets of the saved replica. They are bit sets rather than
//! version vectors, because [`Order::Any`] leaves gaps among a node's applied edits.
//!
//! Invariant: `known` contains every applied edit, and the causal history of each of its edits. So
//! once a replica has applied all that it knows, the ledger has its exact edits, and its value can
//! be checked. The recorded sets also say which updates an [`Order`] puts first, so shrinking never
//! yields a list of calls that a correct library may reject.

use std::collections::BTreeMap;
use std::rc::Rc;

use super::Order;
use super::bits::Bits;
use super::calls::{Call, Method, Variable};

/// The updates of a replica at one moment, by their [indexes](Update::index).
#[derive(Clone, Debug, Default)]
pub(super) struct Holdings {
    /// The edits and the replies of syncs that the replica has made or applied.
    pub(super) applied: Bits,
    /// The applied edits of its own node.
    own: Bits,
    /// All edits of which the replica may know, also through other updates and through syncs.
    pub(super) known: Bits,
}

impl Holdings {
    /// Returns whether the known edits decide the value. While the replica has not applied one of them, the
    /// library may hold others back, or have the edit from a sync.
    pub(super) fn is_complete(&self) -> bool {
        self.applied.has_all(&self.known)
    }
}

/// The origin of an update.
#[derive(Debug)]
pub(super) struct Update {
    /// Its position among all updates, from 0.
    pub(super) index: usize,
    node: usize,
    /// The holdings of its maker before it.
    pub(super) after: Holdings,
    /// For the reply of a sync, the updates that the replica of the request had applied.
    requested_with: Option<Bits>,
}

impl Update {
    pub(super) fn is_edit(&self) -> bool {
        self.requested_with.is_none()
    }

    /// Returns the updates that a node must apply before this one.
    pub(super) fn causes(&self, node: usize, order: Order) -> Option<&Bits> {
        match (&self.requested_with, order) {
            (Some(applied), _) => Some(applied),
            // After a restart, a node reapplies its updates in their original order.
            _ if node == self.node => Some(&self.after.applied),
            (None, Order::Any) => None,
            (None, Order::BySender) => Some(&self.after.own),
            (None, Order::Causal) => Some(&self.after.known),
        }
    }
}

#[derive(Default)]
pub(super) struct Ledger {
    pub(super) nodes: BTreeMap<usize, Holdings>,
    pub(super) updates: BTreeMap<Variable, Rc<Update>>,
    /// The holdings behind each save and each request.
    bytes: BTreeMap<Variable, Holdings>,
    /// The node of each id. A node uses an id again if a kill lost all that it did with it.
    ids: BTreeMap<u64, usize>,
}

impl Ledger {
    pub(super) fn variables(&self) -> usize {
        self.updates.len() + self.bytes.len()
    }

    /// Returns the edits of which any replica may know.
    pub(super) fn known(&self) -> Bits {
        let mut known = Bits::default();
        self.nodes
            .values()
            .for_each(|holdings| known.add_all(&holdings.known));
        known
    }

    /// Returns whether a node and the maker of an update each had an edit that the other did not know.
    pub(super) fn is_concurrent(&self, node: usize, update: Variable) -> bool {
        let holdings = &self.nodes[&node];
        let update = &self.updates[&update];
        let of_maker = &update.after.known;
        if update.is_edit() {
            !of_maker.has_all(&holdings.own)
        } else {
            !of_maker.has_all(&holdings.known) && !holdings.known.has_all(of_maker)
        }
    }

    /// Returns whether this call would check a value.
    pub(super) fn is_checked(&self, call: &Call) -> bool {
        match call {
            Call::At(node, method) => *method == Method::Value && self.nodes[node].is_complete(),
            Call::Converge => true,
        }
    }

    pub(super) fn has_applied(&self, node: usize, update: Variable) -> bool {
        self.nodes[&node].applied.has(self.updates[&update].index)
    }

    /// Checks that a run could make this call next, so that a correct library must accept it.
    pub(super) fn allows(&self, call: &Call, order: Order) -> Result<(), &'static str> {
        let Call::At(node, method) = call else {
            let is_lost = |edit: &Rc<Update>| {
                !self.nodes[&edit.node].applied.has(edit.index)
                    && self
                        .nodes
                        .values()
                        .any(|holdings| holdings.known.has(edit.index))
            };
            return if self.updates.values().any(is_lost) {
                Err("a node has restarted, and must first apply its own updates again")
            } else {
                Ok(())
            };
        };
        match method {
            Method::Load { saved: bytes, .. } | Method::SyncReply { request: bytes, .. }
                if !self.bytes.contains_key(bytes) =>
            {
                Err("no earlier call returns these bytes")
            }
            Method::New { id } | Method::Load { id, .. }
                if self.ids.get(id).is_some_and(|owner| owner != node) =>
            {
                Err("another node has used this id")
            }
            Method::New { .. } | Method::Load { .. } => Ok(()),
            _ if !self.nodes.contains_key(node) => Err("no earlier call creates this replica"),
            Method::Edit { update, .. } | Method::SyncReply { update, .. }
                if self.updates.contains_key(update) =>
            {
                Err("an earlier update has the same name")
            }
            Method::Apply { update } => {
                let update = self
                    .updates
                    .get(update)
                    .ok_or("no earlier call returns this update")?;
                let applied = &self.nodes[node].applied;
                let takes_copy = !update.is_edit() || order == Order::Any && update.node != *node;
                if applied.has(update.index) && !takes_copy {
                    Err("the replica has this update, and gets no copy with its `ORDER`")
                } else if update
                    .causes(*node, order)
                    .is_some_and(|causes| !applied.has_all(causes))
                {
                    Err("the replica lacks an update that comes first with its `ORDER`")
                } else {
                    Ok(())
                }
            }
            _ => Ok(()),
        }
    }

    pub(super) fn note(&mut self, call: &Call) {
        let Call::At(node, method) = call else {
            let known = self.known();
            return self
                .nodes
                .values_mut()
                .for_each(|holdings| holdings.known.add_all(&known));
        };
        if let Method::New { id } | Method::Load { id, .. } = method {
            self.ids.insert(*id, *node);
        }
        let holdings = self.nodes.entry(*node).or_default();
        match *method {
            Method::New { .. } => *holdings = Holdings::default(),
            Method::Load { saved, .. } => holdings.clone_from(&self.bytes[&saved]),
            Method::Edit { update, .. } => {
                self.make(*node, update, None);
                self.note(&Call::At(*node, Method::Apply { update }));
            }
            Method::Apply { update } => {
                let update: &Update = &self.updates[&update];
                holdings.applied.add(update.index);
                holdings.known.add_all(&update.after.known);
                if update.is_edit() {
                    holdings.known.add(update.index);
                    if update.node == *node {
                        holdings.own.add(update.index);
                    }
                }
            }
            Method::Value => {}
            Method::Save { saved: bytes } | Method::SyncRequest { request: bytes } => {
                self.bytes.insert(bytes, holdings.clone());
            }
            Method::SyncReply { request, update } => {
                self.make(*node, update, Some(self.bytes[&request].applied.clone()));
            }
        }
    }

    fn make(&mut self, node: usize, name: Variable, requested_with: Option<Bits>) {
        let update = Update {
            index: self.updates.len(),
            node,
            after: self.nodes[&node].clone(),
            requested_with,
        };
        self.updates.insert(name, Rc::new(update));
    }
}
