//! Tests requests that are in flight when services end.

use std::collections::VecDeque;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crate::support::{Running, Server, delayed};
use async_nats::RequestErrorKind;
use futures_util::StreamExt;
use nix::sys::signal::Signal;
use serde_json::json;
use tokio::task::{JoinSet, spawn_blocking};

use crate::cluster::{PLAIN, carriers};
use crate::services::{Instances, ask};

/// Runs `change` while this many clients of a server send requests. Every request must get a reply.
async fn under_load<T: Send + 'static>(
    server: &str,
    count: usize,
    change: impl FnOnce() -> T + Send + 'static,
) {
    let client = async_nats::connect(server).await.unwrap();
    let is_over = Arc::new(AtomicBool::new(false));
    let mut clients = JoinSet::new();
    for number in 0..count {
        let client = client.clone();
        let is_over = is_over.clone();
        clients.spawn(async move {
            let mut requests = 0;
            let mut lost = 0;
            while !is_over.load(Ordering::Relaxed) {
                let body = json!({"type": "read", "key": number});
                requests += 1;
                lost += usize::from(ask(&client, "lww-kv", &body).await.is_none());
            }
            (requests, lost)
        });
    }
    let _running = spawn_blocking(change).await.unwrap();
    is_over.store(true, Ordering::Relaxed);
    let mut requests = 0;
    let mut lost = 0;
    while let Some(client) = clients.join_next().await {
        let (a, l) = client.unwrap();
        requests += a;
        lost += l;
    }
    assert!(requests > 2 * count, "{requests}");
    assert_eq!(lost, 0, "of {requests} requests");
}

/// Starts an instance of the services on each of these servers. Returns a function that restarts
/// them this many times, one after the other.
fn rolling_restart(urls: Vec<String>, restarts: usize) -> impl FnOnce() -> VecDeque<Running> {
    let start = |url: &String| Instances::start(1, url).0.remove(0);
    let mut instances: VecDeque<Running> = urls.iter().map(start).collect();
    move || {
        for url in urls.iter().cycle().take(restarts) {
            let mut oldest = instances.pop_front().unwrap();
            oldest.signal(Signal::SIGTERM);
            assert_eq!(oldest.ends(), Some(0));
            let log = oldest.prints("");
            assert!(!log.contains("may be lost"), "{log}");
            instances.push_back(start(url));
        }
        instances
    }
}

/// `src/inbound.rs` relies on this, although the protocol does not guarantee it.
#[tokio::test]
async fn the_greatest_count_ends_a_subscription_at_once_and_keeps_the_messages_in_flight() {
    let Some(server) = Server::start() else {
        return;
    };
    let client = async_nats::connect(server.url()).await.unwrap();
    let mut subscriber = client.subscribe("work").await.unwrap();
    for _ in 0..100 {
        client.publish("work", "before".into()).await.unwrap();
    }
    subscriber.unsubscribe_after(u64::MAX).await.unwrap();
    let error = client.request("work", "after".into()).await.unwrap_err();
    assert_eq!(error.kind(), RequestErrorKind::NoResponders);
    for _ in 0..100 {
        assert_eq!(subscriber.next().await.unwrap().payload, "before");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rolling_restart_of_the_services_loses_no_request() {
    let Some(server) = Server::start() else {
        return;
    };
    let restart = rolling_restart(vec![server.url(); 2], 6);
    under_load(&server.url(), 50, restart).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rolling_restart_on_three_servers_loses_no_request() {
    let Some(servers) = Server::cluster(3) else {
        return;
    };
    let restart = rolling_restart(servers.iter().map(Server::url).collect(), 6);
    under_load(&servers[0].url(), 50, restart).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rolling_restart_on_distant_servers_loses_no_request() {
    let Some(servers) = Server::slow_cluster(3, Duration::from_millis(200)) else {
        return;
    };
    let restart = rolling_restart(servers.iter().map(Server::url).collect(), 3);
    under_load(&servers[0].url(), 50, restart).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rolling_restart_with_many_requests_in_flight_loses_none() {
    let Some(server) = Server::start() else {
        return;
    };
    let distant = delayed(&server.url(), Duration::from_millis(150));
    under_load(&server.url(), 1_500, rolling_restart(vec![distant; 2], 2)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_services_leave_a_server_in_lame_duck_mode_and_lose_no_request() {
    let Some(mut servers) = Server::cluster(3) else {
        return;
    };
    let mut ending = servers.remove(1);
    // The only instance knows only this server, and always has requests in flight.
    let distant = delayed(&ending.url(), Duration::from_millis(20));
    let instance = Instances::start(1, &distant).0.remove(0);
    under_load(&servers[0].url(), 10, move || {
        ending.end_as_lame_duck();
        instance.prints("the services have moved to the server s");
        instance
    })
    .await;
}

#[test]
fn services_and_nodes_warn_if_the_server_does_not_confirm_their_end() {
    let Some(server) = Server::start() else {
        return;
    };
    let instance = Instances::start(1, &server.url()).0.remove(0);
    let node = carriers(&server, &["n1"], &PLAIN).remove(0);
    server.pause();
    instance.signal(Signal::SIGTERM);
    node.signal(Signal::SIGTERM);
    instance.prints("their last 0 replies may be lost");
    node.prints("messages in flight to it may be lost");
    node.prints("the last messages of n1, which may be lost: 0 since");
}

#[tokio::test(flavor = "multi_thread")]
async fn overloaded_services_count_dropped_requests_and_end_without_their_server() {
    let Some(mut server) = Server::start() else {
        return;
    };
    // The instance waits for JetStream while the requests arrive.
    let distant = delayed(&server.url(), Duration::from_millis(100));
    let mut instance = Instances::start(1, &distant).0.remove(0);
    let client = async_nats::connect(server.url()).await.unwrap();
    for key in 0..20_000 {
        let body = json!({"type": "read", "key": key}).to_string();
        let subject = "glomer.tested.node.lww-kv";
        let sent = client.publish_with_reply(subject, "nobody", body.into());
        sent.await.unwrap();
    }
    instance.prints("are dropped: at least 1 so far");
    // More replies remain than the client queues without a connection.
    server.kill();
    instance.signal(Signal::SIGTERM);
    assert_eq!(instance.ends(), Some(0));
    let log = instance.prints("replies may be lost");
    assert!(log.matches("are dropped").count() < 100, "{log}");
}

/// Publishes a request with a carriage return in its header, and waits until the server has passed
/// it on.
fn publish_with_carriage_return(server: &Server, subject: &str) {
    let address = server.url();
    let mut stream = TcpStream::connect(address.trim_start_matches("nats://")).unwrap();
    let headers = "NATS/1.0\r\nNote: a\rb\r\n\r\n";
    let body = r#"{"type": "read", "key": 1}"#;
    let length = headers.len();
    let total = headers.len() + body.len();
    write!(
        stream,
        "CONNECT {{\"verbose\": false, \"headers\": true}}\r\n\
         HPUB {subject} nobody {length} {total}\r\n{headers}{body}\r\nPING\r\n"
    )
    .unwrap();
    let mut lines = BufReader::new(stream).lines().map_while(Result::ok);
    assert!(lines.any(|line| line == "PONG"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_carriage_return_in_a_header_does_not_stop_services_and_nodes() {
    let Some(server) = Server::start() else {
        return;
    };
    let _instances = Instances::start(1, &server.url());
    let _nodes = carriers(&server, &["n1"], &PLAIN);
    publish_with_carriage_return(&server, "glomer.tested.node.lin-kv");
    publish_with_carriage_return(&server, "glomer.test.node.n1");
    let client = async_nats::connect(server.url()).await.unwrap();
    let body = json!({"type": "read", "key": 1});
    let answer = ask(&client, "lin-kv", &body).await.expect("a reply");
    assert_eq!(answer["code"], 20, "{answer}");
    let body = json!({"type": "read"}).to_string();
    let answer = client.request("glomer.test.node.n1", body.into()).await;
    let answer = String::from_utf8(answer.unwrap().payload.to_vec()).unwrap();
    assert!(answer.contains("read_ok"), "{answer}");
}
