//! Tests a Rust node that connects to NATS itself.

use std::process::Command;

use crate::support::{Running, Server, example, until};
use glomer_nats::control::{Life, Reply, Request};
use nix::sys::signal::Signal;
use serde_json::json;
use tempfile::TempDir;

use crate::cluster::{PLAIN, TestClient, carrier};

/// Starts the example as n1, next to n2, with its data in this folder.
fn start(server: &Server, disk: &TempDir) -> Running {
    let mut command = Command::new(example("tally"));
    command.env("GLOMER_DISK", disk.path());
    command.args(["--server", &server.url(), "--cluster", "test"]);
    command.args(["--id", "n1", "--nodes", "n1,n2", "--faults"]);
    let node = Running::spawn(command);
    node.prints("n1 is ready");
    node
}

#[test]
fn a_rust_node_without_a_carrier_works_with_others_and_keeps_its_disk() {
    let Some(server) = Server::start() else {
        return;
    };
    let disk = TempDir::new().unwrap();
    let mut node = start(&server, &disk);
    let plain = carrier(&server, "n2", "n1,n2", &[], &PLAIN);
    plain.prints("n2 is ready");
    let client = TestClient::new(&server);
    client.call("n1", &json!({"type": "add", "pass_on": ["n2"]}));
    client.call("n2", &json!({"type": "add", "pass_on": ["n1"]}));
    assert_eq!(client.call("n1", &json!({"type": "read"}))["value"], 2);
    // A handler that waits for another node does not block this one.
    let answer = client.call("n1", &json!({"type": "ask", "node": "n2"}));
    assert_eq!(answer["value"], 2, "{answer}");

    let done = |request: Request| {
        let reply = client.control("n1", &request);
        assert!(matches!(reply, Reply::Done), "{reply:?}");
    };
    done(Request::Pause { for_ms: 1 });
    assert_eq!(client.call("n1", &json!({"type": "read"}))["value"], 2);
    done(Request::Kill { for_ms: 600_000 });
    assert_eq!(client.call("n1", &json!({"type": "read"}))["code"], 11);
    done(Request::Start);
    until("ready", || {
        let reply = client.control("n1", &Request::Status);
        matches!(reply, Reply::Status(status) if status.life == Life::Ready)
    });
    assert_eq!(client.call("n1", &json!({"type": "read"}))["value"], 2);

    node.signal(Signal::SIGTERM);
    assert_eq!(node.ends(), Some(0));
    let _node = start(&server, &disk);
    assert_eq!(client.call("n1", &json!({"type": "read"}))["value"], 2);
}

#[test]
fn a_node_that_uses_a_disk_stops_without_a_folder() {
    let Some(server) = Server::start() else {
        return;
    };
    let mut command = Command::new(example("tally"));
    command.args(["--server", &server.url(), "--id", "n1", "--nodes", "n1"]);
    let mut node = Running::spawn(command);
    assert_eq!(node.ends(), Some(1));
    node.prints("set GLOMER_DISK to a folder");
}
