//! Four storage engines survive kills and power losses with their durable settings, and lose data without syncs. Three
//! others fail even with their durable settings.

use std::process::Command;

/// Shrinks, because *Why* names a crash and its unsynced writes only if the failure needs them.
const SEARCH: &str = "test -w g-set --node-count 1 --clock virtual --traced --time-limit 3 --seed 0 --runs 200 \
    --nemesis kill,power-loss --until-failure --shrink-limit 120";

/// Returns the exit code and the output of a search.
fn search(engine: &str, setting: &str) -> (Option<i32>, String) {
    let folder = tempfile::tempdir().unwrap();
    let output = Command::new(env!("CARGO_BIN_EXE_libraries-workbench"))
        .args(SEARCH.split_whitespace())
        .args([
            "--bin",
            env!("CARGO_BIN_EXE_storage-node"),
            "--",
            engine,
            setting,
        ])
        .current_dir(folder.path())
        .output()
        .unwrap();
    let text = [output.stdout, output.stderr].concat();
    (output.status.code(), String::from_utf8(text).unwrap())
}

fn check(engine: &str) {
    let (code, text) = search(engine, "durable");
    assert!(
        code == Some(0) && text.contains("Everything looks good!"),
        "{text}"
    );
    assert_fails(engine, "unsynced");
}

fn assert_fails(engine: &str, setting: &str) {
    let (code, text) = search(engine, setting);
    let has_lost_element = code == Some(1) && text.contains("is lost");
    let has_damaged_file =
        code == Some(255) && text.contains("ended by itself") && text.contains("had not synced");
    assert!(has_lost_element || has_damaged_file, "{text}");
}

#[test]
fn sqlite() {
    check("sqlite");
}

#[test]
fn redb() {
    check("redb");
}

#[test]
fn fjall() {
    check("fjall");
}

#[test]
fn lmdb() {
    check("lmdb");
}

#[test]
fn okaywal() {
    // A power loss leaves a new segment without its header, and so does a kill right after its creation.
    let (code, text) = search("okaywal", "durable");
    let (_, why) = text.split_once("Why: ").expect(&text);
    assert!(code == Some(255) && why.contains("okaywal/wal-"), "{text}");
}

#[test]
fn persy() {
    assert_fails("persy", "durable");
}

#[test]
fn sled() {
    // The seeds decide which of the two findings comes first.
    let (code, text) = search("sled", "durable");
    let (_, why) = text.split_once("Why: ").expect(&text);
    let is_lost_flush = code == Some(1) && why.contains("had not synced its write to `sled/db`");
    let is_unfinished_snapshot =
        code == Some(255) && why.contains("while it restarted") && why.contains(".generating");
    assert!(is_lost_flush || is_unfinished_snapshot, "{text}");
}
