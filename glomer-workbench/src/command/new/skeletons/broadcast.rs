//! Broadcast, challenge 3: every value reaches every node.
//!
//! Begin with 3a, which has one node: `cargo test 3a`. 3b has five nodes, and in 3c, partitions drop
//! messages between them.
//!
//! To send a message to other nodes, write a handler for it. `#[handler("merge")] fn merge(…)`
//! defines the struct `Merge`, which `cx.send(peer, Merge { … })` sends. `cx.peers()` names the other
//! nodes. `#[every("100ms")] fn tick(state: &mut State, cx: &Context)` runs periodically.

// Remove this line once the handlers use their parameters.
#![allow(unused_variables)]

use std::collections::{BTreeMap, BTreeSet};

use glomer_runtime::prelude::*;

#[derive(Debug, Default)]
struct State {
    // Add what the node remembers.
}

/// Takes a value that all nodes must learn.
#[handler("broadcast")]
fn broadcast(state: &mut State, cx: &Context, message: u64) {
    todo!("handle `broadcast`")
}

/// Returns all values that this node knows.
#[handler("read", reply = "messages")]
fn read(state: &State) -> BTreeSet<u64> {
    todo!("handle `read`")
}

/// Takes suggested neighbours for each node. A node may ignore them, as this one does.
#[handler("topology")]
fn topology(state: &mut State, topology: BTreeMap<String, Vec<String>>) {}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}
