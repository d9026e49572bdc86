//! Programs that were written for Maelstrom: their panics, their loops and their habits.

use std::path::Path;
use std::process::Command;

use glomer_test_support::{Sandbox, has_tracer, in_one_line, tool, with_clock_protocol};

use crate::GLOMER;

/// A counter for one node. `HABIT` stands for Python, which may change `reply` and `dest`.
const COUNTER: &str = r#"
import json, os, sys, threading

def in_thread(work):
    thread = threading.Thread(target=work)
    thread.start()
    thread.join()

def log(*words):
    print(*words, file=sys.stderr, flush=True)

total = 0
log("listening")
for number, line in enumerate(sys.stdin):
    message = json.loads(line)
    me, dest, body = message["dest"], message["src"], message["body"]
    if "in_reply_to" in body:
        continue
    log("received", line.strip())
    kind = body["type"]
    reply = {"type": kind + "_ok", "in_reply_to": body["msg_id"]}
    HABIT
    if reply["type"] == "add_ok":
        total += body["delta"]
    elif reply["type"] == "read_ok":
        reply["value"] = total
    print(json.dumps({"src": me, "dest": dest, "body": reply}), flush=True)
"#;

const TEST: &str = "test -w g-counter --node-count 1 --concurrency 1 --time-limit 3 --no-shrink";

/// Runs `glomer`, which must end with this code. Returns its output in one line.
#[track_caller]
fn run(sandbox: &Sandbox, command: &str, code: i32) -> String {
    let (ended, text) = sandbox.glomer(command);
    assert_eq!(ended, Some(code), "{command}\n{text}");
    in_one_line(&text)
}

#[track_caller]
fn run_counter(sandbox: &Sandbox, habit: &str, command: &str, code: i32) -> String {
    sandbox.script(&with_clock_protocol(&COUNTER.replace("HABIT", habit)));
    let command = format!("{command} --bin ./node.py --clock virtual --seed 1");
    run(sandbox, &command, code)
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is not in: {text}");
    }
}

#[test]
fn a_debug_build_that_polls_runs_and_its_panics_are_a_caveat() {
    if !has_tracer() {
        return;
    }
    let sandbox = Sandbox::new(GLOMER);
    let built = Command::new("rustc")
        .args(["--edition", "2024", "polls.rs", "--out-dir"])
        .arg(sandbox.dir())
        .current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("nodes"))
        .status();
    assert!(built.unwrap().success());
    // The backtraces would take most of the time.
    sandbox.script("#!/bin/sh\nRUST_BACKTRACE=0 exec \"${0%/*}/polls\" \"$@\"");
    let options = "--bin ./node.py --clock virtual --seed 1";
    // A search repeats its first run.
    let search = format!("test -w echo --node-count 1 --time-limit 1 --rate 3 --runs 2 {options}");
    assert_has(&run(&sandbox, &search, 0), &["Everything looks good!"]);
    let text = run(&sandbox, &format!("{search} -- panics"), 0);
    assert_has(
        &text,
        &[": the helper broke", "Valid, but n0 panicked at polls.rs:"],
    );
    assert!(!text.contains("deterministic"), "{text}");
    let text = run(&sandbox, &format!("challenge 1 {options} -- panics"), 0);
    assert_has(
        &text,
        &["Challenge 1 is done, but n0 panicked at polls.rs:"],
    );
}

#[test]
fn an_exception_follows_the_violation_even_in_a_stored_run() {
    let sandbox = Sandbox::new(GLOMER);
    let habit = r#"if kind == "add": in_thread(lambda: {}["total"]); body["delta"] = 0"#;
    let tested = run_counter(&sandbox, habit, TEST, 1);
    for text in [tested, run(&sandbox, "explain store/latest", 1)] {
        assert_has(
            &text,
            &[
                "Why: the sum of n0",
                "Also: n0 had an uncaught exception at ",
                "node.py:39: KeyError: 'total'.",
            ],
        );
    }
}

#[test]
fn advice_on_nondeterminism_fits_any_language() {
    let sandbox = Sandbox::new(GLOMER);
    let search = format!("{TEST} --runs 2 --rate 2");
    let text = run_counter(&sandbox, "log(os.urandom(8).hex())", &search, 0);
    assert_has(
        &text,
        &[
            "With --traced",
            "The first difference is in n0.log, line 3:",
        ],
    );
    assert!(!text.contains("cx.now"), "{text}");
    if has_tracer() {
        let traced = format!("{search} --traced true");
        let habit = "in_thread(lambda: log('thread', threading.get_native_id()))";
        assert_has(
            &run_counter(&sandbox, habit, &traced, 0),
            &["Everything looks good!"],
        );
        let text = run_counter(&sandbox, "log(os.getcwd())", &traced, 0);
        assert_has(&text, &["Everything looks good!"]);
        let outside = "file = open(__file__ + '.starts', 'a'); log(file.tell()); file.write('x'); file.close()";
        let text = run_counter(&sandbox, outside, &traced, 0);
        assert_has(&text, &["files outside of the run"]);
    }
}

#[test]
fn a_second_reply_is_no_wrong_number() {
    let habit = "if number == 3: reply['in_reply_to'] -= 1";
    let text = run_counter(
        &Sandbox::new(GLOMER),
        habit,
        &format!("{TEST} --rate 20"),
        0,
    );
    assert_has(
        &text,
        &["it replied a second time to request 2, and not to request 3"],
    );
    assert!(!text.contains("write the number"), "{text}");
}

#[test]
fn an_undefined_error_code_is_named() {
    let sandbox = Sandbox::new(GLOMER);
    let refusal = |code: &str| {
        let habit =
            format!("if kind == 'add' and number < 9: reply.update(type='error', code={code})");
        run_counter(&sandbox, &habit, TEST, 0)
    };
    let parts = [
        "got error 23, which the protocol does not define",
        "may have happened",
        "looks good",
    ];
    assert_has(&refusal("23"), &parts);
    assert_has(&sandbox.kept("history.edn"), &[":error-code 23"]);
    assert_has(&refusal("'busy'"), &["got an error without a valid code"]);
    assert!(!refusal("0").contains("may have happened"));
}

#[test]
fn messages_to_services_are_not_called_messages_between_nodes() {
    let habit = r#"print(json.dumps({"src": me, "dest": "lin-tso", "body": {"type": "ts", "msg_id": number}}))"#;
    let sandbox = Sandbox::new(GLOMER);
    assert_has(
        &run_counter(&sandbox, habit, TEST, 0),
        &[" between nodes and services, "],
    );
    assert_has(
        &run_counter(&sandbox, "pass", TEST, 0),
        &[" 0 between nodes, "],
    );
}

#[test]
fn the_line_of_jq_in_the_manual_checks_a_limit() {
    if tool("jq").is_none() {
        return;
    }
    let page = include_str!("../../../docs/how-to/from-maelstrom.md");
    let line = page.lines().find(|line| line.starts_with("jq ")).unwrap();
    let sandbox = Sandbox::new(GLOMER);
    run_counter(&sandbox, "pass", TEST, 0);
    for (limit, holds) in [("< 30", true), ("< 0", false)] {
        let mut shell = Command::new("sh");
        shell.args(["-c", &line.replace("< 30", limit)]);
        let output = shell.current_dir(sandbox.dir()).output().unwrap();
        assert_eq!(output.status.success(), holds, "{output:?}");
    }
}

#[test]
fn a_challenge_takes_a_topology() {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.node(&[]);
    let command = "challenge 3b --topology line --bin ./node.py --clock virtual --seed 1";
    assert_has(
        &run(&sandbox, command, 0),
        &["--topology line", "Challenge 3b is done"],
    );
}

#[test]
fn a_transaction_without_a_node_belongs_to_its_process() {
    let sandbox = Sandbox::new(GLOMER);
    let history = "{:type :invoke :process 0 :f :txn :value [[:append 1 1]]}
        {:type :fail :process 0 :f :txn :value [[:append 1 1]]}
        {:type :invoke :process 1 :f :txn :value [[:r 1 nil]]}
        {:type :ok :process 1 :f :txn :value [[:r 1 [1]]]}";
    sandbox.write("history.edn", history);
    let text = run(&sandbox, "check history.edn -w txn-list-append", 1);
    assert_has(&text, &["is the transaction of process 0 "]);
}
