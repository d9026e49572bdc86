//! `glomer test --always` and `--eventually`: a program of the user checks the states of nodes.

use std::fs;
use std::io::Write;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use glomer_test_support::{Sandbox, in_one_line, stderr, stdout};
use serde_json::Value;

use crate::{GLOMER, bin};

/// Makes the Python node write its values to its standard error.
const SHOWS_STATE: (&str, &str) = (
    "        held.add(",
    "        print(json.dumps({\"state\": sorted(held)}), file=sys.stderr)\n        held.add(",
);

/// Refuses a node that has more than `most` values.
fn checker(sandbox: &Sandbox, most: u32) -> PathBuf {
    let text = format!(
        "#!/usr/bin/env -S python3 -S -E
import json
import sys

for line in sys.stdin:
    seen = json.loads(line)
    state = seen['state']
    wrong = state is not None and len(state) > {most}
    print(f\"{{seen['node']}} holds {{len(state)}} values\" if wrong else '', flush=True)
"
    );
    script(sandbox, &text)
}

fn script(sandbox: &Sandbox, text: &str) -> PathBuf {
    sandbox.executable("check.py", text)
}

#[test]
fn a_program_checks_the_states_of_nodes() {
    let sandbox = Sandbox::new(GLOMER);
    let node = sandbox.node(&[SHOWS_STATE]);
    let options = "--time-limit 5 --rate 10 --seed 1 --always ./check.py";
    checker(&sandbox, 1_000);
    let output = sandbox.test(&node, options);
    assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
    assert!(stdout(&output).contains(" checked by an invariant\n"));
    let states = sandbox.kept("node-logs/n1.states.js");
    assert!(states.starts_with("states(\"n1\",[["), "{states}");

    checker(&sandbox, 4);
    let output = sandbox.test(&node, options);
    let printed = stderr(&output);
    assert_eq!(output.status.code(), Some(1), "{printed}");
    let results: Value = serde_json::from_str(&sandbox.kept("results.json")).unwrap();
    let problem = &results["problem"];
    assert_eq!(problem["type"], "invariant", "{results}");
    let text = problem["text"].as_str().unwrap();
    assert!(
        text.contains(" holds 5 values (an invariant at ./check.py"),
        "{text}"
    );
}

/// The program of the documentation.
#[test]
fn the_program_of_the_page_finds_two_leaders() {
    let page = include_str!("../../../docs/how-to/invariants.md");
    let (_, program) = page.split_once("```python\n").unwrap();
    let (program, _) = program.split_once("```").unwrap();
    let sandbox = Sandbox::new(GLOMER);
    let mut checker = Command::new(script(&sandbox, program));
    let checker = checker.stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut checker = checker.spawn().unwrap();
    let states = [
        ("n1", r#"null"#),
        ("n1", r#"{"term": 1, "leads": true}"#),
        ("n2", r#"{"term": 1, "leads": false}"#),
        ("n2", r#"{"term": 1, "leads": true}"#),
    ];
    let mut input = checker.stdin.take().unwrap();
    for (node, state) in states {
        writeln!(
            input,
            r#"{{"time": 0.5, "node": "{node}", "state": {state}}}"#
        )
        .unwrap();
    }
    drop(input);
    let output = checker.wait_with_output().unwrap();
    assert_eq!(stdout(&output), "\n\n\ntwo leaders in term 1\n");
}

#[test]
fn nodes_of_this_framework_show_their_states_to_the_program() {
    let sandbox = Sandbox::new(GLOMER);
    let text = "#!/usr/bin/env -S python3 -S -E
import json
import sys

for line in sys.stdin:
    state = json.loads(line)['state']
    print('a value arrived' if state and '7' in state else '', flush=True)
";
    script(&sandbox, text);
    let (code, text) = sandbox.glomer(&[
        "test",
        "-w",
        "broadcast",
        "--bin",
        bin("flood"),
        "--clock",
        "virtual",
        "--node-count",
        "2",
        "--time-limit",
        "5",
        "--always",
        "./check.py",
        "--until-failure",
        "--runs",
        "5",
    ]);
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains("a value arrived"), "{text}");
    assert!(text.contains(" → 1 operation, 0 faults"), "{text}");
}

#[test]
fn a_program_that_ends_or_is_missing_is_named() {
    let sandbox = Sandbox::new(GLOMER);
    let node = sandbox.node(&[SHOWS_STATE]);
    for (text, expected) in [
        (
            "#!/bin/sh\nexit 3\n",
            "check.py: the program ended: exit code 3",
        ),
        ("#!/bin/nothing\n", "check.py: No such file"),
    ] {
        script(&sandbox, text);
        let output = sandbox.test(&node, "--time-limit 2 --always ./check.py");
        let printed = stderr(&output);
        assert_eq!(output.status.code(), Some(255), "{printed}");
        assert!(printed.contains(expected), "{printed}");
    }
    fs::set_permissions(script(&sandbox, ""), fs::Permissions::from_mode(0o644)).unwrap();
    let printed = stderr(&sandbox.test(&node, "--time-limit 2 --always ./check.py"));
    assert!(printed.contains("try chmod +x ./check.py"), "{printed}");
    let (code, text) = sandbox.glomer(&["test", "--bin", GLOMER, "--always", "check.py"]);
    assert_eq!(code, Some(255));
    assert!(text.contains("--always needs virtual time"), "{text}");
}

/// Runs a node that logs this Python expression before it takes a value, with a program that refuses
/// every state. Returns the exit code and the output.
fn refuse_states(logged: &str) -> (Option<i32>, String) {
    let sandbox = Sandbox::new(GLOMER);
    let log = format!("        print({logged}, file=sys.stderr)\n        held.add(");
    let node = sandbox.node(&[(SHOWS_STATE.0, &log)]);
    let text = "#!/bin/sh
while read -r line; do
    case $line in *'\"n\": 7'*) echo seven ;; *) echo ;; esac
done";
    script(&sandbox, text);
    let output = sandbox.test(&node, "--time-limit 2 --seed 1 --always ./check.py");
    let text = stderr(&output) + &stdout(&output);
    let words: Vec<&str> = text.split_whitespace().collect();
    (output.status.code(), words.join(" "))
}

#[test]
fn states_may_have_other_keys_a_time_or_no_wrapper() {
    for logged in [
        r#"'{"node": "n1", "state": {"n": 7}}'"#,
        r#"'2026/01/01 12:00:00 INFO {"state": {"n": 7}}'"#,
        r#"'2026-01-01T12:00:00Z {"n": 7}'"#,
        r#"'{"state": {"n": 7}}\n{"state": {"n": 8}}'"#,
    ] {
        let (code, text) = refuse_states(logged);
        assert_eq!(code, Some(1), "{logged}: {text}");
        assert!(text.contains("seven (an invariant"), "{logged}: {text}");
    }
}

#[test]
fn a_run_without_states_is_not_valid() {
    for (logged, closest) in [
        ("{'state': {'n': 7}}", Some("{'state': {'n': 7}}")),
        (
            r#"'{"type": "gossip", "state": {"n": 7}}'"#,
            Some(r#"{"type": "gossip""#),
        ),
        ("'hello'", None),
        (r#"'{"state": null}'"#, None),
    ] {
        let (code, text) = refuse_states(logged);
        assert!(matches!(code, Some(1 | 2)), "{logged}: {text}");
        assert!(
            text.contains("No node showed a state to --always"),
            "{text}"
        );
        let quoted = format!("came close: {}", closest.unwrap_or_default());
        assert_eq!(text.contains(&quoted), closest.is_some(), "{text}");
    }
}

/// Writes the program of the documentation that demands equal states.
fn demand_agreement(sandbox: &Sandbox) {
    let page = include_str!("../../../docs/how-to/invariants.md");
    let program = page.split("```python\n").nth(2).unwrap();
    script(sandbox, program.split_once("```").unwrap().0);
}

/// Tests a node with that program. Returns the exit code, and the output.
fn agree(sandbox: &Sandbox, node: &str, options: &str) -> (Option<i32>, String) {
    demand_agreement(sandbox);
    let common =
        "test --clock virtual --node-count 2 --time-limit 2 --rate 3 --eventually ./check.py";
    let words = common.split(' ').chain(["--bin", node]);
    sandbox.glomer(&words.chain(options.split(' ')).collect::<Vec<_>>())
}

#[test]
fn states_must_agree_only_after_the_recovery() {
    let options = "-w broadcast --latency 300 --seed 1";
    let (code, text) = agree(&Sandbox::new(GLOMER), bin("flood"), options);
    assert_eq!(code, Some(0), "{text}");
    assert!(text.contains(" 2 checked by an invariant"), "{text}");
}

#[test]
fn shrinking_and_the_printed_command_keep_the_check_after_the_faults() {
    // The checker of this workload accepts the run, and the workload has no final phase.
    let sandbox = Sandbox::new(GLOMER);
    let node = bin("searched");
    let (code, text) = agree(&sandbox, node, "-w echo --seed 1 -- remembers");
    let why = "n0 and n1 disagree (`eventually` at ./check.py";
    let has_why = |text: &str| {
        Vec::from_iter(text.split_whitespace())
            .join(" ")
            .contains(why)
    };
    assert!(code == Some(1) && has_why(&text), "{text}");
    assert!(text.contains(" → 1 operation, 0 faults"), "{text}");
    assert!(!text.contains("Test::new"), "{text}");

    let (code, again) = sandbox.glomer(&["shrink"]);
    assert!(code == Some(1) && has_why(&again), "{again}");

    let (_, command) = text.split_once("To repeat this run:").expect(&text);
    let command = command.trim_start().lines().next().unwrap();
    let words: Vec<&str> = command.split(' ').skip(1).collect();
    let (code, again) = sandbox.glomer(&words);
    assert!(code == Some(1) && has_why(&again), "{command}\n{again}");

    let is_check = |word: &&str| ["--eventually", "./check.py"].contains(word);
    let without: Vec<&str> = words.into_iter().filter(|word| !is_check(word)).collect();
    let (code, again) = sandbox.glomer(&without);
    assert_eq!(code, Some(255), "{again}");
    assert!(again.contains("recorded with --eventually"), "{again}");
}

#[test]
fn the_check_after_the_faults_works_with_traced_nodes() {
    if !glomer_test_support::has_tracer() {
        return;
    }
    let options = "-w echo --seed 1 --no-shrink --traced -- remembers random";
    let (code, text) = agree(&Sandbox::new(GLOMER), bin("searched"), options);
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains("n0 and n1 disagree"), "{text}");
    assert!(!text.contains("may not reproduce"), "{text}");
}

#[test]
fn a_check_after_the_faults_needs_states_a_working_program_and_virtual_time() {
    let sandbox = Sandbox::new(GLOMER);
    let options = "--time-limit 1 --seed 1 --eventually ./check.py";
    demand_agreement(&sandbox);
    let output = sandbox.test(&sandbox.node(&[]), options);
    let text = stderr(&output) + &stdout(&output);
    assert_eq!(output.status.code(), Some(2), "{text}");
    assert!(text.contains("showed a state to --eventually"), "{text}");

    script(&sandbox, "#!/bin/sh\nexit 3\n");
    let output = sandbox.test(&sandbox.node(&[SHOWS_STATE]), options);
    let text = stderr(&output);
    assert_eq!(output.status.code(), Some(255), "{text}");
    let error = "--eventually ./check.py: the program ended: exit code 3";
    assert!(text.contains(error), "{text}");

    let (_, text) = sandbox.glomer(&["test", "--bin", GLOMER, "--eventually", "check.py"]);
    assert!(text.contains("--eventually needs virtual time"), "{text}");
}

#[test]
fn a_check_after_the_faults_does_not_pass_by_mistake() {
    let sandbox = Sandbox::new(GLOMER);
    let options = "--time-limit 2 --rate 10 --seed 1 --no-shrink --eventually ./check.py";
    let ends = |node: &Path, options: &str, code: i32, part: &str| {
        let output = sandbox.test(node, options);
        let text: String = stderr(&output) + &stdout(&output);
        let words: String = in_one_line(&text);
        assert_eq!(output.status.code(), Some(code), "{text}");
        assert!(words.contains(part), "{text}");
    };
    let node = sandbox.node(&[SHOWS_STATE]);
    script(&sandbox, "#!/bin/sh\nread -r _; echo; echo too late\n");
    ends(&node, options, 1, "too late");
    script(&sandbox, "#!/bin/sh\nread -r _; echo; exit 4\n");
    ends(&node, options, 255, "exit code 4");

    script(&sandbox, "#!/bin/sh\nwhile read -r _; do echo; done\n");
    let twice = format!("{options} --eventually ./check.py");
    ends(&node, &twice, 255, "--eventually takes one program");
    let twice = format!("{options} --always ./other.py --always ./check.py");
    ends(&node, &twice, 255, "--always takes one program");

    let later = "float('nan') if held else 0";
    let broken = SHOWS_STATE.1.replace("sorted(held)", later);
    let node = sandbox.node(&[(SHOWS_STATE.0, &broken)]);
    ends(
        &node,
        options,
        2,
        "is not JSON, so --eventually did not run",
    );
    let always = options.replace("--eventually", "--always");
    ends(&node, &always, 0, "Valid, but --always skipped a state");

    let node = sandbox.node(&[SHOWS_STATE]);
    script(
        &sandbox,
        "#!/bin/sh\nwhile read -r _; do printf '\\n\\n'; done\n",
    );
    ends(&node, &always, 255, "wrote several lines for one state");
    script(
        &sandbox,
        "#!/bin/sh\nwhile read -r s; do printf 'no\\nway\\n'; done\n",
    );
    ends(&node, &always, 1, "Why: no (an invariant");
}

#[test]
fn shrinking_skips_the_runs_in_which_the_check_crashes() {
    let sandbox = Sandbox::new(GLOMER);
    script(
        &sandbox,
        "#!/bin/sh\nread -r line; case $line in *'[]'*) exit 3 ;; *) echo wrong ;; esac\n",
    );
    let options = "--time-limit 2 --rate 20 --seed 1 --shrink-limit 2 --eventually ./check.py";
    let output = sandbox.test(&sandbox.node(&[SHOWS_STATE]), options);
    assert_eq!(output.status.code(), Some(1), "{}", stderr(&output));
}

#[test]
fn a_run_without_states_ends_no_search_unless_all_runs_are_like_it() {
    let sandbox = Sandbox::new(GLOMER);
    checker(&sandbox, 1_000);
    // Only runs with enough operations show a state.
    let from_size = |size: u32| {
        let shows = format!(
            "        if len(held) >= {size}: {}",
            SHOWS_STATE.1.trim_start()
        );
        let node = sandbox.node(&[(SHOWS_STATE.0, &shows)]);
        let options = "--time-limit 1 --rate 10 --latency 0 --probes false --seed 1 --runs 10 --until-failure --always ./check.py";
        let output = sandbox.test(&node, options);
        (output.status.code(), stderr(&output) + &stdout(&output))
    };
    let (code, text) = from_size(5);
    assert!(code == Some(0) && text.contains("10 runs: "), "{text}");
    assert!(text.contains("an invariant checked no state"), "{text}");

    let (code, text) = from_size(1_000);
    assert_eq!(code, Some(2), "{text}");
    assert!(text.contains("showed a state to --always"), "{text}");
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_program_that_does_not_reply_is_named() {
        let sandbox = Sandbox::new(GLOMER);
        let node = sandbox.node(&[SHOWS_STATE]);
        script(&sandbox, "#!/bin/sh\nwhile read -r line; do :; done");
        let output = sandbox.test(&node, "--time-limit 2 --always ./check.py");
        let printed = stderr(&output);
        assert_eq!(output.status.code(), Some(255), "{printed}");
        assert!(
            printed.contains("did not reply within 10s") && printed.contains("flush"),
            "{printed}"
        );
    }
}
