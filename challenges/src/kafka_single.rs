//! Challenge 5a, a Kafka-style log on one node: messages are appended to the log
//! of a key, and read from any offset of it.
//!
//! Run it with `cargo glomer challenge 5a`.
//!
//! A single node needs only a disk. Each key has a log there, and the position of a message
//! is its offset. The node may be killed at any time. `kafka.rs` works on several nodes.

use std::collections::BTreeMap;

use glomer_runtime::prelude::*;
use serde_json::Value;

/// The maximum number of messages per key in the answer to a poll.
const BATCH: u64 = 100;

/// The node has no state in memory. Everything is on its disk.
#[derive(Default)]
struct State;

#[handler("send", reply = "offset")]
fn send(_: &State, cx: &Context, key: String, msg: Value) -> u64 {
    cx.disk().append(&key, &msg)
}

#[handler("poll", reply = "msgs")]
fn poll(
    _: &State,
    cx: &Context,
    offsets: BTreeMap<String, u64>,
) -> Result<BTreeMap<String, Vec<(u64, Value)>>, Error> {
    let mut msgs = BTreeMap::new();
    for (key, from) in offsets {
        let found = cx.disk().entries(&key, from..from.saturating_add(BATCH))?;
        msgs.insert(key, found);
    }
    Ok(msgs)
}

/// Stores the offsets that consumers have processed.
#[handler("commit_offsets")]
fn commit_offsets(_: &State, cx: &Context, offsets: BTreeMap<String, u64>) -> Result<(), Error> {
    for (key, offset) in offsets {
        let committed = cx.disk().load(&key)?;
        if committed.is_none_or(|committed: u64| committed < offset) {
            cx.disk().put(&key, &offset);
        }
    }
    Ok(())
}

#[handler("list_committed_offsets", reply = "offsets")]
fn list_committed_offsets(
    _: &State,
    cx: &Context,
    keys: Vec<String>,
) -> Result<BTreeMap<String, u64>, Error> {
    let mut offsets = BTreeMap::new();
    for key in keys {
        if let Some(offset) = cx.disk().load(&key)? {
            offsets.insert(key, offset);
        }
    }
    Ok(offsets)
}

/// Runs the node on standard input and output.
pub fn run() -> std::process::ExitCode {
    glomer_runtime::Stdio::new().disk_or_memory().run::<State>()
}

#[cfg(test)]
mod tests;
