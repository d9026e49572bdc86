use super::*;
use glomer_runtime::sim::{Cluster, Latency, ms};
use glomer_test::workloads::Kafka;

use crate::faults::{all, few_runs_are_inconclusive, searches, storm, without_disks};

#[test]
fn logs_keep_messages_and_offsets_under_all_faults() {
    storm(Kafka::default(), all())
        .tolerate_unknown()
        .concurrency(6)
        .run::<State>()
        .assert_valid();
}

#[test]
fn every_node_lists_a_committed_offset() {
    let mut cluster = Cluster::<State>::new(3)
        .latency(Latency::exponential(ms(10)))
        .start();
    let offsets = [("k".to_owned(), 7)].into();
    cluster.call("n1", CommitOffsets { offsets }).unwrap();
    for node in ["n0", "n1", "n2"] {
        let keys = vec!["k".to_owned()];
        let listed = cluster.call(node, ListCommittedOffsets { keys });
        assert_eq!(listed, Ok([("k".to_owned(), 7)].into()), "{node}");
    }
}

searches!(storm(Kafka::default(), without_disks()).concurrency(6));

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn few_runs_are_inconclusive() {
        super::few_runs_are_inconclusive::<State>(Kafka::default(), without_disks());
    }
}
