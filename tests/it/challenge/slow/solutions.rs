//! The nodes of this repository pass every challenge in virtual time, with its official options
//! and targets.

use std::process::{Command, Stdio};

use glomer_test_support::{Sandbox, stdout};

use crate::{GLOMER, bin};

const BROADCAST: &str = env!("CARGO_BIN_EXE_broadcast-node");

/// `program` is the path of a node, and what follows it on the command line.
fn assert_passes(challenge: &str, program: &[&str]) {
    let sandbox = Sandbox::new(GLOMER);
    let output = sandbox
        .command(&["challenge", challenge, "--clock", "virtual", "--seed", "1"])
        .arg("--bin")
        .args(program)
        .output()
        .unwrap();
    let printed = stdout(&output);
    let done = format!("Challenge {challenge} is done.\n");
    assert!(
        output.status.success() && printed.ends_with(&done),
        "{printed}{}",
        String::from_utf8_lossy(&output.stderr)
    );

    // A challenge shows learners these figures as those of our solution.
    if let Some((_, cost)) = printed.split_once("Per operation: ") {
        let (measured, stated) = cost.split_once(" (our solution: ").unwrap();
        assert!(
            stated.starts_with(&format!("{measured})")),
            "update `cost` of {challenge} to {measured}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn a_solution_does_not_warn_of_the_other_nodes_of_its_library() {
    let mut node = glomer_test_support::Process::spawn(
        Command::new(bin("solution"))
            .arg("unique_ids")
            .stderr(Stdio::piped()),
    );
    node.init();
    node.receive_type("init_ok");
    let (_, _, stderr) = node.finish();
    assert!(!stderr.contains("warn"), "{stderr}");
}

#[test]
#[ignore = "slow"]
fn echo() {
    assert_passes("1", &[bin("solution"), "--", "echo"]);
}

#[test]
#[ignore = "slow"]
fn unique_ids() {
    assert_passes("2", &[bin("solution"), "--", "unique_ids"]);
}

#[test]
#[ignore = "slow"]
fn broadcast_with_its_targets_for_messages_and_latency() {
    for challenge in ["3a", "3b", "3c", "3d", "3e"] {
        assert_passes(challenge, &[BROADCAST]);
    }
}

#[test]
#[ignore = "slow"]
fn counter() {
    assert_passes("4", &[bin("solution"), "--", "g_counter"]);
}

#[test]
#[ignore = "slow"]
fn logs_on_one_node() {
    assert_passes("5a", &[bin("solution"), "--", "kafka_single"]);
}

#[test]
#[ignore = "slow"]
fn logs_on_several_nodes() {
    assert_passes("5b", &[bin("solution"), "--", "kafka"]);
}

#[test]
#[ignore = "slow"]
fn efficient_logs() {
    assert_passes("5c", &[bin("solution"), "--", "kafka_efficient"]);
}

#[test]
#[ignore = "slow"]
fn transactions_on_one_node() {
    assert_passes("6a", &[bin("solution"), "--", "txn_rw_register"]);
}

#[test]
#[ignore = "slow"]
fn read_uncommitted_transactions() {
    assert_passes("6b", &[bin("solution"), "--", "txn_rw_register"]);
}

#[test]
#[ignore = "slow"]
fn read_committed_transactions() {
    assert_passes("6c", &[bin("solution"), "--", "txn_rw_register"]);
}

/// Seed 102 draws a latency at which many replies of the `kafka` solutions are late.
#[test]
#[ignore = "slow"]
fn default_searches_end_without_a_caveat() {
    for (solution, workload) in [
        ("echo", "echo"),
        ("unique_ids", "unique-ids"),
        ("g_set", "g-set"),
        ("g_counter", "g-counter"),
        ("pn_counter", "pn-counter"),
        ("kafka", "kafka"),
        ("kafka_efficient", "kafka"),
        (
            "txn_rw_register",
            "txn-rw-register --consistency-models read-committed",
        ),
        ("lin_kv", "lin-kv"),
        ("txn_list_append", "txn-list-append"),
    ] {
        let sandbox = Sandbox::new(GLOMER);
        let search = format!("test -w {workload} --clock virtual --seed 100 --runs 5");
        let output = sandbox
            .command(&search)
            .args(["--bin", bin("solution"), "--", solution])
            .output()
            .unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(
            text.contains("Everything looks good!"),
            "{solution}: {text}"
        );
    }
}
