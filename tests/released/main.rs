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
//! Never remove or change a line: scripts rely on it. `RELEASE=1 .ci/full released`
//! adds new options and keys.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::{Mutex, PoisonError};

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");
const LISTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/released");

/// A released commit, and its programs.
struct Release {
    commit: &'static str,
    packages: &'static [&'static str],
}

/// `tests/released/2026-11-26` has the nodes, the examples and the documentation of the release
/// before this one, c3d6cfb, and uses every public item of that release.
const SECOND: Release = Release {
    commit: "7f13285",
    packages: &[
        "broadcast",
        "challenges",
        "examples/locks",
        "examples/tutorial",
        "tests/released/2026-11-26",
        COMMANDS,
    ],
};

const THIRD: Release = Release {
    commit: "1705490",
    packages: &[
        "broadcast",
        "challenges",
        "examples/locks",
        "examples/tutorial",
    ],
};

const FOURTH: Release = Release {
    commit: "daa55856",
    packages: THIRD.packages,
};

const FIFTH: Release = Release {
    commit: "8bc24369",
    packages: THIRD.packages,
};

/// The package that compares today's commands with the lists.
const COMMANDS: &str = "tests/released/commands";

/// A package without code, on which the programs of [`THIRD`] depend. It turns on features of
/// dependencies. All workspaces have it, so that they share one build of today's crates.
const FEATURES: &str = "tests/features";

/// What the tests of the packages read.
const DATA: &str = "glomer-workbench/tests/histories";

/// A test that compares an explanation word for word, and does not run: the words may improve.
const WORDS: &str = "the_test_finds_a_node_that_trusts_its_clock";

/// A test that expects a path from the root of its workspace. Here, that path begins with the commit.
const NAMES_A_PATH: &str = "challenges/tests/raft/owner.rs";

fn succeeds(command: &mut Command) -> bool {
    command.status().is_ok_and(|status| status.success())
}

fn git(args: &[&str]) -> Command {
    let mut git = Command::new("git");
    git.args(["-C", ROOT]).args(args);
    git
}

/// Writes folders of a commit into `place`.
fn check_out(commit: &str, folders: &[&str], place: &Path) {
    fs::create_dir_all(place).unwrap();
    let archive = place.join("programs.tar");
    let mut pack = git(&["archive", "--output"]);
    pack.arg(&archive).args([commit, "--"]).args(folders);
    assert!(succeeds(&mut pack));
    let mut unpack = Command::new("tar");
    unpack.arg("-xf").arg(&archive).arg("-C").arg(place);
    assert!(succeeds(&mut unpack));
}

/// Creates a workspace in which released programs use today's crates.
fn create_workspace(&Release { commit, packages }: &Release, place: &Path) {
    let _ = fs::remove_dir_all(place);
    let programs = place.join(commit);
    check_out(commit, &[packages, &[DATA]].concat(), &programs);
    check_out(THIRD.commit, &[FEATURES], &place.join(THIRD.commit));
    if let Ok(test) = fs::read_to_string(programs.join(NAMES_A_PATH)) {
        let moved: String = test.replace(" at challenges/", &format!(" at {commit}/challenges/"));
        fs::write(programs.join(NAMES_A_PATH), moved).unwrap();
    }

    for file in fs::read_dir(ROOT).unwrap() {
        let (file, name) = file.map(|file| (file.path(), file.file_name())).unwrap();
        if name == "tests" || name.to_string_lossy().starts_with("glomer-") {
            symlink(file, place.join(name)).unwrap();
        }
    }
    if packages.contains(&COMMANDS) {
        let commands = programs.join(COMMANDS);
        for list in fs::read_dir(LISTS).unwrap() {
            let (list, name) = list.map(|list| (list.path(), list.file_name())).unwrap();
            if list.extension().is_some_and(|extension| extension == "txt") {
                fs::remove_file(commands.join(&name)).unwrap();
                symlink(list, commands.join(name)).unwrap();
            }
        }
    }
    let features = format!("{}/{FEATURES}", THIRD.commit);
    let members = packages.iter().map(|package| format!("{commit}/{package}"));
    let members: Vec<String> = members.chain([features.clone()]).collect();
    let today = fs::read_to_string(Path::new(ROOT).join("Cargo.toml")).unwrap();
    let shared = today[today.find("[workspace.package]").unwrap()..].replace(
        "[workspace.dependencies]\n",
        &format!("[workspace.dependencies]\nglomer-features = {{ path = {features:?} }}\n"),
    );
    let manifest = format!(
        "[workspace]\nresolver = \"3\"\nmembers = {members:?}\ndefault-members = {members:?}\n{shared}"
    );
    fs::write(place.join("Cargo.toml"), manifest).unwrap();
    fs::copy(Path::new(ROOT).join("Cargo.lock"), place.join("Cargo.lock")).unwrap();
}

#[test]
fn released_programs_build() {
    for_each_release(&["check", "--offline", "--quiet", "--all-targets"]);
}

#[test]
fn released_programs_work() {
    for_each_release(&[
        "test",
        "--offline",
        "--quiet",
        "--no-fail-fast",
        "--",
        "--skip",
        WORDS,
    ]);
}

fn for_each_release(args: &[&str]) {
    // One after the other, because their programs have the same names.
    static PLACE: Mutex<()> = Mutex::new(());
    let _alone = PLACE.lock().unwrap_or_else(PoisonError::into_inner);
    for release in [SECOND, THIRD, FOURTH, FIFTH] {
        run_cargo(&release, args);
    }
}

/// Runs Cargo in a workspace with the programs of a release.
fn run_cargo(release: &Release, args: &[&str]) {
    let commit = release.commit;
    if !succeeds(git(&["cat-file", "-e", commit]).stderr(Stdio::null())) {
        let missing = format!(
            "commit {commit} is not in the history of this folder. `git fetch --unshallow` gets it."
        );
        let required = std::env::var_os("GLOMER_REQUIRE_HISTORY").is_some();
        assert!(!required, "GLOMER_REQUIRE_HISTORY is set, but {missing}");
        eprintln!("skipped: {missing}");
        return;
    }
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).parent().unwrap();
    let place = target.join("tmp/released");
    create_workspace(release, &place);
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
        .args(args)
        .current_dir(&place)
        // Today's programs of the same names stay as they are.
        .env("CARGO_TARGET_DIR", place.join("target"))
        .env("CARGO_BUILD_BUILD_DIR", target)
        .output()
        .unwrap();
    assert!(
        output.status.success(),
        "a program of {commit} does not build or work any more. Give back what it uses, as a \
         deprecated alias if it has a new name.\n{}{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    );
}
