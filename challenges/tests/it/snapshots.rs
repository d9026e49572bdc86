//! Raft must not truncate its log for a snapshot that it cannot load again.

use std::collections::{BTreeMap, HashMap};

use challenges::raft::{Raft, StateMachine};
use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, Latency, ms, secs};
use serde::{Deserialize, Serialize};

use super::support::{State, added};

/// Serde writes the keys as strings. Inside a tagged enum, it does not read them as numbers again.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(tag = "phase")]
enum Poll {
    #[default]
    New,
    Open {
        votes: BTreeMap<u64, u64>,
    },
}

impl StateMachine for Poll {
    type Change = u64;
    type Query = ();
    type Answer = u64;

    fn apply(&mut self, option: &u64) -> u64 {
        match self {
            Self::New => {
                let votes = BTreeMap::from([(*option, 1)]);
                *self = Self::Open { votes };
            }
            Self::Open { votes } => *votes.entry(*option).or_default() += 1,
        }
        0
    }

    fn query(&self, (): &()) -> u64 {
        match self {
            Self::New => 0,
            Self::Open { votes } => votes.values().sum(),
        }
    }
}

#[derive(Default, Parts)]
struct App(#[part] Raft<Poll>);

#[handler("choose")]
async fn choose(app: &Shared<App>, cx: &Context, option: u64) -> Result<(), Error> {
    let answer = Raft::change(&app.as_part(), cx, option, secs(1)).await;
    answer.map(drop)
}

#[handler("total", reply = "total")]
async fn total(app: &Shared<App>, cx: &Context) -> Result<u64, Error> {
    Raft::query(&app.as_part(), cx, (), secs(1)).await
}

/// A change may be refused. Those that are acknowledged must be there after a restart.
fn acknowledged_changes_survive_a_restart(changes: u64) {
    let builder = Cluster::<App>::new(3).latency(Latency::constant(ms(1)));
    let mut cluster = builder.seed(1).tolerate_panics().start();
    cluster.run_for(secs(3));
    let acknowledged = (0..changes)
        .take_while(|n| cluster.call("n0", Choose { option: n % 3 }).is_ok())
        .count() as u64;
    cluster.run_for(secs(1));

    for node in ["n0", "n1", "n2"] {
        cluster.restart(node);
    }
    cluster.run_for(secs(5));
    let total = cluster.call("n0", Total {}).expect("the cluster answers");
    // The change that ended the loop may have taken effect.
    let possible = acknowledged..=changes.min(acknowledged + 1);
    assert!(possible.contains(&total), "{total} is not in {possible:?}");
}

#[test]
fn control_before_the_first_snapshot() {
    acknowledged_changes_survive_a_restart(1900);
}

#[test]
fn after_the_first_snapshot() {
    acknowledged_changes_survive_a_restart(2100);
}

/// Its order differs after each load, and its answers do not load.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Squares(HashMap<u64, u64>);

impl StateMachine for Squares {
    type Change = u64;
    type Query = ();
    type Answer = Poll;

    const SNAPSHOT_INTERVAL: u64 = 10;

    fn apply(&mut self, number: &u64) -> Poll {
        self.0.insert(*number, number * number);
        self.query(&())
    }

    fn query(&self, (): &()) -> Poll {
        let votes = self.0.clone().into_iter().collect();
        Poll::Open { votes }
    }
}

#[derive(Default, Parts)]
struct Table(#[part] Raft<Squares>);

#[handler("square", reply = "sum")]
async fn square(table: &Shared<Table>, cx: &Context, number: u64) -> Result<u64, Error> {
    let poll = Raft::change(&table.as_part(), cx, number, secs(1)).await?;
    Ok(poll.query(&()))
}

#[test]
fn neither_a_hash_map_nor_an_answer_that_does_not_load_prevents_a_snapshot() {
    let mut cluster = Cluster::<Table>::new(1).start();
    cluster.run_for(secs(3));
    for number in 0..50 {
        cluster.call("n0", Square { number }).unwrap();
    }
    assert!(cluster.disk("n0").range("log").start > 20);
    cluster.restart("n0");
    cluster.run_for(secs(3));
    let sum = (0..=50).map(|n| n * n).sum();
    assert_eq!(cluster.call("n0", Square { number: 50 }), Ok(sum));
}

#[test]
fn all_snapshots_of_a_growing_state_are_a_small_multiple_of_the_last() {
    let mut cluster = Cluster::<State>::new(1).start();
    cluster.run_for(secs(3));
    let mut lengths = Vec::new();
    for _ in 0..12_000 {
        cluster.call("n0", added("x".repeat(100))).unwrap();
        lengths.extend(cluster.disk("n0").value("machine").map(str::len));
    }
    lengths.dedup();
    assert!(lengths.len() > 1, "{lengths:?}");
    assert!(
        lengths.iter().sum::<usize>() < 3 * lengths.last().unwrap(),
        "{lengths:?}"
    );
}
