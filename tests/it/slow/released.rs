//! The programs that follow the manual of the released commit build and work with today's crates.
//!
//! They come from the Git history. The package in `tests/released/commands` checks options, exit codes and results.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::{Mutex, PoisonError};

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

const RELEASE: &str = "fea1fbc9";

const EXAMPLES: [&str; 5] = [
    "examples/latest",
    "examples/locks",
    "examples/register",
    "examples/shards",
    "examples/tutorial",
];

/// The templates of `glomer new`.
const TEMPLATES: &str = "glomer-workbench/src/command/new";

/// One package stands for all crates of `glomer new`. Each template is one of its programs.
const NEW_CRATES: &str = r#"
[package]
name = "new-crates"
edition = "2024"

[dependencies]
glomer-runtime = { workspace = true, features = ["disk"] }
serde = { workspace = true, features = ["derive"] }
serde_json.workspace = true

[dev-dependencies]
glomer-test = { workspace = true, features = ["logs", "seeded-hashes"] }
glomer-workbench = { workspace = true, features = ["default"] }
"#;

#[test]
#[ignore = "slow"]
fn programs_build() {
    run_cargo(&["check", "--all-targets"]);
}

#[test]
#[ignore = "slow"]
fn programs_work() {
    // Their searches need the optimised simulator.
    run_cargo(&["test", "--profile", "test-all", "--no-fail-fast"]);
}

fn succeeds(command: &mut Command) -> bool {
    command.status().is_ok_and(|status| status.success())
}

fn git(args: &[&str]) -> Command {
    let mut git = Command::new("git");
    git.args(["-C", ROOT]).args(args);
    git
}

/// Writes the released programs into a folder, without their folders of tests, which use hidden items.
fn check_out(programs: &Path) {
    fs::create_dir_all(programs).unwrap();
    let archive = programs.join("programs.tar");
    let mut pack = git(&["archive", "--output"]);
    pack.arg(&archive)
        .args([RELEASE, "--", TEMPLATES])
        .args(EXAMPLES);
    assert!(succeeds(&mut pack));

    let mut unpack = Command::new("tar");
    unpack
        .args(["--exclude=examples/*/tests", "-xf"])
        .arg(&archive)
        .arg("-C")
        .arg(programs);
    assert!(succeeds(&mut unpack));
}

fn create_new_crates(templates: &Path, package: &Path) {
    let copy = |from: &str, to: &str| {
        let code = fs::read_to_string(templates.join(from)).unwrap();
        fs::create_dir_all(package.join(to).parent().unwrap()).unwrap();
        fs::write(package.join(to), code.replace("CRATE", "new_crates")).unwrap();
    };
    copy("custom/lib.rs", "src/lib.rs");
    copy("custom/main.rs", "src/main.rs");
    copy("custom/test.rs", "tests/tickets/main.rs");
    copy("custom/workload.rs", "tests/tickets/workload.rs");
    copy("custom/glomer.rs", "examples/glomer.rs");

    for folder in ["nodes", "skeletons"] {
        for file in fs::read_dir(templates.join(folder)).unwrap() {
            let name = file.unwrap().file_name().into_string().unwrap();
            // These two are libraries, and a test program needs no `main` either.
            let is_library = name == "replica.rs" || name == "custom.rs";
            let target = if is_library { "tests" } else { "src/bin" };
            copy(
                &format!("{folder}/{name}"),
                &format!("{target}/{folder}-{name}"),
            );
        }
    }
    fs::write(package.join("Cargo.toml"), NEW_CRATES).unwrap();
}

/// Creates a workspace in which the released programs use today's crates.
fn create_workspace(workspace: &Path) {
    let _ = fs::remove_dir_all(workspace);
    // Cargo would confuse packages with equal paths in the shared build folder.
    let programs = workspace.join(RELEASE);
    check_out(&programs);
    create_new_crates(&programs.join(TEMPLATES), &programs.join("new"));

    for file in fs::read_dir(ROOT).unwrap() {
        let (file, name) = file.map(|file| (file.path(), file.file_name())).unwrap();
        if name == "tests" || name.to_string_lossy().starts_with("glomer-") {
            symlink(file, workspace.join(name)).unwrap();
        }
    }
    let packages = EXAMPLES.into_iter().chain(["new"]);
    let members: Vec<String> = packages
        .map(|package| format!("{RELEASE}/{package}"))
        .collect();
    let today = fs::read_to_string(Path::new(ROOT).join("Cargo.toml")).unwrap();
    let shared = &today[today.find("[workspace.package]").unwrap()..];
    let manifest = format!(
        "[workspace]\nresolver = \"3\"\nmembers = {members:?}\ndefault-members = {members:?}\n{shared}"
    );
    fs::write(workspace.join("Cargo.toml"), manifest).unwrap();
    fs::copy(
        Path::new(ROOT).join("Cargo.lock"),
        workspace.join("Cargo.lock"),
    )
    .unwrap();
}

/// Runs Cargo in a workspace with the released programs.
fn run_cargo(args: &[&str]) {
    // Both tests use the same folder.
    static WORKSPACE: Mutex<()> = Mutex::new(());
    let _alone = WORKSPACE.lock().unwrap_or_else(PoisonError::into_inner);

    if !succeeds(git(&["cat-file", "-e", RELEASE]).stderr(Stdio::null())) {
        let missing = format!(
            "commit {RELEASE} is not in the history of this folder. `git fetch --unshallow` gets it."
        );
        return glomer_test_support::skip_unless_ci(&missing);
    }
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).parent().unwrap();
    let workspace = target.join("tmp/released");
    create_workspace(&workspace);
    // Released programs may have dependencies that today's crates lack. Without a network, the test
    // continues with those that Cargo has.
    let mut fetch = Command::new(env!("CARGO"));
    fetch.args(["fetch", "--quiet", "--target", "host-tuple"]);
    succeeds(fetch.current_dir(&workspace));
    let output = glomer_test_support::cargo()
        .args(args)
        .args(["--offline", "--quiet"])
        .current_dir(&workspace)
        // Today's programs of the same names stay as they are.
        .env("CARGO_TARGET_DIR", workspace.join("target"))
        .env("CARGO_BUILD_BUILD_DIR", target)
        // This workspace has other features, so it shares no build of Glomer with the others.
        .env("CARGO_INCREMENTAL", "0")
        .output()
        .unwrap();
    assert!(
        output.status.success(),
        "a program of {RELEASE} does not build or work any more. Break it only if users gain, and \
         put the upgrade step into CHANGELOG.md.\n{}{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    );
}
