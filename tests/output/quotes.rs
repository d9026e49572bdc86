//! A failure never hides what a node said, and leads with nothing that came after it.

use glomer_test_machine::has_tracer;
use glomer_tests::sandbox::Sandbox;

use super::{glomer, in_one_line};

/// Registers without replication, with the bug that the first argument names.
const NODE: &str = r#"#!/usr/bin/env python3
import json, sys, threading

bug, store, count = sys.argv[1], {}, 0
for line in sys.stdin:
    request = json.loads(line)
    body = request["body"]
    if body["type"] == "ping":
        continue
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
        elif bug == "pings" and count == 2:
            print(json.dumps({"src": request["dest"], "dest": "n0", "body": {"type": "ping"}}))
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
        let (code, text) = glomer(sandbox, command);
        assert_eq!(code, Some(1), "{text}");
        in_one_line(&text[text.find("Why: ").expect(&text)..])
    })
}

#[test]
fn too_few_successes_quote_the_first_error() {
    let [text, _] = why(
        &Sandbox::new(),
        &format!("{TEST} --availability total --probes false"),
        "refuses",
    );
    let (reason, _) = text.split_once("Report:").unwrap();
    assert!(
        reason.starts_with("Why: too few") && reason.contains("unknown variant `w`"),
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
            &Sandbox::new(),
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
fn a_missed_replication_target_shrinks_and_quotes_the_log() {
    if !has_tracer() {
        return;
    }
    let sandbox = Sandbox::new();
    for text in why(&sandbox, "challenge 6b --clock virtual", "none") {
        assert!(
            text.contains("sent each other no message")
                && text.contains("logged lines like `cannot send: no socket`"),
            "{text}"
        );
    }
    let smallest: serde_json::Value =
        serde_json::from_str(&sandbox.kept("smallest/schedule.json")).unwrap();
    assert_eq!(smallest["operations"], serde_json::json!([]));

    // The smallest run has its only messages after the main phase.
    let [text, _] = why(&sandbox, "challenge 6b --clock virtual", "pings");
    assert!(!text.contains("each other no message"), "{text}");
}

#[test]
fn a_logged_exception_leads_only_if_it_came_before_the_violation() {
    if !has_tracer() {
        return;
    }
    for (request, heading) in [("2", "Why"), ("9", "Also")] {
        for text in why(&Sandbox::new(), &format!("{TEST} --clock virtual"), request) {
            assert!(
                text.contains(&format!("{heading}: n0 had an uncaught exception")),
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
        let sandbox = Sandbox::new();
        std::fs::write(
            sandbox.0.path().join("history.edn"),
            String::from_iter(history),
        )
        .unwrap();
        let (_, text) = glomer(&sandbox, "check history.edn");
        let line = |start| {
            text.lines()
                .find(|line| line.starts_with(start))
                .expect(&text)
        };
        assert!(line("Why: ").contains(headline), "{text}");
        assert!(line("  But T2 came").contains("lines 5 and 6"), "{text}");
    }
}
