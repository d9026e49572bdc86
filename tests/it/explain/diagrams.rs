//! What the command prints of a failed run: its subjects, and on request all of it.

use std::fs;
use std::path::Path;
use std::process::Command;

use glomer_test_support::{Sandbox, stderr};
use serde_json::{Value, json};

use crate::{GLOMER, bin};

/// Returns the standard output and the standard error of the command.
fn glomer(dir: &Path, args: &str) -> (String, String) {
    let output = Command::new(GLOMER)
        .args(args.split_whitespace())
        .args(
            args.starts_with("test")
                .then_some(["--bin", bin("flood")])
                .into_iter()
                .flatten(),
        )
        .current_dir(dir)
        .output()
        .unwrap();
    let [out, errors] =
        [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
    assert_eq!(output.status.code(), Some(1), "{out}{errors}");
    (out, errors)
}

const FLOODING: &str = "test -w broadcast --node-count 3 --time-limit 10 --rate 10 --nemesis partition \
                        --nemesis-interval 3 --clock virtual --seed 4";

#[test]
fn explain_draws_the_subjects_of_a_large_run_and_all_of_it_on_request() {
    let dir = tempfile::tempdir().unwrap();
    let run = |args: &str| glomer(dir.path(), args).0;
    run(&format!("{FLOODING} --no-shrink"));
    let results: Value = serde_json::from_str(&run("explain --json")).unwrap();
    let subjects = |key: &str| results["why"][0][key].as_array().unwrap();
    let text = run("explain");
    let (_, diagram) = text.split_once("     seconds n0  n1  n2").expect(&text);
    let operations = subjects("operations")
        .iter()
        .map(|index| format!(" operation {index}: "));
    let messages = subjects("messages").iter().map(|id| format!(" #{id} "));
    for subject in operations.chain(messages) {
        assert!(diagram.contains(&subject), "{subject:?} is not in:\n{text}");
    }
    assert_eq!(
        (subjects("messages").len(), subjects("nodes").len()),
        (2, 3)
    );
    assert!(diagram.contains("\nLeft out: "), "{text}");
    assert!(diagram.contains(" explain store/latest --all\n"), "{text}");

    let all = run("explain store/latest --all");
    for id in 0..results["net"]["all"]["send-count"].as_u64().unwrap() {
        assert!(all.contains(&format!(" #{id} ")), "#{id} is missing");
    }
    assert!(!all.contains("\nLeft out: "));
}

#[test]
fn a_run_that_cannot_become_smaller_has_its_diagram_and_its_command() {
    let dir = tempfile::tempdir().unwrap();
    let cut = json!({"partition": {"n1": ["n0"]}});
    let schedule = json!({
        "workload": "broadcast", "seed": 1, "nodes": ["n0", "n1"], "concurrency": 2, "time-limit": 0.001,
        "operations": [{"thread": 0, "at": 0.0, "f": "broadcast", "value": "7"}],
        "faults": [{"fault": "partition", "value": ":one", "begin": 0.0, "effects": [cut]}],
    });
    fs::write(dir.path().join("lost.json"), schedule.to_string()).unwrap();
    let (text, _) = glomer(
        dir.path(),
        "test -w broadcast --clock virtual --schedule lost.json",
    );
    for part in [
        "Found no smaller run that fails in the same way (1 operation, 1 fault).\n",
        "\nWhy: value ",
        "\nTo repeat this run:\n",
    ] {
        assert!(text.contains(part), "{part:?} is not in:\n{text}");
    }
    // The partition drops the message in its last moment.
    let (text, _) = glomer(dir.path(), "explain store/latest");
    let (_, later) = text.split_once(": dropped by a partition").unwrap();
    assert!(
        !text.replace(later, "").contains("partition ends"),
        "{text}"
    );
}

#[test]
fn a_changed_message_is_named() {
    let dir = tempfile::tempdir().unwrap();
    let args = "test -w broadcast --node-count 2 --time-limit 2 --clock virtual --seed 1 --what-if drop:n0:n1:1";
    let (text, _) = glomer(dir.path(), args);
    assert!(text.contains(" s  changed message: broadcast #"), "{text}");
    assert!(
        text.contains(" from n0 to n1 gets lost (drop:n0:n1:1)\n"),
        "{text}"
    );
}

#[test]
fn a_search_names_a_kind_of_failure_without_placeholders() {
    let sandbox = Sandbox::new(GLOMER);
    let output = sandbox
        .command("test -w g-counter --node-count 3 --latency 5 --rate 50 --time-limit 2")
        .args(
            "--clock virtual --seed 0 --runs 2 --no-shrink --require-progress false --bin"
                .split(' '),
        )
        .args([bin("planted"), "--", "counter-loses-adds"])
        .output()
        .unwrap();
    let text = stderr(&output);
    let (lines, table) = text.split_once("kind of failure").expect(&text);
    assert!(
        lines.contains("): the sum of n") && table.contains(" the sum of n"),
        "{text}"
    );
    let (table, _) = table.split_once("\n\n").expect(&text);
    assert!(!lines.contains('#') && !table.contains('#'), "{text}");
}
