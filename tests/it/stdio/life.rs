//! The lifecycle of nodes that run as processes. `glomer-runtime/tests/it/handlers/life.rs` tests it without
//! processes.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead, BufReader, Write};
use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use glomer_test_support::Process;
use rustix::process::{Pid, Signal, kill_process, test_kill_process};
use serde_json::{Value, json};

use crate::bin;

fn eager(environment: &[(&str, &str)]) -> Process {
    let mut node = Process::start(bin("eager"), environment);
    node.init();
    node
}

/// Returns destination and type of all messages up to the third beat.
fn first_messages(node: &mut Process) -> Vec<(String, String)> {
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let mut messages = Vec::new();
    loop {
        let message = node.receive();
        let body = &message["body"];
        messages.push((text(&message["dest"]), text(&body["type"])));
        if body["beats"] == 3 {
            return messages;
        }
    }
}

#[test]
fn nodes_send_nothing_to_peers_before_a_clients_first_request() {
    let mut node = eager(&[]);
    let messages = first_messages(&mut node);
    assert_eq!(messages.len(), 1 + 3);
    assert!(
        messages.iter().all(|(dest, _)| dest.starts_with('c')),
        "{messages:?}"
    );

    node.send(json!({"type": "hello", "from": "c1", "msg_id": 1}));
    for _ in 0..4 {
        assert_eq!(
            node.receive()["dest"],
            "n2",
            "messages held back come first"
        );
    }
    assert_eq!(node.receive()["body"]["type"], "hello_ok");
}

#[test]
fn glomer_peers_ready_lets_nodes_send_at_once() {
    let mut node = eager(&[("GLOMER_PEERS", "ready")]);
    let messages = first_messages(&mut node);
    let to_peers = messages.iter().filter(|(dest, _)| dest == "n2");
    assert_eq!(to_peers.count(), 4, "{messages:?}");

    let node = Process::start(bin("eager"), &[("GLOMER_PEERS", "maybe")]);
    let (status, _, stderr) = node.finish();
    assert_eq!(status.code(), Some(1));
    assert!(stderr.contains("GLOMER_PEERS: `maybe`"), "{stderr}");
}

/// A node that has started. Maelstrom stops reading a node that sends to one that has not.
struct Registered {
    stdin: std::process::ChildStdin,
}

/// Sends `init` to one node after another and delivers messages as Maelstrom does.
#[test]
fn broadcast_converges_when_nodes_start_seconds_apart() {
    const NODES: [&str; 4] = ["n1", "n2", "n3", "n0"];
    let (written, lines) = mpsc::channel::<(&str, String)>();
    let mut nodes = BTreeMap::new();
    let mut children = Vec::new();
    let deliver = |nodes: &mut BTreeMap<&str, Registered>,
                   src: &str,
                   line: &str|
     -> Option<Value> {
        let message: Value = serde_json::from_str(line).unwrap();
        let dest = message["dest"].as_str().unwrap();
        if dest.starts_with('c') {
            return Some(message["body"].clone());
        }
        let Some(dest) = nodes.get_mut(dest) else {
            panic!(
                "{src} sent to {dest} before {dest} started, so Maelstrom stops reading {src}: {line}"
            );
        };
        writeln!(dest.stdin, "{line}").unwrap();
        None
    };
    let ask = |nodes: &mut BTreeMap<&str, Registered>, node: &str, body: Value| {
        let line = json!({"src": "c1", "dest": node, "body": body});
        writeln!(nodes.get_mut(node).unwrap().stdin, "{line}").unwrap();
    };
    for (number, name) in NODES.into_iter().enumerate() {
        let mut child = Command::new(env!("CARGO_BIN_EXE_broadcast-node"))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let stdin = child.stdin.take().unwrap();
        let stdout = BufReader::new(child.stdout.take().unwrap());
        children.push(child);
        nodes.insert(name, Registered { stdin });
        let written = written.clone();
        thread::spawn(move || {
            for line in stdout.lines().map_while(Result::ok) {
                let _ = written.send((name, line));
            }
        });
        let init = json!({"type": "init", "msg_id": 1, "node_id": name, "node_ids": ["n0", "n1", "n2", "n3"]});
        ask(&mut nodes, name, init);
        // The broadcast node sends its parent a first message within 2 s of its own `init`.
        let initialized = Instant::now();
        let pause = Duration::from_millis(if number + 1 == NODES.len() { 0 } else { 2_100 });
        let mut is_ready = false;
        while !is_ready || initialized.elapsed() < pause {
            let rest = pause.saturating_sub(initialized.elapsed());
            let timeout = if is_ready {
                rest
            } else {
                Duration::from_secs(60)
            };
            if let Ok((src, line)) = lines.recv_timeout(timeout) {
                let answer = deliver(&mut nodes, src, &line);
                is_ready |= answer.is_some_and(|body| body["type"] == "init_ok");
            }
        }
    }
    for (number, name) in NODES.into_iter().enumerate() {
        ask(
            &mut nodes,
            name,
            json!({"type": "broadcast", "message": number, "msg_id": 2}),
        );
    }
    let mut agreed = BTreeSet::new();
    for name in NODES {
        ask(&mut nodes, name, json!({"type": "read", "msg_id": 3}));
    }
    while agreed.len() < NODES.len() {
        let (src, line) = lines.recv_timeout(Duration::from_secs(60)).unwrap();
        let answer = deliver(&mut nodes, src, &line);
        let Some(Value::Array(messages)) = answer.map(|mut body| body["messages"].take()) else {
            continue;
        };
        if messages.len() == NODES.len() {
            agreed.insert(src);
        } else {
            ask(&mut nodes, src, json!({"type": "read", "msg_id": 3}));
        }
    }
    drop(nodes);
    for mut child in children {
        assert!(child.wait().unwrap().success());
    }
}

#[test]
fn a_reply_that_arrives_in_a_pause_longer_than_its_timeout_is_too_late() {
    let mut node = eager(&[]);
    first_messages(&mut node);
    node.send(json!({"type": "ask", "peer": "n2", "msg_id": 1}));
    let id = loop {
        let message = node.receive();
        if let Some(id) = message["body"]["msg_id"].as_u64() {
            break id;
        }
    };
    let pid = Pid::from_raw(node.id().try_into().unwrap()).unwrap();
    kill_process(pid, Signal::STOP).unwrap();
    let stopped = Instant::now();
    let reply = json!({"type": "hello_ok", "in_reply_to": id});
    let line = json!({"src": "n2", "dest": "n1", "body": reply});
    node.write(format!("{line}\n").as_bytes());
    // Wait until the timeout of the request, 50 ms, has passed.
    while stopped.elapsed() < Duration::from_millis(60) {
        thread::sleep(Duration::from_millis(10));
    }
    kill_process(pid, Signal::CONT).unwrap();
    assert_eq!(node.receive_type("ask_ok")["code"], 0);
}

#[test]
fn a_program_that_a_handler_starts_does_not_keep_the_output_open() {
    let mut node = eager(&[]);
    node.send(json!({"type": "start", "msg_id": 1}));
    let id = node.receive_type("start_ok")["id"].as_u64().unwrap();
    let child = Pid::from_raw(id.try_into().unwrap()).unwrap();
    // `finish` reads until every process has closed the output.
    let (status, ..) = node.finish();
    test_kill_process(child).expect("the program still runs");
    kill_process(child, Signal::KILL).unwrap();
    assert!(status.success());
}

#[test]
fn end_on_panic_replies_and_ends_the_node() {
    let mut node = eager(&[]);
    node.send(json!({"type": "panic", "msg_id": 1}));
    assert_eq!(node.receive_type("error")["code"], 13);
    let stderr = node.take_stderr();
    let log: Vec<String> = BufReader::new(stderr)
        .lines()
        .map_while(Result::ok)
        .collect();
    assert!(
        log.last().unwrap().contains("exiting: a handler panicked"),
        "{log:?}"
    );
    let (status, ..) = node.finish();
    assert_eq!(status.code(), Some(1));
}
