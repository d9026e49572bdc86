//! How the crate of `glomer new` refers to a clone. `tests/it/slow/packages` builds such crates.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use glomer_test_support::{Sandbox, stderr, stdout};
use serde_json::Value;
use tempfile::TempDir;

use crate::GLOMER;

/// Creates a stand-in for a clone, and a crate that depends on it. Returns the notes of `glomer new`.
fn create(clone: &Path, folder: &Path) -> String {
    fs::create_dir_all(clone.join("glomer-runtime")).unwrap();
    fs::write(clone.join("glomer-runtime/Cargo.toml"), "").unwrap();
    new(folder, "--path", clone.to_str().unwrap())
}

fn new(folder: &Path, option: &str, source: &str) -> String {
    let output = Command::new(GLOMER)
        .args(["new", option, source])
        .arg(folder)
        .env("CARGO_CARGO_NEW_VCS", "none")
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    stderr(&output)
}

/// Returns the clone in which Cargo looks for the runtime of a crate.
fn clone_of(folder: &Path) -> PathBuf {
    let output = Command::new(env!("CARGO"))
        .args(["metadata", "--no-deps", "--format-version", "1"])
        .current_dir(folder)
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    let metadata: Value = serde_json::from_slice(&output.stdout).unwrap();
    let dependencies = metadata["packages"][0]["dependencies"].as_array().unwrap();
    let runtime = dependencies
        .iter()
        .find(|dependency| dependency["name"] == "glomer-runtime");
    let path = Path::new(runtime.unwrap()["path"].as_str().unwrap());
    path.parent().unwrap().to_owned()
}

#[test]
fn a_crate_near_its_clone_moves_with_it() {
    for (clone, folder) in [
        ("glomer", "node"),
        ("vendor/glomer", "crates/node"),
        ("glomer", "glomer/node"),
    ] {
        let dir = TempDir::new().unwrap();
        let [work, moved] =
            ["work", "moved"].map(|name| dir.path().canonicalize().unwrap().join(name));
        create(&work.join(clone), &work.join(folder));
        fs::rename(&work, &moved).unwrap();
        assert_eq!(clone_of(&moved.join(folder)), moved.join(clone));
    }
}

#[test]
fn a_crate_far_from_its_clone_moves_alone() {
    let dir = TempDir::new().unwrap();
    let dir = dir.path().canonicalize().unwrap();
    let clone = dir.join("opt/src/glomer");
    create(&clone, &dir.join("node"));
    fs::rename(dir.join("node"), dir.join("opt/node")).unwrap();
    assert_eq!(clone_of(&dir.join("opt/node")), clone);
}

#[test]
fn a_crate_that_depends_on_a_clone_is_told_how_to_share() {
    let dir = TempDir::new().unwrap();
    let clone = dir.path().canonicalize().unwrap().join("glomer");
    let notes = create(&clone, &dir.path().join("local"));
    let line = notes.lines().find(|line| line.contains("--git URL"));
    assert!(
        line.expect(&notes).contains(clone.to_str().unwrap()),
        "{notes}"
    );

    let notes = new(
        &dir.path().join("shared"),
        "--git",
        "https://example.org/glomer",
    );
    assert!(!notes.contains("--git URL"), "{notes}");
}

#[test]
fn cargo_reads_the_path_of_a_clone_with_any_characters() {
    let dir = TempDir::new().unwrap();
    let dir = dir.path().canonicalize().unwrap();
    let clone = dir.join("cafe\u{301} \"a\\b\" \u{1}\u{7f}");
    create(&clone, &dir.join("node"));
    // Cargo may omit DEL from its output.
    let printed = |path: &Path| path.to_str().unwrap().replace('\u{7f}', "");
    assert_eq!(printed(&clone_of(&dir.join("node"))), printed(&clone));
}

#[test]
fn the_printed_cd_works_for_a_folder_with_a_space() {
    let sandbox = Sandbox::new(GLOMER);
    let output = sandbox.output(&["new", "--git", "file:///glomer", "my nodes/node"]);
    let text = stdout(&output);
    let cd = text.lines().find(|line| line.starts_with("  cd ")).unwrap();
    let script = format!("{cd} && test -f Cargo.toml");
    let shell = Command::new("sh")
        .args(["-c", &script])
        .current_dir(sandbox.dir())
        .status();
    assert!(shell.unwrap().success(), "{text}");
}
