//! Challenge 4, a grow-only counter on seq-kv.
//!
//! Run it with `cargo glomer challenge 4`.
//!
//! Each node has an entry in the store under its own name, with the sum of the
//! additions that it received. The counter is the sum over all nodes. Only the node
//! itself writes its entry, so writes never conflict. It replaces the entry by one
//! with a greater version, with compare-and-set. So duplicated or late messages have
//! no effect, and the node can repeat a write safely.
//!
//! seq-kv may return old values, but never older than the client's own last write.
//! So before a read, the node writes its entry with a new version, even if the sum is
//! the same. Then it reads the entries of the others.
//!
//! One such round serves all waiting requests. Requests that arrive during a round wait
//! for the next one. The node acknowledges an `add` after the write, so the value
//! survives the node. A read soon after a round with reads sends no messages.

use std::collections::BTreeMap;
use std::mem;
use std::time::Duration;

use glomer_runtime::{Backoff, prelude::*, quorum};
use serde::{Deserialize, Serialize};

/// The maximum age of the values that a read returns.
const RECENT: Duration = Duration::from_millis(500);

#[derive(Default)]
struct State {
    /// The random number of this run of the node.
    run: u64,
    /// The entry of this node in the store.
    own: Entry,
    /// The last known sums of the other nodes.
    others: BTreeMap<String, u64>,
    /// The start of the round that read them.
    others_read: Option<Duration>,
    /// The sum of the additions that no write includes yet.
    pending: u64,
    rounds: Rounds,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct Entry {
    total: u64,
    run: u64,
    version: u64,
}

#[derive(Default)]
struct Rounds {
    begun: u64,
    ended: u64,
    /// The task of the next round.
    next: Option<Round>,
}

#[derive(Clone, Copy, PartialEq, PartialOrd)]
enum Round {
    Write,
    WriteAndRead,
}

#[handler("init")]
fn init(state: &mut State, cx: &Context) {
    state.run = cx.rng().next_u64();
}

#[handler("add")]
async fn add(state: &Shared<State>, cx: &Context, delta: u64) {
    state.with(|state| state.pending = state.pending.saturating_add(delta));
    round(state, cx, Round::Write).await;
}

#[handler("read", reply = "value")]
async fn read(state: &Shared<State>, cx: &Context) -> u64 {
    let read = state.with(|state| state.others_read);
    if read.is_none_or(|read| read + RECENT < cx.now()) {
        round(state, cx, Round::WriteAndRead).await;
    }
    state.with(|state| {
        state
            .others
            .values()
            .fold(state.own.total, |a, b| a.saturating_add(*b))
    })
}

/// Waits until the next round has ended.
async fn round(state: &Shared<State>, cx: &Context, wanted: Round) {
    let (number, idle) = state.with(|State { rounds, .. }| {
        let idle = rounds.next.is_none() && rounds.begun == rounds.ended;
        if rounds.next < Some(wanted) {
            rounds.next = Some(wanted);
        }
        (rounds.begun + 1, idle)
    });
    if idle {
        cx.spawn(run_rounds(state.clone(), cx.clone()));
    }
    let ended = |state: &mut State| (state.rounds.ended >= number).then_some(());
    state.until(ended).await;
}

async fn run_rounds(state: Shared<State>, cx: Context) {
    while let Some(wanted) = state.with(|state| state.rounds.next.take()) {
        state.with(|state| state.rounds.begun += 1);
        let begun = cx.now();
        write(&state, &cx).await;
        if wanted == Round::WriteAndRead {
            read_others(&state, &cx).await;
            state.with(|state| state.others_read = Some(begun));
        }
        state.with(|State { rounds, .. }| rounds.ended = rounds.begun);
    }
}

async fn write(state: &Shared<State>, cx: &Context) {
    let kv = cx.seq_kv();
    let key = cx.node_id();
    let (run, mut from, pending) =
        state.with(|state| (state.run, state.own.clone(), mem::take(&mut state.pending)));
    loop {
        let total = from.total.saturating_add(pending);
        let version = from.version + 1;
        let to = Entry {
            total,
            run,
            version,
        };
        let write = || kv.cas_or_create(key, &from, &to);
        let written = cx.retry(Backoff::default(), write).await.is_ok();
        // Otherwise, an earlier run or an earlier attempt has already written the entry.
        let found = if written {
            to.clone()
        } else {
            read_entry(cx, key).await
        };
        if found == to {
            return state.with(|state| state.own = to);
        }
        from = found;
    }
}

async fn read_others(state: &Shared<State>, cx: &Context) {
    let reads = cx.peers().map(async |peer| {
        let Entry { total, .. } = read_entry(cx, peer).await;
        state.with(|state| state.others.insert(peer.to_owned(), total));
        Ok(())
    });
    // Read all entries at the same time. Each read repeats until it succeeds.
    let _ = quorum(cx.peers().count(), reads).await;
}

async fn read_entry(cx: &Context, node: &str) -> Entry {
    let kv = cx.seq_kv();
    let read = || kv.read_or(node, Entry::default());
    // Repeats until it succeeds.
    cx.retry(Backoff::default(), read).await.unwrap_or_default()
}

/// Runs the node on standard input and output.
pub fn run() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

#[cfg(test)]
mod tests;
