use glomer_runtime::sim::Cluster;
use glomer_test::{Test, faults, workloads};

use super::*;

#[test]
fn registers_are_linearizable_under_all_faults() {
    Test::new(workloads::LinKv::default())
        .nemesis(faults::all())
        .require_failover()
        .seeds(0..10)
        .run::<Node>()
        .assert_valid();
}

#[test]
fn a_value_survives_a_restart_of_all_nodes() {
    let mut cluster = Cluster::<Node>::new(3).start();
    cluster.call("n0", Write { key: 1, value: 7 }).unwrap();
    for node in ["n0", "n1", "n2"] {
        cluster.restart(node);
    }
    assert_eq!(cluster.call("n1", Read { key: 1 }), Ok(7));
}

#[test]
fn a_proposer_that_is_far_behind_learns_the_round_from_refusals() {
    let mut cluster = Cluster::<Node>::new(3).start();
    cluster.crash("n2");
    for value in 1..=20 {
        cluster.call("n0", Write { key: 1, value }).unwrap();
    }
    cluster.restart("n2");
    assert_eq!(cluster.call("n2", Read { key: 1 }), Ok(20));
}
