//! Transactions over registers, challenge 6.
//!
//! Begin with the test of one node, as in challenge 6a. In 6b and 6c, and in the test of three nodes,
//! the nodes send their writes to each other.

// Remove this line once the handlers use their parameters.
#![allow(unused_variables)]

use glomer_runtime::prelude::*;

/// `["r", key, null]` or `["w", key, value]`. The reply to a read has the value instead of null.
type Operation = (String, u64, Option<u64>);

#[derive(Debug, Default)]
struct State {
    // Add what the node remembers.
}

/// Executes the operations in order, and returns them with the results of the reads.
#[handler("txn", reply = "txn")]
fn txn(state: &mut State, cx: &Context, txn: Vec<Operation>) -> Result<Vec<Operation>, Error> {
    todo!("handle `txn`")
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}
