//! Nodes and runs share no folder, and data outside of a disk folder does not pass for durable.

use std::fs;
use std::path::Path;

use glomer_test_support::{Sandbox, has_tracer, printed};
use serde_json::json;

use crate::disks::crashes::{glomer, sandbox};

const NODE: &str = include_str!("../../nodes/outside.py");
const RUN: &str = "-w g-set --node-count 1 --time-limit 3 --rate 5 --seed 1 --no-shrink";

/// Returns the exit code and the output of a test in virtual time.
fn test(sandbox: &Sandbox, options: &str, way: &str) -> (Option<i32>, String) {
    let how = format!("{way} {}", sandbox.dir().display());
    glomer(sandbox, &format!("{RUN} --clock virtual {options}"), &how)
}

/// Replays two additions, this fault, and two more additions.
fn test_with(sandbox: &Sandbox, fault: &str, way: &str) -> (Option<i32>, String) {
    let adds = [0.1, 0.2, 2.0, 2.1].into_iter().zip(0..);
    let adds = adds
        .map(|(at, value)| json!({"thread": 0, "at": at, "f": "add", "value": value.to_string()}));
    let schedule = json!({
        "version": 16, "workload": "g-set", "seed": 0, "nodes": ["n0"], "concurrency": 1, "time-limit": 3.0,
        "operations": Vec::from_iter(adds),
        "faults": [{"fault": fault, "value": ":one", "begin": 1.0, "end": 1.5, "effects": [{fault: "n0"}]}],
    });
    sandbox.write("run.json", schedule.to_string());
    let how = format!("{way} {}", sandbox.dir().display());
    glomer(
        sandbox,
        "--schedule run.json --clock virtual --no-shrink",
        &how,
    )
}

#[test]
fn data_that_a_fault_cannot_reach_makes_the_run_unknown() {
    if !has_tracer() {
        return;
    }
    for (way, fault) in [
        ("append", "power-loss"),
        ("replace", "power-loss"),
        ("database", "power-loss"),
        ("mapped", "wipe"),
        ("database", "wipe"),
        ("append", "wipe"),
    ] {
        let sandbox = sandbox(NODE);
        let (code, text) = test_with(&sandbox, fault, way);
        assert!(
            code == Some(2) && text.contains("/elements"),
            "{way}, {fault}: {text}"
        );
        sandbox.expect("check store/latest", 2, "/elements");
    }
}

#[test]
fn a_kill_keeps_data_anywhere() {
    if !has_tracer() {
        return;
    }
    for way in ["append", "temporary"] {
        let (code, text) = test_with(&sandbox(NODE), "kill", way);
        assert!(
            code == Some(0) && !text.contains("Valid, but"),
            "{way}: {text}"
        );
    }
}

#[test]
fn a_power_loss_and_a_wipe_erase_the_temporary_directory() {
    if !has_tracer() {
        return;
    }
    for fault in ["power-loss", "wipe"] {
        let (code, text) = test_with(&sandbox(NODE), fault, "temporary");
        assert!(
            code == Some(1) && !text.contains("/elements"),
            "{fault}: {text}"
        );
    }
}

#[test]
fn logs_caches_and_scratch_files_are_no_data() {
    if !has_tracer() {
        return;
    }
    let sandbox = sandbox(NODE);
    sandbox.write("helper.py", "VALUE = 1");
    for run in ["first", "second"] {
        let (code, text) = test_with(&sandbox, "power-loss", "other-files");
        assert!(
            code == Some(0) && !text.contains("Valid, but"),
            "{run}: {text}"
        );
        assert!(sandbox.path("__pycache__").exists());
    }
}

#[test]
fn a_run_names_the_file_with_the_data_of_an_earlier_run() {
    if !has_tracer() {
        return;
    }
    for way in ["append", "replace", "database"] {
        let sandbox = sandbox(NODE);
        sandbox.write("elements", "7000\n");
        let (code, text) = test(&sandbox, "", way);
        assert_eq!(code, Some(1), "{way}: {text}");
        assert!(
            sandbox.results()["why"].to_string().contains("/elements"),
            "{way}: {text}"
        );
    }
}

#[test]
fn each_run_has_its_own_temporary_directory() {
    let clock = if has_tracer() { "virtual" } else { "real" };
    let sandbox = sandbox(NODE);
    let temporary = tempfile::tempdir().unwrap();
    let command = format!(
        "test {RUN} --clock {clock} --runs 3 --recovery-time 0 --bin ./node.py -- temporary none"
    );
    let output = sandbox
        .command(&command)
        .env("TMPDIR", temporary.path())
        .output()
        .unwrap();
    assert_eq!(output.status.code(), Some(0), "{}", printed(&output));
    assert_eq!(fs::read_dir(&temporary).unwrap().count(), 0);
}

#[test]
fn the_parent_of_a_disk_is_never_the_temporary_directory_of_the_system() {
    if !has_tracer() {
        return;
    }
    let sandbox = sandbox(NODE);
    let temporary = tempfile::tempdir().unwrap();
    let file = temporary.path().join("mine");
    fs::write(&file, "kept").unwrap();

    let command = format!("test {RUN} --clock virtual --bin ./node.py -- parent none");
    let output = sandbox
        .command(&command)
        .env("TMPDIR", temporary.path())
        .output()
        .unwrap();
    assert_eq!(output.status.code(), Some(0), "{}", printed(&output));
    assert_eq!(fs::read_to_string(file).unwrap(), "kept");
}

#[test]
fn a_search_stores_the_links_of_a_disk() {
    if !has_tracer() {
        return;
    }
    let sandbox = sandbox(NODE);
    let (code, text) = test(&sandbox, "--runs 2", "link");
    assert_eq!(code, Some(1), "{text}");
    let link = sandbox.path("store/latest/node-logs/n0.disk/current");
    assert_eq!(fs::read_link(link).unwrap(), Path::new("elements"));
}
