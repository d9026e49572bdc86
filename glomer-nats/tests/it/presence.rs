//! Tests that each node keeps one carrier, even if the carriers cannot hear each other at first.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::support::{Link, Running, Server, TIMEOUT};
use async_nats::RequestErrorKind;
use futures_util::StreamExt;
use nix::sys::signal::Signal;
use serde_json::{Value, json};
use tokio::time::timeout;

use crate::cluster::{PLAIN, TestClient, carrier, carrier_at, carriers};

const PRESENCE: &str = "glomer.test.presence";

fn start_n1(server: &Server) -> Running {
    carriers(server, &["n1"], &PLAIN).remove(0)
}

/// Asserts that `second` ends, and that `first` still serves clients.
fn assert_first_remains(server: &Server, first: &Running, mut second: Running, error: &str) {
    assert_eq!(second.ends(), Some(1));
    second.prints(error);
    first.prints(&format!("(process {}) has the same --id", second.id()));
    let answer = TestClient::new(server).call("n1", &json!({"type": "read"}));
    assert_eq!(answer["type"], "read_ok", "{answer}");
}

#[test]
fn a_replacement_ends_when_the_link_of_an_idle_carrier_returns() {
    let Some(server) = Server::start() else {
        return;
    };
    let link = Link::new(&server.url(), Duration::ZERO);
    let first = carrier_at(&link.address, "n1", "n1", &[], &PLAIN);
    first.prints("n1 is ready");
    link.cut();
    let second = start_n1(&server);
    link.restore();
    assert_first_remains(&server, &first, second, "already has a node n1");
    assert!(!first.prints("").contains("are dropped"));
}

#[test]
fn a_replacement_ends_when_a_paused_carrier_continues() {
    let Some(server) = Server::start() else {
        return;
    };
    let first = start_n1(&server);
    first.signal(Signal::SIGSTOP);
    let second = start_n1(&server);
    first.signal(Signal::SIGCONT);
    assert_first_remains(&server, &first, second, "already has a node n1");
}

#[tokio::test]
async fn a_frozen_carrier_and_its_replacement_perform_a_request_at_most_once() {
    const REQUESTS: usize = 64;
    const NODE: &str = "glomer.test.node.n1";

    let Some(server) = Server::start() else {
        return;
    };
    let client = async_nats::connect(server.url()).await.unwrap();
    let monitor = client.subscribe(NODE).await.unwrap();
    let inbox = client.new_inbox();
    let mut replies = client.subscribe(inbox.clone()).await.unwrap();
    let first = start_n1(&server);
    first.signal(Signal::SIGSTOP);
    let second = start_n1(&server);

    for msg_id in 0..REQUESTS {
        let body = json!({"type": "add", "msg_id": msg_id}).to_string();
        let request = client.publish_with_reply(NODE, inbox.clone(), body.into());
        request.await.unwrap();
    }
    // A subscriber that is no carrier sees each request, and takes none away.
    let seen = timeout(TIMEOUT, monitor.take(REQUESTS).count()).await;
    assert_eq!(seen, Ok(REQUESTS));

    // Each carrier answers all its requests before it ends, so the empty message follows the last reply.
    second.stop();
    first.signal(Signal::SIGCONT);
    first.stop();
    client.publish(inbox, "".into()).await.unwrap();
    let mut performed = BTreeSet::new();
    while let Some(reply) = replies.next().await
        && !reply.payload.is_empty()
    {
        let reply: Value = serde_json::from_slice(&reply.payload).unwrap();
        assert_eq!(reply["type"], "add_ok", "{reply}");
        let is_first = performed.insert(reply["in_reply_to"].as_u64().unwrap());
        assert!(is_first, "performed twice: {reply}");
    }
    assert!(!performed.is_empty());
}

#[test]
fn a_conflicting_carrier_ends_when_the_servers_meet_again() {
    for (id, nodes, error) in [
        ("n1", "n1", "already has a node n1"),
        ("n2", "n1,n2", "this carrier has --nodes n1,n2"),
    ] {
        let Some((servers, links)) = Server::cluster_with_links(2) else {
            return;
        };
        let first = start_n1(&servers[0]);
        links.iter().for_each(Link::cut);
        let second = carrier(&servers[1], id, nodes, &[], &PLAIN);
        second.prints("is ready");
        links.iter().for_each(Link::restore);
        assert_first_remains(&servers[0], &first, second, error);
    }
}

#[test]
fn a_carrier_that_is_ended_while_it_is_frozen_leaves_its_replacement_running() {
    let Some(server) = Server::start() else {
        return;
    };
    let mut first = start_n1(&server);
    first.signal(Signal::SIGSTOP);
    let _second = start_n1(&server);
    first.signal(Signal::SIGTERM);
    first.signal(Signal::SIGCONT);
    assert_eq!(first.ends(), Some(0));
    // Only a carrier that still runs objects to a third one.
    let mut third = carrier(&server, "n1", "n1", &[], &PLAIN);
    assert_eq!(third.ends(), Some(1));
}

#[test]
fn a_thawed_carrier_with_an_old_list_ends_instead_of_the_cluster() {
    let Some(server) = Server::start() else {
        return;
    };
    let mut old = carrier(&server, "n3", "n1,n2,n3", &[], &PLAIN);
    old.prints("n3 is ready");
    old.signal(Signal::SIGSTOP);
    let nodes = ["n1", "n2", "n4"];
    let _carriers = carriers(&server, &nodes, &PLAIN);
    old.signal(Signal::SIGCONT);
    assert_eq!(old.ends(), Some(1));
    let client = TestClient::new(&server);
    for node in nodes {
        assert_eq!(
            client.call(node, &json!({"type": "read"}))["type"],
            "read_ok"
        );
    }
}

#[tokio::test]
async fn a_carrier_that_has_not_settled_answers_nothing() {
    let Some(server) = Server::start() else {
        return;
    };
    let client = async_nats::connect(server.url()).await.unwrap();
    let mut announcements = client.subscribe(PRESENCE).await.unwrap();
    client.flush().await.unwrap();
    // The carrier cannot settle before its announcement has returned, and this link is slow.
    let link = Link::new(&server.url(), Duration::from_millis(500));
    let node = carrier_at(&link.address, "n1", "n1", &[], &PLAIN);
    timeout(TIMEOUT, announcements.next()).await.unwrap();
    node.signal(Signal::SIGSTOP);
    for subject in ["glomer.test.node.n1", "glomer.test.control.n1"] {
        let answer = client
            .request(subject, r#"{"type": "status"}"#.into())
            .await;
        assert_eq!(answer.unwrap_err().kind(), RequestErrorKind::NoResponders);
    }
}

/// Plays a carrier of `08fb2924`, which replies to each announcement and compares the same two fields.
#[tokio::test]
async fn a_carrier_keeps_the_protocol_of_released_versions() {
    let Some(server) = Server::start() else {
        return;
    };
    let released = |id: &str, is_settled: bool| {
        let presence = json!({"id": id, "nodes": ["n1", "n2"], "incarnation": "0000000000000000",
            "is_settled": is_settled, "host": "old", "pid": 1});
        presence.to_string().into()
    };
    let client = async_nats::connect(server.url()).await.unwrap();
    let mut node = carrier(&server, "n1", "n1,n2", &[], &PLAIN);
    node.prints("n1 is ready");

    let objection = client.request(PRESENCE, released("n1", false)).await;
    let objection: Value = serde_json::from_slice(&objection.unwrap().payload).unwrap();
    assert_eq!(objection["is_settled"], true, "{objection}");

    let mut announcements = client.subscribe(PRESENCE).await.unwrap();
    for id in ["n2", "n1", "n1"] {
        let announcement = timeout(TIMEOUT, announcements.next()).await.unwrap();
        let inbox = announcement.unwrap().reply.unwrap();
        client.publish(inbox, released(id, true)).await.unwrap();
        client.flush().await.unwrap();
    }
    assert_eq!(node.ends(), Some(1));
    node.prints("already has a node n1: the carrier of n1 on old");
}
