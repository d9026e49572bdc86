//! The runs that aim at a worst case. Each fails a wrong node with any seed, and passes an unusual but correct one.
//! The nodes are variants of `tests/nodes/worst_cases.py`.

use std::process::Command;

use glomer_test_support::{Sandbox, has_tracer};
use serde_json::{Value, json};

use crate::{GLOMER, bin};

const NODE: &str = include_str!("../../nodes/worst_cases.py");

/// Runs a challenge, and returns its result.
#[track_caller]
fn challenge(node: &str, args: &str, expected_code: i32) -> (Sandbox, Value) {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(node);
    let (code, text) = sandbox.glomer(&format!("challenge --bin node.py --json {args}"));
    assert_eq!(code, Some(expected_code), "{args}: {text}");
    let result = serde_json::from_str::<Value>(&text).expect(&text)[0].take();
    (sandbox, result)
}

fn schedule(sandbox: &Sandbox) -> Value {
    serde_json::from_str(&sandbox.kept("schedule.json")).unwrap()
}

fn exit_code(sandbox: &Sandbox, command: &str) -> Option<i32> {
    let mut shell = Command::new("sh");
    shell.args(["-c", command]).current_dir(sandbox.dir());
    shell.output().unwrap().status.code()
}

/// Asserts that the smallest run fails again with the wrong node, and passes with the right one.
#[track_caller]
fn assert_replays(sandbox: &Sandbox, wrong: &str, right: &str) {
    sandbox.write("kept.json", sandbox.kept("smallest/schedule.json"));
    for (variant, expected) in [(wrong, 1), (right, 0)] {
        let replay = format!("test --schedule kept.json --bin node.py -- {variant}");
        let (code, text) = sandbox.glomer(&replay);
        assert_eq!(code, Some(expected), "{text}");
    }
}

#[test]
fn one_partition_lasts_for_the_whole_load() {
    let (sandbox, _) = challenge(
        NODE,
        "3c --seed 1 --no-short-run --traced false --shrink-limit 1 -- expires",
        1,
    );
    let faults = schedule(&sandbox)["faults"].take();
    assert_eq!(faults.as_array().unwrap().len(), 1);
    assert_eq!(faults[0]["begin"], 0.0);
    assert!(faults[0]["end"].as_f64().is_none_or(|end| end >= 20.0));
    assert_replays(&sandbox, "expires", "backs-off");
}

#[test]
fn short_partitions_lose_replies_to_messages_that_have_arrived() {
    let (sandbox, _) = challenge(
        NODE,
        "3c --seed 1 --no-shrink --traced false -- trips-over-copies",
        1,
    );
    assert!(schedule(&sandbox)["faults"].as_array().unwrap().len() > 10);
}

#[test]
fn seq_kv_stays_stale_after_the_write_of_a_constant_but_not_for_a_poller() {
    let (sandbox, _) = challenge(
        NODE,
        "4 --seed 1 --no-short-run --traced false -- writes-constant",
        1,
    );
    assert_eq!(schedule(&sandbox)["modes"]["has-stalest-reads"], true);
    assert_replays(&sandbox, "writes-constant", "polls");
}

#[test]
fn the_stored_schedule_of_version_16_has_the_stalest_reads() {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(NODE);
    sandbox.write(
        "kept.json",
        include_str!("../../stored/version-16/schedule.json"),
    );
    for (variant, expected) in [("reads-often", 1), ("writes-again", 0)] {
        let replay = format!("test --schedule kept.json --no-shrink --bin node.py -- {variant}");
        let (code, text) = sandbox.glomer(&replay);
        assert_eq!(code, Some(expected), "{text}");
    }
}

#[test]
fn the_clocks_of_all_nodes_are_the_same() {
    if has_tracer() {
        let (sandbox, result) = challenge(NODE, "2 --seed 1 --no-shrink -- clock-and-count", 1);
        assert_eq!(schedule(&sandbox)["settings"]["traced"], "true");
        assert!(!result["command"].as_str().unwrap().contains("--traced"));
    }
}

#[test]
fn a_failure_that_needs_the_tracer_gets_no_test_that_would_pass() {
    if !has_tracer() {
        return;
    }
    for (variant, has_test) in [("reads-the-clock", false), ("counts", true)] {
        let sandbox = Sandbox::new(GLOMER);
        let (code, text) = sandbox.glomer(&[
            "challenge",
            "2",
            "--seed",
            "1",
            "--bin",
            bin("unsteady"),
            "--",
            variant,
        ]);
        assert_eq!(code, Some(1), "{text}");
        // Two requests at different nodes suffice.
        assert!(!text.contains("Maelstrom has"), "{text}");

        let node = bin("unsteady");
        let (code, text) = sandbox.glomer(&format!(
            "test --schedule store/latest/schedule.json --bin {node} -- {variant}"
        ));
        assert_eq!(code, Some(1), "{text}");
        assert_eq!(text.contains("#[test]"), has_test, "{text}");
    }
}

#[test]
fn a_handler_that_sleeps_runs_without_the_tracer() {
    let (sandbox, result) = challenge(NODE, "3a --seed 1 -- sleeps", 0);
    assert_ne!(schedule(&sandbox)["settings"]["traced"], "true");
    assert_eq!(result["caveat"], Value::Null);
}

#[test]
fn a_postponed_short_run_still_has_the_second_client() {
    challenge(
        NODE,
        "3a --seed 1 --no-short-run --no-shrink -- skips-known-ids",
        1,
    );
}

#[test]
fn a_failure_names_the_second_client_and_shows_its_ids() {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(NODE);
    // The official run of this seed has one client.
    let (code, text) = sandbox.glomer("challenge 3a --bin node.py --seed 1 -- skips-known-ids");
    assert_eq!(code, Some(1), "{text}");
    let stored: Value = serde_json::from_str(&sandbox.read("store/challenges.json")).unwrap();
    let needed = "2 clients for each node (Maelstrom has 1)";
    assert_eq!(stored["3a"]["needed_load"], json!([needed]));
    assert!(text.contains(&format!("Settings: {needed}")), "{text}");
    let requests = text
        .lines()
        .filter(|line| line.contains(" broadcast message="));
    assert!(
        requests.filter(|line| line.contains(" msg_id=")).count() >= 2,
        "{text}"
    );
}

#[test]
fn a_failure_names_a_higher_rate_only_if_it_needs_that() {
    let (_, result) = challenge(NODE, "3a --seed 1 --no-shrink -- small-buffer", 1);
    assert_eq!(
        result["needed_load"],
        json!(["100 requests a second (Maelstrom has 10)"])
    );

    // This bug is rarer at the rate of the page, but an official run has it, too.
    let (_, result) = challenge(NODE, "3a --seed 1 --no-shrink -- skips-close-ones", 1);
    assert_eq!(result["needed_load"], Value::Null);

    let forgetful = NODE.replace("sorted(values)", "sorted(values)[:3]");
    let (_, result) = challenge(&forgetful, "3a --seed 1 --no-shrink -- right", 1);
    assert_eq!(result["needed_load"], Value::Null);
}

/// A node for 3a with a thread. Without the tracer, and so only in real time, it runs a statement before each reply, and
/// counts its runs in a file.
fn in_real_time(statement: &str) -> String {
    format!(
        r#"#!/usr/bin/env python3
import json, sys, threading, time

threading.Thread(target=threading.Event().wait, daemon=True).start()
is_real = 'TracerPid:\t0' in open('/proc/self/status').read()
values, began = [], time.monotonic()
for count, line in enumerate(sys.stdin):
    request = json.loads(line)
    body = request["body"]
    reply = {{"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}}
    if body["type"] == "topology":
        open(__file__ + '.real', 'a').write('x' * is_real)
    elif body["type"] == "broadcast":
        values.append(body["message"])
    elif body["type"] == "read":
        reply["messages"] = values
    if is_real:
        {statement}
    print(json.dumps({{"src": request["dest"], "dest": request["src"], "body": reply}}), flush=True)
"#
    )
}

#[test]
fn an_exception_in_real_time_is_a_caveat_with_its_log() {
    if !has_tracer() {
        return;
    }
    let node = in_real_time(
        "if count == 9: (thread := threading.Thread(target=lambda: {}['racy'])).start(); thread.join()",
    );
    let (sandbox, result) = challenge(&node, "3a --seed 1", 0);
    assert!(
        result["caveat"]
            .as_str()
            .unwrap()
            .starts_with("in real time, "),
        "{result}"
    );
    assert_eq!(sandbox.read("node.py.real"), "x");

    assert_eq!(schedule(&sandbox)["settings"]["clock"], "virtual");
    let warning = result["warnings"][0].as_str().unwrap();
    let logs = warning.split(' ').find(|word| word.ends_with("node-logs."));
    let log = format!("{}/n0.log", logs.unwrap().trim_end_matches('.'));
    assert!(sandbox.read(&log).contains("KeyError: 'racy'"));
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn wrong_nodes_fail_with_any_seed() {
        for (name, variant) in [
            ("2", "clock"),
            ("2", "clock-and-count"),
            ("3c", "expires"),
            ("4", "reads-often"),
            ("4", "writes-constant"),
            ("6c", "stamps-each-key"),
        ] {
            for seed in 1..=3 {
                if name != "2" || has_tracer() {
                    challenge(
                        NODE,
                        &format!("{name} --seed {seed} --no-shrink -- {variant}"),
                        1,
                    );
                }
            }
        }
    }

    #[test]
    #[ignore = "slow"]
    fn unusual_nodes_pass() {
        for (name, variant) in [
            ("3c", "backs-off"),
            ("4", "polls"),
            ("4", "writes-again"),
            ("6c", "right"),
        ] {
            challenge(NODE, &format!("{name} --seed 1 -- {variant}"), 0);
        }
    }

    #[test]
    #[ignore = "slow"]
    fn without_the_tracer_challenge_2_runs_in_real_time() {
        let sandbox = Sandbox::new(GLOMER);
        let inits = sandbox.path("inits");
        let node = bin("solution");
        sandbox.script(&format!(
            "#!/bin/sh\nread -r init\necho \"$init\" >>{inits:?}\n(echo \"$init\"; cat) | {node} unique_ids\n"
        ));
        let (code, text) = sandbox.glomer("challenge 2 --seed 1 --traced false --bin ./node.py");
        assert_eq!(code, Some(0), "{text}");

        // Only in virtual time does `init` offer the clock protocol.
        let inits = sandbox.read("inits");
        let offers = Vec::from_iter(inits.lines().map(|init| init.contains("clock")));
        assert!(offers[0] && offers.contains(&false), "{inits}");
    }

    #[test]
    #[ignore = "slow"]
    fn a_deadlock_in_real_time_fails_the_challenge_at_its_first_run() {
        if has_tracer() {
            let node = in_real_time("if count > 50: threading.Event().wait()");
            let (sandbox, result) = challenge(&node, "3a --seed 1", 1);
            assert_eq!(sandbox.read("node.py.real"), "x");
            assert_eq!(result["needed_load"][0], "real time");
        }
    }

    #[test]
    #[ignore = "slow"]
    fn a_slow_node_passes_in_real_time() {
        if has_tracer() {
            let (sandbox, result) = challenge(&in_real_time("time.sleep(0.1)"), "3a --seed 1", 0);
            assert_eq!(result["caveat"], Value::Null);
            assert_eq!(sandbox.read("node.py.real"), "x");
        }
    }

    #[test]
    #[ignore = "slow"]
    fn a_dropped_request_in_real_time_is_a_caveat() {
        if has_tracer() {
            let (_, result) = challenge(&in_real_time("if count == 9: continue"), "3a --seed 1", 0);
            assert!(
                result["caveat"]
                    .as_str()
                    .unwrap()
                    .starts_with("in real time, "),
                "{result}"
            );
        }
    }

    #[test]
    #[ignore = "slow"]
    fn only_a_value_that_never_arrives_is_lost_and_the_printed_command_repeats_that() {
        if !has_tracer() {
            return;
        }
        // All values come late, and one never does.
        let lossy = "if 'messages' in reply: reply['messages'] = [v for v in values if v != 30 and time.monotonic() > began + 2]";
        let (sandbox, result) = challenge(&in_real_time(lossy), "3a --seed 1", 1);
        assert_eq!(result["why"][0], "Why: value 30 is lost.");
        assert!(
            !result["why"].to_string().contains("other value"),
            "{result}"
        );

        let operations = schedule(&sandbox)["operations"].take();
        let command = result["command"].as_str().unwrap();
        assert_eq!(exit_code(&sandbox, command), Some(1));
        assert_eq!(
            schedule(&sandbox)["operations"].as_array().unwrap().len(),
            operations.as_array().unwrap().len()
        );
        sandbox.script(&in_real_time(&lossy.replace("v != 30", "True")));
        assert_eq!(exit_code(&sandbox, command), Some(0));
    }
}
