//! `cargo install` and `.ci/release` build a command whose new crates have the same source.

use std::fs;
use std::path::Path;
use std::process::Command;

use super::{CLONE, PACKAGES, cargo, patch, read, run, stderr};

/// Installs the command from a source, and checks a crate that it creates. Returns the crate's manifest.
fn install_and_create(dir: &Path, source: &str) -> String {
    cargo(dir, &format!("install --debug --root . {source}"));
    create(dir)
}

/// Checks a crate that the command in `dir/bin` creates. Returns the crate's manifest.
fn create(dir: &Path) -> String {
    let args = ["new", "node", "-w", "own"];
    let created = run(&dir.join("bin/glomer"), dir, &args);
    assert!(created.status.success(), "{}", stderr(&created));
    cargo(&dir.join("node"), "check --all-targets --all-features");
    read(dir.join("node/Cargo.toml"))
}

/// Runs a program, which must succeed, and returns its output.
fn output(command: &mut Command) -> String {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{}", stderr(&output));
    String::from_utf8(output.stdout)
        .unwrap()
        .trim_end()
        .to_owned()
}

/// Returns a URL of this repository, and its last commit.
fn last_commit() -> (String, String) {
    let git = |args: &[&str]| {
        output(
            Command::new("git")
                .args(["-C", CLONE, "rev-parse"])
                .args(args),
        )
    };
    let folder = git(&["--path-format=absolute", "--git-common-dir"]);
    (format!("file://{folder}"), git(&["HEAD"]))
}

/// Installs the last commit, without later changes.
#[test]
#[ignore = "slow"]
fn from_a_git_url() {
    let (url, rev) = last_commit();
    let dir = tempfile::tempdir().unwrap();
    let source = format!("--git {url} --rev {rev} glomer-workbench");
    let manifest = install_and_create(dir.path(), &source);
    assert!(manifest.contains(&format!("rev = {rev:?}")), "{manifest}");
}

/// Releases the last commit from a clone that is gone when the command runs.
#[test]
#[ignore = "slow"]
fn from_a_released_archive() {
    let (url, rev) = last_commit();
    let dir = tempfile::tempdir().unwrap();
    let clone = tempfile::tempdir().unwrap();
    output(Command::new("git").args(["clone", &url]).arg(clone.path()));
    let host = output(Command::new("rustc").args(["--print", "host-tuple"]));
    let archive = output(
        Command::new(clone.path().join(".ci/release"))
            .arg(&url)
            .env_remove("CARGO_TARGET_DIR")
            .env("RELEASE_TARGET", host)
            .env("CARGO_PROFILE_RELEASE_OPT_LEVEL", "0"),
    );
    let bin = dir.path().join("bin");
    fs::create_dir(&bin).unwrap();
    output(
        Command::new("tar")
            .arg("-xf")
            .arg(clone.path().join(archive))
            .current_dir(bin),
    );
    clone.close().unwrap();

    let manifest = create(dir.path());
    assert!(
        manifest.contains(&format!("git = {url:?}, rev = {rev:?}")),
        "{manifest}"
    );
}

#[test]
#[ignore = "slow"]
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
