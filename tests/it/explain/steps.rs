//! An explanation names the right step, even among several of one instant.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::Test;
use glomer_test::faults::schedule::Schedule;
use glomer_test::internal::stored::events;
use glomer_test::workloads::GCounter;
use glomer_test_support::{Sandbox, has_tracer, in_one_line};
use serde_json::json;

use crate::output::failure;
use crate::{GLOMER, bin};

#[derive(Debug, Default)]
struct Counter {
    sum: u64,
}

#[handler("add")]
fn add(counter: &mut Counter, delta: u64) {
    assert!(counter.sum != 1, "after one");
    counter.sum += delta;
}

#[handler("read", reply = "value")]
fn read(counter: &Counter) -> u64 {
    counter.sum
}

#[test]
fn a_panic_among_the_steps_of_one_instant_has_its_own_message() {
    let add = |thread: u64| json!({"thread": thread, "at": 1, "f": "add", "value": (thread + 1).to_string()});
    let schedule = json!({
        "version": 14, "workload": "g-counter", "seed": 1, "nodes": ["n0"], "concurrency": 3, "time-limit": 2,
        "operations": [add(0), add(1), add(2)], "faults": [],
    });
    let tests = Test::new(GCounter)
        .schedule(Schedule::from_json(&schedule.to_string()).unwrap())
        .latency(Latency::constant(ms(0)))
        .turn_latency(ms(0))
        .shrink(secs(0))
        .run::<Counter>();
    let text = in_one_line(&failure(tests));

    let (_, why) = text.split_once("Why: ").expect(&text);
    assert!(!why.contains(r#""delta":3"#), "{text}");
    assert!(
        text.contains("add delta=2 (operation 1): reported an error; answered error"),
        "{text}"
    );
}

#[test]
fn the_page_of_a_process_has_the_step_that_panicked() {
    let sandbox = Sandbox::new(GLOMER);
    let test = format!(
        "test -w echo --bin {} --clock virtual --node-count 1 --time-limit 1 --no-shrink -- 0",
        bin("verbose")
    );
    sandbox.expect(&test, 1, "The first error of n0");
    let step = r#""what":"reports an error","handled":"the periodic function `audit` at "#;
    assert!(sandbox.kept("index.html").contains(step));
}

#[test]
fn a_run_that_passes_records_only_its_timers() {
    let sandbox = Sandbox::new(GLOMER);
    let test = format!(
        "test -w unique-ids --bin {} --clock virtual --node-count 1 --time-limit 1 --rate 20 -- timer",
        bin("sleeper")
    );
    sandbox.expect(&test, 0, "");
    let logs = tempfile::tempdir().unwrap();
    let read = events::read(&sandbox.path("store/latest"), Some(logs.path()));
    let journal = read.unwrap().journal;
    assert!(journal.steps.is_empty());
    assert!(
        journal
            .timers()
            .iter()
            .any(|timer| timer.what.contains("`ring`"))
    );
}

#[test]
fn a_spawned_task_is_named_after_its_handler() {
    let sandbox = Sandbox::new(GLOMER);
    let test = format!(
        "test -w unique-ids --bin {} --clock virtual --node-count 1 --time-limit 1 --rate 5 --seed 1 -- wrong-sleep",
        bin("sleeper")
    );
    sandbox.expect(&test, 1, "a task of init");
}

#[test]
fn the_last_message_of_a_process_is_the_one_whose_panic_ended_it() {
    let test = format!(
        "test -w unique-ids --bin {} --clock virtual --node-count 1 --time-limit 1 --turn-latency 0 --seed 1 -- fragile-disk",
        bin("sleeper")
    );
    let (code, text) = Sandbox::new(GLOMER).glomer(&test);
    assert_eq!(code, Some(255), "{text}");
    let (_, last) = text.rsplit_once("The last messages to n0:").expect(&text);
    assert!(
        last.contains(r#""past":1}"#) && !last.contains(r#""past":2}"#),
        "{text}"
    );
}

#[test]
fn the_inferred_step_of_another_program_has_its_reply() {
    let node = r#"#!/usr/bin/env python3
import json, sys
total = 0
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    total += 2 * body.get("delta", 0)
    print(json.dumps({"state": {"total": total}}), file=sys.stderr, flush=True)
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if body["type"] == "read":
        reply["value"] = total
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
"#;
    if has_tracer() {
        let sandbox = Sandbox::new(GLOMER);
        sandbox.executable("node.py", node);
        let test = "test -w g-counter --bin ./node.py --clock virtual --node-count 1 --time-limit 1 --seed 1";
        sandbox.expect(test, 1, "; answered add_ok");
    }
}
