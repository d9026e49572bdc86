//! Tests that the services read the records of earlier versions.
//!
//! `stored/version-N.json` contains the streams of a cluster from services of that version, then
//! requests and their replies. Never edit these files. A new version of the format gets a new file.

use std::collections::BTreeMap;

use crate::support::{Running, Server};
use async_nats::jetstream::{self, context::Context};
use async_nats::{Client, HeaderMap};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::services::{Instances, ask, ask_text};

#[derive(Deserialize)]
struct Stored {
    streams: Vec<Stream>,
    requests: Vec<Request>,
}

#[derive(Deserialize)]
struct Stream {
    config: Value,
    messages: Vec<Message>,
}

#[derive(Deserialize)]
struct Message {
    subject: String,
    sequence: u64,
    headers: BTreeMap<String, String>,
    payload: String,
}

#[derive(Deserialize)]
struct Request {
    service: String,
    body: String,
    reply: String,
}

impl Stream {
    /// Creates the stream, with each message at its position.
    async fn load(&self, context: &Context) {
        let name = self.config["name"].as_str().unwrap();
        let create = format!("STREAM.CREATE.{name}");
        let created: Value = context.request(create, &self.config).await.unwrap();
        assert_eq!(created["config"]["name"], name, "{created}");
        for message in &self.messages {
            let mut headers = HeaderMap::new();
            for (name, value) in &message.headers {
                // The condition of the append was met at that time.
                if !name.starts_with("Nats-") {
                    headers.insert(name.as_str(), value.as_str());
                }
            }
            // Each copy replaces the previous one.
            loop {
                let subject = message.subject.clone();
                let payload = message.payload.clone().into();
                let append = context.publish_with_headers(subject, headers.clone(), payload);
                let sequence = append.await.unwrap().await.unwrap().sequence;
                assert!(sequence <= message.sequence);
                if sequence == message.sequence {
                    break;
                }
            }
        }
    }
}

#[tokio::test]
async fn services_read_the_records_of_earlier_versions() {
    let Some(server) = Server::start() else {
        return;
    };
    let client = async_nats::connect(server.url()).await.unwrap();
    let stored = include_str!("stored/version-1.json");
    let stored: Stored = serde_json::from_str(stored).unwrap();
    let context = jetstream::new(client.clone());
    for stream in &stored.streams {
        stream.load(&context).await;
    }
    let _instances = Instances::start(1, &server.url());
    for request in stored.requests {
        let Request {
            service,
            body,
            reply,
        } = request;
        let answer = ask_text(&client, &service, body.clone()).await;
        assert_eq!(answer, Some(reply), "{service}: {body}");
    }
}

/// Returns the version and the payload of the latest record of the key `x`.
async fn record_of_x(client: &Client, service: &str) -> (String, String) {
    let stream = jetstream::new(client.clone())
        .get_stream(format!("glomer-tested-{service}"))
        .await
        .unwrap();
    let subject = format!("glomer.tested.store.{service}.\"x\"");
    let record = stream.get_last_raw_message_by_subject(&subject).await;
    let record = record.unwrap();
    let version = record.headers.get("Glomer-Version").unwrap().to_string();
    (version, String::from_utf8(record.payload.to_vec()).unwrap())
}

#[tokio::test]
async fn a_record_of_a_newer_version_is_rejected_and_not_changed() {
    let Some(server) = Server::start() else {
        return;
    };
    let client = async_nats::connect(server.url()).await.unwrap();
    // The services must fail at once, not after their time limit.
    let url = server.url();
    let target = ["--server", &url, "--cluster", "tested"];
    let services = Running::start(
        &[
            &["services", "--create-streams", "--timeout", "600000"],
            &target[..],
        ]
        .concat(),
    );
    services.prints("the services of the cluster tested run");
    for service in ["lin-kv", "lww-kv"] {
        let requests = [
            json!({"type": "write", "key": "x", "value": 1}),
            json!({"type": "read", "key": "x"}),
            json!({"type": "cas", "key": "x", "from": 1, "to": 2}),
        ];
        for request in &requests {
            let answer = ask(&client, service, request).await.unwrap();
            assert_ne!(answer["type"], "error", "{service}: {answer}");
        }
        let stored = |version: &str, value: &str| (version.to_owned(), value.to_owned());
        assert_eq!(record_of_x(&client, service).await, stored("1", "2"));

        let mut headers = HeaderMap::new();
        headers.insert("Glomer-Version", "2");
        let subject = format!("glomer.tested.store.{service}.\"x\"");
        let context = jetstream::new(client.clone());
        let append = context.publish_with_headers(subject, headers, "1".into());
        append.await.unwrap().await.unwrap();
        for request in &requests {
            let answer = ask(&client, service, request).await.unwrap();
            assert_eq!(answer["code"], 11, "{service}: {answer}");
            let text = answer["text"].as_str().unwrap();
            assert!(text.contains("a newer version of glomer-nats"), "{text}");
        }
        assert_eq!(record_of_x(&client, service).await, stored("2", "1"));
    }
}
