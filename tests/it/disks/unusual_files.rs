//! A power loss and the store cope with unusual files and calls, and harm nothing outside a disk folder.

use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::sync::atomic::AtomicBool;

use glomer_runtime::driver::NodeName;
use glomer_test_support::{Sandbox, has_tracer, skip, stderr, stdout};
use glomer_workbench::internal::drivers::disks::Disks;
use serde_json::json;

use crate::GLOMER;
use crate::disks::crashes::{crash, glomer, sandbox};

const NODE: &str = include_str!("../../nodes/odd_files.py");
const REPLAY: &str = "--schedule run.json --clock virtual --no-shrink --probes false";
const SEARCH: &str =
    "-w g-set --node-count 1 --time-limit 2 --clock virtual --seed 1 --runs 2 --no-shrink";
const NOBODY: u32 = 65534;

/// Returns a sandbox with the schedule of one add, and a power loss that drops all unsynced changes.
fn with_power_loss() -> Sandbox {
    let sandbox = sandbox(NODE);
    let schedule = json!({
        "version": 7, "workload": "g-set", "seed": 0, "nodes": ["n0"], "concurrency": 1, "time-limit": 3.0,
        "operations": [{"thread": 0, "at": 0.0, "f": "add", "value": "1"}],
        "faults": crash("power-loss", "#glomer/crash {:drops-unsynced? true}"),
    });
    sandbox.write("run.json", schedule.to_string());
    sandbox
}

fn assert_survives(how: &str) {
    let sandbox = with_power_loss();
    let (code, text) = glomer(&sandbox, REPLAY, how);
    assert!(
        code == Some(0) && !text.contains("Valid, but"),
        "{how}: {text}"
    );
    assert!(
        sandbox.kept("index.html").contains("its write to `diary`"),
        "{how}"
    );
}

fn is_root() -> bool {
    Sandbox::new(GLOMER).dir().metadata().unwrap().uid() == 0
}

/// Runs the command without the right to ignore permissions, and checks that it leaves no temporary file.
fn as_ordinary_user(options: &str, how: &str) -> (Option<i32>, String) {
    let sandbox = with_power_loss();
    let folder = sandbox.dir();
    let temporary = tempfile::tempdir().unwrap();
    // The build folder may be closed to other users. If this process wrote the copy, the child of another test
    // could still have it open.
    let mut copy = Command::new("cp");
    assert!(copy.arg(GLOMER).arg(folder).status().unwrap().success());
    let mut command = Command::new(folder.join("workbench"));
    if is_root() {
        for path in [folder, temporary.path()] {
            fs::set_permissions(path, Permissions::from_mode(0o777)).unwrap();
        }
        command.uid(NOBODY).gid(NOBODY);
    }
    let output = command
        .args(format!("test {options} --bin ./node.py -- {how}").split(' '))
        .env("GLOMER_HOME", folder)
        .env("TMPDIR", temporary.path())
        .current_dir(folder)
        .output()
        .unwrap();
    assert_eq!(fs::read_dir(&temporary).unwrap().count(), 0);
    (output.status.code(), stderr(&output) + &stdout(&output))
}

#[test]
fn a_power_loss_never_writes_through_a_link() {
    if !has_tracer() {
        return;
    }
    for (how, is_missed) in [
        ("replaces-file", true),
        ("replaces-folder", true),
        ("replaces-through-descriptor", false),
        ("replaces-by-pipe", false),
    ] {
        let outside = tempfile::tempdir().unwrap();
        let file = outside.path().join("settings");
        fs::write(&file, "mine").unwrap();
        let arguments = format!("{how} {}", outside.path().display());
        let (code, text) = glomer(&with_power_loss(), REPLAY, &arguments);
        assert_eq!(fs::read_to_string(file).unwrap(), "mine", "{how}");
        assert_eq!(code, Some(0), "{how}: {text}");
        assert_eq!(
            text.contains("kept all unsynced writes"),
            is_missed,
            "{how}: {text}"
        );
    }
}

#[test]
fn a_sync_keeps_writes_that_are_no_steps() {
    if has_tracer() {
        assert_survives("splice");
        assert_survives("other-name");
    }
}

#[test]
fn refused_syncs_and_sync_file_range_make_nothing_durable() {
    if !has_tracer() {
        return;
    }
    let (code, text) = glomer(&with_power_loss(), REPLAY, "syncs-in-vain");
    assert!(
        code == Some(1) && text.contains("its write to `set`"),
        "{text}"
    );
}

#[test]
fn files_keep_their_owners() {
    if !is_root() {
        skip("only root can give a file away");
    } else if has_tracer() {
        assert_survives("owners");
    }
}

#[test]
fn a_read_only_folder_is_no_error_and_an_unreadable_file_is_named() {
    if !has_tracer() {
        return;
    }
    for options in [REPLAY, SEARCH] {
        let (code, text) = as_ordinary_user(options, "read-only");
        assert_eq!(code, Some(0), "{text}");
    }
    let (code, text) = as_ordinary_user(REPLAY, "unreadable");
    assert!(
        code == Some(255) && text.contains("n0.disk/data/settings"),
        "{text}"
    );
}

#[test]
fn an_interruption_keeps_a_small_disk_and_no_part_of_a_large_one() {
    let [from, to] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let nodes = ["n0", "n1"].map(|name| name.parse::<NodeName>().unwrap());
    for (disk, bytes) in [("n0.disk", 3), ("n1.disk", 65 << 20)] {
        fs::create_dir(from.path().join(disk)).unwrap();
        fs::write(from.path().join(disk).join("data"), vec![1; bytes]).unwrap();
    }
    let [source, target] = [&from, &to].map(|logs| Disks::new(logs.path(), &nodes).unwrap());
    let missing = source.copy(&target, &AtomicBool::new(true)).unwrap();
    assert_eq!(missing, [to.path().join("n1.disk")]);
    assert!(!missing[0].exists());
    assert_eq!(fs::read(to.path().join("n0.disk/data")).unwrap(), [1; 3]);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_search_stores_a_sparse_file_with_its_holes() {
        if !has_tracer() {
            return;
        }
        let sandbox = sandbox(NODE);
        let (code, text) = glomer(&sandbox, &format!("{SEARCH} --nemesis kill"), "sparse");
        assert_eq!(code, Some(1), "{text}");
        assert_eq!(sandbox.kept("node-logs/n0.disk/data/settings"), "inside");
        let stored = sandbox.path("store/latest/node-logs/n0.disk/set");
        let about = stored.metadata().unwrap();
        assert_eq!(about.len(), 1 << 30);
        assert!(about.blocks() < 100, "{about:?}");
    }
}
