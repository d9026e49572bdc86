//! A grow-only counter, challenge 4: after a partition, every node returns the sum of all additions.
//!
//! To send a message to other nodes, write a handler for it. `#[handler("merge")] fn merge(…)`
//! defines the struct `Merge`, which `cx.send(peer, Merge { … })` sends. `cx.peers()` names the other
//! nodes. `#[every("100ms")] fn tick(state: &mut State, cx: &Context)` runs periodically.
//!
//! To wait for a service or another node, make a handler an `async fn` with `state: &Shared<State>`:
//!
//! ```ignore
//! let total = state.with(|state| state.total); // Borrow the state. This closure cannot `.await`.
//! cx.seq_kv().write(cx.node_id(), total).await?; // Call a service, in a handler that returns a `Result`.
//! cx.spawn_with(state, async move |state, cx| { /* … */ }); // Continue after the reply.
//! ```

// Remove this line once the handlers use their parameters.
#![allow(unused_variables)]

use glomer_runtime::prelude::*;

#[derive(Debug, Default)]
struct State {
    // Add what the node remembers.
}

/// Adds to the counter.
#[handler("add")]
fn add(state: &mut State, cx: &Context, delta: u64) {
    todo!("handle `add`")
}

/// Returns the sum of the additions that this node knows.
#[handler("read", reply = "value")]
fn read(state: &State) -> u64 {
    todo!("handle `read`")
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}
