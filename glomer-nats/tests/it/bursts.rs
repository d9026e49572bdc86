//! A carrier drops no message below its limit, and counts those beyond it.

use std::io::{Read, Write};
use std::net::TcpStream;

use crate::support::{Server, free_port, until};
use glomer_nats::control::Request;
use nix::sys::signal::Signal;
use serde_json::json;

use crate::cluster::{PLAIN, TestClient, carrier};

/// Returns the numbers of messages that a carrier has passed to its node, and has dropped.
fn counts(address: &str) -> [u64; 2] {
    let mut metrics = TcpStream::connect(address).unwrap();
    let mut page = String::new();
    metrics.write_all(b"GET /metrics HTTP/1.0\r\n\r\n").unwrap();
    metrics.read_to_string(&mut page).unwrap();
    ["glomer_messages_received", "glomer_messages_dropped"].map(|name| {
        let lines = page.lines().filter(|line| line.starts_with(name));
        lines
            .filter_map(|line| line.rsplit(' ').next()?.parse::<u64>().ok())
            .sum()
    })
}

#[test]
fn each_message_of_a_burst_arrives_or_is_counted() {
    let Some(server) = Server::start() else {
        return;
    };
    let address = format!("127.0.0.1:{}", free_port());
    let sender = carrier(&server, "n1", "n1,n2", &[], &PLAIN);
    let receiver = carrier(&server, "n2", "n1,n2", &["--metrics", &address], &PLAIN);
    sender.prints("n1 is ready");
    receiver.prints("n2 is ready");
    let client = TestClient::new(&server);
    let burst =
        |messages: u64| json!({"type": "burst", "dest": "n2", "messages": messages, "msg_id": 1});
    // The first messages arrive all at once, as on a busy machine.
    receiver.signal(Signal::SIGSTOP);
    client.call("n1", &burst(25_000));
    receiver.signal(Signal::SIGCONT);
    client.send("n1", &burst(200_000), 1);
    until("all arrived", || counts(&address) == [225_000, 0]);
    assert_eq!(
        client.call("n2", &json!({"type": "read"}))["value"],
        225_000
    );

    client.control("n2", &Request::Pause { for_ms: 600_000 });
    client.send(
        "n2",
        &json!({"type": "add", "text": "x".repeat(1_000)}),
        50_000,
    );
    until("all counted", || {
        counts(&address).iter().sum::<u64>() == 275_001
    });
    assert!((17_000..19_000).contains(&counts(&address)[1]));
}
