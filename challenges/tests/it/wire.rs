//! Nodes outside of the simulator, for given disks and for a transport with a message limit.

use std::collections::BTreeMap;
use std::time::Duration;

use glomer_runtime::Node;
use glomer_runtime::driver::Contents;
use glomer_runtime::sim::{ms, secs};
use serde_json::{Value, json};

/// The default `max_payload` of NATS.
pub(super) const MAX_PAYLOAD: usize = 1 << 20;

pub(super) struct Wire<S: 'static> {
    pub(super) nodes: BTreeMap<String, Node<S>>,
    /// The messages to nodes that do not run.
    pub(super) undelivered: Vec<Value>,
    now: Duration,
    replies: Vec<Value>,
}

impl<S: Default + 'static> Wire<S> {
    /// Starts a node for each disk, and waits for an election.
    pub(super) fn start(names: &[&str], disks: Vec<Contents>) -> Self {
        let nodes = (1000..).zip(names).zip(disks).map(|((seed, name), disk)| {
            let mut node = Node::new(seed).unwrap();
            node.set_disk(disk);
            let init = json!({"type": "init", "node_id": name, "node_ids": names});
            let line = json!({"src": "c0", "dest": name, "body": init});
            node.handle(ms(0), line.to_string().as_bytes());
            ((*name).to_owned(), node)
        });
        let mut wire = Self {
            nodes: nodes.collect(),
            undelivered: Vec::new(),
            now: ms(0),
            replies: Vec::new(),
        };
        wire.run_for(secs(8));
        wire
    }

    pub(super) fn run_for(&mut self, duration: Duration) {
        let end = self.now + duration;
        while self.now < end {
            self.now += ms(5);
            let outputs = Vec::from_iter(self.nodes.values_mut().map(|node| {
                node.tick(self.now);
                node.take_output()
            }));
            let messages = outputs.iter().flat_map(|output| output.messages());
            for message in messages.filter(|message| message.line.len() <= MAX_PAYLOAD) {
                if let Some(node) = self.nodes.get_mut(message.dest) {
                    node.handle(self.now, message.line);
                } else if message.dest == "c1" {
                    self.replies
                        .push(serde_json::from_slice(message.line).unwrap());
                } else {
                    self.undelivered
                        .push(serde_json::from_slice(message.line).unwrap());
                }
            }
        }
    }

    pub(super) fn call(&mut self, name: &str, mut body: Value) -> Value {
        body["msg_id"] = json!(1);
        let line = json!({"src": "c1", "dest": name, "body": body}).to_string();
        self.nodes
            .get_mut(name)
            .unwrap()
            .handle(self.now, line.as_bytes());
        self.run_for(secs(5));
        self.replies.pop().expect("a reply")["body"].take()
    }
}
