//! Makes the calls on the replicas, and checks their values. Runs, shrinking and `replay` all use this code, so
//! they agree.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::rc::Rc;

use glomer_runtime::sim::catch_failure;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::applied::Answers;
use super::bits::Bits;
use super::calls::{Call, Method, Variable};
use super::failure::{Failure, Kind};
use super::ledger::{Ledger, Update};
use super::{Applied, Replica};

/// `converge` ends after this many rounds in a row without a new request or reply. A library may throttle its syncs.
const IDLE_ROUNDS: usize = 10;

/// Maximum number of combinations of [`Answers`] for one value of a run.
const MAX_ANSWERS: usize = 32;

/// The replicas of all nodes of a run or of a list.
pub(super) struct Replicas<R: Replica<E>, E> {
    pub(super) of_node: BTreeMap<usize, R>,
    pub(super) ledger: Ledger,
    /// The calls so far. A failure ends them.
    pub(super) calls: Vec<Call>,
    pub(super) failure: Option<Failure>,
    /// The updates as JSON.
    pub(super) updates: BTreeMap<Variable, String>,
    pub(super) bytes: BTreeMap<Variable, Vec<u8>>,
    /// The value of each replica that was read since its last change.
    pub(super) values: BTreeMap<usize, Rc<R::Value>>,
    /// The value behind each save, if it was read.
    saved: BTreeMap<Variable, Rc<R::Value>>,
    /// The first node that had each set of edits, and its value.
    first: BTreeMap<Bits, (usize, Rc<R::Value>)>,
    /// Each edit with its JSON.
    edits: Vec<(E, Rc<str>, Rc<Update>)>,
    pub(super) max_answers: usize,
    /// Number of failures of `check_value` that did not count.
    pub(super) unsure_checks: usize,
    /// Whether the replicas differed after the faults only because updates had not arrived yet.
    pub(super) is_late: bool,
    /// Whether each optional method returned `Some` at its first call.
    offers: BTreeMap<&'static str, bool>,
}

impl<R: Replica<E>, E: DeserializeOwned> Replicas<R, E> {
    pub(super) fn new() -> Self {
        Replicas {
            of_node: BTreeMap::new(),
            ledger: Ledger::default(),
            calls: Vec::new(),
            failure: None,
            updates: BTreeMap::new(),
            bytes: BTreeMap::new(),
            values: BTreeMap::new(),
            saved: BTreeMap::new(),
            first: BTreeMap::new(),
            edits: Vec::new(),
            max_answers: MAX_ANSWERS,
            unsure_checks: 0,
            is_late: false,
            offers: BTreeMap::new(),
        }
    }

    /// Makes those of the calls that a run could make, on new replicas.
    pub(super) fn after<'a>(calls: impl IntoIterator<Item = &'a Call>) -> Self {
        let mut replicas = Self::new();
        for call in calls {
            if replicas.failure.is_none() && replicas.ledger.allows(call, R::ORDER).is_ok() {
                replicas.call(call.clone());
            }
        }
        replicas
    }

    /// Makes a call. After a failure, only the ledger is updated, so that a node can end its turn.
    pub(super) fn call(&mut self, call: Call) {
        self.ledger.note(&call);
        if self.failure.is_some() {
            return;
        }
        let caught = catch_failure(|| {
            self.failure = match &call {
                Call::At(node, method) => self.call_at(*node, method).err(),
                Call::Converge => self.converge().err(),
            };
        });
        if let Err(panic) = caught {
            self.failure = Some(match call {
                Call::At(node, _) => {
                    Failure::from_panic(&format!("the replica of n{node} panicked"), panic)
                }
                Call::Converge => Failure::from_panic("a replica panicked", panic),
            });
        }
        self.calls.push(call);
    }

    fn call_at(&mut self, node: usize, method: &Method) -> Result<(), Failure> {
        match *method {
            Method::New { id } => self.replace(node, R::new(id)),
            Method::Load { id, saved } => {
                let saved = self.bytes.get(&saved).ok_or_else(|| lacks("save"))?;
                self.replace(node, R::load(id, saved));
            }
            Method::Edit { ref json, update } => {
                let edit = read_edit(json).map_err(|error| Failure::new(Kind::Adapter, error))?;
                let made = encode(&self.changed(node).edit(&edit))?;
                self.updates.insert(update, made);
                self.edits.push((
                    edit,
                    Rc::clone(json),
                    Rc::clone(&self.ledger.updates[&update]),
                ));
            }
            Method::Apply { update } => {
                let update: R::Update = decode(&self.updates[&update])?;
                self.changed(node).apply(update);
            }
            Method::Value => self.check(node)?,
            Method::Save { saved } => {
                self.keep("save", saved, self.of_node[&node].save())?;
                self.saved.extend(
                    self.values
                        .get(&node)
                        .map(|value| (saved, Rc::clone(value))),
                );
            }
            Method::SyncRequest { request } => {
                self.keep("sync_request", request, self.of_node[&node].sync_request())?;
            }
            Method::SyncReply { request, update } => {
                let request = self
                    .bytes
                    .get(&request)
                    .ok_or_else(|| lacks("sync_request"))?;
                self.updates
                    .insert(update, encode(&self.of_node[&node].sync_reply(request))?);
            }
        }
        Ok(())
    }

    fn replace(&mut self, node: usize, replica: R) {
        self.values.remove(&node);
        self.of_node.insert(node, replica);
    }

    fn changed(&mut self, node: usize) -> &mut R {
        self.values.remove(&node);
        self.of_node.get_mut(&node).expect("`new` comes first")
    }

    /// Keeps the result of an optional method. No run would check a method that works only once it has data.
    fn keep(
        &mut self,
        method: &'static str,
        name: Variable,
        bytes: Option<Vec<u8>>,
    ) -> Result<(), Failure> {
        if *self.offers.entry(method).or_insert(bytes.is_some()) != bytes.is_some() {
            return Err(lacks(method));
        }
        self.bytes.extend(bytes.map(|bytes| (name, bytes)));
        Ok(())
    }

    /// Reads the value of a node, and checks it if its edits decide it.
    fn check(&mut self, node: usize) -> Result<(), Failure> {
        let value = Rc::new(self.of_node[&node].value());
        self.values.insert(node, Rc::clone(&value));
        if !R::Value::eq(&value, &value) {
            let text = format!(
                "the value {value:?} is not equal to itself; let `Replica::value` return floats as `to_bits`"
            );
            return Err(Failure::new(Kind::Adapter, text));
        }
        let holdings = &self.ledger.nodes[&node];
        if !holdings.is_complete() {
            return Ok(());
        }
        if let Some(Call::At(loader, Method::Load { saved, .. })) = self.calls.last()
            && *loader == node
            && let Some(saved) = self.saved.get(saved).filter(|saved| **saved != value)
        {
            let text = format!("saving and loading changed the value of n{node}");
            let failure = Failure::new(Kind::Load, text).with("the saved one", saved);
            return Err(failure.with("the loaded one", &value));
        }
        match self.first.get(&holdings.known) {
            Some((_, first)) if *first == value => Ok(()),
            Some((other, first)) => {
                let other = format!("n{other}{}", if *other == node { " earlier" } else { "" });
                let text = format!("n{node} and {other} have the same edits, but different values");
                let failure = Failure::new(Kind::Differs, text).with(format!("n{node}"), &value);
                Err(failure.with(other, first))
            }
            None => {
                self.first
                    .insert(holdings.known.clone(), (node, Rc::clone(&value)));
                self.check_value(node, &value)
            }
        }
    }

    /// Fails if the adapter rejects a value, whatever its edits may have seen.
    fn check_value(&mut self, node: usize, value: &R::Value) -> Result<(), Failure> {
        let known = self.ledger.nodes[&node].known.clone();
        if self.ask_adapter(&known, value, &RefCell::default()).is_ok() {
            return Ok(());
        }
        let answers = RefCell::default();
        let mut first = None;
        for _ in 0..self.max_answers {
            // Earlier calls may have drawn from an edit that is an `Rng`.
            for (edit, json, _) in &mut self.edits {
                *edit = read_edit(json).map_err(|error| Failure::new(Kind::Adapter, error))?;
            }
            let Err(panic) = self.ask_adapter(&known, value, &answers) else {
                return Ok(());
            };
            let panic = first.get_or_insert(panic);
            if !answers.borrow_mut().advance() {
                let what = format!("the value of n{node} fails the check");
                return Err(
                    Failure::from_panic(&what, panic.clone()).with(format!("n{node}"), value)
                );
            }
        }
        self.unsure_checks += 1;
        Ok(())
    }

    /// Returns the panic message and its source location, if the adapter's check panics.
    fn ask_adapter(
        &self,
        known: &Bits,
        value: &R::Value,
        answers: &RefCell<Answers>,
    ) -> Result<(), (String, String)> {
        let edits = self
            .edits
            .iter()
            .filter(|(.., update)| known.has(update.index));
        let edits: Vec<_> = edits
            .map(|(edit, _, update)| Applied {
                edit,
                update,
                answers,
            })
            .collect();
        catch_failure(|| R::check_value(value, &edits))
    }

    /// Checks the values after the faults. Only the library knows whether its syncs have brought all edits by now,
    /// so further syncs come before any blame. `is_deadline` says whether the replicas must agree without them.
    pub(super) fn check_end(&mut self, is_deadline: bool) {
        if self.failure.is_some() {
            return;
        }
        let apart = self.compare().err();
        let can_sync = self.ledger.updates.values().any(|update| !update.is_edit())
            && self.ledger.allows(&Call::Converge, R::ORDER).is_ok();
        let is_rejected = |value: &Rc<R::Value>| {
            self.ask_adapter(&self.ledger.known(), value, &RefCell::default())
                .is_err()
        };
        if can_sync && (apart.is_some() || self.values.values().next().is_some_and(is_rejected)) {
            self.call(Call::Converge);
        }
        self.is_late = apart.is_some() && self.failure.is_none();
        if self.is_late && (is_deadline || !can_sync) {
            self.failure = apart;
        }
    }

    /// Lets each replica sync with each other one until the rounds repeat, because a reply may bring only a part.
    fn converge(&mut self) -> Result<(), Failure> {
        let nodes: Vec<usize> = self.of_node.keys().copied().collect();
        let mut rounds = BTreeSet::new();
        let mut idle = 0;
        // Requests with a counter never repeat.
        while idle < IDLE_ROUNDS && rounds.len() < 2 * self.edits.len() + IDLE_ROUNDS {
            let mut round = DefaultHasher::new();
            for node in &nodes {
                for peer in nodes.iter().filter(|peer| *peer != node) {
                    let request = self.of_node[node]
                        .sync_request()
                        .ok_or_else(|| lacks("sync_request"))?;
                    let reply = encode(&self.of_node[peer].sync_reply(&request))?;
                    self.changed(*node).apply(decode(&reply)?);
                    (request, reply).hash(&mut round);
                }
                self.values
                    .insert(*node, Rc::new(self.of_node[node].value()));
            }
            idle = if rounds.insert(round.finish()) {
                0
            } else {
                idle + 1
            };
        }
        self.compare()?;
        let first = self
            .values
            .first_key_value()
            .map(|(node, value)| (*node, Rc::clone(value)));
        first.map_or(Ok(()), |(node, value)| self.check_value(node, &value))
    }

    /// Checks that all nodes have read the same value.
    fn compare(&self) -> Result<(), Failure> {
        if self
            .values
            .values()
            .all(|value| Some(value) == self.values.values().next())
        {
            return Ok(());
        }
        let failure = Failure::new(Kind::Apart, "the replicas did not converge");
        let add = |failure: Failure, (node, value): (&usize, &Rc<R::Value>)| {
            failure.with(format!("n{node}"), value)
        };
        Err(self.values.iter().fold(failure, add))
    }
}

fn lacks(method: &str) -> Failure {
    let text = format!(
        "`Replica::{method}` returned `None`; implement it for every replica, also an empty one, or else use it nowhere"
    );
    Failure::new(Kind::Adapter, text)
}

pub(super) fn read_edit<E: DeserializeOwned>(json: &str) -> Result<E, String> {
    serde_json::from_str(json).map_err(|error| {
        let name = std::any::type_name::<E>();
        format!("the edit {json} is not a `{name}`: {error}; let that type read this JSON")
    })
}

fn encode(update: &impl Serialize) -> Result<String, Failure> {
    serde_json::to_string(update).map_err(|error| not_json("written as", &error))
}

fn decode<U: DeserializeOwned>(json: &str) -> Result<U, Failure> {
    serde_json::from_str(json).map_err(|error| not_json("read from its", &error))
}

fn not_json(how: &str, error: &serde_json::Error) -> Failure {
    let text = format!("an update cannot be {how} JSON: {error}; use bytes as `Replica::Update`");
    Failure::new(Kind::Adapter, text)
}
