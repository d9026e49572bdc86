//! Values that load changed from their JSON.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, secs};
use glomer_spread::Spread;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Note(u64, #[serde(skip)] bool);

#[derive(Default, Parts)]
struct Notes(#[part] Spread<Note>);

#[handler("jot", reply = "is_new")]
fn jot(notes: &mut Notes, cx: &Context, id: u64) -> bool {
    let is_new = notes.0.insert(cx, Note(id, true));
    assert!(notes.0.contains(&Note(id, true)));
    assert!(!notes.0.contains(&Note(0, true)));
    is_new
}

#[test]
fn all_nodes_hold_the_loaded_value_once() {
    let mut cluster = Cluster::<Notes>::new(3).seed(1).start();
    for (id, is_new) in [(1, true), (2, true), (1, false)] {
        assert_eq!(cluster.call("n1", Jot { id }), Ok(is_new));
    }
    cluster.run_for(secs(5));
    for node in ["n0", "n1", "n2"] {
        let notes = cluster.state(node, |notes| notes.0.as_set().clone());
        assert_eq!(notes, [Note(1, false), Note(2, false)].into(), "{node}");
    }
    let advice = cluster
        .log()
        .filter(|entry| entry.2.text.contains("loads as another value"));
    assert_eq!(advice.count(), 1);
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "u64")]
struct Hops(u64);

impl From<u64> for Hops {
    fn from(hops: u64) -> Self {
        Self(hops + 1)
    }
}

#[test]
#[should_panic = "loads as another value each time"]
fn a_value_that_changes_with_each_load_is_refused() {
    Spread::default().insert(&Context::mock("n0", ["n0"]), Hops(0));
}
