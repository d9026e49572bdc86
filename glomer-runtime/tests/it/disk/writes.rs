//! The disk of a node, and the messages that wait until its writes are durable.

use std::time::Duration;

use glomer_runtime::driver::{Action, Contents, Output, Write};
use glomer_runtime::sim::{Cluster, Health, Latency, ms, secs};
use glomer_runtime::{Node, prelude::*};

use crate::journal::{Add, Journal, Read, cluster};

/// Writes before it waits, and after.
#[handler("twice")]
async fn twice(_: &Shared<Journal>, cx: &Context) {
    cx.disk().put("first", "");
    cx.sleep(Duration::ZERO).await;
    cx.disk().put("second", "");
}

/// Writes a string where a handler reads a number.
#[handler("spoil")]
fn spoil(_: &Journal, cx: &Context) {
    cx.disk().put("count", "seven");
}

fn line(body: &str) -> Vec<u8> {
    format!(r#"{{"src":"c1","dest":"n1","body":{body}}}"#).into_bytes()
}

const INIT: &str = r#"{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2"]}"#;

fn started(contents: Contents) -> Node<Journal> {
    let mut node = Node::new(0).unwrap();
    node.set_disk(contents);
    node.handle(Duration::ZERO, &line(INIT));
    node
}

/// Returns the actions of the node: the types of messages, and writes in brackets.
fn actions(output: &Output) -> Vec<String> {
    let mut actions = Vec::new();
    for action in output.actions() {
        match action {
            Action::Send(batch) => {
                let lines = batch.lines().split(|byte| *byte == b'\n');
                let lines: Vec<_> = lines.filter(|line| !line.is_empty()).collect();
                let messages: Vec<_> = batch.messages().collect();
                let same = messages.iter().map(|message| message.line);
                assert!(
                    same.eq(lines.iter().copied()),
                    "`lines` has the same messages"
                );
                actions.extend(messages.iter().map(|message| message.kind.to_owned()));
            }
            Action::Write(writes) => {
                let writes = writes.iter().map(|write| match write {
                    Write::Put { key, value } => format!("{key}={value}"),
                    Write::Append { log, entry } => format!("{log}+{entry}"),
                    other => format!("{other:?}"),
                });
                actions.push(format!("[{}]", writes.collect::<Vec<_>>().join(" ")));
            }
            other => panic!("{other:?}"),
        }
    }
    actions
}

#[test]
fn the_messages_of_a_turn_come_after_all_its_writes() {
    let mut node = started(Contents::default());
    for value in [7, 8] {
        let add = format!(r#"{{"type":"add","msg_id":2,"value":{value}}}"#);
        node.handle(Duration::ZERO, &line(&add));
        node.handle(Duration::ZERO, &line(r#"{"type":"read","msg_id":3}"#));
    }
    let expected = [
        "init_ok",
        "[journal+7 count=1]",
        "early",
        "hint",
        "add_ok",
        "read_ok",
        "[journal+8 count=2]",
        "early",
        "hint",
        "add_ok",
        "read_ok",
    ];
    let output = node.take_output();
    assert_eq!(actions(&output), expected);
    let kinds = output.messages().map(|message| message.kind);
    assert!(kinds.eq(expected.into_iter().filter(|kind| !kind.starts_with('['))));
}

#[test]
fn the_writes_before_and_after_an_await_are_separate_turns() {
    let mut node = started(Contents::default());
    node.handle(Duration::ZERO, &line(r#"{"type":"twice","msg_id":2}"#));
    node.tick(Duration::ZERO);
    let expected = ["init_ok", r#"[first=""]"#, r#"[second=""]"#, "twice_ok"];
    assert_eq!(actions(&node.take_output()), expected);
}

#[test]
fn a_node_loads_the_contents_of_its_disk() {
    let mut contents = Contents::default();
    for entry in ["3", "4"] {
        contents.apply(&Write::Append {
            log: "journal",
            entry,
        });
    }
    let node = started(contents.clone());
    assert_eq!(node.state(|state| state.entries.clone()), Some(vec![3, 4]));
    assert_eq!(node.disk(Contents::clone), Some(contents));
}

#[test]
fn an_unreadable_value_is_an_error_with_its_key_and_cause() {
    let mut contents = Contents::default();
    let key = "count";
    let value = r#""seven""#;
    contents.apply(&Write::Put { key, value });
    let mut node = started(contents);
    let output = node.take_output();
    let answer = output.messages().next().unwrap();
    let text = String::from_utf8_lossy(answer.line);
    assert!(
        text.contains("the value of `count` on the disk is not a `u64`: invalid type"),
        "{text}"
    );
}

#[test]
fn without_a_disk_a_write_is_an_error() {
    let mut node = Node::<Journal>::new(0).unwrap();
    node.handle(Duration::ZERO, &line(INIT));
    assert!(node.lacks_disk());
    assert_eq!(actions(&node.take_output()), ["error"]);
    assert!(node.take_log()[0].text.contains("no disk"));

    // A node may choose memory instead.
    let mut node = Node::<Journal>::new(0).unwrap();
    node.use_memory_for_disk();
    node.handle(Duration::ZERO, &line(INIT));
    node.handle(
        Duration::ZERO,
        &line(r#"{"type":"add","msg_id":2,"value":7}"#),
    );
    assert!(!node.lacks_disk());
    assert_eq!(
        actions(&node.take_output()),
        ["init_ok", "early", "hint", "add_ok"]
    );
    assert_eq!(node.disk(|disk| disk.range("journal")), Some(0..1));
}

#[test]
fn contents_know_their_size_and_number_their_entries() {
    let mut contents = Contents::default();
    let mut apply = |write: Write<'_>| {
        contents.apply(&write);
        contents.size()
    };
    assert_eq!(
        apply(Write::Put {
            key: "ab",
            value: "123"
        }),
        5
    );
    assert_eq!(
        apply(Write::Put {
            key: "ab",
            value: "1"
        }),
        3
    );
    for number in 1..=4 {
        let entry = "1234";
        assert_eq!(apply(Write::Append { log: "l", entry }), 3 + 4 * number);
    }
    assert_eq!(
        apply(Write::Cut {
            log: "l",
            keep: 1..3
        }),
        11
    );
    assert_eq!(apply(Write::Remove { key: "ab" }), 8);
    assert_eq!(apply(Write::Remove { key: "ab" }), 8);
    assert_eq!(contents.range("l"), 1..3);
    assert_eq!(
        contents.entries("l", 0..2).collect::<Vec<_>>(),
        [(1, "1234")]
    );
    assert_eq!(contents.entries("l", 5..9).count(), 0);
    contents.apply(&Write::Cut {
        log: "l",
        keep: 9..u64::MAX,
    });
    assert_eq!((contents.range("l"), contents.size()), (9..9, 0));

    let mut copy = Contents::default();
    contents.writes().for_each(|write| copy.apply(&write));
    assert_eq!(copy, contents);
}

// In the simulator.

#[test]
fn every_reply_waits_for_a_slow_disk() {
    let mut cluster = Cluster::<Journal>::new(1).start();
    cluster.set_disk_latency("n0", Latency::constant(ms(300)));
    assert_eq!(cluster.call("n0", Read {}), Ok(vec![]));
    assert_eq!(
        cluster.now(),
        ms(0),
        "a turn without writes does not wait for the disk"
    );
    let first = cluster.invoke("n0", Add { value: 7 });
    let read = cluster.invoke("n0", Read {});
    cluster.run_for(ms(100));
    // These requests arrive during a sync, and share the next one.
    let others: Vec<_> = (0..50)
        .map(|value| cluster.invoke("n0", Add { value }))
        .collect();
    cluster.run_for(ms(199));
    assert_eq!((cluster.result(first), cluster.result(read)), (None, None));
    cluster.run_for(ms(1));
    assert_eq!(cluster.result(first), Some(Ok(1)));
    assert_eq!(cluster.result(read), Some(Ok(vec![7])));
    cluster.run_for(ms(299));
    assert!(others.iter().all(|add| cluster.result(*add).is_none()));
    assert!(cluster.run_until_quiet(secs(1)));
    assert!(
        others
            .iter()
            .all(|add| cluster.result(*add).unwrap().is_ok())
    );
    assert_eq!(cluster.now(), ms(600));
}

#[test]
fn a_node_with_a_failing_disk_stops_with_an_error() {
    let mut cluster = Cluster::<Journal>::new(2).start();
    assert_eq!(cluster.call("n0", Add { value: 1 }), Ok(1));
    cluster.set_disk_health("n0", Health::Failing);
    assert_eq!(cluster.call("n0", Read {}), Ok(vec![1]));
    let before = cluster.traffic().by_type["hint"].messages;
    assert_eq!(cluster.call("n0", Add { value: 2 }).unwrap_err().code(), 0);
    assert_eq!(cluster.call("n0", Read {}).unwrap_err().code(), 0);
    assert_eq!(cluster.traffic().by_type["hint"].messages, before);
    let (_, node, record) = cluster.log().last().unwrap();
    assert_eq!(node, "n0");
    assert!(
        record
            .text
            .contains("the disk, which has failed; the node stops"),
        "{record}"
    );

    cluster.set_disk_health("n0", Health::Well);
    cluster.restart("n0");
    let entries = cluster.call("n0", Read {}).unwrap();
    assert!(entries == [1] || entries == [1, 2], "{entries:?}");
}

#[test]
fn a_wiped_disk_is_empty() {
    let mut cluster = cluster(1);
    cluster.call("n0", Add { value: 7 }).unwrap();
    cluster.crash("n0");
    assert_eq!(cluster.disk("n0").value("count"), Some("1"));
    cluster.wipe("n0");
    assert!(cluster.disk("n0").is_empty());
    cluster.restart("n0");
    assert_eq!(cluster.call("n0", Read {}), Ok(vec![]));
}

#[test]
fn a_paused_node_replies_for_durable_writes_when_it_resumes() {
    let mut cluster = Cluster::<Journal>::new(1).start();
    cluster.set_disk_latency("n0", Latency::constant(ms(100)));
    let add = cluster.invoke("n0", Add { value: 7 });
    cluster.run_for(ms(50));
    cluster.pause("n0");
    cluster.run_for(secs(1));
    assert_eq!(cluster.result(add), None);
    cluster.resume("n0");
    assert_eq!(cluster.wait(add), Ok(1));
    assert_eq!(cluster.now(), ms(1050));
}
