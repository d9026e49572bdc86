//! Drives a single node by hand.

use std::time::Duration;

use glomer_runtime::Node;
use serde_json::{Value, json};

/// Returns the node `n1` of a cluster with `n2` and `west`, after `init`.
pub(crate) fn start<S: Default>() -> Node<S> {
    let mut node = Node::new(0).unwrap();
    node.use_memory_for_disk();
    let init = json!({"type": "init", "node_id": "n1", "node_ids": ["n1", "n2", "west"]});
    assert_eq!(ask(&mut node, "c0", init)["type"], "init_ok");
    node
}

/// Passes a message to the node, and returns the bodies that it sends.
pub(crate) fn feed<S>(node: &mut Node<S>, src: &str, body: Value) -> Vec<Value> {
    let line = json!({"src": src, "dest": "n1", "body": body}).to_string();
    node.handle(Duration::ZERO, line.as_bytes());
    bodies(node)
}

/// Passes a request with `msg_id` 7 to the node, and returns the only body that it sends.
pub(crate) fn ask<S>(node: &mut Node<S>, src: &str, mut body: Value) -> Value {
    body["msg_id"] = json!(7);
    let [body] = feed(node, src, body).try_into().unwrap();
    body
}

/// Takes the bodies that the node sends.
pub(crate) fn bodies<S>(node: &mut Node<S>) -> Vec<Value> {
    let output = node.take_output();
    let lines = output
        .messages()
        .map(|message| serde_json::from_slice(message.line));
    lines
        .map(|line: Result<Value, _>| line.unwrap()["body"].take())
        .collect()
}

/// Takes the log of the node, with a line for each record.
pub(crate) fn log<S>(node: &mut Node<S>) -> String {
    let records = node.take_log().into_iter();
    records.map(|record| format!("{}\n", record.text)).collect()
}
