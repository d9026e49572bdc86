//! Transactions over lists, which must be strictly serializable.
//!
//! Begin with the test of one node. Three nodes must also agree on an order of transactions.

// Remove this line once the handlers use their parameters.
#![allow(unused_variables)]

use glomer_runtime::prelude::*;
use serde_json::Value;

/// `["r", key, null]` or `["append", key, element]`. The reply to a read has the list instead of
/// null.
type Operation = (String, u64, Value);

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
