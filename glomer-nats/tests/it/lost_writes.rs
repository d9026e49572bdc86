//! Tests the services on streams that have lost acknowledged writes.

use std::time::Instant;

use async_nats::{Client, jetstream};
use serde_json::{Value, json};

use crate::services::ask;
use crate::support::{Running, Server, TIMEOUT};

const SERVICES: [&str; 4] = ["lin-kv", "seq-kv", "lww-kv", "lin-tso"];

fn start(server: &Server, options: &[&str]) -> Running {
    let command = ["services", "--server", &server.url(), "--cluster", "tested"];
    let services = Running::start(&[&command, options].concat());
    services.prints("the services of the cluster tested run");
    services
}

fn stream_name(service: &str) -> String {
    format!("glomer-tested-{service}")
}

/// Sends a request that appends a record, and returns the reply.
async fn write(client: &Client, service: &str) -> Value {
    let request = match service {
        "lin-tso" => json!({"type": "ts"}),
        "lww-kv" => json!({"type": "write", "key": "lock", "value": 1}),
        _ => {
            json!({"type": "cas", "key": "lock", "from": 1, "to": 1, "create_if_not_exists": true})
        }
    };
    ask(client, service, &request).await.unwrap()
}

/// Lets a service acknowledge a write, and then replaces its stream by an empty one.
async fn lose_a_write(client: &Client, service: &str) {
    assert_served(&write(client, service).await);
    let context = jetstream::new(client.clone());
    let stream = context.get_stream(stream_name(service)).await.unwrap();
    let config = &stream.cached_info().config;
    context.delete_stream(&config.name).await.unwrap();
    context.create_stream(config).await.unwrap();
}

async fn wait_for_mark(client: &Client, service: &str) {
    let context = jetstream::new(client.clone());
    let start = Instant::now();
    loop {
        let stream = context.get_stream(stream_name(service)).await.unwrap();
        let metadata = &stream.cached_info().config.metadata;
        if metadata.contains_key("glomer-loss") {
            return;
        }
        assert!(start.elapsed() < TIMEOUT, "{service}: {metadata:?}");
    }
}

#[track_caller]
fn assert_served(reply: &Value) {
    assert_ne!(reply["type"], "error", "{reply}");
}

#[track_caller]
fn assert_refused(reply: &Value) {
    assert_eq!(reply["code"], 11, "{reply}");
    assert!(reply.to_string().contains("--allow-data-loss"), "{reply}");
}

#[tokio::test]
async fn each_service_refuses_requests_until_its_loss_is_accepted() {
    let Some(server) = Server::start() else {
        return;
    };
    let client = async_nats::connect(server.url()).await.unwrap();
    let first = start(&server, &["--create-streams"]);
    for service in SERVICES {
        lose_a_write(&client, service).await;
        // This append brings the stream back to its old end, so no later look could notice the loss.
        let noticing = write(&client, service).await;
        // The stream has stored that write, so a definite error would be wrong.
        let code = if service == "lin-tso" { 11 } else { 13 };
        assert_eq!(noticing["code"], code, "{service}: {noticing}");
        wait_for_mark(&client, service).await;
        assert_refused(&write(&client, service).await);
        first.prints(&format!(
            "{service} has gone back from record 1 to record 0"
        ));
    }
    let read = json!({"type": "read", "key": "lock"});
    assert_refused(&ask(&client, "lww-kv", &read).await.unwrap());
    first.stop();

    let restarted = start(&server, &[]);
    restarted.prints("--allow-data-loss");
    for service in SERVICES {
        assert_refused(&write(&client, service).await);
    }
    drop(restarted);

    drop(start(&server, &["--allow-data-loss"]));
    let _accepted = start(&server, &[]);
    for service in SERVICES {
        assert_served(&write(&client, service).await);
    }
}

#[tokio::test]
async fn an_idle_instance_notices_a_loss_and_tells_the_others() {
    let Some(server) = Server::start() else {
        return;
    };
    let client = async_nats::connect(server.url()).await.unwrap();
    let _witness = start(&server, &["--create-streams"]);
    lose_a_write(&client, "lin-kv").await;
    let other = start(&server, &[]);
    other.prints("lin-kv has gone back from record 1 to record 0");
    assert_refused(&write(&client, "lin-kv").await);
    assert_served(&write(&client, "seq-kv").await);
}

#[tokio::test]
async fn services_that_allow_data_loss_only_log_it() {
    let Some(server) = Server::start() else {
        return;
    };
    let client = async_nats::connect(server.url()).await.unwrap();
    let services = start(&server, &["--create-streams", "--allow-data-loss"]);
    for service in SERVICES {
        lose_a_write(&client, service).await;
        assert_served(&write(&client, service).await);
        services.prints(&format!(
            "{service} has gone back from record 1 to record 0"
        ));
    }
}
