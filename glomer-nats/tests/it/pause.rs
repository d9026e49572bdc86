//! Tests a node that is paused while it waits for another one.

use std::process::Command;
use std::thread;

use crate::support::{Running, Server, example, until};
use glomer_nats::control::{Event, Reply, Request};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::cluster::{TestClient, carrier};

/// Makes n1 send a request to n2, and pauses n1 for longer than its timeout. The reply arrives
/// during the pause.
fn ask_and_pause(server: &Server) -> Value {
    let client = TestClient::new(server);
    let done = |node: &str, request: Request| {
        let reply = client.control(node, &request);
        assert!(matches!(reply, Reply::Done), "{reply:?}");
    };
    done("n1", Request::StartJournal);
    done("n2", Request::Pause { for_ms: 600_000 });
    thread::scope(|scope| {
        let asked = scope.spawn(|| {
            let client = TestClient::new(server);
            client.call("n1", &json!({"type": "ask", "node": "n2"}))
        });
        until("n1 asks n2", || {
            let Reply::Journal(page) = client.control("n1", &Request::ReadJournal { from: 0 })
            else {
                panic!("the reply is not a journal");
            };
            page.entries.iter().any(|entry| {
                let message: Value = serde_json::from_str(entry.message.get()).unwrap();
                matches!(entry.event, Event::Sent) && message["dest"] == "n2"
            })
        });
        done("n1", Request::Pause { for_ms: 1_500 });
        done("n2", Request::Resume);
        asked.join().unwrap()
    })
}

#[test]
fn a_reply_that_arrives_in_a_pause_longer_than_its_timeout_is_too_late() {
    let Some(server) = Server::start() else {
        return;
    };
    let tally = example("tally");
    let tally = tally.to_str().unwrap();
    let disks = [(); 3].map(|()| tempfile::tempdir().unwrap());
    let start = |id, disk: &TempDir| {
        let disk = format!("GLOMER_DISK={}", disk.path().display());
        carrier(&server, id, "n1,n2", &[], &["env", &disk, tally])
    };
    let other = start("n2", &disks[2]);
    other.prints("n2 is ready");

    let program = start("n1", &disks[1]);
    program.prints("n1 is ready");
    assert_eq!(ask_and_pause(&server)["code"], 0);
    drop(program);

    let mut command = Command::new(tally);
    command.env("GLOMER_DISK", disks[0].path());
    command.args(["--server", &server.url(), "--cluster", "test"]);
    command.args(["--id", "n1", "--nodes", "n1,n2", "--faults"]);
    let node = Running::spawn(command);
    node.prints("n1 is ready");
    assert_eq!(ask_and_pause(&server)["code"], 0);
}
