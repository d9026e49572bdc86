//! Tests the services when the server has no space left and when a key is purged, and values near `max_payload`.

use std::fs;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use crate::support::{Running, Server, example, until};
use async_nats::jetstream;
use serde_json::json;
use tempfile::NamedTempFile;
use tokio::task::JoinSet;

use crate::cluster::{TestClient, carriers};
use crate::services::{Instances, ask};

/// Starts a server with this configuration, besides the usual options.
pub(crate) fn configured(text: &str) -> Option<(Server, NamedTempFile)> {
    let file = NamedTempFile::new().unwrap();
    fs::write(&file, text).unwrap();
    let server = Server::with(&["-c", file.path().to_str().unwrap()])?;
    Some((server, file))
}

#[tokio::test]
async fn a_write_without_space_is_a_definite_error() {
    let Some((server, _file)) = configured("jetstream { max_file_store: 300KB }") else {
        return;
    };
    let url = server.url();
    let target = ["--server", &url, "--cluster", "tested"];
    let services = Running::start(
        &[
            &["services", "--create-streams", "--timeout", "100"],
            &target[..],
        ]
        .concat(),
    );
    services.prints("the services of the cluster tested run");
    let client = async_nats::connect(&url).await.unwrap();
    let value = "v".repeat(50_000);
    let mut refused = None;
    for key in 0..20 {
        let body = json!({"type": "write", "key": key, "value": value});
        let answer = ask(&client, "lin-kv", &body).await.unwrap();
        if answer["type"] == "error" {
            refused = Some(answer);
            break;
        }
    }
    // The error is definite, not error 0.
    let refused = refused.expect("an error for lack of space");
    assert_eq!(refused["code"], 11, "{refused}");
    let text = refused["text"].as_str().unwrap();
    assert!(text.contains("resource"), "{text}");
}

#[tokio::test]
async fn purging_a_key_does_not_block_its_requests() {
    let Some(server) = Server::start() else {
        return;
    };
    let _instances = Instances::start(1, &server.url());
    let client = async_nats::connect(server.url()).await.unwrap();
    let is_over = Arc::new(AtomicBool::new(false));
    let mut writers = JoinSet::new();
    for value in 0..8 {
        let client = client.clone();
        let is_over = is_over.clone();
        writers.spawn(async move {
            while !is_over.load(Ordering::Relaxed) {
                let body = json!({"type": "write", "key": "x", "value": value});
                let answer = ask(&client, "lin-kv", &body).await.expect("a reply");
                assert_eq!(answer["type"], "write_ok", "{answer}");
            }
        });
    }
    let stream = jetstream::new(client.clone())
        .get_stream("glomer-tested-lin-kv")
        .await
        .unwrap();
    for _ in 0..20 {
        // Each request finds the key in use.
        let body = json!({"type": "write", "key": "x", "value": 1});
        ask(&client, "lin-kv", &body).await.unwrap();
        stream.purge().await.unwrap();
    }
    is_over.store(true, Ordering::Relaxed);
    while let Some(written) = writers.join_next().await {
        written.unwrap();
    }
}

#[tokio::test]
async fn the_configuration_of_the_deployment_allows_values_of_1_mib() {
    let config = include_str!("../../src/deployment/nats-server.conf");
    let limit = config.lines().find(|line| line.starts_with("max_payload"));
    let Some((server, _file)) = configured(limit.unwrap()) else {
        return;
    };
    let _instances = Instances::start(1, &server.url());
    let client = async_nats::connect(server.url()).await.unwrap();
    let value = "v".repeat(1 << 20);
    for service in ["lin-kv", "lww-kv"] {
        let write = json!({"type": "write", "key": 1, "value": value});
        let answer = ask(&client, service, &write).await.unwrap();
        assert_eq!(answer["type"], "write_ok", "{service}: {answer}");
        let read = json!({"type": "read", "key": 1});
        let answer = ask(&client, service, &read).await.unwrap();
        assert_eq!(answer["value"], value, "{service}");
    }
}

#[test]
fn broadcast_refuses_each_value_that_the_server_would_not_carry() {
    const MAX_PAYLOAD: usize = 8_192;
    let Some((server, _file)) = configured(&format!("max_payload: {MAX_PAYLOAD}")) else {
        return;
    };
    let program = example("broadcast-node");
    let _nodes = carriers(&server, &["n1", "n2"], &[program.to_str().unwrap()]);
    let client = TestClient::new(&server);
    let request = |bytes: usize| json!({"type": "broadcast", "message": "x".repeat(bytes - 2)});

    // With its envelope, the last request is longer than `max_payload`.
    let longest = MAX_PAYLOAD - 64 - 185;
    for bytes in [longest + 1, MAX_PAYLOAD - 40] {
        assert_eq!(client.call("n1", &request(bytes))["code"], 12, "{bytes}");
    }
    assert_eq!(client.call("n1", &request(longest))["type"], "broadcast_ok");
    until("delivered", || {
        client.call("n2", &json!({"type": "read"}))["messages"]
            == json!([request(longest)["message"]])
    });
}
