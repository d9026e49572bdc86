//! The `glomer` command and the crates behind it, once from end to end. `cargo test-all` tests them in depth.

use std::fs;
use std::io::Write;
use std::process::{Command, Stdio};

use glomer_engine::internal::IS_OPTIMISED;
use glomer_test_support::{Sandbox, has_tracer, printed, stderr};
use serde_json::{Value, json};

const GLOMER: &str = env!("CARGO_BIN_EXE_glomer-dev");
const BROADCAST: &str = env!("CARGO_BIN_EXE_smoke-broadcast");
const PYTHON_NODES: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../glomer-workbench/tests/nodes"
);

/// Runs the command, asserts its exit code, and returns its output.
#[track_caller]
fn glomer(sandbox: &Sandbox, arguments: &str, more: &[&str], code: i32) -> String {
    let output = sandbox.command(arguments).args(more).output().unwrap();
    let text = printed(&output);
    assert_eq!(output.status.code(), Some(code), "{arguments}: {text}");
    text
}

/// Unlike `glomer test`, Maelstrom gives a node no disk, and sets none of Glomer's environment variables.
#[test]
fn the_broadcast_node_runs_as_maelstrom_starts_it() {
    let requests = [
        json!({"type": "init", "msg_id": 1, "node_id": "n0", "node_ids": ["n0"]}),
        json!({"type": "topology", "msg_id": 2, "topology": {"n0": []}}),
        json!({"type": "broadcast", "msg_id": 3, "message": 7}),
        json!({"type": "read", "msg_id": 4}),
    ];
    let mut node = Command::new(BROADCAST)
        .env_clear()
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut input = node.stdin.take().unwrap();
    for body in requests {
        writeln!(
            input,
            "{}",
            json!({"src": "c1", "dest": "n0", "body": body})
        )
        .unwrap();
    }
    drop(input);

    let output = node.wait_with_output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let replies: Vec<Value> = serde_json::Deserializer::from_slice(&output.stdout)
        .into_iter()
        .map(Result::unwrap)
        .collect();
    let types: Vec<&Value> = replies.iter().map(|reply| &reply["body"]["type"]).collect();
    assert_eq!(types, ["init_ok", "topology_ok", "broadcast_ok", "read_ok"]);
    assert_eq!(replies[3]["body"]["messages"], json!([7]));
}

#[test]
fn the_broadcast_node_passes_in_real_time() {
    let sandbox = Sandbox::new(GLOMER);
    let test =
        "test -w broadcast --node-count 1 --time-limit 2 --rate 50 --recovery-time 0.1 --seed 1";
    let text = glomer(&sandbox, test, &["--bin", BROADCAST], 0);
    assert!(text.contains("Everything looks good!"), "{text}");
}

#[test]
fn the_broadcast_node_survives_partitions_and_kills() {
    let sandbox = Sandbox::new(GLOMER);
    let test = "test -w broadcast --node-count 5 --time-limit 20 --rate 10 --clock virtual \
                --nemesis partition,kill --seed 1";
    let text = glomer(&sandbox, test, &["--bin", BROADCAST], 0);
    assert!(text.contains("Everything looks good!"), "{text}");
}

#[test]
fn an_unoptimised_command_names_the_fast_one_once_before_long_work() {
    let sandbox = Sandbox::new(GLOMER);
    let notes = |arguments: &str, more: &[&str]| {
        let text = glomer(&sandbox, arguments, more, 0);
        let (before_totals, _) = text.split_once("2 runs: ").unwrap_or((&text, ""));
        let notes = text.matches("is not optimised").count();
        assert_eq!(before_totals.matches("`cargo glomer`").count(), notes);
        notes
    };
    let expected = usize::from(!IS_OPTIMISED);

    let node = ["--bin", BROADCAST];
    let test =
        "test -w broadcast --node-count 1 --time-limit 1 --rate 50 --recovery-time 0.1 --seed 1";
    assert_eq!(notes(test, &node), 0);
    assert_eq!(notes("check store/latest", &[]), 0);
    let search = format!("{test} --clock virtual --runs 2");
    assert_eq!(notes(&search, &node), expected);
    assert_eq!(notes(&format!("{search} --quiet"), &node), 0);
    assert_eq!(
        notes("challenge 3a --clock virtual --seed 1", &node),
        expected
    );

    let value = "x".repeat(1 << 20);
    let [invoke, ok] = ["invoke", "ok"]
        .map(|kind| json!({"type": kind, "process": 0, "f": "generate", "value": value}));
    sandbox.write("long.jsonl", format!("{invoke}\n{ok}\n"));
    assert_eq!(notes("check -w unique-ids long.jsonl", &[]), expected);
}

#[test]
fn a_printed_command_begins_with_the_alias_that_ran() {
    let sandbox = Sandbox::new(GLOMER);
    let test = "test -w broadcast --node-count 1 --time-limit 2 --clock virtual --seed 1 --bin";
    let mut command = sandbox.command(test);
    command.arg(BROADCAST).env("GLOMER_ALIAS", "glomer-dev");
    let text = stderr(&command.output().unwrap());
    assert!(text.contains("\n  cargo glomer-dev test "), "{text}");
}

#[test]
fn the_printed_command_of_a_challenge_builds_the_node_again() {
    let sandbox = Sandbox::new(GLOMER);
    let manifest = "[package]\nname = \"node\"\nedition = \"2024\"\n[workspace]";
    sandbox.write("Cargo.toml", manifest);
    fs::create_dir_all(sandbox.path("src/bin")).unwrap();
    let source = sandbox.path("src/bin/broadcast.rs");
    let starts = format!("std::process::Command::new({BROADCAST:?}).status().unwrap();");

    for program in ["", " --bin broadcast", " -p node"] {
        fs::write(&source, format!("fn main() {{ {starts} }}")).unwrap();
        let challenge = format!("challenge 3a --clock virtual --seed 1{program}");
        let text = glomer(&sandbox, &challenge, &[], 0);
        let command = text
            .lines()
            .find_map(|line| line.trim().strip_prefix(GLOMER));

        fs::write(&source, r#"compile_error!("the edit");"#).unwrap();
        let text = glomer(&sandbox, command.expect(&text).trim(), &[], 255);
        assert!(text.contains("the edit"), "{text}");
    }
}

#[test]
fn a_lost_value_is_found_shrunk_checked_again_and_shown() {
    let sandbox = Sandbox::new(GLOMER);
    let node = format!("{PYTHON_NODES}/one_try.py");
    let test = "test -w broadcast --node-count 2 --time-limit 2 --rate 5 --clock virtual \
                --what-if drop:n0:n1:1 --seed 1";
    let text = glomer(&sandbox, test, &["--bin", &node], 1);
    assert!(text.contains(" is lost."), "{text}");
    assert!(sandbox.path("store/latest/smallest/index.html").exists());

    let check = "check -w broadcast store/latest/history.jsonl";
    let text = glomer(&sandbox, check, &[], 1);
    assert!(text.contains(" is lost."), "{text}");

    let page = sandbox.serve("store").get("/latest/index.html");
    assert!(page.starts_with("HTTP/1.0 200"), "{page}");
    assert!(page.contains(" is lost."), "{page}");
}

#[test]
fn a_node_without_glomer_runs_in_virtual_time() {
    if !has_tracer() {
        return;
    }
    let sandbox = Sandbox::new(GLOMER);
    let node = format!("{PYTHON_NODES}/echo.py");
    // In real time, the test would not end.
    let test =
        "test -w echo --node-count 1 --time-limit 36000 --rate 0.001 --clock virtual --seed 1";
    let python = ["--bin", "/usr/bin/env", "--", "python3", &node];
    let text = glomer(&sandbox, test, &python, 0);
    assert!(text.contains("Everything looks good!"), "{text}");
}
