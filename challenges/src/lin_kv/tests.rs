use super::*;

use glomer_runtime::sim::{self, Cluster, Latency, Program, Turn, check, ms, secs};
use glomer_test::Test;
use glomer_test::faults::{Faults, Kill, LateCopy, Partition, Pause, Wipe};
use glomer_test::workloads::LinKv;
use serde_json::json;

use crate::faults::{
    all, few_runs_are_inconclusive, network, pairs, searches, sparing_a_majority, storm,
};
use crate::raft::Founding;
use crate::raft::invariants::Seen;

fn cluster(nodes: usize, seed: u64) -> Cluster<State> {
    let latency = Latency::exponential(ms(10));
    Cluster::new(nodes)
        .seed(seed)
        .latency(latency)
        .timeout(secs(4))
        .start()
}

/// A term has at most one leader. Clients may never notice a second.
fn one_leader(leaders: &mut BTreeMap<u64, String>, turn: &Turn<'_, State>) {
    let term = turn.state.raft.term();
    if turn.state.raft.leads(term) {
        let first = leaders.entry(term).or_insert(turn.node.to_owned());
        assert_eq!(first, turn.node, "two leaders in term {term}");
    }
}

fn succeeded(cluster: &Cluster<State>) -> usize {
    let done = |operation: &&sim::Operation| matches!(operation.result, Some(Ok(_)));
    cluster.history().iter().filter(done).count()
}

#[test]
fn linearizable_after_any_single_deviation() {
    Test::new(LinKv::default())
        .exhaustive(1)
        .always(one_leader)
        .run::<State>()
        .assert_valid();
}

/// Returns a test that kills any nodes, even all at once, while others are paused or disconnected.
fn killed() -> Test {
    storm(LinKv::default(), (Kill, Pause, Partition).into())
        .always(invariants)
        .tolerate_unknown()
}

#[test]
fn linearizable_when_any_nodes_are_killed() {
    killed().run::<State>().assert_valid();
}

/// Writes a key, kills all nodes at once, and returns the answers afterwards.
fn all_killed(seed: u64, program: Program) -> Vec<Result<Value, Error>> {
    let nodes = ["n0", "n1", "n2"];
    let mut cluster = Cluster::<State>::new(3)
        .seed(seed)
        .latency(Latency::exponential(ms(10)))
        .disk_latency(Latency::exponential(ms(2)));
    for node in nodes {
        cluster = cluster.program(node, program.clone());
    }
    let mut cluster = cluster.start();
    cluster.run_for(secs(2));
    // Sometimes, write more entries than the log keeps.
    for number in 0..if seed.is_multiple_of(10) { 2500 } else { 5 } {
        let key = json!(number % 10);
        let value = json!(number);
        _ = cluster.invoke("n0", Write { key, value });
        cluster.run_for(ms(2));
    }
    let key = json!("kept");
    let value = json!(seed);
    assert_eq!(cluster.call("n1", Write { key, value }), Ok(()));
    for node in nodes {
        cluster.crash(node);
    }
    for node in nodes {
        cluster.restart(node);
    }
    cluster.run_for(secs(5));
    let read = |node| {
        let key = json!("kept");
        cluster.call(node, Read { key })
    };
    nodes.into_iter().map(read).collect()
}

#[test]
fn values_survive_a_kill_of_all_nodes_at_once() {
    check(0..50, |seed| {
        let answers = all_killed(seed, Program::of::<State>());
        assert_eq!(answers, vec![Ok(json!(seed)); 3]);
    });
}

#[test]
fn without_a_disk_a_kill_of_all_nodes_loses_values() {
    for seed in 0..50 {
        let answers = all_killed(seed, Program::of::<State>().in_memory());
        assert!(
            answers.iter().all(Result::is_err),
            "seed {seed}: {answers:?}"
        );
    }
}

#[test]
fn available_after_a_partition() {
    check(0..20, |seed| {
        let mut cluster = cluster(3, seed);
        cluster.run_for(secs(2));
        cluster.partition(["n0"], ["n1", "n2"]);
        cluster.run_for(secs(5));
        cluster.heal();
        cluster.run_for(secs(5));
        for node in ["n0", "n1", "n2"] {
            let key = json!("last");
            let value = json!(7);
            assert_eq!(
                cluster.call(
                    node,
                    Write {
                        key: key.clone(),
                        value
                    }
                ),
                Ok(()),
                "{node}"
            );
            assert_eq!(cluster.call(node, Read { key }), Ok(json!(7)), "{node}");
        }
    });
}

/// Writes a value to a key through this node, and asserts that it succeeds.
fn put(cluster: &mut Cluster<State>, node: &str, value: u64) {
    let key = json!("kept");
    let value = json!(value);
    assert_eq!(cluster.call(node, Write { key, value }), Ok(()), "{node}");
}

fn get(cluster: &mut Cluster<State>, node: &str) -> Result<Value, Error> {
    let key = json!("kept");
    cluster.call(node, Read { key })
}

#[test]
fn a_new_cluster_begins_with_a_majority_on_request() {
    check(0..20, |seed| {
        for down in ["n0", "n1", "n2"] {
            let impatient = |_: &_| State {
                raft: Raft::new(Founding::Majority),
            };
            let mut cluster = Cluster::with(3, impatient)
                .seed(seed)
                .latency(Latency::exponential(ms(10)))
                .timeout(secs(4))
                .start();
            cluster.crash(down);
            cluster.run_for(secs(8));
            let up: Vec<&str> = ["n0", "n1", "n2"]
                .into_iter()
                .filter(|node| *node != down)
                .collect();
            put(&mut cluster, up[0], seed);
            // The node that comes later has a vote, too.
            cluster.restart(down);
            cluster.run_for(secs(3));
            cluster.crash(up[0]);
            cluster.run_for(secs(5));
            assert_eq!(get(&mut cluster, down), Ok(json!(seed)), "{down}");
        }
    });
}

#[test]
fn a_wiped_node_does_not_vote() {
    check(0..20, |seed| {
        let mut cluster = cluster(3, seed);
        cluster.run_for(secs(3));
        // n2 lacks the value. With the vote of n1, it could lead.
        cluster.partition(["n2"], ["n0", "n1"]);
        cluster.run_for(secs(3));
        put(&mut cluster, "n0", seed);
        cluster.crash("n0");
        cluster.wipe("n1");
        cluster.heal();
        cluster.restart("n1");
        cluster.run_for(secs(10));
        for node in ["n1", "n2"] {
            let error = get(&mut cluster, node).unwrap_err();
            assert_ne!(error.code(), Error::KEY_DOES_NOT_EXIST, "{node}");
        }
        cluster.restart("n0");
        cluster.run_for(secs(5));
        for node in ["n0", "n1", "n2"] {
            assert_eq!(get(&mut cluster, node), Ok(json!(seed)), "{node}");
        }
    });
}

#[test]
fn nodes_with_replaced_disks_vote_after_a_restart() {
    check(0..10, |seed| {
        let mut cluster = cluster(3, seed);
        cluster.run_for(secs(3));
        put(&mut cluster, "n0", seed);
        for node in ["n0", "n1", "n2"] {
            cluster.wipe(node);
            cluster.restart(node);
            cluster.run_for(secs(5));
        }
        for node in ["n0", "n1", "n2"] {
            cluster.crash(node);
        }
        for node in ["n0", "n1", "n2"] {
            cluster.restart(node);
        }
        cluster.run_for(secs(5));
        assert_eq!(get(&mut cluster, "n0"), Ok(json!(seed)));
    });
}

#[test]
fn values_survive_a_wipe_of_one_disk_after_the_other() {
    check(0..20, |seed| {
        let mut cluster = cluster(3, seed);
        let key = json!("kept");
        cluster.run_for(secs(2));
        let value = json!(seed);
        assert_eq!(
            cluster.call(
                "n0",
                Write {
                    key: key.clone(),
                    value
                }
            ),
            Ok(())
        );
        for node in ["n0", "n1", "n2", "n0", "n1", "n2"] {
            cluster.wipe(node);
            cluster.restart(node);
            cluster.run_for(secs(5));
            assert_eq!(
                cluster.call(node, Read { key: key.clone() }),
                Ok(json!(seed))
            );
        }
    });
}

#[test]
fn after_a_wipe_of_a_majority_reads_fail() {
    check(0..20, |seed| {
        let mut cluster = cluster(3, seed);
        let key = json!("kept");
        cluster.run_for(secs(2));
        assert_eq!(
            cluster.call(
                "n0",
                Write {
                    key: key.clone(),
                    value: json!(1)
                }
            ),
            Ok(())
        );
        for node in ["n1", "n2"] {
            cluster.wipe(node);
            cluster.restart(node);
        }
        cluster.run_for(secs(10));
        for node in ["n0", "n1", "n2"] {
            // No remaining node can know the value.
            let answer = cluster.call(node, Read { key: key.clone() });
            assert!(answer.is_err(), "{node}: {answer:?}");
        }
    });
}

#[test]
fn a_node_far_behind_gets_a_snapshot_instead_of_the_log() {
    let mut cluster = cluster(3, 1);
    cluster.run_for(secs(2));
    cluster.pause("n2");
    for number in 0..3000 {
        let key = json!(number % 10);
        let value = json!(number);
        _ = cluster.invoke("n0", Write { key, value });
        cluster.run_for(ms(5));
    }
    cluster.run_for(secs(5));
    cluster.resume("n2");
    cluster.run_for(secs(5));
    assert!(cluster.traffic().by_type.contains_key("install"));
    // Now the new node is necessary for a majority.
    cluster.crash("n1");
    cluster.run_for(secs(5));
    assert_eq!(cluster.call("n2", Read { key: json!(9) }), Ok(json!(2999)));
    assert_eq!(succeeded(&cluster), 3001);
}

#[test]
fn many_requests_share_a_message() {
    let mut cluster = Cluster::<State>::new(3)
        .seed(1)
        .latency(Latency::constant(ms(50)))
        .start();
    cluster.run_for(secs(3));
    let before = cluster.traffic();
    for number in 0..1000 {
        let key = json!(number);
        let value = json!(number);
        _ = cluster.invoke("n0", Write { key, value });
    }
    cluster.run_for(secs(1));
    assert_eq!(succeeded(&cluster), 1000);
    let appends = cluster.traffic().since(&before).by_type["append"];
    assert!(appends.messages < 40, "{appends:?}");
}

#[test]
fn a_node_without_a_majority_replies_before_its_client_gives_up() {
    let mut cluster = cluster(3, 1);
    cluster.run_for(secs(3));
    let leader = cluster.state("n0", |state| state.raft.leader()).unwrap();
    for node in ["n0", "n1", "n2"]
        .into_iter()
        .filter(|node| *node != leader)
    {
        cluster.crash(node);
    }
    // The leader first logs the writes, and then resigns.
    for is_definite in [false, true] {
        let key = json!(1);
        let value = json!(2);
        let asked = cluster.now();
        let error = cluster.call(&leader, Write { key, value }).unwrap_err();
        assert!(cluster.now() - asked < secs(1), "{error}");
        assert_eq!(error.is_definite(), is_definite, "{error}");
        cluster.run_for(secs(2));
    }
}

fn invariants(seen: &mut Seen, turn: &Turn<'_, State>) {
    seen.check(turn.node, &turn.state.raft, turn.is_durable);
}

// Under all faults at once, founding often takes most of the usual 20 s.
searches!(
    storm(LinKv::default(), sparing_a_majority())
        .time_limit(secs(60))
        .always(invariants)
);

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn few_runs_are_inconclusive() {
        super::few_runs_are_inconclusive::<State>(LinKv::default(), sparing_a_majority());
    }

    #[test]
    #[ignore = "slow"]
    fn linearizable_on_a_bad_network() {
        for nodes in [3, 5] {
            storm(LinKv::default(), network())
                .always(invariants)
                .nodes(nodes)
                .require_failover()
                .run::<State>()
                .assert_valid();
        }
    }

    #[test]
    #[ignore = "slow"]
    fn linearizable_when_nodes_are_paused_and_restarted() {
        storm(LinKv::default(), all())
            .require_failover()
            .tolerate_unknown()
            .run::<State>()
            .assert_valid();
    }

    /// A node that has lost its disk must not vote as if it had never voted.
    #[test]
    #[ignore = "slow"]
    fn linearizable_when_disks_are_wiped() {
        let faults: Faults = (Kill, Wipe, Partition).into();
        storm(LinKv::default(), faults)
            .tolerate_unknown()
            .run::<State>()
            .assert_valid();
    }

    /// Messages of an earlier term reach a node that leads again.
    #[test]
    #[ignore = "slow"]
    fn linearizable_with_late_copies_and_kills() {
        storm(LinKv::default(), (LateCopy, Kill).into())
            .always(invariants)
            .tolerate_unknown()
            .seeds(0..100)
            .run::<State>()
            .assert_valid();
    }

    #[test]
    #[ignore = "slow"]
    fn linearizable_with_each_pair_of_faults() {
        for (first, faults) in (0..).step_by(3).zip(pairs(&sparing_a_majority())) {
            storm(LinKv::default(), faults)
                .always(invariants)
                .tolerate_unknown()
                .seeds(first..first + 3)
                .run::<State>()
                .assert_valid();
        }
    }
}
