//! Opens the disks in `disks`, which commit `daa55856` wrote. They stand for the data of users: never
//! edit them, and never regenerate them.
//!
//! Each has a snapshot of 1,100 changes by 1, three later changes in the log, and a set of three tags.

use std::fs;
use std::path::Path;

use challenges::raft::{Raft, StateMachine};
use glomer_runtime::driver::Contents;
use glomer_runtime::prelude::*;
use glomer_runtime::sim::secs;
use glomer_runtime::store::{Directory, Store};
use glomer_spread::Spread;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::support::NODES;
use super::wire::Wire;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Sum(u64);

impl StateMachine for Sum {
    type Change = u64;
    type Query = ();
    type Answer = u64;

    fn apply(&mut self, value: &u64) -> u64 {
        self.0 += value;
        self.0
    }

    fn query(&self, (): &()) -> u64 {
        self.0
    }
}

#[derive(Default, Parts)]
struct Both {
    #[part]
    raft: Raft<Sum>,
    #[part]
    tags: Spread<String>,
}

#[handler("init")]
fn init(state: &mut Both, cx: &Context) -> Result<(), Error> {
    state.tags.start_on_disk(cx)
}

#[handler("add", reply = "sum")]
async fn add(state: &Shared<Both>, cx: &Context, value: u64) -> Result<u64, Error> {
    Raft::change(&state.as_part(), cx, value, secs(4)).await
}

fn stored_disk(name: &str) -> Contents {
    let stored = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it/disks");
    let copy = tempfile::tempdir().unwrap();
    fs::copy(stored.join(name).join("disk"), copy.path().join("disk")).unwrap();
    Store::open(Directory::open(copy.path()).unwrap())
        .unwrap()
        .1
}

fn add_five(wire: &mut Wire<Both>, node: &str) -> Value {
    wire.call(node, json!({"type": "add", "value": 5}))
}

#[test]
fn raft_and_spread_open_the_disks_of_an_earlier_version() {
    for name in NODES {
        let alone = Wire::<Both>::start(&[name], vec![stored_disk(name)]);
        let tags = alone.nodes[name].state(|state| format!("{:?}", state.tags));
        assert_eq!(tags.unwrap(), r#"{"blue", "green", "red"}"#);
    }
    let mut wire = Wire::start(&NODES, NODES.map(stored_disk).into());
    assert_eq!(add_five(&mut wire, "n0")["sum"], 1100 + 70_000 + 5);
    for node in wire.nodes.values_mut() {
        assert_eq!(node.take_log(), []);
    }
}

#[test]
fn a_cluster_without_an_identity_admits_an_empty_disk() {
    let disks = vec![stored_disk("n0"), stored_disk("n1"), Contents::default()];
    let mut wire = Wire::start(&NODES, disks);
    wire.nodes.remove("n0");
    wire.run_for(secs(5));
    assert_eq!(add_five(&mut wire, "n2")["sum"], 1100 + 70_000 + 5);
}

#[test]
fn a_member_without_an_identity_follows_no_new_cluster() {
    let new = Wire::<Both>::start(&NODES, vec![Contents::default(); 3]);
    let disks = new
        .nodes
        .values()
        .take(2)
        .map(|node| node.disk(Contents::clone).unwrap());
    let mut wire = Wire::start(&NODES, disks.chain([stored_disk("n2")]).collect());
    assert_eq!(add_five(&mut wire, "n0")["sum"], 5);
    let reply = add_five(&mut wire, "n2").to_string();
    assert!(reply.contains("In another cluster: n0, n1."), "{reply}");
}
