//! Nodes that are slow or forgetful in the way that their argument names.

use std::collections::{BTreeMap, BTreeSet};
use std::process::ExitCode;
use std::time::{Duration, UNIX_EPOCH};

use glomer_runtime::prelude::*;

type Offsets = BTreeMap<String, u64>;
type Access = (String, u64, Option<u64>);

#[derive(Default)]
struct State {
    values: BTreeSet<u64>,
    registers: BTreeMap<u64, Option<u64>>,
    lengths: Offsets,
    committed: Offsets,
    requests: u64,
    busy_until: Duration,
}

fn does(what: &str) -> bool {
    std::env::args().any(|arg| arg == what)
}

#[handler("init")]
async fn init(_: &Shared<State>, cx: &Context) {
    if does("starts-slowly") {
        cx.sleep(Duration::from_secs(11)).await;
    }
}

#[handler("generate", reply = "id")]
async fn generate(state: &Shared<State>, cx: &Context) -> u64 {
    let id: u64 = state.with(|state| {
        state.requests += 1;
        state.requests
    });
    if does("stalls-once") && id == 3 {
        cx.sleep(Duration::from_secs(6)).await;
    }
    if does("reads-the-clock") {
        return UNIX_EPOCH.elapsed().unwrap().as_micros() as u64;
    }
    if does("starts-over") && cx.now() > Duration::from_secs(2) {
        1
    } else {
        id
    }
}

#[handler("topology")]
fn topology(_: &State) {}

#[handler("broadcast")]
async fn broadcast(state: &Shared<State>, cx: &Context, message: u64) -> Result<(), Error> {
    if does("refuses-broadcasts") {
        return Err(Error::temporarily_unavailable("later"));
    }
    let is_first = state.with(|state| state.values.insert(message) && state.values.len() == 1);
    if does("stalls-once") && is_first {
        cx.sleep(Duration::from_secs(6)).await;
    }
    if does("loses-a-request") && is_first {
        std::future::pending::<()>().await;
    }
    if does("gossips-after-the-run") && cx.now() > Duration::from_secs(10) {
        state.with(|state| spread(state, cx));
    }
    Ok(())
}

#[every("1s")]
fn gossip(state: &State, cx: &Context) {
    let is_quiet = match cx.now().as_secs() {
        _ if does("gossips-after-the-run") => true,
        ..20 if does("gossips-late") => true,
        seconds => does("stops-gossiping") && seconds > 5,
    };
    if !is_quiet && !state.values.is_empty() {
        spread(state, cx);
    }
}

fn spread(state: &State, cx: &Context) {
    let mut values: BTreeSet<u64> = state.values.clone();
    values.retain(|value| *value != 9 || !does("keeps-9"));
    for peer in cx.peers() {
        cx.send(
            peer,
            Learn {
                values: values.clone(),
            },
        );
    }
}

#[handler("learn")]
fn learn(state: &mut State, values: BTreeSet<u64>) {
    state.values.extend(values);
}

#[handler("read", reply = "messages")]
async fn read(state: &Shared<State>, cx: &Context) -> Result<BTreeSet<u64>, Error> {
    if does("refuses-final-reads") && (10..25).contains(&cx.now().as_secs()) {
        return Err(Error::temporarily_unavailable("later"));
    }
    if does("queues") {
        let end: Duration = state.with(|state| {
            state.busy_until = state.busy_until.max(cx.now()) + Duration::from_secs(1);
            state.busy_until
        });
        cx.sleep(end - cx.now()).await;
    }
    Ok(state.with(|state| state.values.clone()))
}

#[handler("txn", reply = "txn")]
fn txn(state: &mut State, cx: &Context, mut txn: Vec<Access>) -> Result<Vec<Access>, Error> {
    state.requests += 1;
    if does("conflicts-often") && !state.requests.is_multiple_of(4) {
        return Err(Error::txn_conflict("try again"));
    }
    if does("forgets") {
        state.registers.clear();
    }
    for (f, key, value) in &mut txn {
        if f == "r" {
            let default = does("defaults-to-0").then_some(0);
            *value = state.registers.get(key).copied().flatten().or(default);
        } else {
            state.registers.insert(*key, *value);
        }
    }
    if does("chats") {
        for peer in cx.peers() {
            cx.send(peer, Learn { values: [].into() });
        }
    }
    Ok(txn)
}

#[handler("send", reply = "offset")]
async fn send(state: &Shared<State>, cx: &Context, key: String, msg: u64) -> Result<u64, Error> {
    let offset: u64 = state.with(|state| {
        let length: &mut u64 = state.lengths.entry(key.clone()).or_default();
        std::mem::replace(length, *length + 1)
    });
    cx.lin_kv().write(format!("{key}/{offset}"), msg).await?;
    Ok(offset)
}

/// Asks `lin-kv` for one message after the other.
#[handler("poll", reply = "msgs")]
async fn poll(
    _: &Shared<State>,
    cx: &Context,
    offsets: Offsets,
) -> BTreeMap<String, Vec<[u64; 2]>> {
    let mut logs: BTreeMap<String, Vec<[u64; 2]>> = BTreeMap::new();
    for (key, mut offset) in offsets {
        while let Ok(msg) = cx.lin_kv().read(format!("{key}/{offset}")).await {
            logs.entry(key.clone()).or_default().push([offset, msg]);
            offset += 1;
        }
    }
    logs
}

#[handler("commit_offsets")]
fn commit_offsets(state: &mut State, cx: &Context, offsets: Offsets) {
    if does("forgets") || does("forgets-at-n1") && cx.node_id() == "n1" {
        return;
    }
    state.committed.extend(offsets.clone());
    for peer in cx.peers() {
        cx.send(
            peer,
            Committed {
                offsets: offsets.clone(),
            },
        );
    }
}

#[handler("committed")]
fn committed(state: &mut State, offsets: Offsets) {
    state.committed.extend(offsets);
}

#[handler("list_committed_offsets", reply = "offsets")]
fn list_committed_offsets(state: &State, keys: Vec<String>) -> Result<Offsets, Error> {
    if does("cannot-list-9") && keys.iter().any(|key| key == "9") {
        return Err(Error::temporarily_unavailable("locked"));
    }
    let offset = |key: &String| state.committed.get(key).copied().unwrap_or(0);
    Ok(keys.iter().map(|key| (key.clone(), offset(key))).collect())
}

pub fn main() -> ExitCode {
    glomer_runtime::run::<State>()
}
