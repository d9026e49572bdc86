//! A node for the broadcast challenges with tokio and without Glomer. A task sends each peer the
//! values that the peer has not acknowledged.
//!
//! With `--flood`, the node sends each value once, without retries.

use std::collections::{BTreeMap, BTreeSet};
use std::env;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, stdin, stdout};
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};
use tokio::time::interval;

#[derive(Default)]
struct Node {
    name: String,
    seen: BTreeSet<u64>,
    unacknowledged: BTreeMap<String, BTreeSet<u64>>,
}

struct Shared {
    node: Mutex<Node>,
    lines: UnboundedSender<String>,
    flood: bool,
}

fn numbers(value: &Value) -> Vec<u64> {
    let values = value.as_array().into_iter().flatten();
    values.filter_map(Value::as_u64).collect()
}

impl Shared {
    fn send(&self, src: &str, dest: &str, body: Value) {
        let line = json!({"src": src, "dest": dest, "body": body});
        // This fails only while the program ends.
        let _ = self.lines.send(format!("{line}\n"));
    }

    fn learn(&self, node: &mut Node, values: &[u64]) {
        let mut new = values.to_vec();
        new.retain(|value| node.seen.insert(*value));
        for (peer, missing) in &mut node.unacknowledged {
            missing.extend(&new);
            if self.flood && !new.is_empty() {
                self.send(&node.name, peer, json!({"type": "gossip", "values": new}));
            }
        }
    }

    async fn gossip(self: Arc<Shared>) {
        let mut beat = interval(Duration::from_millis(200));
        loop {
            beat.tick().await;
            let node = self.node.lock().unwrap_or_else(PoisonError::into_inner);
            for (peer, missing) in node
                .unacknowledged
                .iter()
                .filter(|(_, values)| !values.is_empty())
            {
                self.send(
                    &node.name,
                    peer,
                    json!({"type": "gossip", "values": missing}),
                );
            }
        }
    }

    fn handle(self: &Arc<Shared>, message: &Value) {
        let src = message["src"].as_str().unwrap_or_default();
        let body = &message["body"];
        let kind = body["type"].as_str().unwrap_or_default();
        let mut node = self.node.lock().unwrap_or_else(PoisonError::into_inner);
        let mut reply = json!({"type": format!("{kind}_ok"), "in_reply_to": body["msg_id"]});
        match kind {
            "init" => {
                node.name = body["node_id"].as_str().unwrap_or_default().to_owned();
                let names = body["node_ids"].as_array().into_iter().flatten();
                let peers = names
                    .filter_map(Value::as_str)
                    .filter(|name| *name != node.name);
                node.unacknowledged = peers
                    .map(|peer| (peer.to_owned(), BTreeSet::new()))
                    .collect();
                if !self.flood {
                    tokio::spawn(self.clone().gossip());
                }
            }
            "broadcast" => self.learn(&mut node, &[body["message"].as_u64().unwrap_or_default()]),
            "read" => reply["messages"] = json!(node.seen),
            "gossip" => {
                self.learn(&mut node, &numbers(&body["values"]));
                reply = json!({"type": "gossip_ok", "values": body["values"]});
            }
            "gossip_ok" => {
                if let Some(missing) = node.unacknowledged.get_mut(src) {
                    numbers(&body["values"]).iter().for_each(|value| {
                        missing.remove(value);
                    });
                }
                return;
            }
            _ => {}
        }
        self.send(&node.name, src, reply);
    }
}

#[tokio::main]
async fn main() {
    let (lines, mut written) = unbounded_channel::<String>();
    let shared = Arc::new(Shared {
        node: Mutex::default(),
        lines,
        flood: env::args().any(|argument| argument == "--flood"),
    });
    tokio::spawn(async move {
        let mut output = stdout();
        while let Some(line) = written.recv().await {
            output.write_all(line.as_bytes()).await.unwrap();
            output.flush().await.unwrap();
        }
    });
    let mut input = BufReader::new(stdin()).lines();
    while let Some(line) = input.next_line().await.unwrap() {
        shared.handle(&serde_json::from_str(&line).unwrap());
    }
}
