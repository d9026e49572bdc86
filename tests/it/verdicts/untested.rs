//! Runs that would pass a bug, because they test less than they say.

use glomer_test_support::{Sandbox, has_tracer, in_one_line};
use serde_json::{Value, json};

use super::{NODE, assert_ends};
use crate::{GLOMER, bin};

/// Keeps a counter in a file of the working directory, and never syncs it.
const IN_A_FILE: &str = r#"import os
        total = sum(map(int, open("sum"))) if os.path.exists("sum") else 0
        if kind == "add":
            with open("sum", "a") as log: log.write(f"{body['delta']}\n")"#;

fn plain_node(mistake: &str) -> Sandbox {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(&format!(
        "#!/usr/bin/env python3{}",
        NODE.replace("MISTAKE", mistake)
    ));
    sandbox
}

#[test]
fn nodes_share_no_file() {
    let counter = |nodes: u32| format!("-w g-counter --node-count {nodes} --time-limit 3");
    assert_ends(IN_A_FILE, &counter(1), 0, "Everything looks good!");
    assert_ends(IN_A_FILE, &counter(2), 1, "Analysis invalid!");
}

#[test]
fn a_node_starts_in_its_disk_folder_in_real_time() {
    let sandbox =
        plain_node(r#"import os; assert os.path.samefile(".", os.environ["GLOMER_DISK"])"#);
    let test = "test -w echo --bin node.py --node-count 2 --time-limit 1 --rate 50";
    sandbox.expect(test, 0, "Everything looks good!");
}

#[test]
fn a_power_loss_that_has_nothing_to_lose_is_a_caveat_in_one_run_and_unknown_in_a_search() {
    if !has_tracer() {
        return;
    }
    let test = "test -w echo --bin node.py --clock virtual --seed 1 --node-count 1 --time-limit 3 --rate 20 --client-timeout 0.1 \
                --nemesis power-loss --nemesis-interval 1";
    let idle = "the fault `power-loss` had nothing to lose";
    let without_files = plain_node("pass");
    without_files.expect(&format!("{test} --runs 2"), 2, idle);
    without_files.expect(test, 0, &format!("Valid, but {idle}"));
    without_files.expect("explain store/latest", 0, &format!("Valid, but {idle}"));

    let with_file = plain_node(r#"open("file", "w").close()"#);
    with_file.expect(&format!("{test} --runs 2"), 0, "Everything looks good!");
}

#[test]
fn only_a_definite_error_is_the_refusal_of_a_follower() {
    let follower = |error: &str| {
        format!(
            r#"total += 1; reply.update({{"id": total}} if me == "n0" else {{"type": "error", {error}}})"#
        )
    };
    let ids = "-w unique-ids --node-count 2 --time-limit 2";
    for definite in [r#""code": 11"#, r#""code": 1000, "definite": True"#] {
        assert_ends(&follower(definite), ids, 0, "Valid, but n1 is stuck");
    }
    for code in [0, 13, 1000] {
        assert_ends(&follower(&format!(r#""code": {code}"#)), ids, 1, "Why: n1 ");
    }
    for last in 0..3 {
        let mostly_13 = follower(&format!(r#""code": 11 if total % 3 == {last} else 13"#));
        assert_ends(&mostly_13, ids, 1, "Why: n1 ");
    }
    let echo = "-w echo --node-count 2 --time-limit 2 --rate 0";
    assert_ends(
        r#"if me == "n1": reply.update(type="error", code=11)"#,
        echo,
        1,
        "Why: n1 is stuck",
    );

    // A read has failed after any error, so its completion looks definite.
    let reads = r#"if me == "n1" and kind == "read": reply.update(type="error", code=13)"#;
    assert_ends(
        reads,
        "-w g-counter --node-count 2 --time-limit 2 --rate 0",
        1,
        "Why: n",
    );
}

/// Replays one broadcast between two flooding nodes, with a fault that has these effects.
fn replay(effects: Value, more: Value, options: &str) -> (Option<i32>, String) {
    let mut schedule = json!({
        "version": 14, "workload": "broadcast", "seed": 3, "nodes": ["n0", "n1"], "concurrency": 2,
        "time-limit": 3, "settings": {"clock": "virtual"},
        "operations": [{"thread": 0, "at": 1, "f": "broadcast", "value": "2"}],
        "faults": [{"fault": "loss", "value": "nil", "begin": 0.5, "end": 2.5, "effects": effects}],
    });
    schedule
        .as_object_mut()
        .unwrap()
        .extend(more.as_object().unwrap().clone());
    let sandbox = Sandbox::new(GLOMER);
    sandbox.write("edited.json", schedule.to_string());
    let test = format!(
        "test --bin {} --schedule edited.json --no-shrink {options}",
        bin("flood")
    );
    let (code, text) = sandbox.glomer(&test);
    if code == Some(0) && options.is_empty() {
        sandbox.expect("explain store/latest", 0, "Valid, but");
    }
    (code, in_one_line(&text))
}

#[test]
fn a_schedule_that_does_nothing_is_a_caveat_in_one_replay_and_unknown_in_all_variants() {
    let drop = |kind: &str| json!({"drop-next": ["n0", "n1", kind]});
    assert_eq!(replay(json!([drop("broadcast")]), json!({}), "").0, Some(1));

    let copies = json!({"duplicate": 1.0});
    for (effects, more, absence) in [
        (
            json!([drop("broadcats")]),
            json!({}),
            "a fault of the schedule met no `broadcats` from n0 to n1",
        ),
        (
            json!([copies, drop("typo")]),
            json!({}),
            "a fault of the schedule met no `typo` from n0 to n1",
        ),
        (
            json!([{"loss": 0.0}]),
            json!({}),
            "no fault of the schedule had an effect",
        ),
        (
            json!([copies]),
            json!({"choices": {"resned": "false"}}),
            "no node offered the option `resned` of the schedule",
        ),
        (
            json!([copies]),
            json!({"message-changes": ["drop:n0:n1:99"]}),
            "a change of a message had no effect",
        ),
    ] {
        let (code, text) = replay(effects.clone(), more.clone(), "");
        assert_eq!(code, Some(0), "{text}");
        assert!(
            text.contains(&format!("Valid, but {absence} [idle-schedule].")),
            "{text}"
        );
        let (code, text) = replay(effects, more, "--runs 3");
        assert_eq!(code, Some(2), "{text}");
        assert!(text.contains(&format!("n all 3 runs, {absence}")), "{text}");
    }

    let (code, text) = replay(json!([copies]), json!({}), "--runs 3");
    assert!(
        code == Some(0) && text.contains("Everything looks good!"),
        "{text}"
    );
}

#[test]
fn a_smallest_run_passes_if_its_nodes_now_send_at_another_time() {
    let early = json!([{"fault": "loss", "value": "nil", "begin": 0.1, "end": 0.101, "effects": [{"loss": 1.0}]}]);
    for (is_shrunk, expected) in [(false, 2), (true, 0)] {
        let (code, text) = replay(
            json!([]),
            json!({"faults": early, "shrunk": is_shrunk}),
            "--runs 3",
        );
        assert_eq!(code, Some(expected), "{text}");
    }
}

#[test]
fn a_panic_counts_after_output_without_a_line_break() {
    // The last log loses its middle.
    for (before, after) in [(3, 0), (4_093, 0), (20_000, 0), (40 << 20, 40 << 20)] {
        let mistake = format!(
            r#"import sys; total += 1; total == 3 and print("." * {before} + "glomer error: `echo` panicked at a.py:1: boom\n" + "." * {after}, file=sys.stderr)"#
        );
        assert_ends(&mistake, "-w echo --node-count 1 --time-limit 2", 1, "boom");
        let quote = mistake.replace("panicked at", "is only quoted in");
        assert_ends(&quote, "-w echo --node-count 1 --time-limit 2", 0, "");
    }
}

#[test]
fn a_fault_without_effects_and_a_replay_without_its_check_are_refused() {
    let (code, text) = replay(json!([]), json!({}), "");
    assert!(
        code == Some(255) && text.contains(r#"faults[0] has no "effects""#),
        "{text}"
    );

    let (code, text) = replay(
        json!([{"loss": 1.0}]),
        json!({"failed-check": "always"}),
        "",
    );
    assert!(
        code == Some(255) && text.contains("`Test::always`"),
        "{text}"
    );
}

#[test]
fn no_log_level_hides_a_panic() {
    let sandbox = Sandbox::new(GLOMER);
    for (level, lines) in [("warn", "0"), ("off", "0"), ("warn", "100")] {
        let test = format!(
            "test -w echo --bin {} --clock virtual --node-count 1 --time-limit 1 --no-shrink -- {lines}",
            bin("verbose")
        );
        let output = sandbox
            .command(&test)
            .env("GLOMER_LOG", level)
            .output()
            .unwrap();
        assert_eq!(
            output.status.code(),
            Some(1),
            "{level}, {lines}: {output:?}"
        );
        let log = sandbox.kept("node-logs/n0.log");
        assert!(log.contains("after its lines"), "{level}, {lines}");
        assert_eq!(log.matches("line ").count().to_string(), lines);
    }
}
