//! The runs of a challenge beside the official ones, and its options. The nodes are variants of
//! `tests/nodes/challenger.py`.

use std::process::Command;

use glomer_test_support::Sandbox;
use serde_json::{Value, json};

use crate::GLOMER;
use crate::output::without_numbers;

const NODE: &str = include_str!("../../nodes/challenger.py");
/// The tracer would add a start of the node, and make these tests slower.
const CHALLENGE: &str = "challenge --bin node.py --no-shrink --traced false";

fn challenge(args: &str, expected_code: i32) -> (Sandbox, String) {
    challenge_with(NODE, args, expected_code)
}

fn challenge_with(node: &str, args: &str, expected_code: i32) -> (Sandbox, String) {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(node);
    let (code, text) = sandbox.glomer(&format!("{CHALLENGE} {args}"));
    assert_eq!(code, Some(expected_code), "{text}");
    (sandbox, text)
}

fn setting(sandbox: &Sandbox, name: &str) -> Value {
    let run: Value = serde_json::from_str(&sandbox.kept("run.json")).unwrap();
    run["case"]["settings"][name].clone()
}

fn schedule(sandbox: &Sandbox) -> Value {
    serde_json::from_str(&sandbox.kept("schedule.json")).unwrap()
}

/// Returns for each start of a node whether it was asked for its states.
fn starts(sandbox: &Sandbox) -> Vec<bool> {
    let starts = sandbox.read("starts");
    starts.lines().map(|line| line == "True").collect()
}

fn stored_counters(sandbox: &Sandbox) -> usize {
    let runs = std::fs::read_dir(sandbox.path("store/g-counter")).unwrap();
    runs.filter(|run| run.as_ref().unwrap().file_type().unwrap().is_dir())
        .count()
}

fn printed<'a>(text: &'a str, subcommand: &str) -> Vec<&'a str> {
    let start = format!("workbench {subcommand} ");
    text.lines().filter(|line| line.contains(&start)).collect()
}

fn exit_code(sandbox: &Sandbox, command: &str) -> Option<i32> {
    let mut shell = Command::new("sh");
    shell.args(["-c", command]).current_dir(sandbox.dir());
    shell.output().unwrap().status.code()
}

#[test]
fn a_short_run_that_fails_ends_the_challenge() {
    let (sandbox, text) = challenge("3a --seed 1 --log-stderr -- forgets", 1);
    assert_eq!(setting(&sandbox, "rate"), "100");
    assert_eq!(text.matches("starting").count(), 1, "{text}");

    let replica = include_str!("../../nodes/contract.py");
    let (sandbox, _) = challenge_with(replica, "6b --seed 1 -- keeps-to-itself", 1);
    assert_eq!(schedule(&sandbox)["time-limit"], 1.0);
    assert_eq!(setting(&sandbox, "rate"), "1000");
}

#[test]
fn the_command_of_a_later_run_repeats_that_run() {
    // Only the second official run has this value. With the file `fails`, each run loses all values.
    let bug = "else [] if os.path.exists(os.path.dirname(__file__) + '/fails') else list(set(values) - {116})}";
    let node = NODE.replace("else values}", bug);
    let (sandbox, text) = challenge_with(&node, "3a --seed 5 --runs 9", 1);
    let reported = ["seed", "time-limit"].map(|key| schedule(&sandbox)[key].clone());
    assert_eq!(reported, [json!(6), json!(20.0)], "{text}");

    sandbox.write("fails", "");
    let (_, explained) = sandbox.glomer("explain store/latest");
    let page = sandbox.kept("explained/index.html");
    assert!(page.contains("--no-short-run"), "{explained}");
    assert_eq!(exit_code(&sandbox, printed(&text, "challenge")[0]), Some(1));
    let repeated = ["seed", "time-limit"].map(|key| schedule(&sandbox)[key].clone());
    assert_eq!(repeated, reported);
}

#[test]
fn json_has_the_official_figures_after_a_short_run() {
    let (sandbox, text) = challenge("3d --seed 1 --json", 1);
    assert_eq!(schedule(&sandbox)["time-limit"], 1.0);
    let outcome = &serde_json::from_str::<Value>(&text).unwrap()[0];
    assert_eq!(outcome["verdict"], "invalid");
    // The nodes send each other nothing.
    assert_eq!(outcome["targets"][0]["figure"], 0.0, "{outcome}");
    assert_eq!(outcome["targets"][0]["met"], true);
}

/// Returns the node, which presses Ctrl-C once at its first request for which this expression is true.
fn interrupting(condition: &str) -> String {
    let interrupt = format!(
        "    requests += 1
    marker = os.path.dirname(__file__) + '/interrupted'
    if {condition} and not os.path.exists(marker):
        os.mkdir(marker)
        os.kill(os.getppid(), 2)
"
    );
    NODE.replace("    requests += 1\n", &interrupt)
}

#[test]
fn a_challenge_whose_last_run_is_interrupted_is_not_done() {
    // Only the run with many clients has so many requests so soon.
    let node = interrupting("me == 'n0' and requests > 100 and now < SECOND");
    let (sandbox, text) = challenge_with(&node, "4 --seed 1 --json -- counter", 255);
    let outcome = &serde_json::from_str::<Value>(&text).unwrap()[0];
    assert_eq!(outcome["done"], false);
    assert_eq!(schedule(&sandbox)["time-limit"], 20.0);
    assert!(!sandbox.path("store/challenges.json").exists());
}

#[test]
fn the_short_run_of_a_slow_node_leaves_no_trace() {
    for variant in ["refuses-at-first", "batches"] {
        let (sandbox, text) = challenge(&format!("3a --seed 1 --log-stderr -- {variant}"), 0);
        assert_eq!(sandbox.stored_runs(), 1);
        assert_eq!(text.matches("starting").count(), 1, "{text}");
    }
}

#[test]
fn a_node_gets_as_much_time_as_in_an_official_run() {
    challenge("3a --seed 1 -- pauses", 0);
}

#[test]
fn only_runs_that_may_be_stored_record_states() {
    let (sandbox, _) = challenge("1 --runs 4 --jobs 1", 0);
    assert_eq!(starts(&sandbox), [false, true, false, false, false]);

    // Only the second run has this value.
    let node = NODE.replace("else values}", "else list(set(values) - {116})}");
    let (sandbox, _) = challenge_with(&node, "3a --seed 5 --runs 9 --jobs 1", 1);
    assert_eq!(starts(&sandbox)[2..4], [false, true]);
    assert!(sandbox.kept("node-logs/n0.states.js").len() > 100);

    // The explanation of a stuck node needs its last state.
    let node = NODE.replace(
        r#"kind == "broadcast" and has("pauses") and len(values) > 9 and now < 60 * SECOND"#,
        "116 in values",
    );
    let (sandbox, text) = challenge_with(&node, "3a --seed 5 --runs 9 --jobs 1", 1);
    assert_eq!(schedule(&sandbox)["seed"], 6);
    assert!(sandbox.kept("run.json").contains(" values\""), "{text}");
}

#[test]
fn only_runs_that_will_count_are_started() {
    // With these messages, only the first two runs fit the limit of work.
    let (sandbox, text) = challenge("1 --jobs 16 --no-short-run -- chatty", 0);
    assert!(text.contains("All 2 runs passed"), "{text}");
    // The short run follows them.
    assert_eq!(starts(&sandbox).len(), 3);
}

#[test]
fn a_warning_of_several_runs_appears_once_and_a_late_reply_is_a_caveat() {
    let (_, text) = challenge("4 --seed 1 --runs 2 --no-short-run -- counter late", 0);
    let warnings = Vec::from_iter(
        text.lines()
            .filter(|line| line.contains("Maelstrom") || line.contains("is done")),
    );
    insta::assert_snapshot!(without_numbers(warnings.join("\n")));
}

#[test]
fn a_race_between_clients_fails_the_challenge_and_the_command_keeps_the_options() {
    let options = ["--no-shrink", "--jobs 3", "--store other"];
    let (sandbox, text) = challenge(&format!("4 --seed 1 {} -- counter", options.join(" ")), 1);
    assert!(text.contains("a run with many clients failed"), "{text}");
    let command = printed(&text, "test")[0];
    assert_eq!(exit_code(&sandbox, command), Some(1));
    assert!(
        options.iter().all(|option| command.contains(option)),
        "{text}"
    );
}

#[test]
fn a_bug_that_needs_many_lost_races_fails_the_challenge() {
    let (sandbox, text) = challenge("4 --seed 1 --json -- in-store gives-up", 1);
    let outcome = &serde_json::from_str::<Value>(&text).unwrap()[0];
    assert_eq!(
        [&outcome["done"], &outcome["verdict"]],
        [&json!(false), &json!("invalid")]
    );
    assert_eq!(
        exit_code(&sandbox, outcome["command"].as_str().unwrap()),
        Some(1)
    );
}

#[test]
fn cheap_nodes_get_all_runs_and_no_advice_that_a_challenge_refuses() {
    let (_, text) = challenge("3a --no-short-run", 0);
    assert!(text.contains("All 20 runs passed"), "{text}");
    let (_, text) = challenge("4 --no-short-run --runs 2 -- in-store", 0);
    assert!(!text.contains("--partition-services"), "{text}");
}

#[test]
fn the_stored_run_is_the_failed_one_or_else_the_first_official_one() {
    let (sandbox, _) = challenge("4 --seed 1 --runs 3 -- in-store", 0);
    assert_eq!(stored_counters(&sandbox), 1);
    assert_eq!(
        [&schedule(&sandbox)["seed"], &setting(&sandbox, "clock")],
        [&json!(1), &json!("virtual")]
    );

    let (sandbox, _) = challenge("4 --seed 1 -- counter", 1);
    assert_eq!(stored_counters(&sandbox), 1);
    assert_eq!(schedule(&sandbox)["concurrency"], 12);
}

#[test]
fn without_a_tracer_a_challenge_runs_in_real_time_unless_the_user_chose_the_clock() {
    let run = |options: &'static str| {
        let sandbox = Sandbox::new(GLOMER);
        sandbox.script(&BOUNDED.replace("< 200", "< 1"));
        // The filter applies to one thread and to the processes that it starts.
        let run = std::thread::spawn(move || {
            glomer_test_support::deny_tracer();
            (
                sandbox.glomer(&format!("{CHALLENGE} 3a {options}")),
                sandbox,
            )
        });
        run.join().unwrap()
    };
    let ((_, text), sandbox) = run("");
    assert_eq!(setting(&sandbox, "clock"), "real", "{text}");
    assert!(
        text.contains("in real time") && printed(&text, "challenge")[0].contains("--clock real"),
        "{text}"
    );

    let ((code, text), sandbox) = run("--clock virtual");
    assert!(
        code == Some(255) && !sandbox.path("store/latest").exists(),
        "{text}"
    );
}

#[test]
fn a_bug_that_needs_one_late_message_is_a_caveat() {
    let (sandbox, text) = challenge("4 --seed 1 -- counter in-order", 0);
    let caveat = "is done, but with many clients and late messages, ";
    assert!(text.contains(caveat), "{text}");
    let command = printed(&text, "test")[0];
    assert_eq!(exit_code(&sandbox, command), Some(1));
    let mut replayed = schedule(&sandbox);
    replayed["faults"] = json!([]);
    sandbox.write("healed.json", replayed.to_string());
    let (code, text) =
        sandbox.glomer("test --schedule healed.json --bin node.py -- counter in-order");
    assert_eq!(code, Some(0), "{text}");
}

#[test]
fn a_fixed_option_leads_to_the_equivalent_test() {
    let (sandbox, text) = challenge("3a --seed 1 --rate 2 -- forgets", 255);
    assert_eq!(exit_code(&sandbox, printed(&text, "test")[0]), Some(1));
    let settings = ["rate", "recovery-time"].map(|name| setting(&sandbox, name));
    assert_eq!(settings, ["2", "10"]);
    assert!(
        challenge("3a --rate abc", 255)
            .1
            .contains("invalid value 'abc'")
    );
}

#[test]
fn a_challenge_keeps_a_result_that_arrives_while_it_runs() {
    let (other, _) = challenge("3a --seed 1", 0);
    let store = Sandbox::new(GLOMER);
    let [from, to] =
        [other.dir().join("store"), store.dir().to_owned()].map(|dir| dir.join("challenges.json"));
    let copy = format!("import sys\nopen({to:?}, 'w').write(open({from:?}).read())");
    let args = format!("1 --seed 1 --store {}", store.dir().display());
    challenge_with(&NODE.replace("import sys", &copy), &args, 0);

    let (_, list) = store.glomer("challenge --store .");
    assert_eq!(list.matches(" done").count(), 2, "{list}");
}

/// A correct node for 3a that starts a thread, and has room for the values of an official run.
const BOUNDED: &str = r#"#!/usr/bin/env python3
import json, sys, threading

threading.Thread(target=threading.Event().wait, daemon=True).start()
values = []
for line in sys.stdin:
    request = json.loads(line)
    body = request["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if body["type"] == "broadcast":
        values.append(body["message"])
        assert len(values) < 200, "no more room"
    elif body["type"] == "read":
        reply["messages"] = values
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": reply}), flush=True)
"#;

#[test]
fn the_run_in_real_time_has_no_more_operations_than_an_official_one() {
    if glomer_test_support::has_tracer() {
        challenge_with(BOUNDED, "3a --seed 1", 0);
    }
}

/// Returns `BOUNDED`, whose reads without the tracer return this expression.
fn reading_in_real_time(values: &str) -> String {
    let is_traced = r"'TracerPid:\t0' not in open('/proc/self/status').read()";
    let node = BOUNDED.replace("json, sys,", "json, sys, time,");
    let node = node.replace("values = []", "values, began = [], time.monotonic()");
    node.replace(
        "= values\n",
        &format!("= values if {is_traced} else {values}\n"),
    )
}

#[test]
fn the_run_in_real_time_does_not_wait_for_a_node_that_catches_up_slowly() {
    // The node shows one more value every second, and would end if the run waited for all.
    let slow = reading_in_real_time(
        "values[:int(time.monotonic() - began)] if time.monotonic() - began < 60 else sys.exit(1)",
    );
    if glomer_test_support::has_tracer() {
        challenge_with(&slow, "3a --seed 1", 0);
    }
}

fn assert_finds_the_stale_read(seed: u64) {
    let stale = NODE.replace("lin-kv", "seq-kv");
    let options = format!("4 --seed {seed} --no-short-run -- in-store");
    let (sandbox, text) = challenge_with(&stale, &options, 1);
    let command = [printed(&text, "test"), printed(&text, "challenge")].concat()[0];
    assert_eq!(exit_code(&sandbox, command), Some(1), "{text}");
}

#[test]
fn a_stale_read_fails_challenge_4() {
    assert_finds_the_stale_read(0);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_stale_read_fails_challenge_4_with_any_seed() {
        (1..6).for_each(assert_finds_the_stale_read);
    }

    #[test]
    #[ignore = "slow"]
    fn a_value_that_only_the_run_in_real_time_loses_fails_the_challenge() {
        if glomer_test_support::has_tracer() {
            let (sandbox, _) =
                challenge_with(&reading_in_real_time("values[1:]"), "3a --seed 1", 1);
            assert_eq!(setting(&sandbox, "clock"), "real");
        }
    }
}
