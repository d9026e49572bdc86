//! Raft with awkward changes, states and answers.

use challenges::raft::{Raft, StateMachine};
use glomer_runtime::prelude::*;
use glomer_runtime::sim::{check, secs};
use serde::{Deserialize, Serialize};

use super::values::{Awkward, Id, burn_fuse};
use super::{agreed, names_a_cause, run};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Ledger {
    /// Each change with the value before it, so that a difference between replicas lasts.
    lines: Vec<String>,
    value: (Id, Awkward),
}

impl StateMachine for Ledger {
    /// The numbers give the next value and the answer.
    type Change = (Id, Awkward, [u64; 2]);
    type Query = ();
    type Answer = Awkward;

    const SNAPSHOT_INTERVAL: u64 = 1;

    fn apply(&mut self, (id, payload, [value, answer]): &Self::Change) -> Awkward {
        self.lines
            .push(format!("<{}> {payload:?} after {:?}", id.0, self.value));
        burn_fuse();
        self.value = (id.clone(), Awkward::new(*value));
        Awkward::new(*answer)
    }

    fn query(&self, (): &()) -> Awkward {
        self.value.1.clone()
    }
}

#[derive(Debug, Default, Parts)]
struct Books(#[part] Raft<Ledger>);

#[handler("enter")]
async fn enter(
    books: &Shared<Books>,
    cx: &Context,
    id: u64,
    numbers: [u64; 3],
) -> Result<(), Error> {
    let [payload, rest @ ..] = numbers;
    let change = (Id(id), Awkward::new(payload), rest);
    Raft::change(&books.as_part(), cx, change, secs(1))
        .await
        .map(drop)
}

/// Only `Debug` shows the state machine of a follower.
fn ledger(books: &Books) -> String {
    format!("{books:?}")
        .split_once("Ledger")
        .unwrap()
        .1
        .to_owned()
}

fn loses_nothing(seed: u64) {
    let mut results = Vec::new();
    let mut cluster = run::<Books>(seed, |cluster, node, id, rng| {
        let numbers = [(); 3].map(|()| rng.next_u64());
        results.push((id, cluster.call(node, Enter { id, numbers })));
    });
    let ledger = agreed(&mut cluster, ledger);
    for (id, result) in &results {
        let possible = match result {
            Ok(()) => 1..=1,
            Err(error) if error.is_definite() => {
                let lacks_leader = error.code() == Error::TEMPORARILY_UNAVAILABLE;
                assert!(lacks_leader || names_a_cause(error.text()), "{error}");
                0..=0
            }
            Err(_) => 0..=1,
        };
        let count = ledger.matches(&format!("<{id}>")).count();
        assert!(
            possible.contains(&count),
            "{id} is applied {count} times after {result:?}"
        );
    }
    assert!(results.iter().any(|(_, result)| result.is_ok()));
    assert!(
        cluster
            .nodes()
            .any(|node| cluster.disk(node).value("machine").is_some())
    );
}

#[test]
fn raft_loses_nothing() {
    check(0..30, loses_nothing);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn raft_loses_nothing() {
        check(30..1000, loses_nothing);
    }
}
