//! `glomer challenge`: official options, targets, and the list of completed challenges.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use glomer_test_support::{in_one_line, stderr, stdout, with_clock_protocol, write_executable};
use serde_json::Value;

use crate::GLOMER;

fn glomer(dir: &Path, args: &[&str]) -> Output {
    Command::new(GLOMER)
        .arg("challenge")
        .args(args)
        .current_dir(dir)
        .output()
        .unwrap()
}

/// Writes a broadcast node that speaks the clock protocol and sends new values once a second,
/// except those that the Python expression `keep_back` selects.
fn node(dir: &Path, keep_back: &str) -> PathBuf {
    let path = dir.join("node.py");
    let text = include_str!("../../../nodes/batch.py").replace("KEEP_BACK", keep_back);
    write_executable(&path, text);
    path
}

fn outcome(output: &Output) -> Value {
    let outcomes: Value = serde_json::from_slice(&output.stdout)
        .unwrap_or_else(|error| panic!("{error}: {}", stderr(output)));
    outcomes[0].clone()
}

#[test]
#[ignore = "slow"]
fn completed_challenges_are_marked_in_the_list() {
    let dir = tempfile::tempdir().unwrap();
    let node = node(dir.path(), "False");
    let args = [
        "3a",
        "--clock",
        "virtual",
        "--seed",
        "1",
        "--bin",
        node.to_str().unwrap(),
    ];
    let ran = glomer(dir.path(), &args);
    assert_eq!(
        ran.status.code(),
        Some(0),
        "{}{}",
        stdout(&ran),
        stderr(&ran)
    );
    let printed = stdout(&ran);
    assert!(printed.contains("3a is valid.\n"), "{printed}");
    assert!(printed.ends_with("Challenge 3a is done.\n"), "{printed}");
    let command = format!(" challenge 3a --bin {} --seed 1\n", node.display());
    assert!(printed.contains(&command), "{printed}");
    let run = fs::read(dir.path().join("store/latest/run.json")).unwrap();
    let run: Value = serde_json::from_slice(&run).unwrap();
    let settings = &run["case"]["settings"];
    let official = ["rate", "recovery-time", "require-progress"].map(|name| &settings[name]);
    assert_eq!(official, ["10", "10", "true"]);

    let listed = stdout(&glomer(dir.path(), &[]));
    let lines: Vec<&str> = listed.lines().collect();
    assert_eq!(lines.len(), 14, "{listed}");
    assert_eq!(lines[0], "1   Echo");
    assert!(
        lines[2].starts_with("3a  ") && lines[2].ends_with(" done"),
        "{listed}"
    );
}

#[test]
#[ignore = "slow"]
fn virtual_time_tries_several_seeds() {
    let dir = tempfile::tempdir().unwrap();
    let node = node(dir.path(), "False");
    let run = |args: &str| {
        let args = args.split(' ').chain(["--bin", node.to_str().unwrap()]);
        stdout(&glomer(dir.path(), &args.collect::<Vec<_>>()))
    };
    let printed = run("3a --clock virtual");
    assert!(printed.contains("All 20 runs passed"), "{printed}");
    let printed = run("3a --clock virtual --runs 3 --seed 1");
    assert!(printed.contains("All 3 runs passed"), "{printed}");
    let printed = run("3a --clock virtual --seed 1");
    assert!(!printed.contains("runs passed"), "{printed}");
}

#[test]
#[ignore = "slow"]
fn idle_turns_cost_a_challenge_no_runs() {
    let dir = tempfile::tempdir().unwrap();
    let node = node(dir.path(), "False");
    // A run then has 600 idle turns, and 200 with a message.
    let text = fs::read_to_string(&node).unwrap();
    fs::write(&node, text.replace("1_000_000_000", "50_000_000")).unwrap();
    let bin = node.to_str().unwrap();
    let args = ["3a", "--clock", "virtual", "--json", "--bin", bin];
    assert_eq!(outcome(&glomer(dir.path(), &args))["runs"], 20);
}

/// With a folder as its argument, the second official run does not begin before the third one.
const MEETS: &str = r#"
import os
if sys.argv[1:]:
    starts = os.open(sys.argv[1] + "/starts", os.O_WRONLY | os.O_APPEND | os.O_CREAT)
    os.write(starts, b"x")
    mode = {3: os.O_RDONLY, 4: os.O_WRONLY}.get(os.lseek(starts, 0, os.SEEK_CUR))
    if mode is not None:
        os.open(sys.argv[1] + "/meeting", mode)
SECOND ="#;

#[test]
#[ignore = "slow"]
fn later_runs_are_parallel_and_print_what_a_single_core_prints() {
    let Some(taskset) = glomer_test_support::find("taskset") else {
        return glomer_test_support::skip("taskset is not on the PATH");
    };
    if std::thread::available_parallelism().unwrap().get() < 2 {
        return glomer_test_support::skip("the machine has one core");
    }
    let dir = tempfile::tempdir().unwrap();
    let node = node(dir.path(), "False");
    // Each run has a warning, and a later one loses a value.
    let text = fs::read_to_string(&node).unwrap();
    let text = text.replacen("\nSECOND =", MEETS, 1);
    let text = text.replace(
        r#""src": me"#,
        r#""src": dest if body["type"] == "read_ok" else me"#,
    );
    let text = text.replace("sorted(held)", "sorted(held - {116})");
    fs::write(&node, text).unwrap();
    let meeting = Command::new("mkfifo")
        .arg(dir.path().join("meeting"))
        .status();
    assert!(meeting.unwrap().success());

    let args = "3a --traced false --seed 2 --runs 9 --no-shrink --bin ./node.py";
    let args = Vec::from_iter(args.split(' '));
    let folder = dir.path().to_str().unwrap();
    let parallel = glomer(dir.path(), &[&args[..], &["--", folder]].concat());
    let mut single = Command::new(taskset);
    single
        .args(["--cpu-list", "0", GLOMER, "challenge"])
        .args(args);
    let single = single.current_dir(dir.path()).output().unwrap();

    let [parallel, single] = [parallel, single].map(|output| {
        let text = stderr(&output) + &stdout(&output);
        let (text, _) = text.split_once("Report: ").expect(&text);
        text.to_owned()
    });
    assert!(parallel.contains("Why: value 116 is lost."), "{parallel}");
    assert_eq!(parallel.matches(" whose src is ").count(), 1, "{parallel}");
    assert_eq!(parallel, single);
}

#[test]
#[ignore = "slow"]
fn a_missed_target_is_reported_with_its_figure() {
    let dir = tempfile::tempdir().unwrap();
    let node = node(dir.path(), "False");
    let args = ["--clock", "virtual", "--seed", "1", "--json", "--bin"];
    let args = [&["3d"], &args[..], &[node.to_str().unwrap()]].concat();
    let ran = glomer(dir.path(), &args);
    // The node misses the target for latency and meets the one for messages.
    assert_eq!(ran.status.code(), Some(1), "{}", stderr(&ran));
    let outcome = outcome(&ran);
    assert_eq!(outcome["verdict"], "valid", "{outcome}");
    assert_eq!(outcome["done"], false);
    let met: Vec<bool> = outcome["targets"]
        .as_array()
        .unwrap()
        .iter()
        .map(|target| target["met"].as_bool().unwrap())
        .collect();
    assert_eq!(met, [true, false, false], "{outcome}");
    assert!(
        outcome["targets"][1]["figure"].as_f64() > Some(400.0),
        "{outcome}"
    );
    let listed = stdout(&glomer(dir.path(), &[]));
    assert!(
        listed.lines().nth(5).unwrap().ends_with(" not yet"),
        "{listed}"
    );

    // The stored run is no pass, and its page has the command of the challenge.
    let why = "Why: a target is missed: median latency ";
    assert!(
        outcome["why"][0].as_str().unwrap().starts_with(why),
        "{outcome}"
    );
    let lines = outcome["why"].to_string();
    assert_eq!(lines.matches("The slowest value, ").count(), 1, "{lines}");
    assert!(lines.contains(" to its last node: n"), "{lines}");
    let stored = |command: &str| {
        let mut glomer = Command::new(GLOMER);
        glomer
            .arg(command)
            .current_dir(dir.path())
            .output()
            .unwrap()
    };
    let explained = stored("explain");
    assert_eq!(explained.status.code(), Some(1));
    assert!(stdout(&explained).contains(why), "{explained:?}");
    let read = |file: &str| fs::read_to_string(dir.path().join("store/latest").join(file)).unwrap();
    assert_eq!(
        serde_json::from_str::<Value>(&read("run.json")).unwrap()["verdict"],
        "invalid"
    );
    for page in ["index.html", "explained/index.html"] {
        assert!(read(page).contains(" challenge 3d --bin "), "{page}");
    }
    assert!(stderr(&stored("shrink")).contains("only missed a target"));
}

#[test]
#[ignore = "slow"]
fn a_challenge_without_targets_prints_its_messages_per_operation() {
    let dir = tempfile::tempdir().unwrap();
    let node = node(dir.path(), "False");
    let run = |challenge: &str| {
        let args = [challenge, "--clock", "virtual", "--seed", "1", "--bin"];
        let args = [&args[..], &[node.to_str().unwrap()]].concat();
        stdout(&glomer(dir.path(), &args))
    };
    let printed = run("3b");
    let results = fs::read(dir.path().join("store/latest/results.json")).unwrap();
    let results: Value = serde_json::from_slice(&results).unwrap();
    let each: f64 = results["net"]["servers"]["msgs-per-op"].as_f64().unwrap();
    let line = format!("\n  Per operation: {each:.2} messages, ");
    assert!(printed.contains(&line), "{line}{printed}");
    // A single node sends nothing.
    let printed = run("3a");
    assert!(printed.ends_with("Challenge 3a is done.\n"), "{printed}");
    assert!(!printed.contains("Per operation"), "{printed}");
}

#[test]
#[ignore = "slow"]
fn an_invalid_challenge_is_explained() {
    let dir = tempfile::tempdir().unwrap();
    let node = node(dir.path(), "value == 109");
    let args = [
        "3b",
        "--clock",
        "virtual",
        "--seed",
        "5",
        "--runs",
        "9",
        "--bin",
        node.to_str().unwrap(),
    ];
    let ran = glomer(dir.path(), &args);
    assert_eq!(ran.status.code(), Some(1), "{}", stderr(&ran));
    let printed = stdout(&ran);
    // Only the second run has so many values, even with those of the probes.
    for part in [
        "Why: value 109 is lost.",
        "/smallest/index.html",
        " --seed 6 ",
    ] {
        assert!(printed.contains(part), "{printed}");
    }
    // This node speaks the clock protocol, but is not written with Glomer.
    assert!(
        printed.contains("Hint: ") && !printed.contains("cx."),
        "{printed}"
    );
    let printed = printed + &stderr(&ran);
    assert_eq!(printed.matches("Why: ").count(), 1, "{printed}");
    let printed = stdout(&ran);
    assert!(
        printed.ends_with("Challenge 3b is not done yet.\n"),
        "{printed}"
    );
}

#[test]
#[ignore = "slow"]
fn a_node_that_does_not_start_is_the_only_explanation() {
    let dir = tempfile::tempdir().unwrap();
    let node = node(dir.path(), "False");
    fs::write(&node, "#!/usr/bin/env python3\nimport no_such_module\n").unwrap();
    for clock in ["real", "virtual"] {
        let args = ["3b", "--clock", clock, "--bin", node.to_str().unwrap()];
        let ran = glomer(dir.path(), &args);
        let printed = stdout(&ran) + &stderr(&ran);
        assert_eq!(ran.status.code(), Some(255), "{printed}");
        assert!(
            printed.contains("No module named 'no_such_module'"),
            "{printed}"
        );
        assert!(!printed.contains("no value was added"), "{printed}");
        assert!(!printed.contains("0 operations"), "{printed}");
    }
}

#[test]
#[ignore = "slow"]
fn programs_are_found_by_name() {
    let dir = tempfile::tempdir().unwrap();
    let ran = glomer(dir.path(), &["1"]);
    assert_eq!(ran.status.code(), Some(255));
    assert!(
        stderr(&ran).contains("select the program with --bin PATH"),
        "{}",
        stderr(&ran)
    );

    let manifest = "[package]\nname = \"learner\"\nedition = \"2024\"\n[workspace]\n";
    fs::write(dir.path().join("Cargo.toml"), manifest).unwrap();
    fs::create_dir_all(dir.path().join("src/bin")).unwrap();
    // The program ends at once, and the error names the program.
    let source = dir.path().join("src/bin/maelstrom-unique-ids.rs");
    fs::write(source, "fn main() {}").unwrap();
    let ran = glomer(dir.path(), &["1"]);
    let text = stdout(&ran) + &stderr(&ran);
    assert!(
        text.contains("Testing the binary maelstrom-unique-ids "),
        "{text}"
    );
    assert!(text.contains("Why: n0 ended at its start"), "{text}");

    fs::write(dir.path().join("src/bin/other.rs"), "fn main() {}").unwrap();
    let ran = glomer(dir.path(), &["1"]);
    assert_eq!(ran.status.code(), Some(255));
    let text = stderr(&ran);
    assert!(
        text.contains("no binary or example with the name of challenge 1 (echo)"),
        "{text}"
    );
    let ran = glomer(dir.path(), &["2"]);
    assert_eq!(ran.status.code(), Some(255), "{}", stderr(&ran));
    assert!(
        stdout(&ran).contains("Why: n0 ended at its start"),
        "{}{}",
        stdout(&ran),
        stderr(&ran)
    );
}

#[test]
#[ignore = "slow"]
fn a_member_that_fails_at_its_start_names_the_program_that_was_passed_over() {
    let dir = tempfile::tempdir().unwrap();
    let members = "[workspace]\nresolver = \"3\"\nmembers = [\"echo\", \"xtask\"]\n";
    fs::write(dir.path().join("Cargo.toml"), members).unwrap();
    for name in ["echo", "xtask"] {
        let member = dir.path().join(name);
        fs::create_dir_all(member.join("src")).unwrap();
        let manifest = format!("[package]\nname = \"{name}\"\nedition = \"2024\"\n");
        fs::write(member.join("Cargo.toml"), manifest).unwrap();
        fs::write(member.join("src/main.rs"), "fn main() {}").unwrap();
    }
    let advises_echo = |member: &str, options: &[&str]| {
        let ran = glomer(&dir.path().join(member), &[&["1"], options].concat());
        assert_eq!(ran.status.code(), Some(255), "{}", stderr(&ran));
        stdout(&ran).contains("add --package echo")
    };

    assert!(advises_echo("xtask", &["--json"]));
    assert!(!advises_echo("xtask", &["--json", "--package", "xtask"]));
    assert!(!advises_echo("echo", &["--json"]));
}

/// Returns the script of a step in `challenges/grade.yml`, which users copy.
fn step(name: &str) -> String {
    let workflow = concat!(env!("CARGO_MANIFEST_DIR"), "/../challenges/grade.yml");
    let workflow = fs::read_to_string(workflow).unwrap();
    let start = format!("- name: {name}\n        run: |\n");
    let (_, step) = workflow.split_once(&start).unwrap();
    let lines = step
        .lines()
        .map_while(|line| line.strip_prefix("          "));
    lines.map(|line| format!("{line}\n")).collect()
}

#[test]
#[ignore = "slow"]
fn the_workflow_installs_the_version_of_glomer_in_the_lock_file() {
    let dir = tempfile::tempdir().unwrap();
    let cargo = dir.path().join("cargo");
    write_executable(&cargo, "#!/bin/sh\necho cargo \"$@\"\n");
    let path = std::env::var("PATH").unwrap();
    let install = |glomer: &str| {
        let output = Command::new("bash")
            .args(["-e", "-c", &step("Install")])
            .current_dir(dir.path())
            .env("PATH", format!("{}:{path}", dir.path().display()))
            .env("GLOMER", glomer)
            .output();
        stdout(&output.unwrap())
    };
    assert!(install("").starts_with("Set GLOMER"), "{}", install(""));
    let url = "https://example.org/glomer";
    let lock = format!(
        "[[package]]\nname = \"glomer-runtime\"\nversion = \"0.1.0\"\n\
         source = \"git+{url}?rev=4cf1#4cf1b0c2\"\n\n\
         [[package]]\nname = \"other\"\nsource = \"git+https://example.org/other#1\"\n"
    );
    fs::write(dir.path().join("Cargo.lock"), lock).unwrap();
    assert_eq!(
        install(""),
        format!("cargo install --git {url} --rev 4cf1b0c2 --locked glomer-workbench\n")
    );
    assert_eq!(
        install("https://example.org/fork"),
        "cargo install --git https://example.org/fork --locked glomer-workbench\n"
    );
}

#[test]
#[ignore = "slow"]
fn the_workflow_grades_the_existing_programs() {
    let dir = tempfile::tempdir().unwrap();
    let node = node(dir.path(), "False");
    let read = |file| fs::read_to_string(dir.path().join(file)).unwrap();
    let script = step("Grade");
    let path = std::env::var("PATH").unwrap();
    let glomer = Path::new(GLOMER).parent().unwrap().display();
    let grade = |challenges: &str, program: &str| {
        Command::new("bash")
            .args(["-e", "-c", &script])
            .current_dir(dir.path())
            .env("PATH", format!("{glomer}:{path}"))
            .env("CHALLENGES", challenges)
            .env("PROGRAM", program)
            .env("CLOCK", "virtual")
            .env("GITHUB_STEP_SUMMARY", "summary.md")
            .output()
            .unwrap()
    };
    let graded = grade("3a", node.to_str().unwrap());
    assert_eq!(graded.status.code(), Some(0), "{}", stderr(&graded));
    let summary = read("summary.md");
    assert_eq!(summary, stdout(&graded));
    let mut lines = summary.lines();
    let state = lines.find(|line| line.starts_with("3a ")).unwrap();
    assert!(state.ends_with(" done"), "{summary}");
    let outcome: Value = serde_json::from_str(&read("3a.json")).unwrap();
    assert_eq!(outcome[0]["done"], true, "{outcome}");

    // The folder has no program for challenge 1. The workflow still grades the others.
    let graded = grade("1 3a", "");
    assert_eq!(graded.status.code(), Some(1), "{}", stderr(&graded));
    assert!(
        stdout(&graded).contains("1   Echo\n"),
        "{}",
        stdout(&graded)
    );
}

/// Writes a Python node without timers. `handle` is the body of its loop, which may add to `reply`.
fn script(dir: &Path, handle: &str) -> String {
    let text = format!(
        "import json, sys
data = {{}}
def send(dest, body):
    print(json.dumps({{'src': me, 'dest': dest, 'body': body}}), flush=True)
for line in sys.stdin:
    message = json.loads(line)
    me, body = message['dest'], message['body']
    kind = body['type']
    reply = {{'type': kind + '_ok', 'in_reply_to': body.get('msg_id')}}
    if kind == 'init':
        peers = [node for node in body['node_ids'] if node != me]
{handle}
    if 'msg_id' in body:
        send(message['src'], reply)
"
    );
    let path = dir.join("node.py");
    write_executable(&path, with_clock_protocol(&text));
    path.to_str().unwrap().to_owned()
}

#[test]
#[ignore = "slow"]
fn each_seed_has_a_run_that_ends_under_a_partition() {
    let dir = tempfile::tempdir().unwrap();
    // The node sends all values with each request, so only the last partition makes any late.
    let node = script(
        dir.path(),
        "    if kind == 'read':
        reply['messages'] = list(data)
    if kind == 'gossip':
        data.update((value, True) for value in body['values'])
    if kind == 'broadcast':
        data[body['message']] = True
    if kind in ('broadcast', 'read'):
        for peer in peers:
            send(peer, {'type': 'gossip', 'values': list(data)})",
    );
    // The official run of this seed ends on a healed network.
    let args = ["3c", "--seed", "1", "--json", "--bin", &node];
    assert_eq!(outcome(&glomer(dir.path(), &args))["verdict"], "invalid");
}

#[test]
#[ignore = "slow"]
fn a_challenge_can_skip_shrinking_and_show_standard_error() {
    let dir = tempfile::tempdir().unwrap();
    let node = script(
        dir.path(),
        "    if kind == 'read':\n        print('reading', file=sys.stderr)\n        reply['messages'] = []",
    );
    let run = |options: &[&str]| {
        let args = ["3a", "--clock", "virtual", "--seed", "1", "--bin", &node];
        let ran = glomer(dir.path(), &[&args, options].concat());
        assert_eq!(ran.status.code(), Some(1), "{ran:?}");
        let text = stdout(&ran);
        assert!(
            text.contains(&format!("{} --seed 1\n", options.join(" "))),
            "{text}"
        );
        (
            text.contains("/smallest/index.html"),
            stderr(&ran).matches("reading").count() > 20,
        )
    };
    assert_eq!(run(&[]), (true, false));
    assert_eq!(run(&["--no-shrink", "--log-stderr"]), (false, true));
}

#[test]
#[ignore = "slow"]
fn a_crash_after_init_names_the_message() {
    let dir = tempfile::tempdir().unwrap();
    let node = script(dir.path(), "    else:\n        sys.exit(3)");
    for clock in ["real", "virtual"] {
        let text = stdout(&glomer(
            dir.path(),
            &["3a", "--clock", clock, "--bin", &node],
        ));
        let text = in_one_line(&text);
        assert!(
            text.contains("exit code 3, after the `topology` message"),
            "{text}"
        );
        assert!(!text.contains("`init`"), "{text}");
    }
}
