//! Two-phase commit: transactions over lists, with each list on one of the nodes.
//!
//! The node that a client asks coordinates the transaction. In the first phase, each participant
//! locks the lists of the transaction and promises to commit. In the second phase, the coordinator
//! commits if all have promised, and aborts otherwise. It stores only commits: whoever asks about an
//! unknown transaction learns that it was aborted.

pub mod invariants;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use glomer_runtime::prelude::*;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// A participant asks for the decision after this time.
const TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Mistake {
    /// A participant does not store its promises.
    ForgetsPromise,
    /// The coordinator does not store its decision. After a restart, it aborts what it committed.
    DecidesAnew,
    /// A participant aborts if it does not learn the decision in time.
    GivesUpAlone,
    /// The coordinator takes a missing answer for a promise.
    TakesSilenceForConsent,
    /// A participant locks only the lists that a transaction changes, not those that it reads.
    ReadsWithoutLocks,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
enum Kind {
    #[serde(rename = "r")]
    Read,
    #[serde(rename = "append")]
    Append,
}

/// Reads a list, or appends an element to it. The value of a read is the list.
type Step = (Kind, u64, Value);

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Promise {
    coordinator: String,
    /// The lists that the transaction has locked, as they are after its commit.
    lists: BTreeMap<u64, Vec<u64>>,
    /// The lengths of the lists that the transaction has read.
    read: BTreeMap<u64, usize>,
    #[serde(skip)]
    since: Duration,
}

#[derive(Default)]
pub struct Store {
    mistake: Option<Mistake>,
    lists: BTreeMap<u64, Vec<u64>>,
    /// As a participant: the transactions without a known decision.
    promises: BTreeMap<u64, Promise>,
    /// As a participant: whether each other transaction was committed.
    finished: BTreeMap<u64, bool>,
    /// As a coordinator: the transactions in their first phase.
    undecided: BTreeSet<u64>,
    /// As a coordinator: the participants of each committed transaction.
    committed: BTreeMap<u64, BTreeSet<String>>,
}

impl Store {
    /// Creates a node with a mistake, or the correct node.
    pub fn new(mistake: Mistake, fixed: bool) -> Store {
        Store {
            mistake: (!fixed).then_some(mistake),
            ..Store::default()
        }
    }

    fn has(&self, mistake: Mistake) -> bool {
        self.mistake == Some(mistake)
    }

    fn finish(&mut self, cx: &Context, id: u64, commit: bool) {
        let Some(promise) = self.promises.remove(&id) else {
            return;
        };
        if commit {
            self.lists.extend(promise.lists);
        }
        self.finished.insert(id, commit);
        cx.disk().put("lists", &(&self.lists, &self.finished));
        self.save_promises(cx);
    }

    fn save_promises(&self, cx: &Context) {
        if !self.has(Mistake::ForgetsPromise) {
            cx.disk().put("promises", &self.promises);
        }
    }
}

/// Returns the node that stores a list.
fn owner(cx: &Context, list: u64) -> &str {
    let nodes = cx.node_ids();
    &nodes[list as usize % nodes.len()]
}

#[handler("init")]
fn init(store: &mut Store, cx: &Context) -> Result<(), Error> {
    let disk = cx.disk();
    (store.lists, store.finished) = disk.load("lists")?.unwrap_or_default();
    store.promises = disk.load("promises")?.unwrap_or_default();
    store.committed = disk.load("committed")?.unwrap_or_default();
    Ok(())
}

/// Coordinates a transaction of a client.
#[handler("txn", reply = "txn")]
async fn txn(store: &Shared<Store>, cx: &Context, mut txn: Vec<Step>) -> Result<Vec<Step>, Error> {
    let id = cx.rng().next_u64();
    store.with(|store| store.undecided.insert(id));
    let lists = txn.iter().map(|(_, list, _)| *list);
    let participants: BTreeSet<String> = lists.map(|list| owner(cx, list).to_owned()).collect();
    let prepare = Prepare {
        id,
        txn: txn.clone(),
    };
    let calls = participants.iter().map(|node| cx.rpc(node, &prepare));
    let mut commit = true;
    for call in calls.collect::<Vec<_>>() {
        match call.await {
            Ok(values) => values
                .into_iter()
                .for_each(|(step, value)| txn[step].2 = value),
            Err(error) => {
                let is_silent = error.code() == Error::timeout("").code();
                let consents = store.with(|store| store.has(Mistake::TakesSilenceForConsent));
                commit &= is_silent && consents;
            }
        }
    }
    store.with(|store| {
        store.undecided.remove(&id);
        if commit {
            store.committed.insert(id, participants.clone());
            if !store.has(Mistake::DecidesAnew) {
                cx.disk().put("committed", &store.committed);
            }
        }
    });
    for node in &participants {
        cx.send(node, Decide { id, commit });
    }
    if commit {
        Ok(txn)
    } else {
        Err(Error::txn_conflict(
            "a participant did not promise to commit",
        ))
    }
}

/// Promises to commit the own part of a transaction. Returns the values that it reads, with the
/// number of the step.
#[handler("prepare", reply = "values")]
fn prepare(
    store: &mut Store,
    cx: &Context,
    id: u64,
    txn: Vec<Step>,
) -> Result<Vec<(usize, Value)>, Error> {
    let mut lists = BTreeMap::new();
    let mut read = BTreeMap::new();
    let mut values = Vec::new();
    let steps = txn.into_iter().enumerate();
    for (step, (kind, list, value)) in
        steps.filter(|(_, (_, list, _))| owner(cx, *list) == cx.node_id())
    {
        let is_locked = |promise: &Promise| promise.lists.contains_key(&list);
        if store.promises.values().any(is_locked) {
            return Err(Error::txn_conflict("another transaction uses this list"));
        }
        let current = store.lists.get(&list).cloned().unwrap_or_default();
        if kind == Kind::Append {
            let element = value.as_u64();
            let element = element.ok_or(Error::malformed_request("the element is not a number"))?;
            lists.entry(list).or_insert(current).push(element);
            values.push((step, value));
        } else {
            read.insert(list, current.len());
            let seen = if store.has(Mistake::ReadsWithoutLocks) {
                lists.get(&list).unwrap_or(&current)
            } else {
                lists.entry(list).or_insert(current)
            };
            values.push((step, json!(seen)));
        }
    }
    let coordinator = cx.sender().to_owned();
    let since = cx.now();
    let promise = Promise {
        coordinator,
        lists,
        read,
        since,
    };
    store.promises.insert(id, promise);
    store.save_promises(cx);
    Ok(values)
}

#[handler("decide")]
fn decide(store: &mut Store, cx: &Context, id: u64, commit: bool) {
    store.finish(cx, id, commit);
}

/// Asks for decisions whose message was lost.
#[every("500ms")]
fn ask(store: &mut Store, cx: &Context) {
    let late = |promise: &Promise| promise.since + TIMEOUT < cx.now();
    let late = store.promises.iter().filter(|(_, promise)| late(promise));
    let late: Vec<(u64, String)> = late
        .map(|(id, promise)| (*id, promise.coordinator.clone()))
        .collect();
    for (id, coordinator) in late {
        if store.has(Mistake::GivesUpAlone) {
            store.finish(cx, id, false);
        } else {
            cx.send(coordinator, Outcome { id });
        }
    }
}

#[handler("outcome")]
fn outcome(store: &mut Store, cx: &Context, id: u64) {
    if !store.undecided.contains(&id) {
        let commit = store.committed.contains_key(&id);
        cx.send(cx.sender(), Decide { id, commit });
    }
}
