//! A ticket machine: every client that draws a ticket gets a new number, whichever node it asks.
//!
//! `cx.rpc(node, Draw {}).await` asks another node. `machine.with(|machine| …)` borrows the state.

// Remove this line once the handlers use their parameters.
#![allow(unused_variables)]

use glomer_runtime::prelude::*;

/// The state of a node.
#[derive(Debug, Default)]
pub struct Machine {
    // Add what the node remembers.
}

/// Returns the number of a new ticket.
#[handler("draw", reply = "ticket")]
pub async fn draw(machine: &Shared<Machine>, cx: &Context) -> Result<u64, Error> {
    todo!("handle `draw`")
}
