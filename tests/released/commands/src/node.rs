//! A node for `echo` and `broadcast`. Its argument selects a bug in `echo`.

use std::collections::BTreeSet;
use std::process::ExitCode;

use glomer_runtime::prelude::*;
use serde_json::Value;

struct Node {
    fault: String,
    heard: u64,
    messages: BTreeSet<u64>,
}

#[handler("echo", reply = "echo")]
fn echo(node: &mut Node, echo: Value) -> Result<Value, Error> {
    node.heard += 1;
    if node.heard.is_multiple_of(3) {
        match node.fault.as_str() {
            "panics" => panic!("the third message"),
            "refuses" => return Err(Error::temporarily_unavailable("the third message")),
            "lies" => return Ok(Value::Null),
            "ends" => std::process::exit(7),
            _ => {}
        }
    }
    Ok(echo)
}

#[handler("topology")]
fn topology(_: &Node, topology: Value) {}

/// Passes a value on through the first node, which costs a message for each node.
#[handler("broadcast")]
fn broadcast(node: &mut Node, cx: &Context, message: u64) {
    let is_new = node.messages.insert(message);
    if cx.node_id() == "n0" && is_new {
        for peer in cx.peers() {
            cx.send(peer, Broadcast { message });
        }
    } else if cx.sender() != "n0" {
        cx.send("n0", Broadcast { message });
    }
}

#[handler("read", reply = "messages")]
fn read(node: &Node) -> BTreeSet<u64> {
    node.messages.clone()
}

fn main() -> ExitCode {
    let fault = std::env::args().nth(1).unwrap_or_default();
    glomer_runtime::Stdio::new().run_with(move |_| Node {
        fault: fault.clone(),
        heard: 0,
        messages: BTreeSet::new(),
    })
}
