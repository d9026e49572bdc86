//! Opens the disks in `disks`, which commit `daa55856` wrote. They stand for the data of users: never
//! edit them, and never regenerate them.
//!
//! Each has a snapshot of 1,100 changes by 1, three later changes in the log, and a set of three tags.

use std::fs;
use std::path::Path;

use challenges::raft::{Raft, StateMachine};
use glomer_runtime::sim::{ms, secs};
use glomer_runtime::store::{Directory, Store};
use glomer_runtime::{Node, prelude::*};
use glomer_spread::Spread;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::support::NODES;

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

fn start(index: usize) -> Node<Both> {
    let name = NODES[index];
    let stored = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/raft/disks");
    let copy = Path::new(env!("CARGO_TARGET_TMPDIR"))
        .join("raft-disks")
        .join(name);
    fs::create_dir_all(&copy).unwrap();
    fs::copy(stored.join(name).join("disk"), copy.join("disk")).unwrap();
    let (_, contents) = Store::open(Directory::open(&copy).unwrap()).unwrap();
    let mut node = Node::new(index as u64).unwrap();
    node.set_disk(contents);
    let init = json!({"type": "init", "node_id": name, "node_ids": NODES});
    node.handle(
        ms(0),
        json!({"src": "c0", "dest": name, "body": init})
            .to_string()
            .as_bytes(),
    );
    node
}

#[test]
fn raft_and_spread_open_the_disks_of_an_earlier_version() {
    let mut nodes = [0, 1, 2].map(start);
    for node in &nodes {
        let tags = node.state(|state| format!("{:?}", state.tags));
        assert_eq!(tags.unwrap(), r#"{"blue", "green", "red"}"#);
    }
    let add = json!({"type": "add", "msg_id": 1, "value": 5});
    let mut network = vec![json!({"src": "c1", "dest": "n0", "body": add})];
    let mut sums = Vec::new();
    for now in (0..500).map(|tick| ms(10 * tick)) {
        for message in std::mem::take(&mut network) {
            match NODES.iter().position(|node| message["dest"] == *node) {
                Some(node) => nodes[node].handle(now, message.to_string().as_bytes()),
                None => sums.push(message["body"]["sum"].clone()),
            }
        }
        for node in &mut nodes {
            node.tick(now);
            let output = node.take_output();
            network.extend(
                output
                    .messages()
                    .map(|message| serde_json::from_slice::<Value>(message.line).unwrap()),
            );
            assert_eq!(node.take_log(), []);
        }
    }
    assert_eq!(sums, [1100 + 70_000 + 5]);
}
