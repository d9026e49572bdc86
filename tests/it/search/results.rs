//! What a search groups, explains and keeps, even when the user interrupts it.

use std::fs;

use glomer_test_support::Sandbox;
use serde_json::{Value, json};

use crate::GLOMER;

const TEST: &str = "test -w broadcast --clock virtual --node-count 1 --time-limit 3 --rate 20 --seed 1 --probes false --bin node.py";

/// Writes a node that loses each value. In its run with this number, it interrupts the command.
fn losing_node(sandbox: &Sandbox, interrupts_in: u32) {
    let starts = sandbox.path("starts");
    fs::write(&starts, "").unwrap();
    let trap = format!(
        "import os, sys\nstarts = os.open({starts:?}, os.O_WRONLY | os.O_APPEND)\nos.write(starts, b'x')\n\
         if os.lseek(starts, 0, os.SEEK_CUR) == {interrupts_in}: os.kill(os.getppid(), 2)"
    );
    sandbox.node(&[
        ("held.add(body[\"message\"])", "pass"),
        ("import sys", &trap),
    ]);
}

#[test]
fn panics_at_two_locations_are_two_kinds_and_each_is_explained_by_its_first_seed() {
    let sandbox = Sandbox::new(GLOMER);
    let panic = |file: &str| format!("sys.exit(\"thread 'main' panicked at src/{file}.rs:1:5:\")");
    sandbox.node(&[
        ("held.add(body[\"message\"])", &panic("add")),
        ("answer = {\"messages\": sorted(held)}", &panic("read")),
    ]);
    let [one, four] = [1, 4].map(|jobs| {
        let (_, text) = sandbox.glomer(&format!("{TEST} --no-shrink --runs 8 --jobs {jobs}"));
        let table: &str = text.split_once("kind of failure").expect(&text).1;
        assert!(
            table.contains("src/add.rs:1:5") && table.contains("src/read.rs:1:5"),
            "{text}"
        );
        assert_eq!(text.matches("Why:").count(), 2, "{text}");
        assert_eq!(text.matches("To repeat this run:").count(), 2, "{text}");
        let lines = text
            .lines()
            .filter(|line| line.starts_with("seed ") || line.starts_with("Why:"));
        Vec::from_iter(lines.map(|line| line[..6].to_owned()))
    });
    assert_eq!(one, four);
}

#[test]
fn a_search_repeats_only_the_failures_that_it_stores() {
    let sandbox = Sandbox::new(GLOMER);
    let starts = |runs: u32| {
        losing_node(&sandbox, 0);
        let (_, text) = sandbox.glomer(&format!("{TEST} --no-shrink --runs {runs}"));
        assert!(text.contains(&format!("{runs} invalid")), "{text}");
        fs::read(sandbox.path("starts")).unwrap().len()
    };
    assert_eq!(starts(14), starts(10) + 4);
}

#[test]
fn a_workload_in_joined_short_options_counts_as_given() {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.node(&[]);
    let (code, text) = sandbox.glomer(&TEST.replace("-w", "-qw"));
    assert!(
        code == Some(0) && !text.contains("default workload"),
        "{text}"
    );
}

#[test]
fn an_interrupt_during_shrinking_keeps_the_failure() {
    for seeds in ["--until-failure", "--runs 9"] {
        let sandbox = Sandbox::new(GLOMER);
        losing_node(&sandbox, 6);
        let (code, text) = sandbox.glomer(&format!("{TEST} {seeds} --jobs 1"));
        assert_eq!(code, Some(1), "{text}");
        assert!(
            text.contains("was interrupted") && !text.contains("its limit"),
            "{text}"
        );
        assert!(text.ends_with("Analysis invalid!\n"), "{text}");
    }
}

#[test]
fn shrinking_again_keeps_a_smaller_run_that_still_fails() {
    let sandbox = Sandbox::new(GLOMER);
    losing_node(&sandbox, 0);
    sandbox.glomer(TEST);
    let smallest: String = sandbox.kept("smallest/schedule.json");
    losing_node(&sandbox, 7);
    let (code, text) = sandbox.glomer("shrink");
    assert!(
        code == Some(1) && text.contains("The stored smallest run stays"),
        "{text}"
    );
    assert_eq!(sandbox.kept("smallest/schedule.json"), smallest);
}

#[test]
fn a_replay_needs_only_its_program() {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.node(&[]);
    let options = "--node-count 2 --latency 30.5 --latency-dist uniform --p-loss 0.3 --topology line \
        --recovery-time 2 --nemesis duplicate --p-duplicate 0.9 --turn-latency 7";
    sandbox.glomer(&format!("{TEST} {options}"));
    let kept = || {
        (
            sandbox.kept("history.edn"),
            sandbox.results()["net"].clone(),
        )
    };
    let first = kept();
    // The replay records the settings again.
    for _ in 0..2 {
        let (_, text) = sandbox.glomer("test --bin node.py --schedule store/latest/schedule.json");
        assert!(text.contains("recorded options: --latency 30.5"), "{text}");
        assert_eq!(kept(), first);
    }
    let replay = "test --bin node.py --schedule store/latest/schedule.json";
    // A refused change leaves `latest` as it is, and a fault that never begins does not turn the loss off.
    assert_eq!(
        sandbox
            .glomer(&format!("{replay} --what-if drop:n0:n9:1"))
            .0,
        Some(255)
    );
    sandbox.glomer(&format!("{replay} --nemesis loss"));
    assert_eq!(kept(), first);
}

#[test]
fn shrinking_again_deletes_no_file() {
    let sandbox = Sandbox::new(GLOMER);
    losing_node(&sandbox, 0);
    sandbox.glomer(TEST);
    sandbox.write("store/latest/smallest/notes", "mine");
    sandbox.glomer("shrink");
    assert_eq!(sandbox.kept("smallest-1/notes"), "mine");
    // `glomer shrink DIR/smallest` stores its result there.
    let dir = sandbox.path("store/latest");
    fs::rename(dir.join("smallest-1"), dir.join("smallest/smallest")).unwrap();
    let (_, text) = sandbox.glomer("shrink");
    assert!(text.contains("smallest/smallest/index.html"), "{text}");
    sandbox.node(&[]);
    let (_, text) = sandbox.glomer("shrink");
    assert!(text.contains("does not fail with this program"), "{text}");
}

#[test]
fn a_replay_names_each_input_that_it_ignores() {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.node(&[]);
    sandbox.glomer(&format!(
        "{TEST} --node-count 2 --nemesis pause --nemesis-interval 0.5 -- own"
    ));
    let mut schedule: Value = serde_json::from_str(&sandbox.kept("schedule.json")).unwrap();
    schedule["faults"] = json!([{"fault": "pause", "value": "nil", "begin": 9, "end": 1, "effects": [{"pause": "n0"}]}]);
    schedule["operations"][1]["at"] = json!(9);
    schedule["settings"]["latncy"] = json!("5");
    sandbox.write("edited.json", schedule.to_string());
    let (code, text) = sandbox.glomer("test --bin node.py --schedule edited.json");
    assert!(
        code == Some(255) && text.contains(r#""latncy": "5": unknown setting"#),
        "{text}"
    );

    // An older file has a command line.
    schedule.as_object_mut().unwrap().remove("settings");
    schedule["version"] = json!(12);
    schedule["arguments"] = json!([
        "test",
        "--latncy=5",
        "--clock",
        "virtual",
        "--bin",
        "node.py",
        "--",
        "<arguments>"
    ]);
    sandbox.write("edited.json", schedule.to_string());
    let (_, text) = sandbox.glomer("test --bin node.py --schedule edited.json --what-if deliver:n0:n1:1 --what-if drop:n0:n1:1",
    );
    for expected in [
        "faults[0] of the schedule has no effect",
        "operations[1] of the schedule has no effect",
        "\"--latncy\" in \"arguments\"",
        "Changed run: gossip from n0 to n1 lost.",
        "add: -- '<arguments>'",
        "the end of faults[0]",
    ] {
        assert!(text.contains(expected), "{expected}\n{text}");
    }
    assert_eq!(text.matches("in \"arguments\"").count(), 1, "{text}");
}

#[test]
fn a_value_that_is_lost_after_the_main_phase_violates_safety() {
    let sandbox = Sandbox::new(GLOMER);
    let add = "held.add(body[\"message\"])";
    sandbox.node(&[(add, &format!("now > 5e9 and held.clear(); {add}"))]);
    let (code, text) = sandbox.glomer(&format!("{TEST} --probes true --no-shrink"));
    assert!(code == Some(1) && text.contains(" is lost"), "{text}");
    for line in ["check store/latest --report page", "explain page"] {
        let (code, text) = sandbox.glomer(line);
        assert!(
            code == Some(1) && text.contains(" is lost"),
            "{line}: {text}"
        );
    }
    for option in ["--availability 0.1", "--consistency-models serializable"] {
        let (code, text) = sandbox.glomer(&format!("check store/latest {option}"));
        assert!(code == Some(255) && text.contains("no effect"), "{text}");
    }
    let (_, text) = sandbox.glomer("shrink store/latest --limit 1");
    assert!(text.contains("To repeat this run"), "{text}");
    let (_, text) = sandbox.glomer("check store/latest/history.edn");
    assert!(
        text.contains("with its nodes and probes, was invalid"),
        "{text}"
    );
}

#[test]
fn an_option_of_check_changes_only_its_own_part_of_the_verdict() {
    let add = "held.add(body[\"message\"])";
    for (change, codes) in [
        ("now > 1e9 and sys.exit(3)", [255, 255]),
        ("if body['message'] == 9: body['msg_id'] = 0", [0, 1]),
    ] {
        let sandbox = Sandbox::new(GLOMER);
        sandbox.node(&[(add, &format!("{add}; exec({change:?})"))]);
        sandbox.glomer(&format!("{TEST} --no-shrink"));
        for (share, code) in ["0.1", "total"].into_iter().zip(codes) {
            let (found, text) =
                sandbox.glomer(&format!("check store/latest --availability {share}"));
            assert_eq!(found, Some(code), "{text}");
        }
    }
}

#[test]
fn an_endless_search_ends_when_its_output_is_closed() {
    let sandbox = Sandbox::new(GLOMER);
    let node = sandbox.node(&[]);
    let (_, closed) = std::io::pipe().unwrap();
    let options = "--until-failure --time-limit 1 --rate 20 --seed 1";
    let output = sandbox
        .test_command(&node, options)
        .stdout(closed)
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
}

/// Writes a register whose nodes forward to n0. A `cas` succeeds unless this expression is true.
fn register(sandbox: &Sandbox, refuses: &str) {
    let source = format!(
        r#"#!/usr/bin/env python3
import json, sys
values, waiting = {{}}, []
for line in sys.stdin:
    message = json.loads(line)
    body, me = message["body"], message["dest"]
    answer, key = {{"type": body["type"] + "_ok"}}, body.get("key")
    if "in_reply_to" in body:
        answer, message = body, waiting[body["in_reply_to"]]
    elif body["type"] == "init":
        pass
    elif me != "n0":
        print(json.dumps({{"src": me, "dest": "n0", "body": dict(body, msg_id=len(waiting))}}), flush=True)
        waiting.append(message)
        continue
    elif body["type"] == "write":
        values[key] = body["value"]
    elif key not in values:
        answer = {{"type": "error", "code": 20}}
    elif body["type"] == "read":
        answer["value"] = values[key]
    elif {refuses}:
        answer = {{"type": "error", "code": 22}}
    else:
        values[key] = body["to"]
    answer["in_reply_to"] = message["body"]["msg_id"]
    print(json.dumps({{"src": me, "dest": message["src"], "body": answer}}), flush=True)
"#
    );
    fs::write(sandbox.node(&[]), source).unwrap();
}

#[test]
fn a_smallest_run_has_nothing_to_shrink_once_its_bug_is_fixed() {
    let sandbox = Sandbox::new(GLOMER);
    register(&sandbox, "False");
    let test = "test -w lin-kv --clock virtual --node-count 1 --concurrency 2 --time-limit 3 --rate 20 --seed 1 --bin node.py";
    let (code, text) = sandbox.glomer(test);
    assert_eq!(code, Some(1), "{text}");

    // Now the only `cas` of the smallest run fails, as it must.
    register(&sandbox, "values[key] != body['from']");
    let (_, text) = sandbox.glomer("shrink store/latest/smallest");
    assert!(text.contains("does not fail with this program"), "{text}");
}

#[test]
fn a_trail_doubts_the_copy_of_an_earlier_request_that_is_still_open() {
    let sandbox = Sandbox::new(GLOMER);
    register(&sandbox, "False");
    let schedule = json!({
        "workload": "lin-kv", "seed": 1, "nodes": ["n0", "n1", "n2"], "concurrency": 6, "time-limit": 2, "faults": [],
        "operations": [
            {"thread": 0, "at": 0.1, "f": "write", "value": "[0 2]"},
            {"thread": 1, "at": 1.0, "f": "cas", "value": "[0 [2 1]]"},
            {"thread": 2, "at": 1.05, "f": "cas", "value": "[0 [2 1]]"},
        ],
    });
    sandbox.write("race.json", schedule.to_string());
    let test = "test --schedule race.json --clock virtual --latency 100 --no-shrink --bin node.py";
    let (_, text) = sandbox.glomer(test);
    assert!(text.contains("n0 received an equal value  "), "{text}");
}

#[test]
fn a_listing_counts_the_operations_that_a_smallest_run_counts() {
    let sandbox = Sandbox::new(GLOMER);
    losing_node(&sandbox, 0);
    let test = TEST.replace("--probes false", "--no-shrink");
    sandbox.glomer(&test.replace("--node-count 1", "--node-count 3"));
    let schedule: Value = serde_json::from_str(&sandbox.kept("schedule.json")).unwrap();
    let all = schedule["operations"].as_array().unwrap().len();
    // The listing has the lost write, and one of three final reads.
    let (_, text) = sandbox.glomer("explain");
    let others = format!("and {} other operations", all - 1);
    assert!(text.contains(&others), "{others}: {text}");
}

#[test]
fn shrink_says_that_its_argument_is_no_folder() {
    let sandbox = Sandbox::new(GLOMER);
    let (code, text) = sandbox.glomer("shrink nowhere");
    assert_eq!(code, Some(255), "{text}");
    assert!(text.contains("nowhere: No such file"), "{text}");

    sandbox.node(&[]);
    sandbox.glomer(TEST);
    let (_, text) = sandbox.glomer("shrink store/latest/schedule.json");
    assert!(text.contains("For its run, use `glomer shrink "), "{text}");
}
