use glomer_runtime::sim::{Cluster, Turn, secs};
use glomer_test::faults::{Kill, Partition};
use glomer_test::workloads::TxnListAppend;
use serde_json::json;

use super::*;
use crate::faults::{network, searches, sparing_a_majority, storm};
use crate::raft::invariants::Seen;

#[test]
fn a_transaction_reads_its_own_appends_and_those_before_it() {
    let mut cluster = Cluster::<State>::new(3).start();
    cluster.run_for(secs(3));
    let mut run = |node, txn: Value| {
        let txn = serde_json::from_value(txn).unwrap();
        json!(cluster.call(node, Txn { txn }).unwrap())
    };
    assert_eq!(
        run(
            "n0",
            json!([["r", 1, null], ["append", 1, 7], ["r", 1, null]])
        ),
        json!([["r", 1, null], ["append", 1, 7], ["r", 1, [7]]])
    );
    assert_eq!(run("n1", json!([["r", 1, null]])), json!([["r", 1, [7]]]));
}

// The workload checks strict serializability by default.

#[test]
fn strictly_serializable_on_a_bad_network() {
    storm(TxnListAppend::default(), network())
        .require_failover()
        .always(invariants)
        .run::<State>()
        .assert_valid();
}

#[test]
fn strictly_serializable_with_partitions_and_kills() {
    storm(TxnListAppend::default(), (Kill, Partition).into())
        // In some runs, a majority is never up for long enough.
        .tolerate_unknown()
        .run::<State>()
        .assert_valid();
}

fn invariants(seen: &mut Seen, turn: &Turn<'_, State>) {
    seen.check(turn.node, &turn.state.raft, turn.is_durable);
}

// Under all faults at once, founding often takes most of the usual 20 s.
searches!(
    storm(TxnListAppend::default(), sparing_a_majority())
        .time_limit(secs(60))
        .always(invariants)
);
