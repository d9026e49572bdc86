//! A broadcast node that sends each new value to its peers once, without retries.

use std::collections::{BTreeMap, BTreeSet};

use glomer_runtime::prelude::*;

/// The state of the node.
#[derive(Debug, Default)]
pub struct Flood {
    messages: BTreeSet<u64>,
}

/// Adds a value.
#[handler("broadcast")]
pub fn broadcast(node: &mut Flood, cx: &Context, message: u64) {
    if node.messages.insert(message) {
        for peer in cx.peers() {
            cx.send(peer, Broadcast { message });
        }
    }
}

/// Returns all values.
#[handler("read", reply = "messages")]
pub fn read(node: &Flood) -> BTreeSet<u64> {
    node.messages.clone()
}

#[handler("topology")]
fn topology(_: &Flood, topology: BTreeMap<String, Vec<String>>) {}
