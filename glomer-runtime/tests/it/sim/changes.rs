//! Changes to single messages: in a network, and in a test through its environment variable.

use std::process::Output;

use glomer_runtime::Rng;
use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, Dropped, Fate, Latency, Network, Role, ms, secs};

#[test]
fn a_change_affects_one_message_of_a_link_alone() {
    let arrivals = |change: &str| {
        let mut net = Network::new(Latency::constant(ms(10)), Rng::seeded(42));
        let [a, b] = ["n0", "n1"].map(|name| net.add(name, Role::Server));
        if !change.is_empty() {
            net.change(change.parse().unwrap());
        }
        for number in 0..3 {
            net.send(ms(0), b, a, 10 + number);
            net.send(ms(0), a, b, number);
        }
        net.block(a, b);
        let mut arrivals = Vec::new();
        while let Some(due) = net.next_due() {
            assert!(net.in_flight() > 0);
            while let Some(passage) = net.poll(due) {
                arrivals.push((passage.message, passage.due, passage.fate));
            }
        }
        (arrivals, net.unused_changes().collect::<Vec<_>>())
    };
    let (usual, unused) = arrivals("");
    assert_eq!(usual.len(), 6);
    assert!(unused.is_empty());
    for (change, message, changed) in [
        ("drop:n1:n0:2", 11, (ms(10), Fate::Dropped(Dropped::Loss))),
        ("deliver:n0:n1:3", 2, (ms(10), Fate::Delivered)),
        ("delay:n1:n0:1:0.5", 10, (ms(510), Fate::Delivered)),
    ] {
        let (mut arrived, unused) = arrivals(change);
        let index = arrived.iter().position(|(found, ..)| *found == message);
        let (_, due, fate) = arrived.remove(index.unwrap());
        assert_eq!((due, fate), changed, "{change}");
        let others = usual.iter().filter(|(other, ..)| *other != message);
        assert!(others.eq(&arrived), "{change}");
        assert!(unused.is_empty(), "{change}");
    }
    let (arrived, unused) = arrivals("drop:n0:n1:4");
    assert_eq!(arrived, usual);
    let why = "drop:n0:n1:4 has no effect, since n0 sent only 3 messages to n1";
    assert_eq!(unused, [why]);

    let (arrived, unused) = arrivals("delay:n0:n1:1:0.5");
    assert_eq!(arrived, usual);
    let why = "delay:n0:n1:1:0.5 has no effect, since that message is lost anyway";
    assert_eq!(unused, [why]);
}

#[test]
fn a_delayed_message_is_lost_if_its_receiver_has_died_meanwhile() {
    let mut net = Network::new(Latency::constant(ms(10)), Rng::seeded(42));
    let [a, b] = ["n0", "n1"].map(|name| net.add(name, Role::Server));
    net.change("delay:n0:n1:1:0.5".parse().unwrap());
    net.send(ms(0), a, b, ());
    assert!(net.poll(ms(10)).is_none());
    net.take_down(b);
    assert_eq!(
        net.poll(ms(510)).unwrap().fate,
        Fate::Dropped(Dropped::Down)
    );
}

#[derive(Debug, Default)]
struct Notes(Vec<u64>);

#[handler("note")]
fn note(notes: &mut Notes, cx: &Context, value: u64) {
    notes.0.push(value);
    if cx.node_id() == "n0" {
        cx.send("n1", Note { value });
    }
}

/// Runs the child with these changes.
fn with_changes(changes: &str) -> (Output, String) {
    let output = glomer_test_support::child("the_second_note_arrives")
        .arg("--nocapture")
        .env("GLOMER_WHAT_IF", changes)
        .output()
        .unwrap();
    let text = String::from_utf8_lossy(&output.stderr).into_owned();
    (output, text)
}

#[test]
fn an_environment_variable_changes_messages_of_a_test() {
    let (output, text) = with_changes("drop:n0:n1:1");
    assert!(output.status.success(), "{text}");
    assert_eq!(text.matches("GLOMER_WHAT_IF is set").count(), 1, "{text}");
    let (output, text) = with_changes("drop:n0:n1:1, drop:n0:n1:2");
    assert!(!output.status.success());
    assert!(text.contains("n1 has [3]"), "{text}");
    let (output, text) = with_changes("drop:n0:n1:7");
    assert!(output.status.success());
    assert!(
        text.contains("since n0 sent only 3 messages to n1"),
        "{text}"
    );
    for (wrong, why) in [
        (
            "drop:n0:n5:1",
            "drop:n0:n5:1: unknown node n5; the nodes are n0 n1",
        ),
        ("drop", "\"drop\" is not a change to a message"),
    ] {
        let (output, text) = with_changes(wrong);
        assert!(!output.status.success());
        let why = format!("GLOMER_WHAT_IF: {why}");
        assert!(text.contains(&why), "{text}");
    }
}

mod child {
    use super::*;

    #[test]
    #[ignore = "child"]
    fn the_second_note_arrives() {
        let mut cluster = Cluster::<Notes>::new(2).start();
        for value in 1..=3 {
            cluster.call("n0", Note { value }).unwrap();
        }
        cluster.run_for(secs(1));
        let notes = cluster.state("n1", |notes| notes.0.clone());
        assert!(notes.contains(&2), "n1 has {notes:?}");
    }
}
