//! Tests `glomer-nats node`.

use std::fs;
use std::path::Path;

use crate::support::{Output, Server, until};
use nix::sys::signal::Signal;
use serde_json::json;

use crate::cluster::{PLAIN, TestClient, carrier, carriers};

#[test]
fn a_program_replies_to_clients_and_ends_with_its_input() {
    let Some(server) = Server::start() else {
        return;
    };
    let mut nodes = carriers(&server, &["n1"], &PLAIN);
    let url = server.url();
    let body = r#"{"type": "echo", "echo": {"a": [1, 2.50, "ü"]}}"#;
    let output = Output::run(&["call", "n1", body, "--server", &url, "--cluster", "test"]);
    assert_eq!(output.code, 0, "{output:?}");
    assert!(
        output.stdout.contains(r#""echo": {"a": [1, 2.5,"#),
        "{output:?}"
    );

    let client = TestClient::new(&server);
    // The carrier keeps the client's `msg_id`, and replaces line feeds.
    let answer = client.call_bytes(
        "n1",
        "{\"msg_id\": 77,\n\"type\":\n\"echo\", \"echo\": 1}\n",
    );
    assert_eq!(
        answer,
        json!({"type": "echo_ok", "in_reply_to": 77, "echo": 1})
    );
    client.call("n1", &json!({"type": "log", "text": "a log line"}));
    nodes[0].prints("n1: a log line");

    nodes[0].signal(Signal::SIGTERM);
    assert_eq!(nodes[0].ends(), Some(0));
    nodes[0].prints("n1: the input has ended");
}

#[test]
fn a_node_replies_to_received_requests_before_it_ends() {
    let Some(server) = Server::start() else {
        return;
    };
    let mut nodes = carriers(&server, &["n1"], &PLAIN);
    let client = TestClient::new(&server);
    let echo = json!({"type": "echo", "echo": 1});
    // The node reads none of the messages before it must end.
    nodes[0].signal(Signal::SIGSTOP);
    client.call_all("n1", &echo, 2000, || {
        nodes[0].signal(Signal::SIGTERM);
        nodes[0].signal(Signal::SIGCONT);
    });
    assert_eq!(nodes[0].ends(), Some(0));
}

#[test]
fn the_carrier_rejects_invalid_requests() {
    let Some(server) = Server::start() else {
        return;
    };
    let _nodes = carriers(&server, &["n1"], &PLAIN);
    let client = TestClient::new(&server);
    for wrong in [
        "",
        "hello",
        "[1]",
        "{\"type\": 1}",
        r#"{"src": "c1", "dest": "n1", "body": {}}"#,
    ] {
        let answer = client.call_bytes("n1", wrong);
        assert_eq!(answer["type"], "error", "{wrong}: {answer}");
        assert_eq!(answer["code"], 12, "{wrong}: {answer}");
    }
    // The node received none of the invalid requests.
    assert_eq!(client.call("n1", &json!({"type": "read"}))["value"], 0);
}

#[test]
fn invalid_lines_are_dropped_with_a_warning() {
    let Some(server) = Server::start() else {
        return;
    };
    let nodes = carriers(&server, &["n1"], &PLAIN);
    let client = TestClient::new(&server);
    let print = |text: &str| client.call("n1", &json!({"type": "print", "text": text}));
    print("Traceback (most recent call last)");
    nodes[0].prints("n1 wrote a line that was dropped, since it is not a message");
    // The log shows the same kind of warning only once per second. The replies show that carrier
    // and node still run.
    print(r#"{"src": "n1", "dest": "n.2", "body": {}}"#);
    print(r#"{"src": "n1", "dest": "c:not a subject", "body": {}}"#);

    // The server accepts 1 MiB.
    let answer = client.call("n1", &json!({"type": "long", "bytes": 1 << 20}));
    assert_eq!(answer["code"], 13, "{answer}");
    assert!(
        answer["text"].as_str().unwrap().contains("max_payload"),
        "{answer}"
    );
    nodes[0].prints("`max_payload` in its configuration");
    // A node accepts 16 MiB.
    print(&"x".repeat(1000));
    let answer = client.call("n1", &json!({"type": "long", "bytes": 1000}));
    assert_eq!(answer["type"], "long_ok");
}

#[test]
fn a_node_that_ends_is_restarted_and_its_requests_get_an_error() {
    let Some(server) = Server::start() else {
        return;
    };
    let nodes = carriers(&server, &["n1"], &PLAIN);
    let client = TestClient::new(&server);
    let answer = client.call("n1", &json!({"type": "die", "msg_id": 5}));
    assert_eq!(
        (&answer["code"], &answer["in_reply_to"]),
        (&json!(13), &json!(5)),
        "{answer}"
    );
    nodes[0].prints("n1 ended (exit status: 3), and is started again in 100ms (1 of 10 times)");
    // Until the node is ready again, clients get error 11.
    until("ready", || {
        let answer = client.call("n1", &json!({"type": "read"}));
        let is_ready = answer["type"] == "read_ok";
        assert!(is_ready || answer["code"] == 11, "{answer}");
        is_ready
    });
}

#[test]
fn a_node_that_ends_repeatedly_is_not_restarted() {
    let Some(server) = Server::start() else {
        return;
    };
    let mut node = carrier(&server, "n1", "n1", &["--restarts", "1"], &["false"]);
    assert_eq!(node.ends(), Some(1));
    node.prints("n1 ended (exit status: 1), 2 times in a row, and is not started again");
}

/// A program that neither replies nor ends.
const SILENT: [&str; 3] = ["sh", "-c", "echo deaf >&2; exec sleep 1000"];

#[test]
fn a_node_that_ignores_the_end_of_its_input_is_killed() {
    let Some(server) = Server::start() else {
        return;
    };
    let mut node = carrier(&server, "n1", "n1", &[], &SILENT);
    node.prints("n1: deaf");
    node.signal(Signal::SIGTERM);
    assert_eq!(node.ends(), Some(0));
    node.prints("n1 did not end within 5 s after its input closed, and is killed");
}

#[test]
fn a_node_without_a_reply_to_init_is_restarted_until_the_limit() {
    let Some(server) = Server::start() else {
        return;
    };
    let options = ["--restarts", "1", "--init-timeout", "200"];
    let mut node = carrier(&server, "n1", "n1", &options, &SILENT);
    assert_eq!(node.ends(), Some(1));
    node.prints("n1 has not replied to `init` yet; it restarts after 200ms");
    node.prints("n1 ended (no reply to `init` in 200ms), and is started again");
    node.prints("n1 ended (no reply to `init` in 200ms), 2 times in a row");
}

#[test]
fn a_missing_program_is_an_error_with_its_name() {
    let Some(server) = Server::start() else {
        return;
    };
    let mut node = carrier(&server, "n1", "n1", &[], &["no-such-program"]);
    assert_eq!(node.ends(), Some(1));
    node.prints("no-such-program cannot be run");
}

#[test]
fn a_duplicate_node_and_different_lists_of_nodes_are_rejected() {
    let Some(server) = Server::start() else {
        return;
    };
    let _nodes = carriers(&server, &["n1", "n2"], &PLAIN);
    let mut twin = carrier(&server, "n1", "n1,n2", &[], &PLAIN);
    assert_eq!(twin.ends(), Some(1));
    twin.prints("the cluster already has a node n1");
    let mut other = carrier(&server, "n3", "n1,n2,n3", &[], &PLAIN);
    assert_eq!(other.ends(), Some(1));
    other.prints("this carrier has --nodes n1,n2,n3, and the carrier of n");
    let mut none = carrier(&server, "n4", "n1,n2", &[], &PLAIN);
    assert_eq!(none.ends(), Some(1));
    none.prints("--id n4 is not in --nodes n1,n2");
}

#[test]
fn the_node_of_a_killed_carrier_ends_and_can_be_started_again() {
    let Some(server) = Server::start() else {
        return;
    };
    let mut nodes = carriers(&server, &["n1"], &PLAIN);
    let client = TestClient::new(&server);
    client.call("n1", &json!({"type": "add"}));
    let node = client.call("n1", &json!({"type": "pid"}))["pid"].to_string();
    nodes[0].signal(Signal::SIGKILL);
    assert_eq!(nodes[0].ends(), None);
    // A process that has ended has no command line, even if no process has waited for it.
    let command = Path::new("/proc").join(node).join("cmdline");
    until("ended", || {
        fs::read(&command).map_or(true, |command| command.is_empty())
    });
    let _nodes = carriers(&server, &["n1"], &PLAIN);
    assert_eq!(client.call("n1", &json!({"type": "read"}))["value"], 0);
}

/// Messages to the service would reach the node, too.
#[test]
fn a_node_cannot_have_the_name_of_a_service() {
    let output = Output::run(&[
        "node",
        "--id",
        "lin-kv",
        "--nodes",
        "n1,lin-kv",
        "--server",
        "127.0.0.1:1",
        "--",
        "true",
    ]);
    assert_eq!(output.code, 1, "{output:?}");
    let said = "the name \"lin-kv\" is reserved";
    assert!(output.stderr.contains(said), "{output:?}");
}
