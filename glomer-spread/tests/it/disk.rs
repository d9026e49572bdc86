//! Tests restarts with a disk.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, secs};
use glomer_spread::{News, Spread};

#[test]
fn a_set_of_a_newer_version_on_the_disk_is_rejected() {
    let cx = Context::mock("n1", ["n1"]);
    let found = || {
        let mut set = Spread::default();
        set.start_on_disk(&cx)?;
        Ok::<Vec<u64>, glomer_runtime::Error>(set.iter().copied().collect())
    };
    let mut set = Spread::default();
    set.start_on_disk(&cx).unwrap();
    set.insert(&cx, 7);
    assert_eq!(cx.disk().load("spread version"), Ok(Some(1)));
    assert_eq!(found(), Ok(vec![7]));

    // A log without a version has version 1.
    cx.disk().remove("spread version");
    assert_eq!(found(), Ok(vec![7]));

    cx.disk().put("spread version", &2);
    assert_eq!(
        found().unwrap_err().text(),
        "the set on the disk is written by a newer version of Glomer, in version 2 of its format; \
         this node reads version 1. Build the node with that Glomer or a later one"
    );
}

/// A node that starts its set late, and only then on the disk.
#[derive(Default)]
struct Late {
    values: Spread<u64>,
}

#[handler("init")]
fn init(state: &mut Late, cx: &Context) -> Result<(), Error> {
    state.values.insert(cx, 1);
    state.values.start_on_disk(cx)?;
    // Start it twice, as when `init` is repeated.
    state.values.start_on_disk(cx)
}

#[handler("add")]
fn add(state: &mut Late, cx: &Context, value: u64) {
    state.values.insert(cx, value);
}

#[handler("spread")]
fn hear(state: &mut Late, cx: &Context, Body(news): Body<News<u64>>) {
    state.values.receive(cx, news);
}

#[test]
fn values_inserted_before_start_on_disk_are_stored_too() {
    let mut cluster = Cluster::<Late>::new(2).start();
    cluster.call("n0", Add { value: 7 }).unwrap();
    cluster.crash("n1");
    cluster.restart("n0");
    let held = |state: &Late| state.values.iter().copied().collect::<Vec<_>>();
    assert_eq!(cluster.state("n0", held), [1, 7]);
    cluster.restart("n1");
    cluster.run_for(secs(5));
    assert_eq!(cluster.state("n1", held), [1, 7]);
}
