//! A failure never hides what a node said, and leads with its violation.

use glomer_test_support::{Sandbox, has_tracer, in_one_line, with_clock_protocol};

use crate::GLOMER;
use crate::output::without_numbers;

/// Registers without replication, with the bug that the first argument names.
const NODE: &str = r#"#!/usr/bin/env python3
import json, sys, threading

bug, store, count = sys.argv[1], {}, 0
for line in sys.stdin:
    request = json.loads(line)
    body = request["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if body["type"] == "txn":
        count += 1
        for step in body["txn"]:
            if step[0] == "w":
                store[step[1]] = step[2]
                print("cannot send: no socket", file=sys.stderr)
            else:
                step[2] = store.get(step[1])
        reply["txn"] = body["txn"]
        if bug == "refuses":
            reply = {"type": "error", "code": 12, "text": "unknown variant `w`", "in_reply_to": body["msg_id"]}
        elif bug == "prints":
            print("\nthe worker ended:\n  key :greeting not found", flush=True)
        elif bug.isdigit() and count == 5:
            reply["txn"] = [["r", 1000, 1]]
        elif bug == str(count):
            thread = threading.Thread(target=lambda: 1 / 0)
            thread.start()
            thread.join()
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": reply}), flush=True)
"#;
const TEST: &str =
    "test -w txn-rw-register --node-count 1 --concurrency 1 --time-limit 1 --rate 30 --no-shrink";

/// Returns the output from *Why* on, of a failing command and of its stored run.
fn why(sandbox: &Sandbox, command: &str, bug: &str) -> [String; 2] {
    sandbox.script(NODE);
    let command = format!("{command} --seed 1 --bin node.py -- {bug}");
    let is_shrunk = !command.contains("--no-shrink");
    let explain = format!(
        "explain store/latest{}",
        if is_shrunk { "/smallest" } else { "" }
    );
    [&command, &explain].map(|command| {
        let (code, text) = sandbox.glomer(command);
        assert_eq!(code, Some(1), "{text}");
        in_one_line(&text[text.find("Why: ").expect(&text)..])
    })
}

#[test]
fn a_rejected_request_comes_before_too_few_successes() {
    let [text, _] = why(
        &Sandbox::new(GLOMER),
        &format!("{TEST} --availability total --probes false"),
        "refuses",
    );
    let (reason, _) = text.split_once("Report:").unwrap();
    assert!(
        reason.starts_with("Why: n0 rejected `txn`") && reason.contains("unknown variant `w`"),
        "{text}"
    );
}

#[test]
fn the_lines_after_a_stray_one_are_quoted_and_stored() {
    for clock in ["real"]
        .into_iter()
        .chain(has_tracer().then_some("virtual"))
    {
        for text in why(
            &Sandbox::new(GLOMER),
            &format!("{TEST} --clock {clock}"),
            "prints",
        ) {
            assert!(
                text.contains("`the worker ended:` `key :greeting not found`"),
                "{text}"
            );
        }
    }
}

#[test]
fn a_missed_replication_target_shrinks() {
    if !has_tracer() {
        return;
    }
    let sandbox = Sandbox::new(GLOMER);
    let [tested, explained] = why(&sandbox, "challenge 6b --clock virtual", "none");
    let (reason, _) = tested.split_once(" Hint:").unwrap();
    assert!(explained.starts_with(reason), "{explained}");
    insta::assert_snapshot!(without_numbers(reason));
    let smallest: serde_json::Value =
        serde_json::from_str(&sandbox.kept("smallest/schedule.json")).unwrap();
    assert_eq!(smallest["operations"], serde_json::json!([]));
}

#[test]
fn a_logged_exception_follows_the_violation_whenever_it_came() {
    if !has_tracer() {
        return;
    }
    for request in ["2", "9"] {
        for text in why(
            &Sandbox::new(GLOMER),
            &format!("{TEST} --clock virtual"),
            request,
        ) {
            assert!(
                text.contains("Also: n0 had an uncaught exception"),
                "{text}"
            );
        }
    }
}

#[test]
fn an_order_of_appends_names_its_read() {
    for (list, headline) in [
        ("20", "an acknowledged append is lost"),
        ("20 10", "(dirty write)"),
    ] {
        let read = format!(":r 1 [{list}]");
        let steps = [
            [":append 1 10"; 2],
            [":append 1 20"; 2],
            [":r 1 nil", &read],
        ];
        let history = steps.iter().enumerate().map(|(process, [request, result])| {
            format!("{{:process {process} :type :invoke :f :txn :value [[{request}]]}}\n{{:process {process} :type :ok :f :txn :value [[{result}]]}}\n")
        });
        let sandbox = Sandbox::new(GLOMER);
        sandbox.write("history.edn", String::from_iter(history));
        let (_, text) = sandbox.glomer("check history.edn");
        let line = |start| {
            text.lines()
                .find(|line| line.starts_with(start))
                .expect(&text)
        };
        assert!(line("Why: ").contains(headline), "{text}");
        assert!(line("  But T2 came").contains("lines 5 and 6"), "{text}");
    }
}

#[test]
fn the_first_difference_between_two_runs_keeps_its_letter_case() {
    // Each start of the node leaves one more byte in the file.
    let node = r#"
with open(sys.argv[1], "a") as starts:
    starts.write("x")
    label = f"ID-UPPER-{starts.tell()}"
for message in map(json.loads, sys.stdin):
    body = {"type": message["body"]["type"] + "_ok", "in_reply_to": message["body"]["msg_id"], "id": label}
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": body}), flush=True)
"#;
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(&with_clock_protocol(node));
    let test =
        "test -w unique-ids --node-count 1 --time-limit 1 --clock virtual --seed 1 --no-shrink";
    let starts = sandbox.path("starts");
    sandbox.glomer(&format!("{test} --bin node.py -- {}", starts.display()));
    let difference = sandbox.results()["clock"]["unrepeatable"].to_string();
    assert_eq!(difference.matches("ID-UPPER-").count(), 2, "{difference}");
}

/// Stops serving at its fourth line, and logs each line.
const GIVES_UP: &str = r#"
for count, line in enumerate(sys.stdin):
    request = json.loads(line)
    body = request["body"]
    print(f"got line {count}", file=sys.stderr, flush=True)
    if count == 3:
        print("the pool is exhausted", file=sys.stderr, flush=True)
    if count < 3:
        reply = dict(body, type=body["type"] + "_ok", in_reply_to=body["msg_id"])
        print(json.dumps({"src": request["dest"], "dest": request["src"], "body": reply}), flush=True)
"#;

#[test]
fn a_stuck_node_has_all_lines_that_it_logged_for_its_first_failed_request() {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(&with_clock_protocol(GIVES_UP));
    let test = "test -w echo --bin node.py --node-count 1 --time-limit 2 --clock virtual --seed 1";
    for command in [
        test,
        "explain store/latest",
        "explain store/latest/smallest",
    ] {
        let (code, text) = sandbox.glomer(command);
        let quoted: Vec<&str> = text
            .lines()
            .map(str::trim)
            .filter(|line| line.starts_with('`'))
            .collect();
        assert_eq!(code, Some(1), "{text}");
        assert_eq!(
            quoted,
            ["`got line 3`", "`the pool is exhausted`"],
            "{text}"
        );
    }
}
