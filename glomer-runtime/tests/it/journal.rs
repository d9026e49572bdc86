//! A node with a log on its disk, for the tests of disks and of crashes.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, Latency, ms};

/// A log and its length.
#[derive(Default)]
pub(crate) struct Journal {
    pub(crate) entries: Vec<u64>,
    pub(crate) count: u64,
}

#[handler("init")]
fn init(state: &mut Journal, cx: &Context) -> Result<(), Error> {
    let disk = cx.disk();
    let entries = disk.entries("journal", ..)?;
    state.entries = entries.into_iter().map(|(_, entry)| entry).collect();
    state.count = disk.load("count")?.unwrap_or_default();
    Ok(())
}

/// Writes twice, and sends messages before and between the writes.
#[handler("add", reply = "count")]
pub(crate) fn add(state: &mut Journal, cx: &Context, value: u64) -> u64 {
    for peer in cx.peers() {
        cx.send(peer, Early {});
    }
    state.entries.push(value);
    assert_eq!(cx.disk().append("journal", &value), state.count);
    for peer in cx.peers() {
        cx.send(peer, Hint { value });
    }
    state.count += 1;
    cx.disk().put("count", &state.count);
    state.count
}

#[handler("early")]
fn early(_: &mut Journal) {}

#[handler("hint")]
fn hint(_: &mut Journal, value: u64) {
    assert!(value < 100);
}

#[handler("read", reply = "entries")]
pub(crate) fn read(state: &Journal) -> Vec<u64> {
    state.entries.clone()
}

pub(crate) fn cluster(seed: u64) -> Cluster<Journal> {
    let latency = Latency::exponential(ms(5));
    let cluster = Cluster::new(2).seed(seed).disk_latency(latency);
    cluster.latency(Latency::uniform(ms(2))).start()
}
