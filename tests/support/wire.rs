use std::collections::BTreeMap;
use std::io::{BufRead, Write};
use std::process::ChildStdin;
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use glomer_runtime::Rng;
use glomer_runtime::sim::service::{LinKv, Service};
use serde_json::{Value, json};

use crate::Process;

/// Processes connected over pipes, with the client `c1` and the service `lin-kv`.
#[derive(Debug)]
pub struct Wire {
    nodes: BTreeMap<String, ChildStdin>,
    lines: Receiver<String>,
    readers: Vec<JoinHandle<()>>,
    lin_kv: LinKv,
    next_id: u64,
}

impl Wire {
    /// Starts and initializes the `running` nodes of a cluster. Messages to the other nodes are
    /// lost.
    ///
    /// # Panics
    /// If a node does not initialize.
    pub fn start(
        cluster: &[&str],
        running: &[&str],
        mut process: impl FnMut(&str) -> Process,
    ) -> Self {
        let (sender, lines) = mpsc::channel();
        let mut wire = Wire {
            nodes: BTreeMap::new(),
            lines,
            readers: Vec::new(),
            lin_kv: LinKv::default(),
            next_id: 0,
        };
        for id in running {
            let mut node = process(id);
            wire.nodes.insert((*id).to_owned(), node.take_stdin());
            wire.readers.push(forward(node, sender.clone()));
        }
        for id in running {
            let init = json!({"type": "init", "node_id": id, "node_ids": cluster});
            assert_eq!(wire.call(id, init)["type"], "init_ok", "{id}");
        }
        wire
    }

    /// Sends a request and delivers messages until its reply arrives.
    ///
    /// # Panics
    /// If no reply arrives within 30 s.
    pub fn call(&mut self, dest: &str, mut body: Value) -> Value {
        self.next_id += 1;
        let id = self.next_id;
        body["msg_id"] = json!(id);
        self.route(&json!({"src": "c1", "dest": dest, "body": body}).to_string());
        loop {
            let line = self
                .lines
                .recv_timeout(Duration::from_secs(30))
                .expect("no reply within 30 s");
            let mut message: Value = serde_json::from_str(&line).unwrap();
            if message["dest"] == "c1" {
                assert_eq!(
                    message["body"]["in_reply_to"], id,
                    "not the reply to the last request"
                );
                return message["body"].take();
            }
            self.route(&line);
        }
    }

    fn route(&mut self, line: &str) {
        let message: Value = serde_json::from_str(line).unwrap();
        let mut dest = message["dest"].as_str().unwrap();
        let mut line = line.to_owned();
        if dest == "lin-kv" {
            let src = message["src"].as_str().unwrap();
            let body = message["body"].to_string();
            let rng = &mut Rng::seeded(0);
            let answer = self.lin_kv.answer(Duration::ZERO, src, &body, rng);
            let answer: Value = serde_json::from_str(&answer.unwrap()).unwrap();
            line = json!({"src": dest, "dest": src, "body": answer}).to_string();
            dest = src;
        }
        if let Some(node) = self.nodes.get_mut(dest) {
            writeln!(node, "{line}").unwrap();
        }
    }

    /// Closes the input of the nodes and waits until they have ended.
    ///
    /// # Panics
    /// If a node fails.
    pub fn finish(self) {
        drop(self.nodes);
        for reader in self.readers {
            reader.join().unwrap();
        }
    }
}

/// Forwards every line of a node until it ends.
fn forward(mut node: Process, lines: Sender<String>) -> JoinHandle<()> {
    thread::spawn(move || {
        let mut line = String::new();
        while node.stdout.read_line(&mut line).unwrap() > 0 {
            // The receiver is gone after the last request of the test.
            let _ = lines.send(line.trim_end().to_owned());
            line.clear();
        }
        let (status, _, stderr) = node.finish();
        assert!(status.success(), "{stderr}");
    })
}
