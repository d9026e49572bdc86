//! Tests what carriers and services do when a server falls silent or returns with another configuration.

use std::fs;
use std::time::Duration;

use crate::support::{Link, Server, until};
use nix::sys::signal::Signal;
use serde_json::json;

use crate::cluster::{PLAIN, TestClient, carrier_at, carriers};
use crate::limits::configured;
use crate::services::{Instances, ask};

#[test]
fn a_carrier_tries_other_servers_before_any_address_of_a_silent_one() {
    let Some(servers) = Server::cluster(2) else {
        return;
    };
    let silent = servers[0].url();
    let alias = silent.replace("127.0.0.1", "localhost");
    let urls = format!("{alias},{silent},nats://127.0.0.1:1,{}", servers[1].url());
    let node = carrier_at(&urls, "n1", "n1", &["--server-timeout", "1500"], &PLAIN);
    node.prints("n1 is ready");
    servers[0].pause();
    let log = node.prints("connected to NATS again");
    let failures: Vec<_> = log.split("cannot reconnect to ").skip(1).collect();
    assert!(
        matches!(failures[..], [only] if only.starts_with("nats://127.0.0.1:1: ")),
        "{log}"
    );
}

#[test]
fn a_carrier_tries_its_load_balancer_again_before_advertised_addresses() {
    let Some(servers) = Server::cluster_with(2, &["--client_advertise", "127.0.0.1:1"]) else {
        return;
    };
    let balancer = Link::new(&servers[0].url(), Duration::ZERO);
    let node = carrier_at(&balancer.address, "n1", "n1", &[], &PLAIN);
    node.prints("n1 is ready");
    balancer.cut();
    let log = node.prints("cannot reconnect to nats://127.0.0.1:1: ");
    let (_, first) = log.split_once("cannot reconnect to nats://").unwrap();
    assert!(first.starts_with(&balancer.address), "{log}");
}

#[test]
fn a_carrier_leaves_a_silent_server_for_an_advertised_one() {
    let Some(servers) = Server::cluster(2) else {
        return;
    };
    let options = ["--server-timeout", "1500"];
    let node = carrier_at(&servers[0].url(), "n1", "n1", &options, &PLAIN);
    node.prints("n1 is ready");
    let client = TestClient::new(&servers[1]);
    until("the route", || {
        client.try_call("n1", &json!({"type": "read"})).is_some()
    });
    servers[0].pause();
    let log = node.prints("connected to NATS again");
    assert!(!log.contains("cannot reconnect"), "{log}");
}

#[test]
fn a_carrier_follows_max_payload_when_it_reconnects() {
    let Some((mut server, config)) = configured("max_payload: 8KB") else {
        return;
    };
    let nodes = carriers(&server, &["n1"], &PLAIN);
    let request = json!({"type": "long", "bytes": 20_000});
    let answer = TestClient::new(&server).call("n1", &request);
    assert_eq!(answer["code"], 13, "{answer}");
    nodes[0].prints("and restart it");

    for (limit, kind) in [("64KB", "long_ok"), ("8KB", "error")] {
        server.kill();
        fs::write(&config, format!("max_payload: {limit}")).unwrap();
        server.serve();
        let client = TestClient::new(&server);
        until("reconnected", || {
            client.try_call("n1", &json!({"type": "read"})).is_some()
        });
        assert_eq!(client.call("n1", &request)["type"], kind, "{limit}");
    }
}

#[tokio::test]
async fn the_server_of_the_deployment_drops_a_silent_instance_of_the_services() {
    let config = include_str!("../../src/deployment/nats-server.conf");
    let pings = config
        .lines()
        .find(|line| line.starts_with("ping_interval"));
    let Some((server, _file)) = configured(&format!("debug: true\n{}", pings.unwrap())) else {
        return;
    };
    let instances = Instances::start(2, &server.url());
    instances.0[0].signal(Signal::SIGSTOP);
    server.logs("Stale Client Connection");
    let client = async_nats::connect(server.url()).await.unwrap();
    for _ in 0..20 {
        let answer = ask(&client, "lin-tso", &json!({"type": "ts"})).await;
        assert_eq!(answer.unwrap()["type"], "ts_ok");
    }
}
