//! A node that Cargo builds with `panic = "abort"`.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use glomer_test_support::Process;
use serde_json::json;

#[test]
#[ignore = "slow"]
fn the_panic_of_an_aborting_node_is_written_to_stderr() {
    let node = aborting_node();
    let mut node = Process::start(node, &[]);
    node.init();
    node.send(json!({"type": "panic", "msg_id": 1}));
    let (status, _, stderr) = node.finish();
    assert!(!status.success());
    for part in ["src/main.rs:4:", "as asked", "panic = \"abort\""] {
        assert!(stderr.contains(part), "{part}: {stderr}");
    }
}

/// Builds a node with `panic = "abort"`, and returns its path.
fn aborting_node() -> PathBuf {
    const SOURCE: &str = r#"use glomer_runtime::prelude::*;
#[handler("panic")]
fn panic(_: &u64) {
    panic!("as asked");
}
fn main() -> std::process::ExitCode {
    glomer_runtime::run::<u64>()
}
"#;
    let clone = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    let dir = tempfile::tempdir().unwrap();
    let write = |file: &str, text: &str| fs::write(dir.path().join(file), text).unwrap();
    // The same lock file, target folder and debug information as here, so that Cargo builds little.
    fs::copy(clone.join("Cargo.lock"), dir.path().join("Cargo.lock")).unwrap();
    let runtime = clone.join("glomer-runtime");
    write(
        "Cargo.toml",
        &format!(
            "[package]\nname = \"aborting-node\"\nedition = \"2024\"\n\n[workspace]\n\n\
             [dependencies]\nglomer-runtime = {{ path = {runtime:?} }}\n\n\
             [profile.dev]\npanic = \"abort\"\ndebug = \"line-tables-only\"\n\n\
             [profile.dev.package.\"*\"]\ndebug = false\n"
        ),
    );
    fs::create_dir(dir.path().join("src")).unwrap();
    write("src/main.rs", SOURCE);
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).parent().unwrap();
    let built = Command::new(env!("CARGO"))
        .args(["build", "--offline", "--quiet"])
        .current_dir(dir.path())
        .env("CARGO_TARGET_DIR", target)
        .status();
    assert!(built.unwrap().success());
    target.join("debug/aborting-node")
}
