//! A counter that increases and decreases, without a store: a CRDT.
//!
//! `challenges/README.md` has the commands that run it.
//!
//! The counter is the sum of a grow-only set of additions. Each addition has a unique name:
//! the node, its run, and a count. So two equal additions count twice, and a duplicated
//! one counts once. `Spread` sends the set to all nodes. A node adds and reads at once,
//! even during a partition.

use glomer_runtime::prelude::*;
use glomer_spread::Spread;
use serde::{Deserialize, Serialize};

/// An addition. The fields of its name come first, so that they determine the order.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Addition {
    node: String,
    run: u32,
    number: u32,
    delta: i64,
}

#[derive(Default, Parts)]
struct State {
    #[part]
    additions: Spread<Addition>,
    run: u32,
    number: u32,
}

#[handler("init")]
fn init(state: &mut State, cx: &Context) {
    state.run = cx.rng().next_u64() as u32;
}

#[handler("add")]
fn add(state: &mut State, cx: &Context, delta: i64) {
    state.number += 1;
    let addition = Addition {
        node: cx.node_id().into(),
        run: state.run,
        number: state.number,
        delta,
    };
    state.additions.insert(cx, addition);
}

#[handler("read", reply = "value")]
fn read(state: &State) -> i64 {
    state.additions.iter().map(|addition| addition.delta).sum()
}

/// Runs the node on standard input and output.
pub fn run() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

#[cfg(test)]
mod tests;
