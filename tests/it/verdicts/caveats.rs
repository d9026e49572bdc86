//! Runs that look wrong, although a correct node may have them.

use glomer_test_support::Sandbox;

use super::assert_ends;
use crate::{GLOMER, bin};

#[test]
fn error_13_is_quoted_even_under_a_fault_but_a_refusal_is_not() {
    let mistake: &str =
        r#"if body.get("delta", 0) < 0: reply.update(type="error", code=13, text="oops")"#;
    let options: &str = "-w pn-counter --node-count 1 --time-limit 3 --rate 20";
    let paused: String = format!("{options} --nemesis pause --nemesis-interval 0.2");
    let late: String = mistake.replace("< 0", r#"< 0 and body["msg_id"] > 10"#);
    assert_ends(&late, &paused, 0, "got error 13 (crash) [crash-reply].");
    assert_ends(mistake, options, 0, "it ended with crash: oops");
    assert_ends(
        &late.replace("13", "11"),
        &paused,
        0,
        "Everything looks good!",
    );
}

#[test]
fn a_latency_does_not_excuse_a_missing_reply() {
    let mistake: &str = r#"if total and kind == "read" and not store: store[0] = 1; continue"#;
    let options: &str = "-w g-counter --node-count 1 --time-limit 10 --latency 50";
    assert_ends(
        mistake,
        options,
        0,
        "Valid, but 1 request never got a reply",
    );
}

#[test]
fn a_node_may_refuse_requests_while_another_one_serves() {
    let follower = r#"if me != "n0": reply.update(type="error", code=11)"#;
    let options = "-w unique-ids --node-count 3 --time-limit 3";
    let mistake = format!("reply['id'] = total = total + 1\n        {follower}");
    assert_ends(
        &mistake,
        options,
        0,
        "Valid, but n1 and n2 are stuck [stuck].",
    );
    assert_ends(
        &mistake,
        &format!("{options} --require-progress"),
        1,
        "Why: n1 and n2 are stuck.",
    );
}

#[test]
fn transactions_whose_results_lack_their_reads_are_invalid() {
    let mistake = r#"reply["txn"] = [op for op in body["txn"] if op[0] != "r"]"#;
    for workload in ["txn-rw-register", "txn-list-append"] {
        let options: String = format!("-w {workload} --node-count 3 --time-limit 3 --rate 30");
        assert_ends(mistake, &options, 1, "Why: altered-result");
    }
}

#[test]
fn a_search_of_runs_that_end_before_the_first_leader_blames_no_node() {
    let words = "test -w lin-kv --clock virtual --no-shrink --time-limit 1 --rate 3 --seed 50 --runs 10 --node-count 3 \
                 --bin";
    let words = words.split_whitespace();
    let words = words.chain([bin("solution"), "--", "lin_kv"]);
    let (code, text) = Sandbox::new(GLOMER).glomer(&Vec::from_iter(words));
    assert_eq!(code, Some(2), "{text}");
}
