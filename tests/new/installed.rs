//! `cargo install` builds a command whose new crates have the same source.

use std::fs;
use std::path::Path;
use std::process::Command;

use super::{CLONE, PACKAGES, cargo, patch, read, run, stderr};

/// Installs the command from a source, and checks a crate that it creates. Returns the crate's manifest.
fn install_and_create(dir: &Path, source: &str) -> String {
    cargo(dir, &format!("install --debug --root . {source}"));
    let args = ["new", "node", "-w", "own"];
    let created = run(&dir.join("bin/glomer"), dir, &args);
    assert!(created.status.success(), "{}", stderr(&created));
    cargo(&dir.join("node"), "check --all-targets --all-features");
    read(dir.join("node/Cargo.toml"))
}

/// Installs the last commit, without later changes.
#[test]
fn from_a_git_url() {
    let git = |args: &[&str]| -> String {
        let mut git = Command::new("git");
        let output = git.args(["-C", CLONE, "rev-parse"]).args(args).output();
        let printed = String::from_utf8(output.unwrap().stdout).unwrap();
        printed.trim_end().to_owned()
    };
    let url = git(&["--path-format=absolute", "--git-common-dir"]);
    let rev = git(&["HEAD"]);
    let dir = tempfile::tempdir().unwrap();
    let source = format!("--git file://{url} --rev {rev} glomer-workbench");
    let manifest = install_and_create(dir.path(), &source);
    assert!(manifest.contains(&format!("rev = {rev:?}")), "{manifest}");
}

#[test]
fn from_the_packages() {
    let dir = tempfile::tempdir().unwrap();
    fs::create_dir(dir.path().join(".cargo")).unwrap();
    fs::write(dir.path().join(".cargo/config.toml"), patch()).unwrap();
    let version = env!("CARGO_PKG_VERSION");
    // Within the clone, Cargo would take the package for a member of its workspace.
    let package = format!("{PACKAGES}/glomer-workbench-{version}");
    let copied = Command::new("cp")
        .args(["-R", &package])
        .arg(dir.path())
        .status();
    assert!(copied.unwrap().success());
    // With `--path`, Cargo reads no configuration of the current folder.
    let source = format!("--config .cargo/config.toml --path glomer-workbench-{version}");
    let manifest = install_and_create(dir.path(), &source);
    let dependency = format!(
        r#"glomer-test = {{ version = {version:?}, features = ["logs", "seeded-hashes"] }}"#
    );
    assert!(manifest.contains(&dependency), "{manifest}");
}
