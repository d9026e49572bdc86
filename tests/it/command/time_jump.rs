//! The fault `time-jump` steps the wall clock of a traced program, and no other clock.

use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};

use glomer_test::faults::{self, TimeJump};
use glomer_test::{Test, workloads};
use glomer_test_support::{Sandbox, has_tracer};
use glomer_tests::scenarios::Scenario;
use serde_json::Value;

use crate::GLOMER;

/// A node whose ids are the second on a clock, with a count of the ids in that second. It logs how far its
/// wall clock is ahead of the monotonic one.
const NODE: &str = r#"#!/usr/bin/env python3
import json, sys, time
clock = getattr(time, sys.argv[1])
start = time.time() - time.monotonic()
last = count = 0
for line in sys.stdin:
    request = json.loads(line)
    print(round(time.time() - time.monotonic() - start, 3), file=sys.stderr)
    second = int(clock())
    count = count + 1 if second == last else 0
    last = second
    body = {"type": request["body"]["type"] + "_ok", "in_reply_to": request["body"]["msg_id"]}
    if body["type"] == "generate_ok":
        body["id"] = [second, count]
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": body}), flush=True)
"#;

fn glomer(sandbox: &Sandbox, options: &str, clock: &str) -> (Option<i32>, String) {
    sandbox.script(NODE);
    let command = format!("test {options} --bin ./node.py -- {clock}");
    sandbox.glomer(&command)
}

const RUN: &str = "-w unique-ids --node-count 1 --clock virtual --time-limit 20 --rate 10 --nemesis-interval 1 --seed 1";

#[test]
fn ids_from_the_wall_clock_repeat_and_those_from_the_monotonic_clock_do_not() {
    if !has_tracer() {
        return;
    }
    let sandbox = Sandbox::new(GLOMER);
    let (code, text) = glomer(&sandbox, &format!("{RUN} --nemesis time-jump"), "monotonic");
    assert_eq!(code, Some(0), "{text}");

    // The node saw the offsets of the schedule, in both directions, and the right time in between.
    let schedule: Value = serde_json::from_str(&sandbox.kept("schedule.json")).unwrap();
    assert!(schedule["version"].as_u64() >= Some(6));
    let millis = |seconds: f64| (seconds * 1e3).round() as i64;
    let faults = schedule["faults"].as_array().unwrap().iter();
    let planned =
        faults.map(|fault| millis(fault["effects"][0]["wall-clock"][1].as_f64().unwrap()));
    let planned: BTreeSet<i64> = planned.chain([0]).collect();
    let log = sandbox.kept("node-logs/n0.log");
    let seen: BTreeSet<i64> = log
        .lines()
        .map(|line| millis(line.parse().unwrap()))
        .collect();
    assert!(seen.is_subset(&planned), "{seen:?} {planned:?}");
    assert!(
        seen.first() < Some(&0) && seen.contains(&0) && seen.last() > Some(&0),
        "{seen:?}"
    );

    let (code, text) = glomer(
        &sandbox,
        &format!("{RUN} --nemesis time-jump --shrink-limit 1"),
        "time",
    );
    assert_eq!(code, Some(1), "{text}");
    sandbox.write("run.json", sandbox.kept("schedule.json"));
    for (clock, expected) in [("time", 1), ("monotonic", 0)] {
        let (code, text) = glomer(&sandbox, "--schedule run.json --no-shrink", clock);
        assert_eq!(code, Some(expected), "{text}");
    }
}

#[test]
fn the_fault_is_in_no_set_and_is_refused_where_nodes_have_no_virtual_wall_clock() {
    assert!(faults::all().named("time-jump").is_none());
    let (code, text) = glomer(
        &Sandbox::new(GLOMER),
        "-w unique-ids --nemesis time-jump",
        "time",
    );
    assert!(
        code == Some(255) && text.contains("need virtual time"),
        "{text}"
    );

    let test = Test::new(workloads::Echo).nemesis((faults::all(), TimeJump));
    let panic = catch_unwind(AssertUnwindSafe(|| test.run::<Scenario>())).unwrap_err();
    let text: String = *panic.downcast().unwrap();
    assert!(text.contains("`time-jump` steps the wall clock"), "{text}");
}
