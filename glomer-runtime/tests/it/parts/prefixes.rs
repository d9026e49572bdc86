//! Data that a part would not find again, because a write lacks its prefix or the prefix has changed.

use glomer_runtime::driver::Contents;
use glomer_runtime::sim::Cluster;
use glomer_runtime::{Node, prelude::*};
use serde_json::json;

use super::names::Register;
use crate::support::{ask, log, start};

/// A part in the file of its owner.
#[derive(Clone, Default)]
struct Counter(u64);

#[handlers]
impl Counter {
    #[handler("init")]
    fn init(&mut self, cx: &Context) -> Result<(), Error> {
        self.0 = cx.disk().load("count")?.unwrap_or(0);
        self.0 += cx.disk().range("steps").end;
        cx.disk().load::<u64>("total").map(drop)
    }

    fn save(&self, cx: &Context) {
        cx.disk().put("count", &self.0);
    }
}

impl Counter {
    fn step(&self, cx: &Context) {
        cx.disk().append("steps", &1);
    }
}

#[derive(Default, Parts)]
struct Owner {
    #[part(prefix = "r")]
    register: Register,
    #[part(prefix = "c")]
    counter: Counter,
}

#[handler("init")]
fn init(_: &Owner, cx: &Context) -> Result<(), Error> {
    cx.disk().load::<u64>("total").map(drop)
}

#[handler("write")]
fn write(owner: &mut Owner, cx: &Context, by: String) {
    match &*by {
        "another file" => owner.register.clear(cx),
        "another impl" => owner.counter.step(cx),
        "a copy" => owner.counter.clone().save(cx),
        "the part" => owner.counter.save(cx),
        "the context of the part" => owner.counter.step(cx.of(&owner.counter)),
        "the owner" => cx.disk().put("count", &1),
        key => put(cx, key),
    }
}

fn put(cx: &Context, key: &str) {
    cx.disk().put(key, &1);
}

fn write_by(node: &mut Node<Owner>, by: &str) -> bool {
    ask(node, "c1", json!({"type": "write", "by": by}))["type"] == "write_ok"
}

#[test]
fn a_write_that_may_lack_the_prefix_is_refused() {
    for (by, name, advice) in [
        ("another impl", "c.steps", "(sealed)"),
        ("another file", "r.value", "(sealed)"),
        ("the owner", "c.count", "(sealed)"),
        ("a copy", "c.count", "on the field of the part"),
    ] {
        let node = &mut start::<Owner>();
        assert!(!write_by(node, by), "{by}");
        let log = log(node);
        let part = format!("` uses `{name}`");
        assert!(log.contains(&part) && log.contains(advice), "{log}");
    }
}

#[test]
fn an_owner_and_its_prefixed_part_may_use_the_same_names() {
    let node = &mut start::<Owner>();
    for by in ["the part", "the context of the part", "total", "other"] {
        assert!(write_by(node, by));
        assert_eq!(log(node), "", "{by}");
    }
}

/// Returns the log of a node that starts twice with this key on its disk, and whether it then serves.
fn starts_with(key: &str) -> (Vec<String>, bool) {
    let mut log = Vec::new();
    let mut disk = stored(&[key], &[]);
    let mut serves = false;
    for _ in 0..2 {
        let mut node = Node::<Owner>::new(0).unwrap();
        node.set_disk(disk);
        ask(
            &mut node,
            "c0",
            json!({"type": "init", "node_id": "n1", "node_ids": ["n1"]}),
        );
        log.extend(node.take_log().into_iter().map(|record| record.text));
        serves = write_by(&mut node, "other");
        disk = node.disk(Clone::clone).unwrap();
    }
    (log, serves)
}

/// An earlier version of the program, without parts.
#[derive(Default)]
struct Earlier;

#[handler("store")]
fn store(_: &Earlier, cx: &Context, keys: Vec<String>, logs: Vec<String>) {
    keys.iter().for_each(|key| put(cx, key));
    logs.iter().for_each(|log| _ = cx.disk().append(log, &1));
}

fn stored(keys: &[&str], logs: &[&str]) -> Contents {
    let mut node = start::<Earlier>();
    ask(
        &mut node,
        "c1",
        json!({"type": "store", "keys": keys, "logs": logs}),
    );
    node.disk(Clone::clone).unwrap()
}

#[test]
fn data_under_another_prefix_fails_the_start() {
    for key in ["count", "old.count"] {
        let (log, serves) = starts_with(key);
        let text = format!("the part `counter` finds no key `c.count`, but the disk has `{key}`");
        assert!(!serves && log[0].contains(&text), "{log:?}");
        assert!(log[0].contains("move the data"), "{log:?}");
    }
    for key in ["c.count", "total", "discount"] {
        assert_eq!(starts_with(key), (Vec::new(), true), "{key}");
    }
}

/// Moves the count that its part stored without a prefix.
#[derive(Default, Parts)]
struct Moving {
    #[part(prefix = "c")]
    counter: Counter,
}

#[handler("init")]
fn move_count(owner: &mut Moving, cx: &Context) -> Result<(), Error> {
    if let Some(count) = cx.disk().load("count")? {
        owner.counter.0 = count;
        owner.counter.save(cx);
        cx.disk().remove("count");
    }
    Ok(())
}

#[handler("write_as_before")]
fn write_as_before(_: &Moving, cx: &Context) {
    put(cx, "count");
}

#[test]
fn a_start_that_fails_keeps_the_data_that_it_has_moved() {
    let mut next = Node::<Moving>::new(0).unwrap();
    next.set_disk(stored(&["count"], &["steps"]));
    let init = json!({"type": "init", "node_id": "n1", "node_ids": ["n1"]});
    assert_eq!(ask(&mut next, "c0", init)["code"], Error::CRASH);
    next.disk(|disk| assert_eq!(disk.value("c.count"), Some("1")));
}

#[test]
fn an_owner_can_move_the_data_of_its_part() {
    let mut cluster = Cluster::<Moving>::new(1).start();
    cluster.call("n0", WriteAsBefore {}).unwrap();
    for _ in 0..2 {
        cluster.restart("n0");
        assert_eq!(cluster.state("n0", |owner| owner.counter.0), 1);
    }
}
