//! Restarts with the disks of another node list.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, check, secs};
use glomer_spread::{News, Spread};
use serde_json::Value;

#[derive(Default)]
struct Moved {
    /// The log with which the node's disk begins.
    entries: Vec<Value>,
    values: Spread<usize>,
}

#[handler("init")]
fn init(state: &mut Moved, cx: &Context) -> Result<(), Error> {
    for entry in &state.entries {
        cx.disk().append("spread", entry);
    }
    state.values.start_on_disk(cx)
}

#[handler("add")]
fn add(state: &mut Moved, cx: &Context, value: usize) {
    state.values.insert(cx, value);
}

#[handler("spread")]
fn hear(state: &mut Moved, cx: &Context, Body(news): Body<News<usize>>) {
    state.values.receive(cx, news);
}

#[test]
fn nodes_agree_after_the_node_list_shrinks_or_grows() {
    const OLD: [&str; 5] = ["n0", "n1", "n2", "n3", "n4"];
    check(0..5, |seed| {
        let mut old = Cluster::<Moved>::new(OLD.len()).seed(seed).start();
        old.set_loss(1.0);
        for (value, node) in OLD.into_iter().enumerate() {
            old.call(node, Add { value }).unwrap();
        }
        old.run_for(secs(60));
        let logs = OLD.map(|node| {
            let entries = old.disk(node).entries("spread", 0..u64::MAX);
            Vec::from_iter(entries.map(|(_, json)| json.parse::<Value>().unwrap()))
        });
        for count in 2..=7 {
            let logs = logs.clone();
            let builder = Cluster::with(count, move |init| {
                let index = OLD.iter().position(|node| *node == init.node_id);
                Moved {
                    entries: index.map(|index| logs[index].clone()).unwrap_or_default(),
                    values: Spread::default(),
                }
            });
            let mut new = builder.seed(seed + 100).start();
            assert!(new.run_until_quiet(secs(60)), "{count} nodes keep sending");
            for node in new.nodes() {
                let held = new.state(node, |state| state.values.as_set().clone());
                assert_eq!(
                    held,
                    (0..count.min(OLD.len())).collect(),
                    "{node} of {count}"
                );
            }
        }
    });
}
