//! A cluster of carriers, and a client.

use crate::support::{Running, Server, TIMEOUT};
use async_nats::Client;
use bytes::Bytes;
use futures_util::StreamExt;
use glomer_nats::Cluster;
use glomer_nats::control::{Reply, Request};
use serde_json::{Value, json};
use tokio::runtime::Runtime;
use tokio::time::timeout;

/// The command of the Python node.
pub(crate) const PLAIN: [&str; 2] = [
    "python3",
    concat!(env!("CARGO_MANIFEST_DIR"), "/tests/nodes/plain.py"),
];

/// Returns the command of an echo node that runs these lines of Python.
#[cfg(feature = "test")]
pub(crate) fn scripted<'a>(at_init: &'a str, at_third_echo: &'a str) -> [&'a str; 4] {
    let node = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/nodes/scripted.py");
    ["python3", node, at_init, at_third_echo]
}

/// Starts the carrier of a node, which accepts faults. The options `more` precede the program.
pub(crate) fn carrier(
    server: &Server,
    id: &str,
    nodes: &str,
    more: &[&str],
    program: &[&str],
) -> Running {
    carrier_at(&server.url(), id, nodes, more, program)
}

/// Like [`carrier`], with the value of `--server`.
pub(crate) fn carrier_at(
    url: &str,
    id: &str,
    nodes: &str,
    more: &[&str],
    program: &[&str],
) -> Running {
    let mut args = vec!["node", "--server", url, "--cluster", "test", "--id", id];
    args.extend(["--nodes", nodes, "--faults"]);
    args.extend(more);
    args.push("--");
    args.extend(program);
    Running::start(&args)
}

/// Starts the carriers of these nodes, and waits until they are ready.
pub(crate) fn carriers(server: &Server, nodes: &[&str], program: &[&str]) -> Vec<Running> {
    let list = nodes.join(",");
    let start = |id: &&str| carrier(server, id, &list, &[], program);
    let carriers: Vec<_> = nodes.iter().map(start).collect();
    for (carrier, id) in carriers.iter().zip(nodes) {
        carrier.prints(&format!("{id} is ready"));
    }
    carriers
}

/// A client that does not use the project: it only publishes and subscribes.
pub(crate) struct TestClient {
    runtime: Runtime,
    client: Client,
    cluster: Cluster,
}

impl TestClient {
    pub(crate) fn new(server: &Server) -> Self {
        let runtime = Runtime::new().unwrap();
        Self {
            client: runtime.block_on(async_nats::connect(server.url())).unwrap(),
            runtime,
            cluster: Cluster::new("test".parse().unwrap()),
        }
    }

    /// Sends a body, and returns the body of the reply.
    pub(crate) fn call(&self, node: &str, body: &Value) -> Value {
        self.call_bytes(node, &body.to_string())
    }

    /// Sends bytes instead of a body.
    pub(crate) fn call_bytes(&self, node: &str, bytes: &str) -> Value {
        let answer = self.ask(self.cluster.node(node).unwrap(), bytes.to_owned());
        serde_json::from_slice(&answer).unwrap()
    }

    /// Sends a body several times, calls `then` after the server has all of them, and waits for all
    /// replies.
    pub(crate) fn call_all(&self, node: &str, body: &Value, times: usize, then: impl FnOnce()) {
        let subject = self.cluster.node(node).unwrap();
        let body = Bytes::from(body.to_string());
        let inbox = self.client.new_inbox();
        self.runtime.block_on(async {
            let mut answers = self.client.subscribe(inbox.clone()).await.unwrap();
            for _ in 0..times {
                let subject = subject.clone();
                let inbox = inbox.clone();
                let request = self.client.publish_with_reply(subject, inbox, body.clone());
                request.await.unwrap();
            }
            // This message returns after the server has processed all earlier ones.
            self.client.publish(inbox, "back".into()).await.unwrap();
            assert_eq!(answers.next().await.unwrap().payload, "back");
            then();
            let answers = answers.take(times).collect::<Vec<_>>();
            let answers = timeout(TIMEOUT, answers).await.expect("a reply to each");
            for answer in answers {
                assert!(!answer.payload.is_empty(), "no subscriber");
            }
        });
    }

    /// Sends a control request to a carrier.
    pub(crate) fn control(&self, node: &str, request: &Request) -> Reply {
        let subject = self.cluster.control(&node.parse().unwrap());
        let request = serde_json::to_string(request).unwrap();
        serde_json::from_slice(&self.ask(subject, request)).unwrap()
    }

    /// Like `call`, for a node that may be unreachable. Returns the reply, if one arrives.
    pub(crate) fn try_call(&self, node: &str, body: &Value) -> Option<Value> {
        let answer = self.try_ask(self.cluster.node(node).unwrap(), body.to_string())?;
        Some(serde_json::from_slice(&answer).unwrap())
    }

    /// Sends a message several times, as a client that listens like a node, without waiting for
    /// replies.
    pub(crate) fn send(&self, node: &str, body: &Value, times: usize) {
        let subject = self.cluster.node(node).unwrap();
        let message = json!({"src": "c1", "dest": node, "body": body});
        let message = Bytes::from(message.to_string());
        for _ in 0..times {
            let sent = self.client.publish(subject.clone(), message.clone());
            self.runtime.block_on(sent).unwrap();
        }
    }

    /// Like `call`, as a client that listens like a node.
    #[cfg(feature = "test")]
    pub(crate) fn call_as_node(&self, node: &str, body: &Value) -> Value {
        let subscribe = self.client.subscribe(self.cluster.node("c1").unwrap());
        let answers = self.runtime.block_on(subscribe).unwrap();
        self.send(node, body, 1);
        let answer = async { timeout(TIMEOUT, answers.into_future()).await.unwrap().0 };
        let answer = self.runtime.block_on(answer).expect("a reply");
        serde_json::from_slice::<Value>(&answer.payload).unwrap()["body"].take()
    }

    fn ask(&self, subject: String, payload: String) -> Vec<u8> {
        self.try_ask(subject, payload).expect("a reply")
    }

    fn try_ask(&self, subject: String, payload: String) -> Option<Vec<u8>> {
        let request = self.client.request(subject, payload.into());
        let answer = self.runtime.block_on(request).ok()?;
        Some(answer.payload.into())
    }
}
