//! The node around a replica: it decides which calls take place, and survives kills.

use std::cell::{Ref, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Deref;
use std::rc::Rc;

use glomer_runtime::prelude::*;
use glomer_runtime::{Foreign, Init};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::calls::{Call, Method, Variable};
use super::ledger::Ledger;
use super::replicas::Replicas;
use super::{Order, Replica, Rng};

/// The log on the disk.
const STEPS: &str = "steps";

/// The node that applies updates only once a second, like a device that is often offline. So the updates of
/// several senders mix, even without faults.
const COLLECTOR: usize = 0;

/// The cases that a search must reach, so that its checks examine something.
const CONCURRENT: &str = "edits were concurrent";
const LOADED: &str = "a loaded replica was compared";
const SYNCED: &str = "a sync changed a value";

/// The node of an edit, and its position among the edits of that node, from 1.
type Name = (usize, usize);

/// An edit on its way to the peers.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Edit {
    name: Name,
    seed: u32,
    variable: Variable,
    /// The update as JSON. The page shows it, and a second run of the seed must have the same.
    update: Option<String>,
}

/// An entry of the log.
#[derive(Serialize, Deserialize)]
enum Step {
    Started,
    Saved(Variable),
    Edit(Edit),
    Synced(Variable),
}

/// The state of a node with the replica `R` and the edits `E`, for [`always`](crate::Test::always),
/// [`eventually`](crate::Test::eventually) and [aimed faults](crate::faults::Aimed).
pub struct ReplicaNode<R: Replica<E>, E = Rng> {
    /// All nodes of a run share this, so that their calls form one list.
    pub(super) replicas: Rc<RefCell<Replicas<R, E>>>,
    pub(super) number: usize,
    nodes: usize,
    seed: u64,
    /// Number of ids that this node has used.
    ids: u64,
    /// The value after the last change of the replica.
    value: Option<Rc<R::Value>>,
    /// The edits of this node.
    own: Vec<Edit>,
    /// The applied edits of other nodes.
    applied: BTreeSet<Name>,
    /// The edits that have arrived and are not applied yet, in a random order.
    held: BTreeMap<(u64, Name), Edit>,
    /// Whether the replica could save and sync when the node started.
    offers: (bool, bool),
    /// Whether syncs repair losses. Otherwise nodes send their updates again.
    syncs: bool,
}

/// Shows only the value, so that reports compare values.
impl<R: Replica<E>, E> fmt::Debug for ReplicaNode<R, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.value {
            Some(value) => value.fmt(f),
            None => f.write_str("no replica"),
        }
    }
}

#[handlers]
impl<R: Replica<E>, E: DeserializeOwned + 'static> ReplicaNode<R, E> {
    #[handler("init")]
    fn init(&mut self, cx: &Context) -> Result<(), Error> {
        self.seed = cx.rng().next_u64();
        let steps = cx.disk().entries::<Step>(STEPS, ..)?;
        cx.disk().append(STEPS, &Step::Started);
        self.restore(steps.into_iter().map(|(_, step)| step).collect());
        let can_save = self.save().is_some();
        let can_sync = self.sync_request().is_some();
        self.offers = (can_save, can_sync);
        self.syncs = can_sync && cx.choose("sync", [false, true]);
        cx.sometimes(CONCURRENT, false);
        if can_save {
            cx.sometimes(LOADED, false);
        }
        if self.syncs {
            cx.sometimes(SYNCED, false);
        }
        Ok(())
    }

    /// Makes an edit, and returns whether it changed the value.
    #[handler("replica_edit", reply = "changed")]
    pub(super) fn replica_edit(&mut self, cx: &Context, seed: u32, edit: String) -> bool {
        let json = edit.into();
        let update = self.new_variable();
        self.call(Method::Edit { json, update });
        let has_changed = self.read_value();
        // These calls fail if a method works only once the replica has data.
        if !self.offers.0 {
            self.save();
        }
        if !self.offers.1 {
            self.sync_request();
        }
        let edit = Edit {
            name: (self.number, self.own.len() + 1),
            seed,
            variable: update,
            update: self.replicas.borrow().updates.get(&update).cloned(),
        };
        cx.disk().append(STEPS, &Step::Edit(edit.clone()));
        for peer in cx.peers() {
            if !self.syncs || self.draw(&edit, peer).chance(0.5) {
                send(cx, peer, vec![edit.clone()]);
            }
        }
        self.own.push(edit);
        has_changed
    }

    /// Saves the replica, and continues with a loaded one.
    #[handler("replica_save")]
    pub(super) fn replica_save(&mut self, cx: &Context) {
        let id = self.next_id();
        let saved = self.new_variable();
        self.call(Method::Save { saved });
        self.call(Method::Load { id, saved });
        self.read_value();
        cx.disk().append(STEPS, &Step::Saved(saved));
        cx.sometimes(LOADED, self.ledger().nodes[&self.number].is_complete());
    }

    #[handler("replica_read")]
    pub(super) fn replica_read(&mut self) {
        self.read_value();
    }

    #[handler("replica_updates", from = nodes)]
    fn replica_updates(&mut self, cx: &Context, edits: Foreign<Vec<Edit>>) {
        for edit in edits.value {
            if R::ORDER == Order::Any || !self.applied.contains(&edit.name) {
                let rank = self.draw(&edit, cx.node_id()).next_u64();
                self.held.insert((rank, edit.name), edit);
            }
        }
        if self.number != COLLECTOR {
            self.apply_held(cx);
        }
    }

    /// Asks each peer for what this node lacks.
    #[every("1s")]
    fn repair(&mut self, cx: &Context) {
        self.apply_held(cx);
        for peer in cx.peers() {
            if !self.syncs {
                let node = number_of(cx.node_ids(), peer);
                let count = (1..)
                    .take_while(|number| self.applied.contains(&(node, *number)))
                    .count();
                cx.send(peer, ReplicaHas { count });
            } else if let Some(request) = self.sync_request() {
                cx.send(peer, ReplicaSync { request });
            }
        }
    }

    /// Sends the edits of this node after the first `count` again.
    #[handler("replica_has", from = nodes)]
    fn replica_has(&mut self, cx: &Context, count: usize) {
        if count < self.own.len() {
            send(cx, cx.sender(), self.own[count..].to_vec());
        }
    }

    #[handler("replica_sync", from = nodes)]
    fn replica_sync(&mut self, cx: &Context, request: Variable) {
        let update = self.new_variable();
        self.call(Method::SyncReply { request, update });
        cx.send(cx.sender(), ReplicaSynced { update });
    }

    #[handler("replica_synced", from = nodes)]
    fn replica_synced(&mut self, cx: &Context, update: Variable) {
        self.apply(cx, update);
        cx.sometimes(SYNCED, self.read_value());
        cx.disk().append(STEPS, &Step::Synced(update));
    }
}

impl<R: Replica<E>, E: DeserializeOwned> ReplicaNode<R, E> {
    /// Returns the replica. The list of a failure lacks the calls that you make on it.
    pub fn replica(&self) -> impl Deref<Target = R> {
        Ref::map(self.replicas.borrow(), |all| &all.of_node[&self.number])
    }

    pub(super) fn new(init: &Init, replicas: Rc<RefCell<Replicas<R, E>>>) -> Self {
        ReplicaNode {
            replicas,
            number: number_of(&init.node_ids, &init.node_id),
            nodes: init.node_ids.len(),
            seed: 0,
            ids: 0,
            value: None,
            own: Vec::new(),
            applied: BTreeSet::new(),
            held: BTreeMap::new(),
            offers: (false, false),
            syncs: false,
        }
    }

    fn call(&self, method: Method) {
        self.replicas
            .borrow_mut()
            .call(Call::At(self.number, method));
    }

    fn ledger(&self) -> Ref<'_, Ledger> {
        Ref::map(self.replicas.borrow(), |all| &all.ledger)
    }

    /// Returns the variable for the result of the next call.
    fn new_variable(&self) -> Variable {
        self.ledger().variables()
    }

    fn save(&self) -> Option<Variable> {
        self.bytes(|saved| Method::Save { saved })
    }

    fn sync_request(&self) -> Option<Variable> {
        self.bytes(|request| Method::SyncRequest { request })
    }

    /// Calls an optional method, and returns the variable if it has bytes.
    fn bytes(&self, method: fn(Variable) -> Method) -> Option<Variable> {
        let variable = self.new_variable();
        self.call(method(variable));
        self.replicas
            .borrow()
            .bytes
            .contains_key(&variable)
            .then_some(variable)
    }

    /// Returns an id that no replica of the run has had. Each call needs a step on the disk.
    fn next_id(&mut self) -> u64 {
        self.ids += 1;
        (self.ids - 1) * self.nodes as u64 + self.number as u64
    }

    /// Reads the value, and returns whether it has changed.
    fn read_value(&mut self) -> bool {
        self.call(Method::Value);
        let value = self.replicas.borrow().values.get(&self.number).cloned();
        value.is_some() && std::mem::replace(&mut self.value, value) != self.value
    }

    /// Returns random numbers for delivering an edit to a peer. They stay the same when shrinking
    /// removes other edits, and change when it tries another seed.
    fn draw(&self, edit: &Edit, peer: &str) -> Rng {
        Rng::named(self.seed ^ u64::from(edit.seed), &[peer])
    }

    fn apply(&self, cx: &Context, update: Variable) {
        cx.sometimes(CONCURRENT, self.ledger().is_concurrent(self.number, update));
        self.call(Method::Apply { update });
    }

    /// Applies the edits that have arrived, as far as the order of the library allows.
    fn apply_held(&mut self, cx: &Context) {
        while let Some(edit) = self.take_ready() {
            self.apply(cx, edit.variable);
            self.applied.insert(edit.name);
            cx.disk().append(STEPS, &Step::Edit(edit));
        }
        self.read_value();
    }

    fn take_ready(&mut self) -> Option<Edit> {
        let is_ready = |update: Variable| {
            let call = Call::At(self.number, Method::Apply { update });
            self.ledger().allows(&call, R::ORDER).is_ok()
        };
        let (&key, _) = self.held.iter().find(|(_, edit)| is_ready(edit.variable))?;
        self.held.remove(&key)
    }

    /// Creates the replica from the last save and the updates after it.
    fn restore(&mut self, steps: Vec<Step>) {
        let mut saved: Option<Variable> = None;
        let mut updates: Vec<Variable> = Vec::new();
        for step in steps {
            match step {
                Step::Started => self.ids += 1,
                Step::Saved(bytes) => {
                    self.ids += 1;
                    saved = Some(bytes);
                    updates = Vec::new();
                }
                Step::Edit(edit) if edit.name.0 == self.number => {
                    updates.push(edit.variable);
                    self.own.push(edit);
                }
                Step::Edit(edit) => {
                    updates.push(edit.variable);
                    self.applied.insert(edit.name);
                }
                Step::Synced(update) => updates.push(update),
            }
        }
        let id = self.next_id();
        self.call(saved.map_or(Method::New { id }, |saved| Method::Load { id, saved }));
        for update in updates {
            self.call(Method::Apply { update });
        }
        self.read_value();
    }
}

fn number_of(names: &[String], name: &str) -> usize {
    let number = names.iter().position(|other| other == name);
    number.expect("only nodes have replicas")
}

fn send(cx: &Context, peer: &str, edits: Vec<Edit>) {
    let names = edits
        .iter()
        .map(|edit| format!("n{}.{}", edit.name.0, edit.name.1));
    let edits = Foreign::new("update", Vec::from_iter(names).join(", "), edits);
    cx.send(peer, ReplicaUpdates { edits });
}
