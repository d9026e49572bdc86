//! Unique ids, challenge 2: no id comes twice in the cluster, even during a partition.
//!
//! `cx.node_id()` returns the name of the node, and `cx.rng()` gives random numbers.

// Remove this line once the handlers use their parameters.
#![allow(unused_variables)]

use glomer_runtime::prelude::*;

#[derive(Debug, Default)]
struct State {
    // Add what the node remembers.
}

/// Returns a new id.
#[handler("generate", reply = "id")]
fn generate(state: &mut State, cx: &Context) -> String {
    todo!("handle `generate`")
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}
