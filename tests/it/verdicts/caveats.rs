//! Runs that violate no safety property only because they examined too little.

use glomer_test_support::{Sandbox, in_one_line, with_clock_protocol};

use crate::{GLOMER, bin};

/// A node that keeps everything to itself. `MISTAKE` stands for a line of Python.
const NODE: &str = r#"
import json
import sys

total = 0
for line in sys.stdin:
    message = json.loads(line)
    me, body = message["dest"], message["body"]
    kind = body["type"]
    reply = {"type": kind + "_ok", "in_reply_to": body["msg_id"]}
    if kind != "init":
        MISTAKE
    if reply["type"] == "add_ok":
        total += body["delta"]
    elif kind == "read":
        reply["value"] = total
    elif kind == "echo":
        reply["echo"] = body["echo"]
    print(json.dumps({"src": me, "dest": message["src"], "body": reply}), flush=True)
"#;

/// Runs `glomer test`, which must end with this code and print this text. `explain` must agree.
#[track_caller]
fn assert_ends(mistake: &str, options: &str, code: i32, part: &str) {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.executable(
        "node.py",
        &with_clock_protocol(&NODE.replace("MISTAKE", mistake)),
    );
    let test: String =
        format!("test --bin ./node.py --clock virtual --seed 1 --no-shrink {options}");
    for command in [&*test, "explain store/latest"] {
        let (ended, text) = sandbox.glomer(command);
        let words: String = in_one_line(&text);
        assert_eq!(ended, Some(code), "{command}\n{text}");
        assert!(words.contains(part), "{command}\n{text}");
    }
}

#[test]
fn nodes_without_a_client_are_named() {
    let options = "-w g-counter --node-count 3 --concurrency 1 --time-limit 3";
    assert_ends("pass", options, 0, "Valid, but no client asked n1 and n2.");
}

#[test]
fn a_node_that_rejects_some_values_does_not_look_good() {
    let mistake = r#"if body.get("delta", 0) < 0: reply.update(type="error", code=12)"#;
    let options = "-w pn-counter --node-count 1 --time-limit 3 --rate 20";
    assert_ends(mistake, options, 0, "failed as malformed or not supported.");
}

#[test]
fn error_13_is_quoted_even_under_a_fault_but_a_refusal_is_not() {
    let mistake: &str =
        r#"if body.get("delta", 0) < 0: reply.update(type="error", code=13, text="oops")"#;
    let options: &str = "-w pn-counter --node-count 1 --time-limit 3 --rate 20";
    let paused: String = format!("{options} --nemesis pause --nemesis-interval 0.2");
    let late: String = mistake.replace("< 0", r#"< 0 and body["msg_id"] > 10"#);
    assert_ends(&late, &paused, 0, "got error 13 (crash).");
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
    let mistake: &str = r#"if body["msg_id"] == 3 and not total: total = 1; continue"#;
    let options: &str = "-w echo --node-count 1 --time-limit 10 --latency 50";
    assert_ends(
        mistake,
        options,
        0,
        "Valid, but 1 request never got a reply",
    );
}

#[test]
fn a_mute_node_is_named_also_in_a_short_run_and_under_a_fault() {
    let options = "-w echo --node-count 3 --concurrency 1n";
    for more in [
        "--time-limit 10",
        "--time-limit 90 --nemesis skew --nemesis-interval 2",
    ] {
        let options = format!("{options} {more}");
        let part = "Valid, but n2 is stuck.";
        assert_ends(r#"if me == "n2": continue"#, &options, 0, part);
    }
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
