//! Tests `glomer-nats call` without a node or a server.

use crate::support::{Output, Server, fake_server};

#[test]
fn an_unreachable_server_is_an_error_with_its_address() {
    // No program listens on port 1.
    let output = Output::run(&[
        "call",
        "n1",
        r#"{"type":"read"}"#,
        "--server",
        "127.0.0.1:1",
    ]);
    assert_eq!(output.code, 1, "{output:?}");
    assert!(output.stderr.contains("nats://127.0.0.1:1"), "{output:?}");
    assert!(output.stderr.contains("nats-server -js"), "{output:?}");
}

#[test]
fn an_invalid_body_is_rejected() {
    let output = Output::run(&["call", "n1", "read", "--server", "127.0.0.1:1"]);
    assert_eq!(output.code, 1, "{output:?}");
    assert!(output.stderr.contains("not a message body"), "{output:?}");
}

#[test]
fn an_invalid_node_name_is_rejected() {
    let output = Output::run(&["call", "n.1", r#"{"type":"read"}"#]);
    assert_eq!(output.code, 2, "{output:?}");
    assert!(output.stderr.contains("it holds `.`"), "{output:?}");
}

#[test]
fn a_node_that_does_not_run_is_an_error_with_its_name() {
    let Some(server) = Server::start() else {
        return;
    };
    let url = server.url();
    let output = Output::run(&["call", "n7", r#"{"type":"read"}"#, "--server", &url]);
    assert_eq!(output.code, 1, "{output:?}");
    assert!(
        output.stderr.contains("the node n7 of the cluster"),
        "{output:?}"
    );
    assert_eq!(output.stdout, "", "{output:?}");
}

#[test]
fn an_outdated_server_is_rejected_with_its_version() {
    let info = r#"{"server_id": "x", "version": "2.15.0", "max_payload": 1048576}"#;
    let url = fake_server(info);
    let output = Output::run(&["call", "n1", r#"{"type":"read"}"#, "--server", &url]);
    assert_eq!(output.code, 1, "{output:?}");
    let expected = "is nats-server 2.15.0, but 2.15.1 or later is required";
    assert!(output.stderr.contains(expected), "{output:?}");
}

#[test]
fn rejected_credentials_are_an_error_with_a_solution() {
    let Some(server) = Server::with(&["--user", "ann", "--pass", "secret"]) else {
        return;
    };
    let call = |more: &[&str]| {
        let url = server.url();
        let args = ["call", "n1", r#"{"type":"read"}"#, "--server", &url];
        Output::run(&[&args, more].concat())
    };
    let output = call(&[]);
    assert!(
        output.stderr.contains("--user with NATS_PASSWORD"),
        "{output:?}"
    );
    let in_url = server.url().replace("//", "//ann:s%65cret@");
    for login in [
        &["--user", "ann", "--password", "secret"][..],
        &["--server", &in_url],
    ] {
        let output = call(login);
        assert!(
            output.stderr.contains("the node n1 of the cluster"),
            "{output:?}"
        );
    }
}
