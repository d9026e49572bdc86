//! Failover and a kill of all nodes, for the consensus libraries that run in this process.

use std::time::Duration;

use glomer_test::faults::{Kill, LinkKind};
use glomer_test::{Test, Tests};
use libraries::{on_omnipaxos, on_raft};

use crate::findings::CONTROL_RUNS;
use crate::searches::{CHORES, three_nodes};

fn search() -> Test {
    let test = three_nodes(CHORES).nemesis(Kill).require_failover();
    test.seeds(0..CONTROL_RUNS).shrink(Duration::ZERO)
}

fn assert_survives(tests: Tests) {
    let evidence = tests.evidence();
    tests.assert_valid();
    assert!(
        evidence.contains("failovers") && evidence.contains("kill of all nodes"),
        "{evidence}"
    );
}

#[test]
fn omnipaxos_survives() {
    // These two options avoid the other findings.
    let test = search()
        .choose("snapshots", false)
        .choose("campaigns_after_restart", true);
    assert_survives(test.links(LinkKind::Tcp).run::<on_omnipaxos::Node>());
}

#[test]
fn raft_survives_a_deaf_leader_only_with_check_quorum() {
    let run = |check_quorum| {
        let test = search()
            .choose("priorities", false)
            .choose("pre_vote", true);
        test.choose("check_quorum", check_quorum)
            .run::<on_raft::Node>()
    };
    assert_survives(run(true));
    let tests = run(false);
    let why = tests.refused().expect("no run failed").to_string();
    assert!(why.contains("the cluster cannot do without"), "{why}");
}
