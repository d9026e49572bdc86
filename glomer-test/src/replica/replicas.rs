//! Makes the calls on the replicas, and checks their values. Runs, shrinking and `replay` all use this code, so
//! they agree.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;

use glomer_runtime::sim::catch_failure;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::bits::Bits;
use super::calls::{Call, Method, Variable};
use super::failure::{Failure, Kind};
use super::ledger::{Holdings, Ledger, Update};
use super::{Applied, Replica};

/// `converge` gives up after one round of syncs for each edit, and this many more.
const SPARE_ROUNDS: usize = 10;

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
    /// Number of failures of `check_value` that did not count.
    pub(super) unsure_checks: usize,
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
            unsure_checks: 0,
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

    /// Makes a call. After a failure, only the ledger goes on, so that a node can end its turn.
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
                    Failure::of_panic(&format!("the replica of n{node} panicked"), panic)
                }
                Call::Converge => Failure::of_panic("a replica panicked", panic),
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
                let edit: E = read_edit(json).map_err(|it| Failure::new(Kind::Adapter, it))?;
                let made: String = encode(&self.changed(node).edit(&edit))?;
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
                self.saved
                    .extend(self.values.get(&node).map(|it| (saved, Rc::clone(it))));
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
        let holdings: &Holdings = &self.ledger.nodes[&node];
        if !holdings.is_complete() {
            return Ok(());
        }
        if let Some(Call::At(loader, Method::Load { saved, .. })) = self.calls.last()
            && *loader == node
            && let Some(saved) = self.saved.get(saved).filter(|it| **it != value)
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

    fn check_value(&mut self, node: usize, value: &R::Value) -> Result<(), Failure> {
        if self.ask_adapter(node, value).is_none() {
            return Ok(());
        }
        // Earlier calls may have drawn from an edit that is an `Rng`.
        for (edit, json, _) in &mut self.edits {
            *edit = read_edit(json).map_err(|it| Failure::new(Kind::Adapter, it))?;
        }
        match self.ask_adapter(node, value) {
            Some((failure, true)) => return Err(failure),
            Some((_, false)) => self.unsure_checks += 1,
            None => {}
        }
        Ok(())
    }

    /// Returns the failure of the adapter's check, and whether it counts.
    fn ask_adapter(&self, node: usize, value: &R::Value) -> Option<(Failure, bool)> {
        let (known, is_unsure) = (&self.ledger.nodes[&node].known, &Cell::new(false));
        let edits = self
            .edits
            .iter()
            .filter(|(.., update)| known.has(update.index));
        let edits: Vec<_> = edits
            .map(|(edit, _, update)| Applied {
                edit,
                update,
                is_unsure,
            })
            .collect();
        let panic = catch_failure(|| R::check_value(value, &edits)).err()?;
        let failure = Failure::of_panic(&format!("the value of n{node} fails the check"), panic);
        Some((failure.with(format!("n{node}"), value), !is_unsure.get()))
    }

    /// Lets each replica sync with each other one until a round repeats, because a reply may bring only a part.
    fn converge(&mut self) -> Result<(), Failure> {
        let nodes: Vec<usize> = self.of_node.keys().copied().collect();
        let mut last: Vec<(Vec<u8>, String)> = Vec::new();
        for _ in 0..self.edits.len() + SPARE_ROUNDS {
            let mut round = Vec::new();
            for node in &nodes {
                for peer in nodes.iter().filter(|peer| *peer != node) {
                    let request = self.of_node[node]
                        .sync_request()
                        .ok_or_else(|| lacks("sync_request"))?;
                    let reply: String = encode(&self.of_node[peer].sync_reply(&request))?;
                    self.changed(*node).apply(decode(&reply)?);
                    round.push((request, reply));
                }
                self.values
                    .insert(*node, Rc::new(self.of_node[node].value()));
            }
            if round == last {
                break;
            }
            last = round;
        }
        self.compare(&nodes)
    }

    /// Checks that these nodes have read the same value.
    pub(super) fn compare(&self, nodes: &[usize]) -> Result<(), Failure> {
        if nodes
            .iter()
            .all(|node| self.values[node] == self.values[&nodes[0]])
        {
            return Ok(());
        }
        let failure = Failure::new(Kind::Apart, "the replicas did not converge");
        let add = |failure: Failure, node| failure.with(format!("n{node}"), &self.values[node]);
        Err(nodes.iter().fold(failure, add))
    }
}

fn lacks(method: &str) -> Failure {
    let text = format!(
        "`Replica::{method}` returned `None`; return `Some` always or never, also for an empty replica"
    );
    Failure::new(Kind::Adapter, text)
}

pub(super) fn read_edit<E: DeserializeOwned>(json: &str) -> Result<E, String> {
    serde_json::from_str(json).map_err(|error| {
        let name: &str = std::any::type_name::<E>();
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
