//! Challenge 1, echo: answer each `echo` with its own text.
//!
//! Run it with `cargo glomer challenge 1`.

use glomer_runtime::prelude::*;
use serde_json::Value;

/// Tells this node apart from the others of the crate. A program with one node needs no state type.
#[derive(Debug, Default)]
struct State;

#[handler("echo", reply = "echo")]
fn echo(_: &State, echo: Value) -> Value {
    echo
}

/// Runs the node on standard input and output.
pub fn run() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

#[cfg(test)]
mod tests;
