//! After a panic, a node must not continue with memory that the panic has left half changed.

use std::cell::Cell;

use challenges::raft::{Raft, StateMachine};
use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, secs};
use serde::{Deserialize, Serialize};

thread_local! {
    /// The greatest number of changes that any replica has counted. A cluster runs on the test's thread.
    static MAX_CHANGES: Cell<u64> = const { Cell::new(0) };
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Divider {
    changes: u64,
}

impl StateMachine for Divider {
    type Change = u64;
    type Query = ();
    type Answer = u64;

    fn apply(&mut self, divisor: &u64) -> u64 {
        self.changes += 1;
        MAX_CHANGES.set(MAX_CHANGES.get().max(self.changes));
        100 / divisor
    }

    fn query(&self, (): &()) -> u64 {
        self.changes
    }
}

#[derive(Default, Parts)]
struct Replicated(#[part] Raft<Divider>);

#[handler("divide", reply = "result")]
async fn divide(state: &Shared<Replicated>, cx: &Context, by: u64) -> Result<u64, Error> {
    Raft::change(&state.as_part(), cx, by, secs(1)).await
}

fn no_replica_applies_one_change_twice(by: u64) {
    MAX_CHANGES.set(0);
    let builder = Cluster::<Replicated>::new(3).seed(1);
    let mut cluster = builder.tolerate_panics().start();
    cluster.run_for(secs(3));
    let _ = cluster.call("n0", Divide { by });
    cluster.run_for(secs(5));
    assert_eq!(
        MAX_CHANGES.get(),
        1,
        "applications of one change to one replica"
    );
    let advice = "the change 0; if this change always panics";
    assert_eq!(
        cluster
            .log()
            .any(|(_, _, record)| record.text.contains(advice)),
        by == 0
    );
}

#[test]
fn control_apply_without_a_panic() {
    no_replica_applies_one_change_twice(4);
}

#[test]
fn apply_with_a_panic() {
    no_replica_applies_one_change_twice(0);
}
