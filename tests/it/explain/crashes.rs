//! Nodes that crash, and what their logs say.

use glomer_test_support::{Sandbox, has_tracer, with_clock_protocol};

use super::layout::stable;
use crate::GLOMER;
use crate::output::without_numbers;

const ECHO: &str =
    "test -w echo --bin node.py --clock virtual --node-count 1 --time-limit 2 --seed 1 --no-shrink";

/// Returns an echo node. `first` runs at its start, and `each` before each reply.
fn echo_node(first: &str, each: &str) -> String {
    format!(
        r#"
{first}
for count, line in enumerate(sys.stdin):
    request = json.loads(line)
    body = request["body"]
    reply = {{"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], "echo": body.get("echo")}}
    {each}
    print(json.dumps({{"src": request["dest"], "dest": request["src"], "body": reply}}), flush=True)
"#
    )
}

/// Returns the rows of the table of failures.
fn kinds(text: &str) -> Vec<&str> {
    let rows = text
        .lines()
        .skip_while(|line| !line.ends_with("kind of failure"));
    rows.skip(1)
        .take_while(|line| line.starts_with(' '))
        .collect()
}

#[test]
fn crashes_are_grouped_by_exception_and_line_and_do_not_hide_invalid_runs() {
    let sandbox = Sandbox::new(GLOMER);
    // The first value depends on the seed. Two exceptions share a line, and two lines share an exception.
    let each = r#"bug = bug or count and 1 + sum(body["echo"].encode()) % 4
    if bug in (1, 2): [{}, []][bug - 1][3]
    if bug == 3: body["ecko"]
    if bug == 4: reply["echo"] = "hello""#;
    sandbox.script(&with_clock_protocol(&echo_node("bug = 0", each)));
    let (code, text) = sandbox.glomer(&format!("{ECHO} --runs 24"));

    let kinds = kinds(&text);
    let count = |class| kinds.iter().filter(|kind| kind.contains(class)).count();
    assert_eq!(
        [kinds.len(), count("KeyError"), count("IndexError")],
        [4, 2, 1],
        "{text}"
    );
    assert_eq!(
        text.matches("  Its last exception, at ").count(),
        3,
        "{text}"
    );
    assert_eq!(code, Some(255), "{text}");
    let mut last = text.lines().rev();
    assert_eq!(last.next(), Some("The run could not be completed."));
    assert!(
        last.next().unwrap().contains(" invalid runs, and "),
        "{text}"
    );
}

#[test]
fn violations_of_one_program_differ_by_their_words_and_not_by_their_data() {
    let sandbox = Sandbox::new(GLOMER);
    let each = r#"print(json.dumps({"state": body.get("echo")}), file=sys.stderr, flush=True)"#;
    sandbox.script(&with_clock_protocol(&echo_node("", each)));
    let check = r#"#!/usr/bin/env python3
import json, sys
for line in sys.stdin:
    state = json.loads(line)["state"]
    number = sum(state.encode()) if state else 0
    print(number and ["an even sum of %d in %r", "an odd sum of %d in %r"][number % 2] % (number, state) or "", flush=True)
"#;
    sandbox.executable("check.py", check);

    let (_, text) = sandbox.glomer(&format!("{ECHO} --runs 12 --always ./check.py"));
    let kinds = kinds(&text);
    let has = |words| kinds.iter().any(|kind| kind.contains(words));
    assert!(
        kinds.len() == 2 && has("an even sum") && has("an odd sum"),
        "{text}"
    );
}

#[test]
fn the_lines_of_another_thread_are_not_the_exception() {
    if !has_tracer() {
        return;
    }
    let first = r#"import json, sys, threading, time
def replicate():
    time.sleep(1)
    raise ValueError("no such index")
def chatter():
    time.sleep(1)
    for number in range(400):
        sys.stderr.write(f"heartbeat {number}\n")
for task in replicate, chatter:
    threading.Thread(target=task, daemon=True).start()"#;
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(&format!("#!/usr/bin/env python3{}", echo_node(first, "")));
    let (_, text) = sandbox.glomer(&format!("{ECHO} --runs 10"));
    let warning = "Warning in 10 runs, first with seed 1: n0 had an uncaught exception at ";
    assert!(text.contains(warning), "{text}");
    assert!(
        text.contains("node.py:5: ValueError: no such index"),
        "{text}"
    );
}

#[test]
fn a_later_log_line_is_not_the_exception() {
    let first = "import queue, threading
worker = threading.Thread(target=lambda: queue.Queue().get_nowait())
worker.start()
worker.join()";
    let each = r#"print("Error: cache miss", file=sys.stderr, flush=True)"#;
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(&with_clock_protocol(&echo_node(first, each)));
    let (_, text) = sandbox.glomer(ECHO);
    assert!(
        text.contains(": _queue.Empty") && !text.contains("cache miss"),
        "{text}"
    );
}

#[test]
fn a_process_that_exits_has_its_log_and_its_last_messages() {
    let each = r#"if count == 2:
        print("got " + "x" * 5000, "token too long", sep="\n", file=sys.stderr)
        sys.exit(1)"#;
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(&with_clock_protocol(&echo_node("", each)));
    let (_, text) = sandbox.glomer(ECHO);

    let (log, why) = text.split_once("\nWhy: ").expect(&text);
    let long = log.lines().find(|line| line.contains("got x")).expect(log);
    assert!(long.chars().count() <= 2 * 80, "{long}");
    let (why, _) = why.split_once("\nReport: ").expect(why);
    assert!(log.contains("token too long"), "{log}");
    insta::assert_snapshot!(without_numbers(why));
}

#[test]
fn a_crash_is_not_mixed_up_with_a_restart_of_a_client_or_with_a_target() {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(&with_clock_protocol(&echo_node(
        "",
        "if count > 0: sys.exit(1)",
    )));
    let node = "--bin node.py --clock virtual --seed 1 --no-shrink";

    let (_, text) = sandbox.glomer(&format!("test -w kafka --node-count 1 {node}"));
    assert!(
        text.contains("operation 0 at n0: its client restarts"),
        "{text}"
    );
    let (_, text) = sandbox.glomer(&format!("challenge 6b {node}"));
    assert!(
        text.contains("ended by itself") && !text.contains("missed"),
        "{text}"
    );
}

#[test]
fn a_long_last_line_keeps_its_end_and_loses_its_colours() {
    let each = r#"if count == 2: sys.exit("\x1b[31mERROR\x1b[0m " + "x" * 200 + " disk is full")"#;
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(&with_clock_protocol(&echo_node("", each)));
    let (_, text) = sandbox.glomer(ECHO);
    assert!(
        text.contains(" ERROR x") && text.contains("x disk is full"),
        "{text}"
    );
}

#[test]
fn an_exit_comes_before_the_exception_of_a_thread_that_died_earlier() {
    let first = "import threading
worker = threading.Thread(target=lambda: 1 / 0)
worker.start()
worker.join()";
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(&with_clock_protocol(&echo_node(
        first,
        "if count == 4: sys.exit(3)",
    )));
    insta::assert_snapshot!(why(&sandbox.glomer(ECHO).1));
}

#[test]
fn the_error_of_ruby_is_quoted_without_its_frames() {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(
        r#"#!/bin/sh
printf '%s\n\t%s\n' >&2 \
    "/src/node.rb:2:in 'require_relative': cannot load such file -- /src/lib/node (LoadError)" \
    "from /src/node.rb:3:in '<main>'"
exit 1"#,
    );
    let (_, text) = sandbox.glomer(ECHO);
    assert!(text.contains("standard error (store/echo/"), "{text}");
    let lines = why(&text);
    let exception = lines.lines().nth(1).unwrap();
    insta::assert_snapshot!(exception.trim(), @"Its last exception, at N.N s: /…/node.rb:N: cannot load such file -- /…/node (LoadError). See node-logs/nN.log.");
}

/// Returns *Why* without its numbers and paths.
fn why(text: &str) -> String {
    let why = &text[text.find("Why: ").expect(text)..text.find("\nReport: ").expect(text)];
    without_numbers(stable(why))
}

/// n0 sends n1 two messages in one turn. n1 has no handler for the first.
const TWO_IN_ONE_TURN: &str = r#"
for message in map(json.loads, sys.stdin):
    body, me = message["body"], message["dest"]
    if body["type"] == "first":
        sys.exit(1)
    if me == "n0" and body["type"] == "echo":
        for kind in "first", "second", "third", "fourth":
            print(json.dumps({"src": me, "dest": "n1", "body": {"type": kind}}))
    body.update(type=body["type"] + "_ok", in_reply_to=body.pop("msg_id"))
    print(json.dumps({"src": me, "dest": message["src"], "body": body}), flush=True)
"#;

#[test]
fn a_process_that_exits_has_all_messages_of_its_last_turn() {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(&with_clock_protocol(TWO_IN_ONE_TURN));
    let test = "test -w echo --bin node.py --clock virtual --node-count 2 --time-limit 2 --seed 1 --turn-latency 0";
    insta::assert_snapshot!(why(&sandbox.glomer(test).1));
}
