//! A ticket machine: every client that draws a ticket gets a new number.
//!
//! One node counts the tickets. The other nodes forward their requests to it.

use glomer_runtime::prelude::*;

/// Name of the node that counts the tickets.
const COUNTER: &str = "n0";

/// The state of a node.
#[derive(Debug, Default)]
pub struct Machine {
    /// Number of the last ticket.
    drawn: u64,
}

/// Returns the number of a new ticket.
#[handler("draw", reply = "ticket")]
pub async fn draw(machine: &Shared<Machine>, cx: &Context) -> Result<u64, Error> {
    if cx.node_id() == COUNTER {
        Ok(machine.with(|machine| {
            machine.drawn += 1;
            machine.drawn
        }))
    } else {
        cx.rpc(COUNTER, Draw {}).await
    }
}
