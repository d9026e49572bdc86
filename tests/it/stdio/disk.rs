//! The disk of nodes that run as processes.

use std::io::{BufRead, Read};
use std::ops::Range;
use std::path::Path;
use std::process::{Command, Stdio};

use glomer_runtime::Rng;
use glomer_test_support::Process;
use serde_json::{Value, json};

use crate::bin;

/// Starts and initializes a node with its disk in this folder.
fn journal(folder: &Path) -> Process {
    let mut node = uninitialized(folder);
    node.init();
    node
}

/// Starts a node with its disk in this folder, without `init`.
fn uninitialized(folder: &Path) -> Process {
    let disk = [("GLOMER_DISK", folder.to_str().unwrap())];
    Process::start(bin("journal"), &disk)
}

fn values(node: &mut Process) -> Vec<Value> {
    node.send(json!({"type": "read", "msg_id": 1}));
    let answer = node.receive_type("read_ok");
    answer["values"].as_array().unwrap().clone()
}

fn adds(values: Range<u64>) -> String {
    let lines = values.map(|value| {
        let body = json!({"type": "add", "msg_id": value + 2, "value": value});
        format!("{}\n", json!({"src": "c1", "dest": "n1", "body": body}))
    });
    lines.collect()
}

/// Kills a node with SIGKILL under load `times` times, and checks after each restart that it has
/// every acknowledged value. This tests that the node writes before it replies. It cannot test the
/// sync: written data survives the end of a process anyway.
fn kill_under_load(times: u64) {
    let folder = tempfile::tempdir().unwrap();
    let rng = Rng::seeded(times);
    let mut kept = 0;
    for round in 0..times {
        let mut node = journal(folder.path());
        let found = values(&mut node);
        let len = found.len() as u64;
        assert!(found.into_iter().eq((0..len).map(Value::from)));
        assert!(len >= kept, "round {round}: {len} of {kept}");
        // Few enough for the buffer of the pipe, so that the node is busy when it is killed.
        let count = 500;
        node.write(adds(len..len + count).as_bytes());
        kept = len;
        for _ in 0..rng.below(count) {
            kept = node.receive_type("add_ok")["number"].as_u64().unwrap() + 1;
        }
        for answer in node.kill() {
            assert_eq!(answer["body"]["number"], kept, "round {round}");
            kept += 1;
        }
    }
    assert!(kept > 100 * times, "{kept}");
}

#[test]
fn acknowledged_values_survive_a_kill() {
    kill_under_load(20);
}

#[test]
fn a_node_that_uses_a_disk_stops_without_a_folder() {
    let mut node = Process::start(bin("journal"), &[]);
    node.init();
    let (status, messages, stderr) = node.finish();
    assert_eq!(status.code(), Some(1));
    assert_eq!(messages, [] as [Value; 0]);
    assert!(
        stderr.contains("set GLOMER_DISK to a folder of its own"),
        "{stderr}"
    );

    let memory = [("JOURNAL_IN_MEMORY", "")];
    let mut node = Process::start(bin("journal"), &memory);
    node.init();
    node.send(json!({"type": "add", "value": 7, "msg_id": 1}));
    assert_eq!(node.receive_type("add_ok")["number"], 0);
    let (status, _, stderr) = node.finish();
    assert!(status.success() && stderr.is_empty(), "{stderr}");
}

/// Adds values until the node ends, because its files are limited to so many blocks of 512 bytes.
/// The node meets the same error as on a full disk. Returns the number of acknowledged values and
/// the standard error.
fn fill(folder: &Path, blocks: u32) -> (u64, String) {
    let limited = r#"trap "" XFSZ; ulimit -f "$1"; exec "$0""#;
    let mut shell = Command::new("sh");
    shell.args(["-c", limited, bin("journal")]);
    shell.arg(blocks.to_string()).env("GLOMER_DISK", folder);
    let mut node = Process::spawn(shell.stderr(Stdio::piped()));
    node.init();
    node.receive_type("init_ok");
    let mut kept = 0;
    let mut asked = 0;
    while kept == asked {
        asked += 10;
        assert!(asked < 1_000, "the node still runs after {kept} values");
        node.write(adds(kept..asked).as_bytes());
        for answer in node.stdout.by_ref().lines().take(10) {
            let answer: Value = serde_json::from_str(&answer.unwrap()).unwrap();
            assert_eq!(answer["body"]["number"], kept);
            kept += 1;
        }
    }
    let (status, messages, stderr) = node.finish();
    assert_eq!((status.code(), messages.len()), (Some(1), 0), "{stderr}");
    (kept, stderr)
}

#[test]
fn a_node_stops_on_a_full_disk_and_keeps_acknowledged_values() {
    for (blocks, file) in [(8, "disk"), (0, "disk.new")] {
        let folder = tempfile::tempdir().unwrap();
        let (kept, stderr) = fill(folder.path(), blocks);
        assert_eq!(kept > 50, blocks > 0, "{kept}");
        let expected = format!("{}: File too large", folder.path().join(file).display());
        assert!(stderr.contains(&expected), "{stderr}");
        assert!(
            stderr.ends_with("; the node stops and does not send the messages that depend on it\n"),
            "{stderr}"
        );

        assert_eq!(stderr.contains("bytes of free space"), file == "disk.new");
        assert!(!folder.path().join("disk.new").exists());

        let mut node = journal(folder.path());
        assert!(values(&mut node).into_iter().eq((0..kept).map(Value::from)));
        node.write(adds(kept..kept + 1).as_bytes());
        assert_eq!(node.receive_type("add_ok")["number"], kept);
    }
}

#[test]
fn a_node_whose_folder_is_removed_stops_without_an_acknowledgement() {
    let home = tempfile::tempdir().unwrap();
    let folder = home.path().join("n1");
    let mut node = journal(&folder);
    node.write(adds(0..1).as_bytes());
    node.receive_type("add_ok");
    std::fs::remove_dir_all(&folder).unwrap();
    node.write(adds(1..2).as_bytes());
    let (status, messages, stderr) = node.finish();
    assert_eq!((status.code(), messages.len()), (Some(1), 0), "{stderr}");
    let expected = format!("{}: another program has", folder.join("disk").display());
    assert!(stderr.contains(&expected), "{stderr}");
}

#[test]
fn a_second_process_cannot_use_the_same_folder() {
    let folder = tempfile::tempdir().unwrap();
    let mut first = journal(folder.path());
    assert_eq!(values(&mut first), [] as [Value; 0]);
    let (status, _, stderr) = uninitialized(folder.path()).finish();
    assert_eq!(status.code(), Some(1));
    assert!(
        stderr.contains("another process uses this folder"),
        "{stderr}"
    );
    assert!(first.finish().0.success());
}

#[test]
fn a_damaged_file_is_reported_with_its_path_and_offset() {
    let folder = tempfile::tempdir().unwrap();
    let mut node = journal(folder.path());
    node.send(json!({"type": "add", "value": 7, "msg_id": 1}));
    node.receive_type("add_ok");
    node.finish();
    let file = folder.path().join("disk");
    let mut bytes = std::fs::read(&file).unwrap();
    bytes[50] ^= 1;
    std::fs::write(&file, bytes).unwrap();
    let (status, messages, stderr) = uninitialized(folder.path()).finish();
    assert_eq!((status.code(), messages.len()), (Some(1), 0));
    let expected = format!("{}: damaged at byte 14: ", file.display());
    assert!(stderr.contains(&expected), "{stderr}");
}

#[test]
fn a_dropped_tail_is_logged() {
    let folder = tempfile::tempdir().unwrap();
    let mut node = journal(folder.path());
    node.write(adds(0..1).as_bytes());
    node.receive_type("add_ok");
    node.finish();
    let file = folder.path().join("disk");
    let whole = std::fs::read_to_string(&file).unwrap();
    std::fs::write(&file, format!("{whole}=000")).unwrap();
    let mut node = journal(folder.path());
    assert_eq!(values(&mut node), [0]);
    let (_, _, stderr) = node.finish();
    let file = file.display();
    let start = whole.len();
    let expected = format!("glomer warn: {file}: dropped the last 4 bytes, from byte {start}");
    assert!(stderr.contains(&expected), "{stderr}");
}

#[test]
fn a_folder_of_a_newer_version_is_refused_and_not_changed() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("disk");
    let newer = "glomer disk 3\nsomething new\n";
    std::fs::write(&file, newer).unwrap();
    let (status, messages, stderr) = uninitialized(folder.path()).finish();
    assert_eq!((status.code(), messages.len()), (Some(1), 0));
    let expected = format!("{}: written by a newer version of Glomer", file.display());
    assert!(stderr.contains(&expected), "{stderr}");
    assert!(!stderr.contains("empty"), "{stderr}");
    assert_eq!(std::fs::read_to_string(&file).unwrap(), newer);
    assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 1);
}

mod slow {
    mod soaks {
        use super::super::*;

        #[test]
        #[ignore = "slow"]
        fn acknowledged_values_survive_two_hundred_kills() {
            kill_under_load(200);
        }
    }
}
