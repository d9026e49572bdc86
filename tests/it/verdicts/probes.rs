//! The end of a run: stuck nodes, late values, and correct nodes that are slow.

use std::fs;

use glomer_test_support::Sandbox;

use crate::{GLOMER, bin};

const SETS: &str = "test -w broadcast --node-count 2 --time-limit 3 --rate 10 --no-shrink";
const REGISTERS: &str =
    "test -w txn-rw-register --node-count 1 --time-limit 2 --rate 100 --no-shrink";
const GOOD: &str = "Everything looks good!";

/// Runs a command with a program and its arguments. Checks the exit code and a part of the output, also that
/// of `glomer explain`. Returns the folder and the output.
#[track_caller]
fn check(command: &str, program: &[&str], code: i32, part: &str) -> (Sandbox, String) {
    let sandbox = Sandbox::new(GLOMER);
    let mut words: Vec<&str> = command.split(' ').collect();
    words.extend([
        "--clock", "virtual", "--seed", "1", "--bin", program[0], "--",
    ]);
    words.extend(&program[1..]);
    let (found, text) = sandbox.glomer(&words);
    assert!(
        found == Some(code) && text.contains(part),
        "{found:?}: {text}"
    );
    if command.starts_with("test") && code != 255 {
        let (found, text) = sandbox.glomer(&["explain", "store/latest"]);
        assert!(
            found == Some(code) && text.contains(part),
            "explain: {found:?}: {text}"
        );
    }
    (sandbox, text)
}

#[test]
fn a_stuck_node_function_or_key_is_named_under_any_faults() {
    assert_stuck(&[
        ("echo", "stuck:5:node:never", "n2 is stuck."),
        ("pn-counter", "stuck:5:function:11", "n2 is stuck on `"),
        ("lin-kv", "stuck:2:key:11", "n2 is stuck on key "),
    ]);
}

/// Checks that each flaw of n2 is a failure with `--require-progress`, and without it unless n2 refuses with an error.
fn assert_stuck(cases: &[(&str, &str, &str)]) {
    for &(workload, flaw, caveat) in cases {
        let command: String = format!(
            "test -w {workload} --node-count 3 --time-limit 8 --rate 20 --nemesis partition,skew \
             --nemesis-interval 1 --no-shrink"
        );
        let program = [
            bin("wrapper"),
            "n2",
            flaw,
            bin("solution"),
            &workload.replace('-', "_"),
        ];
        let valid = format!("Valid, but {}", caveat.trim_end_matches('.'));
        if flaw.ends_with("never") {
            check(&command, &program, 1, &format!("Why: {caveat}"));
            check(
                &format!("{command} --require-progress false"),
                &program,
                0,
                &valid,
            );
        } else {
            check(&command, &program, 0, &valid);
        }
        let why = match flaw.rsplit(':').next() {
            Some("never" | "11") => format!("Why: {caveat}"),
            _ => "Why: n2 keeps answering `".to_owned(),
        };
        check(&(command + " --require-progress"), &program, 1, &why);
    }
}

#[test]
fn the_smallest_run_shows_the_first_request_that_a_stuck_node_did_not_serve() {
    let command: &str =
        "test -w echo --node-count 1 --concurrency 1 --time-limit 15 --require-progress";
    let (_, text) = check(
        command,
        &[
            bin("wrapper"),
            "all",
            "stuck:4:node:never",
            bin("solution"),
            "echo",
        ],
        1,
        "n0 is stuck",
    );
    assert!(text.contains("→ 3 operations, 0 faults"), "{text}");
    assert!(text.contains("in which it got operation 6,"), "{text}");
    assert!(text.contains(" s (operation 6)."), "{text}");
}

#[test]
fn the_results_end_with_the_main_phase_and_a_run_without_probes_says_so() {
    let (probed, _) = check(SETS, &[bin("unsteady")], 0, GOOD);
    let (plain, _) = check(
        &format!("{SETS} --probes false"),
        &[bin("unsteady")],
        0,
        "progress was not examined",
    );
    assert_eq!(probed.kept("history.edn"), plain.kept("history.edn"));
    for key in ["stats", "net", "workload", "availability"] {
        assert_eq!(probed.results()[key], plain.results()[key]);
    }
    check(
        &format!("{SETS} --probes false --require-progress"),
        &[bin("unsteady")],
        255,
        "progress needs the probes",
    );

    let first: String = probed
        .kept("probes.edn")
        .split_inclusive('\n')
        .take(2)
        .collect();
    fs::write(probed.dir().join("store/latest/probes.edn"), first).unwrap();
    let (code, text) = probed.glomer(&["explain", "store/latest"]);
    assert!(
        code == Some(255) && text.contains("probes.edn: the file is truncated"),
        "{text}"
    );
}

#[test]
fn a_late_value_is_not_called_lost() {
    let late = [bin("unsteady"), "gossips-late"];
    check(SETS, &late, 0, " was late at n");
    check(&format!("{SETS} --recovery-time 10"), &late, 1, " is late.");
    check(
        &format!("{SETS} --latency 60000 --delivery on-time"),
        &[bin("unsteady")],
        0,
        " was late at n",
    );
    check(
        SETS,
        &[bin("unsteady"), "gossips-late", "keeps-9"],
        1,
        "Why: value 9 is lost.",
    );
}

#[test]
fn no_probe_repairs_a_lost_value() {
    check(
        SETS,
        &[bin("unsteady"), "gossips-after-the-run"],
        1,
        " is lost.",
    );
}

#[test]
fn safety_also_holds_for_the_probes() {
    let command: &str = "test -w unique-ids --node-count 1 --time-limit 2 --turn-latency 0";
    check(
        &format!("{command} --probes false"),
        &[bin("unsteady"), "starts-over"],
        0,
        GOOD,
    );
    check(command, &[bin("unsteady"), "starts-over"], 1, "Why: ");
}

#[test]
fn a_write_and_a_committed_offset_must_become_visible() {
    check(
        SETS,
        &[bin("unsteady"), "stops-gossiping"],
        1,
        "Why: n0 and n1 are still missing a write",
    );
    let weak: String =
        format!("{REGISTERS} --consistency-models read-uncommitted --require-progress");
    check(
        &weak,
        &[bin("unsteady"), "forgets"],
        1,
        "lacks the write to key ",
    );
    let logs: &str =
        "test -w kafka --node-count 1 --time-limit 2 --rate 50 --require-progress --no-shrink";
    check(
        logs,
        &[bin("unsteady"), "forgets"],
        1,
        "lacks the committed offset 1 ",
    );
}

#[test]
fn the_failures_of_different_probes_do_not_add_up() {
    let (sandbox, _) = check(
        &format!("{REGISTERS} --require-progress"),
        &[bin("unsteady"), "conflicts-often"],
        0,
        GOOD,
    );
    assert!(sandbox.kept("probes.edn").matches(":type :fail").count() > 10);
}

#[test]
fn a_raft_that_cannot_elect_at_a_latency_is_not_invalid() {
    let command: &str =
        "test -w lin-kv --node-count 3 --time-limit 10 --latency 400 --require-progress";
    check(
        command,
        &[bin("solution"), "lin_kv"],
        2,
        "succeeded at a latency of 400 ms",
    );
}

#[test]
fn a_function_gets_its_probes_although_some_nodes_are_stuck_in_their_final_reads() {
    // The followers of this correct Raft refuse all requests, and the latency prevents an election.
    check(
        "test -w g-set --node-count 3 --time-limit 2 --latency 400 --no-shrink",
        &[bin("planted"), "raft-acknowledges-early", "mended"],
        2,
        "It works on a healed network",
    );
}

#[test]
fn a_function_that_also_fails_its_probes_is_invalid_beside_a_stuck_node() {
    let program = [
        bin("wrapper"),
        "n1",
        "stuck:1:node:11",
        bin("unsteady"),
        "refuses-broadcasts",
    ];
    check(SETS, &program, 1, "n0 is stuck on `broadcast`");
}

#[test]
fn a_stall_that_ends_is_valid_and_the_node_is_still_read() {
    let command: &str = "test --node-count 1 --concurrency 1 --time-limit 10 -w";
    check(
        &format!("{command} unique-ids --nemesis skew"),
        &[bin("unsteady"), "stalls-once"],
        0,
        GOOD,
    );
    let (_, text) = check(
        &format!("{command} broadcast"),
        &[bin("unsteady"), "stalls-once"],
        0,
        GOOD,
    );
    assert!(text.contains("The real Maelstrom stops reading"), "{text}");
}

#[test]
fn an_option_sets_the_timeout_of_init() {
    check(
        SETS,
        &[bin("unsteady"), "starts-slowly"],
        255,
        "raise --init-timeout",
    );
    check(
        &format!("{SETS} --init-timeout 12"),
        &[bin("unsteady"), "starts-slowly"],
        0,
        GOOD,
    );
}

#[test]
fn a_node_that_works_off_a_backlog_is_not_stuck() {
    let command: &str = "test -w broadcast --node-count 1 --concurrency 30 --time-limit 10 --rate 50 --require-progress";
    check(command, &[bin("unsteady"), "queues"], 0, GOOD);
}

#[test]
fn repeated_reads_do_not_show_that_nodes_agreed_within_a_recovery_time() {
    let program = [bin("unsteady"), "gossips-late", "refuses-final-reads"];
    check(
        &format!("{SETS} --recovery-time 10"),
        &program,
        2,
        "succeeded only later",
    );
}

#[test]
fn a_node_must_list_the_offset_of_each_key() {
    let command: &str = "test -w kafka --node-count 1 --time-limit 5 --rate 20";
    check(
        command,
        &[bin("unsteady"), "cannot-list-9"],
        1,
        "n0 is stuck on key \"9\"",
    );
}

#[test]
fn the_commits_of_other_nodes_do_not_hide_a_forgotten_one() {
    let command: &str =
        "test -w kafka --node-count 2 --time-limit 1 --rate 0 --require-progress --no-shrink";
    check(
        command,
        &[bin("unsteady"), "forgets-at-n1"],
        2,
        "n1 never returned the committed offset 1 ",
    );
}

#[test]
fn a_stored_warning_in_former_words_appears_once() {
    let (sandbox, _) = check(
        SETS,
        &[bin("unsteady"), "gossips-late"],
        0,
        " was late at n",
    );
    let explain = || sandbox.glomer(&["explain", "store/latest"]).1;
    let mentions = explain().matches("the final read lacked it").count();
    let results = sandbox.kept("results.json");
    assert!(
        mentions > 0 && results.contains("healed network"),
        "{results}"
    );

    let former = results.replace("healed network", "calm network");
    sandbox.write("store/latest/results.json", former);
    assert_eq!(
        explain().matches("the final read lacked it").count(),
        mentions
    );
}

#[test]
fn replicas_that_exchange_no_write_get_a_caveat_if_progress_is_required() {
    let command = "test -w txn-rw-register --node-count 2 --time-limit 2 --rate 20 --consistency-models read-uncommitted";
    let lenient = format!("{command} --require-progress false");
    check(&lenient, &[bin("unsteady")], 0, GOOD);
    let (_, text) = check(command, &[bin("unsteady")], 0, "'s write to key ");
    assert!(
        text.contains("Valid, but n") && text.contains(" never returned n"),
        "{text}"
    );
    check(command, &[bin("solution"), "txn_rw_register"], 0, GOOD);
}

#[test]
fn a_default_value_does_not_pass_for_a_write() {
    let weak = format!("{REGISTERS} --consistency-models read-uncommitted --require-progress");
    let node = [bin("unsteady"), "defaults-to-0"];
    check(&weak, &node, 0, GOOD);
    check(
        &format!("{weak} --node-count 2"),
        &node,
        0,
        " never returned n",
    );
    let forgetful = [bin("unsteady"), "defaults-to-0", "forgets"];
    check(&weak, &forgetful, 1, "lacks the write to key ");
}

#[test]
fn a_challenge_names_a_request_that_never_got_a_reply() {
    let caveat = "Challenge 3a is done, but 1 request never got a reply, starting with the `";
    check(
        "challenge 3a",
        &[bin("unsteady"), "loses-a-request"],
        0,
        caveat,
    );
}

#[test]
fn the_reason_for_low_availability_counts_the_right_answers() {
    let command =
        "test -w lin-kv --node-count 1 --time-limit 2 --rate 20 --availability total --no-shrink";
    check(
        command,
        &[bin("solution"), "lin_kv"],
        1,
        "errors 20 (no such key) and 22 (precondition failed) count as failures",
    );
}

#[test]
fn kills_that_spare_a_majority_end_without_a_kill_of_all_nodes() {
    let command = "test -w g-set --node-count 3 --time-limit 1 --rate 0 --nemesis kill --no-shrink";
    let (sandbox, _) = check(
        command,
        &[bin("solution"), "g_set"],
        1,
        "all nodes were killed right after",
    );
    assert!(sandbox.kept("index.html").contains("kill-of-all-nodes"));
    let (sandbox, _) = check(
        &format!("{command} --nemesis-targets minority"),
        &[bin("solution"), "g_set"],
        2,
        "",
    );
    assert!(!sandbox.kept("probes.edn").contains("kill-of-all-nodes"));
}

#[test]
fn a_passing_run_says_what_it_survived() {
    let command = "test -w lin-kv --node-count 3 --time-limit 12 --rate 10 --require-failover --nemesis kill --nemesis-timing shared";
    let (_, text) = check(command, &[bin("solution"), "lin_kv"], 0, GOOD);
    assert!(
        text.contains("6 × served") && text.contains("1 × of all nodes"),
        "{text}"
    );
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_stuck_node_function_or_key_is_named_in_other_workloads() {
        assert_stuck(&[
            ("unique-ids", "stuck:5:node:20", "n2 is stuck."),
            ("g-set", "stuck:5:node:11", "n2 is stuck."),
            ("lin-kv", "stuck:2:function:11", "n2 is stuck on `"),
            ("txn-list-append", "stuck:2:key:30", "n2 is stuck on key "),
            ("kafka", "stuck:5:node:11", "n2 is stuck."),
        ]);
    }

    #[test]
    #[ignore = "slow"]
    fn a_challenge_needs_storage_and_replication() {
        let missed: &str = "each write must reach all nodes";
        check(
            "challenge 5a",
            &[bin("unsteady"), "forgets"],
            1,
            "lacks the committed offset",
        );
        check(
            "challenge 6a",
            &[bin("unsteady"), "forgets"],
            1,
            "lacks the write to key ",
        );
        check("challenge 6a", &[bin("unsteady")], 0, "is done");
        check("challenge 6b", &[bin("unsteady")], 1, missed);
        check(
            "challenge 6b",
            &[bin("unsteady"), "defaults-to-0"],
            1,
            missed,
        );
        check("challenge 6c", &[bin("unsteady"), "chats"], 1, missed);
    }

    #[test]
    #[ignore = "slow"]
    fn final_polls_suit_a_node_that_fetches_each_message() {
        let command: &str = "test -w kafka --node-count 1 --concurrency 2 --time-limit 40 --rate 80 --turn-latency 10";
        check(command, &[bin("unsteady")], 0, GOOD);
    }
}
