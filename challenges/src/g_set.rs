//! A grow-only set: every added element reaches every node.
//!
//! `challenges/README.md` has the commands that run it.
//!
//! `Spread` is such a set. A node accepts an element at once, even during a partition,
//! and sends it to the others.

use std::collections::BTreeSet;

use glomer_runtime::prelude::*;
use glomer_spread::Spread;

#[derive(Default, Parts)]
struct State {
    #[part]
    elements: Spread<i64>,
}

#[handler("add")]
fn add(state: &mut State, cx: &Context, element: i64) {
    state.elements.insert(cx, element);
}

#[handler("read", reply = "value")]
fn read(state: &State) -> &BTreeSet<i64> {
    state.elements.as_set()
}

/// Runs the node on standard input and output.
pub fn run() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

#[cfg(test)]
mod tests;
