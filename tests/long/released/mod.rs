//! Programs that were written for released commits build and work with today's crates.
//!
//! The programs come out of the history. `commands` compares today's commands with these lists:
//!
//! | file | one line is | a line fails when |
//! | --- | --- | --- |
//! | `options.txt` | an option of `glomer` or `glomer-nats`, one of its values, or its default | the option or value is gone, or the default differs |
//! | `lines.txt` | a command line that is understood | it is refused |
//! | `exit-codes.txt` | an exit code and a command that ends with it | the command ends with another code |
//! | `results.txt` | a key of the results as JSON, and the type of its value | no result has the key |
//!
//! Never remove or change a line: scripts rely on it. `RELEASE=1 cargo test -p glomer-long-tests
//! released` adds new options and keys.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::{Command, Stdio};

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
const LISTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/released");

/// This commit was released. `tests/released/2026-11-26` has the nodes, the examples and the
/// documentation of the release before it, c3d6cfb, and uses every public item of that release.
const COMMIT: &str = "7f13285";

const PACKAGES: [&str; 6] = [
    "broadcast",
    "challenges",
    "examples/locks",
    "examples/tutorial",
    "tests/released/2026-11-26",
    "tests/released/commands",
];

/// What the tests of the packages read.
const DATA: &str = "glomer-workbench/tests/histories";

/// A test that compares an explanation word for word, and does not run: the words may improve.
const WORDS: &str = "the_test_finds_a_node_that_trusts_its_clock";

fn succeeds(command: &mut Command) -> bool {
    command.status().is_ok_and(|status| status.success())
}

fn git(args: &[&str]) -> Command {
    let mut git = Command::new("git");
    git.args(["-C", ROOT]).args(args);
    git
}

/// Creates a workspace in which released programs use today's crates. Their paths in the workspace
/// are the same as in this one, so that Cargo need not build them again.
fn create_workspace(place: &Path) {
    let _ = fs::remove_dir_all(place);
    let programs = place.join(COMMIT);
    fs::create_dir_all(&programs).unwrap();
    let archive = place.join("programs.tar");
    let mut pack = git(&["archive", "--output"]);
    pack.arg(&archive).args([COMMIT, "--", DATA]).args(PACKAGES);
    assert!(succeeds(&mut pack));
    let mut unpack = Command::new("tar");
    unpack.arg("-xf").arg(&archive).arg("-C").arg(&programs);
    assert!(succeeds(&mut unpack));

    for file in fs::read_dir(ROOT).unwrap() {
        let (file, name) = file.map(|file| (file.path(), file.file_name())).unwrap();
        if name == "tests" || name.to_string_lossy().starts_with("glomer-") {
            symlink(file, place.join(name)).unwrap();
        }
    }
    let commands = programs.join("tests/released/commands");
    for list in fs::read_dir(LISTS).unwrap() {
        let (list, name) = list.map(|list| (list.path(), list.file_name())).unwrap();
        if list.extension().is_some_and(|extension| extension == "txt") {
            fs::remove_file(commands.join(&name)).unwrap();
            symlink(list, commands.join(name)).unwrap();
        }
    }
    let mut members = PACKAGES
        .map(|package| format!("{COMMIT}/{package}"))
        .to_vec();
    members.push("tests/features".to_owned());
    let manifest = fs::read_to_string(Path::new(ROOT).join("Cargo.toml")).unwrap();
    let manifest = manifest.lines().map(|line| match line.split(" = ").next() {
        Some("members") => format!("members = {members:?}\ndefault-members = {members:?}\n"),
        Some("default-members") => String::new(),
        _ => format!("{line}\n"),
    });
    fs::write(place.join("Cargo.toml"), manifest.collect::<String>()).unwrap();
    fs::copy(Path::new(ROOT).join("Cargo.lock"), place.join("Cargo.lock")).unwrap();
}

#[test]
fn released_programs_build_and_work() {
    if !succeeds(git(&["cat-file", "-e", COMMIT]).stderr(Stdio::null())) {
        let missing = format!(
            "commit {COMMIT} is not in the history of this folder. `git fetch --unshallow` gets it."
        );
        let required = std::env::var_os("GLOMER_REQUIRE_HISTORY").is_some();
        assert!(!required, "GLOMER_REQUIRE_HISTORY is set, but {missing}");
        eprintln!("skipped: {missing}");
        return;
    }
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).parent().unwrap();
    let place = target.join("tmp/released");
    create_workspace(&place);
    // Released programs have dependencies that today's crates lack. Without a network, the test goes
    // on with those that Cargo has.
    let mut fetch = Command::new(env!("CARGO"));
    fetch.args(["fetch", "--quiet", "--target", "host-tuple"]);
    succeeds(fetch.current_dir(&place));
    let mut cargo = Command::new(env!("CARGO"));
    // Cargo would build `ring` again, which watches the variables that Cargo has set for this test.
    for (name, _) in std::env::vars_os() {
        let text = name.to_string_lossy();
        if text.starts_with("CARGO_PKG_") || text.starts_with("CARGO_MANIFEST_") {
            cargo.env_remove(name);
        }
    }
    let output = cargo
        // The results have other lines of a node only if the node prints a backtrace.
        .env("RUST_BACKTRACE", "1")
        .args(["test", "--offline", "--quiet", "--", "--skip", WORDS])
        .current_dir(&place)
        // Today's programs of the same names stay as they are.
        .env("CARGO_TARGET_DIR", place.join("target"))
        .env("CARGO_BUILD_BUILD_DIR", target)
        .output()
        .unwrap();
    assert!(
        output.status.success(),
        "a program of {COMMIT} does not build or work any more. Give back what it uses, as a \
         deprecated alias if it has a new name.\n{}{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    );
}
