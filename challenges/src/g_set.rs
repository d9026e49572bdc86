//! A grow-only set: every added element reaches every node.
//!
//! `challenges/README.md` has the commands that run it.
//!
//! `Spread` is such a set. A node accepts an element at once, also during a partition,
//! and sends it to the others.

use glomer_runtime::prelude::*;
use glomer_spread::{News, Spread};

#[derive(Default)]
struct State {
    elements: Spread<i64>,
}

#[handler("init")]
fn init(state: &mut State, cx: &Context) {
    state.elements.start(cx);
}

#[handler("add")]
fn add(state: &mut State, cx: &Context, element: i64) {
    state.elements.insert(cx, element);
}

#[handler("read", reply = "value")]
fn read(state: &State) -> Vec<i64> {
    state.elements.iter().copied().collect()
}

#[handler("spread")]
fn hear(state: &mut State, cx: &Context, Body(news): Body<News<i64>>) {
    state.elements.receive(cx, news);
}

/// Runs the node on standard input and output.
pub fn run() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

#[cfg(test)]
mod tests;
