//! A grow-only set: after a partition, every node has all elements.
//!
//! To send a message to other nodes, write a handler for it. `#[handler("merge")] fn merge(…)`
//! defines the struct `Merge`, which `cx.send(peer, Merge { … })` sends. `cx.peers()` names the other
//! nodes. `#[every("100ms")] fn tick(state: &mut State, cx: &Context)` runs periodically.

// Remove this line once the handlers use their parameters.
#![allow(unused_variables)]

use std::collections::BTreeSet;

use glomer_runtime::prelude::*;

#[derive(Debug, Default)]
struct State {
    // Add what the node remembers.
}

/// Adds an element to the set.
#[handler("add")]
fn add(state: &mut State, cx: &Context, element: i64) {
    todo!("handle `add`")
}

/// Returns all elements that this node knows.
#[handler("read", reply = "value")]
fn read(state: &State) -> BTreeSet<i64> {
    todo!("handle `read`")
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}
