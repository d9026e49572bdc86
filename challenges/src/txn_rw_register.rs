//! Challenge 6, transactions over registers. 6a has one node. 6b and 6c have several nodes that
//! stay totally available during partitions, with read-uncommitted and read-committed.
//!
//! Run it with `cargo glomer challenge 6c`.
//!
//! A node executes a transaction at once on its own copy of the registers, so it is always
//! available. The writes get a timestamp that is later than those of all values that the
//! transaction read. Of two writes to a register, the later one wins on every node. So one order
//! of all transactions exists in which no transaction reads from a later one, and in which every
//! register gets its writes. That excludes dirty writes (G0) and circular information flow (G1c).
//! A node sends only the last write of a transaction to a register, and transactions never abort.
//! That excludes intermediate and aborted reads (G1b, G1a).
//!
//! Ten times per second, a node sends each other node the registers that it has not confirmed, in
//! their newest version. So the amount is at most the number of registers, however long a
//! partition lasts. A restarted node asks the others for everything. It loses the writes that it
//! had acknowledged, but not sent.

use std::collections::{BTreeMap, BTreeSet};

use glomer_runtime::{Backoff, prelude::*};
use serde::{Deserialize, Serialize};

/// The maximum number of registers per message.
const BATCH: usize = 500;

type Key = u64;
type Registers = BTreeMap<Key, Register>;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Register {
    written: Time,
    value: u64,
}

/// A Lamport timestamp. The random number of the run makes it unique.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Time {
    clock: u64,
    run: u64,
}

#[derive(Default)]
struct State {
    now: Time,
    registers: Registers,
    peers: BTreeMap<String, Peer>,
}

/// The knowledge about another node.
#[derive(Default)]
struct Peer {
    /// The run of the node to which the other fields refer.
    run: u64,
    /// The registers that the node may not have in their newest version.
    unconfirmed: BTreeSet<Key>,
    /// Whether a message with registers is in flight.
    busy: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
enum Kind {
    #[serde(rename = "r")]
    Read,
    #[serde(rename = "w")]
    Write,
}

type MicroOperation = (Kind, Key, Option<u64>);

#[handler("init")]
fn init(state: &mut State, cx: &Context) {
    state.now.run = cx.rng().next_u64();
    for peer in cx.peers() {
        state.peers.insert(peer.to_owned(), Peer::default());
        cx.spawn(join_at(cx.clone(), peer.to_owned(), state.now.run));
    }
}

async fn join_at(cx: Context, peer: String, run: u64) {
    // Repeats until it succeeds.
    let _ = cx
        .retry(Backoff::default(), || cx.rpc(&peer, Join { run }))
        .await;
}

/// Handles a node that has just started and knows nothing. After a restart, its earlier messages
/// may have reached only some nodes. So send all registers to all nodes.
#[handler("join")]
fn join(state: &mut State, cx: &Context, run: u64) {
    for (name, peer) in &mut state.peers {
        peer.unconfirmed = state.registers.keys().copied().collect();
        if name == cx.sender() {
            peer.run = run;
        }
    }
}

#[handler("txn", reply = "txn")]
fn txn(state: &mut State, mut txn: Vec<MicroOperation>) -> Vec<MicroOperation> {
    state.now.clock += 1;
    for (kind, key, value) in &mut txn {
        match (kind, value) {
            (Kind::Read, value) => *value = state.registers.get(key).map(|register| register.value),
            (Kind::Write, Some(value)) => {
                let written = state.now;
                let value = *value;
                state.registers.insert(*key, Register { written, value });
                for peer in state.peers.values_mut() {
                    peer.unconfirmed.insert(*key);
                }
            }
            (Kind::Write, None) => {}
        }
    }
    txn
}

#[every("100ms")]
async fn replicate(state: &Shared<State>, cx: &Context) {
    for peer in cx.peers() {
        let registers = state.with(|state| state.news_for(peer));
        if !registers.is_empty() {
            cx.spawn(send(state.clone(), cx.clone(), peer.to_owned(), registers));
        }
    }
}

impl State {
    fn news_for(&mut self, peer: &str) -> Registers {
        let Some(peer) = self.peers.get_mut(peer).filter(|peer| !peer.busy) else {
            return Registers::new();
        };
        let keys = peer.unconfirmed.iter().take(BATCH);
        let news: Registers = keys
            .map(|key| (*key, self.registers[key].clone()))
            .collect();
        peer.busy = !news.is_empty();
        news
    }

    fn confirmed(&mut self, peer: &str, run: u64, registers: &Registers) {
        let Some(peer) = self.peers.get_mut(peer) else {
            return;
        };
        if peer.run != run {
            // The confirmations came from an earlier run.
            peer.run = run;
            peer.unconfirmed = self.registers.keys().copied().collect();
        }
        for (key, sent) in registers {
            // Keep registers that were written again in the meantime.
            if self.registers[key].written == sent.written {
                peer.unconfirmed.remove(key);
            }
        }
    }
}

async fn send(state: Shared<State>, cx: Context, peer: String, registers: Registers) {
    let answer = cx
        .rpc(
            &peer,
            Merge {
                registers: registers.clone(),
            },
        )
        .await;
    state.with(|state| {
        if let Ok(run) = answer {
            state.confirmed(&peer, run, &registers);
        }
        if let Some(peer) = state.peers.get_mut(&peer) {
            peer.busy = false;
        }
    });
}

/// Merges registers. Returns the run of this node.
#[handler("merge", reply = "run")]
fn merge(state: &mut State, registers: Registers) -> u64 {
    for (key, theirs) in registers {
        state.now.clock = state.now.clock.max(theirs.written.clock);
        let ours = state.registers.entry(key).or_default();
        if ours.written < theirs.written {
            *ours = theirs;
        }
    }
    state.now.run
}

/// Runs the node on standard input and output.
pub fn run() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

#[cfg(test)]
mod tests;
