//! The node around a replica: it delivers updates in the order that the library needs, and survives kills.

use std::collections::BTreeMap;
use std::fmt;
use std::rc::Rc;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::catch_failure;
use glomer_runtime::{Foreign, Init};
use serde::{Deserialize, Serialize};

use super::ledger::{Clock, Edit, Event, Ledger, Name};
use super::{Order, Replica, Rng, listing};

/// The log on the disk.
const STEPS: &str = "steps";

/// The node that applies updates only once a second, like a device that is often offline. So the updates of
/// several senders mix, also without faults.
const COLLECTOR: usize = 0;

/// The cases that a search must reach, so that its checks examine something.
const CONCURRENT: &str = "edits were concurrent";
const LOADED: &str = "a loaded replica was compared";
const SYNCED: &str = "a sync changed a value";

/// An entry of the log.
#[derive(Serialize, Deserialize)]
enum Step {
    Started,
    Saved(Vec<u8>),
    Edit(Edit),
    Synced {
        peer: usize,
        known: Clock,
        update: String,
        has_changed: bool,
    },
}

pub(super) struct ReplicaNode<R: Replica> {
    number: usize,
    nodes: usize,
    seed: u64,
    /// Number of replicas that this node has had.
    replicas: u64,
    /// `None` before `init`.
    replica: Option<R>,
    /// The value after the last change of the replica.
    pub(super) value: Option<Rc<R::Value>>,
    pub(super) ledger: Ledger,
    /// The edits of this node.
    own: Vec<Rc<Edit>>,
    /// The edits that have arrived and are not applied yet, in a random order.
    held: BTreeMap<(u64, Name), Edit>,
    /// Whether the replica could save and sync when the node started.
    offers: (bool, bool),
    /// Whether syncs repair losses. Otherwise nodes send their updates again.
    pub(super) syncs: bool,
    /// The value before a load that changed it.
    pub(super) before_load: Option<Rc<R::Value>>,
    /// The message and the place of a panic.
    pub(super) panic: Option<(String, String)>,
}

/// Shows only the value, so that reports compare values.
impl<R: Replica> fmt::Debug for ReplicaNode<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.value {
            Some(value) => value.fmt(f),
            None => f.write_str("no replica"),
        }
    }
}

#[handlers]
impl<R: Replica> ReplicaNode<R> {
    #[handler("init")]
    fn init(&mut self, cx: &Context) -> Result<(), Error> {
        self.seed = cx.rng().next_u64();
        let steps = cx.disk().entries::<Step>(STEPS, ..)?;
        cx.disk().append(STEPS, &Step::Started);
        self.guarded(|node| {
            node.restore(steps.into_iter().map(|(_, step)| step).collect());
            let (can_save, can_sync) = (
                node.replica().save().is_some(),
                node.replica().sync_request().is_some(),
            );
            node.offers = (can_save, can_sync);
            node.syncs = can_sync && cx.choose("sync", [false, true]);
            cx.sometimes(CONCURRENT, false);
            if can_save {
                cx.sometimes(LOADED, false);
            }
            if node.syncs {
                cx.sometimes(SYNCED, false);
            }
        });
        Ok(())
    }

    /// Makes an edit, and returns whether it changed the value.
    #[handler("replica_edit", reply = "changed")]
    pub(super) fn replica_edit(&mut self, cx: &Context, seed: u32) -> bool {
        let mut has_changed = false;
        self.guarded(|node| {
            let update = encode::<R>(&node.replica().edit(&Rng::seeded(seed.into())));
            let (before, after) = node.read_value();
            has_changed = before != after;
            node.require_same_offers();
            let edit = Edit {
                name: Name {
                    node: node.number,
                    number: node.own.len() as u64 + 1,
                },
                seed,
                after: node.ledger.known().clone(),
                change: listing::change(&before, &after, &update),
                update,
            };
            cx.disk().append(STEPS, &Step::Edit(edit.clone()));
            for peer in cx.peers() {
                if !node.syncs || node.draw(&edit, peer).chance(0.5) {
                    send(cx, peer, vec![edit.clone()]);
                }
            }
            node.note(edit);
        });
        has_changed
    }

    /// Saves the replica, and goes on with a loaded one.
    #[handler("replica_save")]
    pub(super) fn replica_save(&mut self, cx: &Context) {
        self.guarded(|node| {
            let saved: Vec<u8> = always(node.replica().save(), "save");
            let id: u64 = node.next_id();
            node.ledger.events.push(Event::Loaded { id });
            node.replica = Some(R::load(id, &saved));
            let (before, after) = node.read_value();
            let is_comparable: bool = node.ledger.fingerprint().is_some();
            node.before_load = (is_comparable && before != after).then_some(before);
            cx.disk().append(STEPS, &Step::Saved(saved));
            cx.sometimes(LOADED, is_comparable);
        });
    }

    #[handler("replica_updates", from = nodes)]
    fn replica_updates(&mut self, cx: &Context, edits: Foreign<Vec<Edit>>) {
        for edit in edits.value {
            if R::ORDER == Order::Any || !self.ledger.has(edit.name) {
                let place: u64 = self.draw(&edit, cx.node_id()).next_u64();
                self.held.insert((place, edit.name), edit);
            }
        }
        if self.number != COLLECTOR {
            self.guarded(|node| node.apply_held(cx));
        }
    }

    /// Asks each peer for what this node lacks.
    #[every("1s")]
    fn repair(&mut self, cx: &Context) {
        self.guarded(|node| {
            node.apply_held(cx);
            for peer in cx.peers() {
                if node.syncs {
                    let request = always(node.replica().sync_request(), "sync_request");
                    cx.send(peer, ReplicaSync { request });
                } else {
                    let count: u64 = node.ledger.count_of(number_of(cx.node_ids(), peer));
                    cx.send(peer, ReplicaHas { count });
                }
            }
        });
    }

    /// Sends the edits of this node after the first `count` again.
    #[handler("replica_has", from = nodes)]
    fn replica_has(&mut self, cx: &Context, count: u64) {
        let lacking = self.own.iter().skip(count as usize);
        let edits: Vec<Edit> = lacking.map(|edit| Edit::clone(edit)).collect();
        if !edits.is_empty() {
            send(cx, cx.sender(), edits);
        }
    }

    #[handler("replica_sync", from = nodes)]
    fn replica_sync(&mut self, cx: &Context, request: Vec<u8>) {
        self.guarded(|node| {
            let update = encode::<R>(&node.replica().sync_reply(&request));
            let known: Clock = node.ledger.known().clone();
            cx.send(cx.sender(), ReplicaSynced { known, update });
        });
    }

    #[handler("replica_synced", from = nodes)]
    fn replica_synced(&mut self, cx: &Context, known: Clock, update: String) {
        self.guarded(|node| {
            let peer: usize = number_of(cx.node_ids(), cx.sender());
            cx.sometimes(CONCURRENT, node.ledger.is_concurrent_with(&known));
            node.ledger.add_sync(&known);
            node.ledger.events.push(Event::Synced { peer });
            node.replica().apply(decode::<R>(&update));
            let (before, after) = node.read_value();
            let has_changed: bool = before != after;
            // Most syncs bring nothing, and would fill the list of a failure.
            if !has_changed {
                node.ledger.events.pop();
            }
            cx.sometimes(SYNCED, has_changed);
            let step = Step::Synced {
                peer,
                known,
                update,
                has_changed,
            };
            cx.disk().append(STEPS, &step);
        });
    }
}

impl<R: Replica> ReplicaNode<R> {
    pub(super) fn new(init: &Init) -> Self {
        ReplicaNode {
            number: number_of(&init.node_ids, &init.node_id),
            nodes: init.node_ids.len(),
            seed: 0,
            replicas: 0,
            replica: None,
            value: None,
            ledger: Ledger::new(init.node_ids.len()),
            own: Vec::new(),
            held: BTreeMap::new(),
            offers: (false, false),
            syncs: false,
            before_load: None,
            panic: None,
        }
    }

    /// Runs code that calls the library. A check reports its panic, together with the edits before it.
    fn guarded(&mut self, work: impl FnOnce(&mut Self)) {
        if self.panic.is_none() {
            self.panic = catch_failure(|| work(self)).err();
        }
    }

    fn replica(&mut self) -> &mut R {
        self.replica.as_mut().expect("`init` creates the replica")
    }

    /// Refuses a replica that saves or syncs only once it has data, because no run would check these methods.
    fn require_same_offers(&mut self) {
        let (can_save, can_sync) = self.offers;
        if !can_save && self.replica().save().is_some() {
            always(None, "save");
        }
        if !can_sync && self.replica().sync_request().is_some() {
            always(None, "sync_request");
        }
    }

    /// Returns an id that no replica of the run has had. Each call needs a step on the disk.
    fn next_id(&mut self) -> u64 {
        self.replicas += 1;
        self.id()
    }

    fn id(&self) -> u64 {
        (self.replicas - 1) * self.nodes as u64 + self.number as u64
    }

    /// Reads the value after a change. Returns the former value and the new one.
    fn read_value(&mut self) -> (Rc<R::Value>, Rc<R::Value>) {
        let after = Rc::new(self.replica().value());
        assert!(
            R::Value::eq(&after, &after),
            "the value {after:?} is not equal to itself; let `Replica::value` return floats as `to_bits`"
        );
        let before = self.value.replace(Rc::clone(&after));
        (before.unwrap_or_else(|| Rc::clone(&after)), after)
    }

    /// Enters an edit of any node into the ledger.
    fn note(&mut self, edit: Edit) {
        let edit = Rc::new(edit);
        self.ledger.add(&edit);
        if edit.name.node == self.number {
            self.own.push(Rc::clone(&edit));
            self.ledger.events.push(Event::Made(edit));
        } else {
            self.ledger.events.push(Event::Got(edit));
        }
    }

    /// Returns random numbers for the way of an edit to a peer. They stay the same when shrinking removes
    /// other edits, and change when it tries another seed.
    fn draw(&self, edit: &Edit, peer: &str) -> Rng {
        Rng::named(self.seed ^ u64::from(edit.seed), &[peer])
    }

    /// Applies the edits that have arrived, as far as the order of the library allows.
    fn apply_held(&mut self, cx: &Context) {
        while let Some(edit) = self.take_ready() {
            let is_concurrent: bool = edit.after[self.number] < self.own.len() as u64;
            cx.sometimes(CONCURRENT, is_concurrent);
            cx.disk().append(STEPS, &Step::Edit(edit.clone()));
            let update = decode::<R>(&edit.update);
            self.note(edit);
            self.replica().apply(update);
        }
        self.read_value();
    }

    fn take_ready(&mut self) -> Option<Edit> {
        let mut held = self.held.iter();
        let (&key, _) = held.find(|(_, edit)| self.ledger.is_ready_for(edit, R::ORDER))?;
        self.held.remove(&key)
    }

    /// Creates the replica from the last save and the updates after it.
    fn restore(&mut self, steps: Vec<Step>) {
        let (mut saved, mut updates): (Option<Vec<u8>>, Vec<String>) = (None, Vec::new());
        for step in steps.into_iter().chain([Step::Started]) {
            match step {
                Step::Started => {
                    let id: u64 = self.next_id();
                    self.ledger.events.push(Event::Started { id });
                }
                Step::Saved(bytes) => {
                    let id: u64 = self.next_id();
                    self.ledger.events.push(Event::Loaded { id });
                    (saved, updates) = (Some(bytes), Vec::new());
                }
                Step::Edit(edit) => {
                    updates.push(edit.update.clone());
                    self.note(edit);
                }
                Step::Synced {
                    peer,
                    known,
                    update,
                    has_changed,
                } => {
                    self.ledger.add_sync(&known);
                    let event = has_changed.then_some(Event::Synced { peer });
                    self.ledger.events.extend(event);
                    updates.push(update);
                }
            }
        }
        let id: u64 = self.id();
        self.replica = Some(saved.map_or_else(|| R::new(id), |bytes| R::load(id, &bytes)));
        for update in updates {
            self.replica().apply(decode::<R>(&update));
        }
        self.read_value();
    }
}

fn number_of(names: &[String], name: &str) -> usize {
    let number = names.iter().position(|it| it == name);
    number.expect("only nodes have replicas")
}

fn send(cx: &Context, peer: &str, edits: Vec<Edit>) {
    let names: Vec<String> = edits.iter().map(|edit| edit.name.to_string()).collect();
    let edits = Foreign::new("update", names.join(", "), edits);
    cx.send(peer, ReplicaUpdates { edits });
}

fn always(bytes: Option<Vec<u8>>, method: &str) -> Vec<u8> {
    bytes.unwrap_or_else(|| {
        panic!("`Replica::{method}` returned `None`; return `Some` always or never, also for an empty replica")
    })
}

fn encode<R: Replica>(update: &R::Update) -> String {
    serde_json::to_string(update).unwrap_or_else(|error| {
        panic!("an update cannot be written as JSON: {error}; use bytes as `Replica::Update`")
    })
}

fn decode<R: Replica>(json: &str) -> R::Update {
    serde_json::from_str(json).unwrap_or_else(|error| {
        panic!("an update cannot be read from its JSON: {error}; use bytes as `Replica::Update`")
    })
}
