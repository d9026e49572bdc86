//! Challenge 2, unique ids: answer each `generate` with an id that no node has returned
//! before.
//!
//! Run it with `cargo glomer challenge 2`.
//!
//! Nodes do not communicate. An id consists of the unique name of the node, a random number
//! for each run of the node, and a count. So the node works during a partition. After a
//! restart, the count starts again, but the random number differs.

use glomer_runtime::prelude::*;

#[derive(Default)]
struct State {
    run: u64,
    count: u64,
}

#[handler("init")]
fn init(state: &mut State, cx: &Context) {
    state.run = cx.rng().next_u64();
}

#[handler("generate", reply = "id")]
fn generate(state: &mut State, cx: &Context) -> String {
    state.count += 1;
    format!("{}-{:016x}-{}", cx.node_id(), state.run, state.count)
}

/// Runs the node on standard input and output.
pub fn run() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

#[cfg(test)]
mod tests;
