use super::*;
use glomer_runtime::sim::{Cluster, Latency, Program, ms, secs};
use glomer_test::workloads::Kafka;

use crate::faults::{all, searches, sparing_disks, storm};

#[test]
fn logs_keep_messages_and_offsets_under_all_faults() {
    storm(Kafka::default(), all())
        .tolerate_unknown()
        .concurrency(6)
        .run::<State>()
        .assert_valid();
}

#[test]
fn committed_offsets_reach_every_node() {
    let mut cluster = Cluster::<State>::new(3)
        .latency(Latency::exponential(ms(10)))
        .start();
    for number in 0..8 {
        let key = "k".to_owned();
        let msg = number.into();
        cluster.call("n1", Send { key, msg }).unwrap();
    }
    let offsets = [("k".to_owned(), 7)].into();
    cluster.call("n1", CommitOffsets { offsets }).unwrap();
    cluster.run_for(secs(10));
    for node in ["n0", "n1", "n2"] {
        let keys = vec!["k".to_owned()];
        let listed = cluster.call(node, ListCommittedOffsets { keys });
        assert_eq!(listed, Ok([("k".to_owned(), 7)].into()), "{node}");
    }
}

#[test]
fn the_owner_of_a_key_is_the_same_in_all_versions() {
    let cx = Context::mock("n0", ["n0", "n1", "n2", "n3", "n4"]);
    let keys = [
        "",
        "0",
        "1",
        "7",
        "k",
        "caf\u{e9}",
        "a key of more than eight bytes",
    ];
    let owners = keys.map(|key| owner(&cx, key));
    assert_eq!(owners, ["n4", "n4", "n0", "n0", "n1", "n3", "n0"]);
}

/// Kills all nodes at once. Returns what a node then knows without lin-kv: the committed offset,
/// and the number of messages.
fn killed(seed: u64, program: Program) -> (u64, usize) {
    let mut cluster = Cluster::<State>::new(2)
        .seed(seed)
        .latency(Latency::exponential(ms(10)))
        .program("n0", program.clone())
        .program("n1", program)
        .start();
    for number in 0..8 {
        let key = "k".to_owned();
        let msg = number.into();
        cluster.call("n1", Send { key, msg }).unwrap();
    }
    let offsets = [("k".to_owned(), 7)].into();
    cluster.call("n1", CommitOffsets { offsets }).unwrap();
    for node in ["n0", "n1"] {
        cluster.crash(node);
    }
    cluster.partition(["n0", "n1"], ["lin-kv"]);
    for node in ["n0", "n1"] {
        cluster.restart(node);
    }
    let keys = vec!["k".to_owned()];
    let listed = cluster.call("n1", ListCommittedOffsets { keys }).unwrap();
    let offsets = [("k".to_owned(), 0)].into();
    let msgs = cluster.call("n1", Poll { offsets }).unwrap();
    let known = msgs.get("k").map_or(0, Vec::len);
    (listed.get("k").copied().unwrap_or(0), known)
}

#[test]
fn no_acknowledged_commit_is_lost_when_all_nodes_are_killed() {
    for seed in 0..20 {
        let (committed, known) = killed(seed, Program::of::<State>());
        assert_eq!(committed, 7, "seed {seed}");
        assert!(known > 0, "seed {seed}");
    }
}

#[test]
fn without_a_disk_commits_are_lost() {
    for seed in 0..20 {
        let program = Program::of::<State>().in_memory();
        assert_eq!(killed(seed, program), (0, 0), "seed {seed}");
    }
}

searches!(storm(Kafka::default(), sparing_disks()).concurrency(6));
