//! States that load changed from their JSON.

use std::fmt;

use challenges::raft::{Raft, StateMachine};
use glomer_runtime::prelude::*;
use glomer_runtime::sim::secs;
use serde::{Deserialize, Serialize};

use super::support::{NODES, builder};

#[derive(Clone, Default, Serialize, Deserialize)]
struct Tally {
    stored: usize,
    nested: Vec<Option<Option<u8>>>,
    #[serde(skip_deserializing)]
    unread: usize,
    #[serde(skip)]
    shown_cache: usize,
    #[serde(skip)]
    hidden_cache: usize,
    #[serde(rename(deserialize = "right"))]
    left: usize,
    #[serde(rename(deserialize = "left"))]
    right: usize,
}

impl fmt::Debug for Tally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Tally({})", self.shown_cache)
    }
}

impl StateMachine for Tally {
    type Change = String;
    type Query = ();
    type Answer = usize;

    const SNAPSHOT_INTERVAL: u64 = 3;

    fn apply(&mut self, field: &String) -> usize {
        match &**field {
            "nested" => self.nested.push(Some(None)),
            "left" => self.left += 1,
            "unread" => self.unread += 1,
            "shown_cache" => (self.shown_cache, self.stored) = (1, self.stored + 1),
            _ => (self.hidden_cache, self.stored) = (1, self.stored + 1),
        }
        self.query(&())
    }

    fn query(&self, (): &()) -> usize {
        self.stored + self.left + self.unread + self.nested.iter().flatten().count()
    }
}

#[derive(Default, Parts)]
struct Tallies(#[part] Raft<Tally>);

#[handler("count", reply = "count")]
async fn count(state: &Shared<Tallies>, cx: &Context, field: String) -> Result<usize, Error> {
    Raft::change(&state.as_part(), cx, field, secs(1)).await
}

/// Asserts that a restart loses no change. Returns whether the nodes took a snapshot.
fn takes_snapshots(field: &str) -> bool {
    let count = || Count {
        field: field.into(),
    };
    let mut cluster = builder::<Tallies>().seed(1).start();
    cluster.run_for(secs(3));
    for _ in 0..20 {
        cluster.call("n0", count()).unwrap();
    }
    for node in NODES {
        cluster.restart(node);
    }
    cluster.run_for(secs(5));
    assert_eq!(cluster.call("n0", count()), Ok(21), "{field}");
    let has_snapshot = cluster.disk("n0").value("machine").is_some();
    let has_advice = cluster
        .log()
        .any(|(_, _, record)| record.text.contains("keeps its whole log"));
    assert_ne!(has_snapshot, has_advice, "{field}");
    has_snapshot
}

#[test]
fn a_short_debug_text_does_not_hide_lost_data() {
    assert!(!takes_snapshots("nested"));
    assert!(!takes_snapshots("unread"));
}

#[test]
fn a_cache_prevents_snapshots_only_if_debug_shows_it() {
    assert!(takes_snapshots("hidden_cache"));
    assert!(!takes_snapshots("shown_cache"));
}

#[test]
fn a_state_that_loads_with_swapped_values_gets_no_snapshot() {
    assert!(!takes_snapshots("left"));
}
