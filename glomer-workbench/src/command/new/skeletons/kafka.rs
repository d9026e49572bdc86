//! Kafka-style logs, challenge 5: each key has a log, in which each message keeps one offset.
//!
//! The tests have one node, as challenge 5a does. For 5b, change them to `test(2)`. The nodes must then
//! agree on offsets, for example through the service lin-kv. The handlers are `async`, so that they can
//! wait for it:
//!
//! ```ignore
//! let next = state.with(|state| state.next); // Borrow the state. This closure cannot `.await`.
//! cx.lin_kv().cas_or_create(&key, next, next + 1).await?; // Call the service.
//! cx.spawn_with(state, async move |state, cx| { /* … */ }); // Continue after the reply.
//! ```

// Remove this line once the handlers use their parameters.
#![allow(unused_variables)]

use std::collections::BTreeMap;

use glomer_runtime::prelude::*;
use serde_json::Value;

/// An offset for each key.
type Offsets = BTreeMap<String, usize>;

/// Messages with their offsets, for each key.
type Messages = BTreeMap<String, Vec<(usize, Value)>>;

#[derive(Debug, Default)]
struct State {
    // Add what the node remembers.
}

/// Appends a message to the log of a key, and returns its offset.
#[handler("send", reply = "offset")]
async fn send(
    state: &Shared<State>,
    cx: &Context,
    key: String,
    msg: Value,
) -> Result<usize, Error> {
    todo!("handle `send`")
}

/// Returns messages of each key with their offsets, from the requested offset on, and skips none.
#[handler("poll", reply = "msgs")]
async fn poll(state: &Shared<State>, cx: &Context, offsets: Offsets) -> Result<Messages, Error> {
    todo!("handle `poll`")
}

/// Stores how far clients have processed each log.
#[handler("commit_offsets")]
async fn commit_offsets(
    state: &Shared<State>,
    cx: &Context,
    offsets: Offsets,
) -> Result<(), Error> {
    todo!("handle `commit_offsets`")
}

/// Returns the committed offsets of these keys. Leaves out keys that have none.
#[handler("list_committed_offsets", reply = "offsets")]
async fn list_committed_offsets(
    state: &Shared<State>,
    cx: &Context,
    keys: Vec<String>,
) -> Result<Offsets, Error> {
    todo!("handle `list_committed_offsets`")
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}
