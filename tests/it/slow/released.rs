//! Programs that were written for released commits build and work with today's crates.
//!
//! Glomer has no tagged version yet, so each commit on `main` counts as released. This test samples them.
//!
//! The programs come from the Git history. The package in `commands` checks the lists in this folder.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::{Mutex, PoisonError};

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

/// A released commit, and its programs.
struct Release {
    commit: &'static str,
    packages: &'static [&'static str],
}

/// `tests/released/2026-11-26` has the nodes, the examples and the documentation of the release
/// before this one, c3d6cfb, and uses every public item of that release.
const AT_7F13285: Release = Release {
    commit: "7f13285",
    packages: &[
        "broadcast",
        "challenges",
        "examples/locks",
        "examples/tutorial",
        "tests/released/2026-11-26",
    ],
};

const AT_1705490: Release = Release {
    commit: "1705490",
    packages: &[
        "broadcast",
        "challenges",
        "examples/locks",
        "examples/tutorial",
    ],
};

const AT_DAA55856: Release = Release {
    commit: "daa55856",
    packages: AT_1705490.packages,
};

const AT_8BC24369: Release = Release {
    commit: "8bc24369",
    packages: AT_1705490.packages,
};

const AT_A9FA16F6: Release = Release {
    commit: "a9fa16f6",
    packages: &[
        "broadcast",
        "challenges",
        "examples/latest",
        "examples/locks",
        "examples/tutorial",
    ],
};

const AT_42C1969F: Release = Release {
    commit: "42c1969f",
    packages: &[
        "broadcast",
        "challenges",
        "examples/latest",
        "examples/locks",
        "examples/register",
        "examples/tutorial",
    ],
};

const AT_330496A6: Release = Release {
    commit: "330496a6",
    packages: &[
        "broadcast",
        "challenges",
        "examples/latest",
        "examples/locks",
        "examples/register",
        "examples/shards",
        "examples/tutorial",
    ],
};

const AT_13DB897C: Release = Release {
    commit: "13db897c",
    packages: AT_330496A6.packages,
};

const AT_09618692: Release = Release {
    commit: "09618692",
    packages: AT_330496A6.packages,
};

const AT_2D33067F: Release = Release {
    commit: "2d33067f",
    packages: AT_330496A6.packages,
};

const AT_08FB2924: Release = Release {
    commit: "08fb2924",
    packages: AT_330496A6.packages,
};

/// A package without code, on which the programs of [`AT_1705490`] depend. It turns on features of
/// dependencies. All workspaces have it, so that they share one build of today's crates.
const FEATURES: &str = "tests/features";

/// Tests that compare an explanation word for word, and do not run: the words may improve.
const WORDS: [&str; 2] = [
    "the_test_finds_a_node_that_trusts_its_clock",
    "a_failure_does_not_list_each_retry",
];

/// A test that expects a path from the root of its workspace. Here, that path begins with the commit,
/// because Cargo would confuse packages with equal paths in the shared build folder. The test is patched, since
/// `--remap-path-prefix` would rebuild every dependency.
const NAMES_A_PATH: &str = "challenges/tests/raft/owner.rs";

fn succeeds(command: &mut Command) -> bool {
    command.status().is_ok_and(|status| status.success())
}

fn git(args: &[&str]) -> Command {
    let mut git = Command::new("git");
    git.args(["-C", ROOT]).args(args);
    git
}

/// Writes folders of a commit into `workspace`.
fn check_out(commit: &str, folders: &[&str], workspace: &Path) {
    fs::create_dir_all(workspace).unwrap();
    let archive = workspace.join("programs.tar");
    let mut pack = git(&["archive", "--output"]);
    pack.arg(&archive).args([commit, "--"]).args(folders);
    assert!(succeeds(&mut pack));
    let mut unpack = Command::new("tar");
    unpack.arg("-xf").arg(&archive).arg("-C").arg(workspace);
    assert!(succeeds(&mut unpack));
}

/// Creates a workspace in which released programs use today's crates.
fn create_workspace(&Release { commit, packages }: &Release, workspace: &Path) {
    let _ = fs::remove_dir_all(workspace);
    let programs = workspace.join(commit);
    check_out(commit, packages, &programs);
    check_out(
        AT_1705490.commit,
        &[FEATURES],
        &workspace.join(AT_1705490.commit),
    );
    if let Ok(test) = fs::read_to_string(programs.join(NAMES_A_PATH)) {
        let moved: String = test.replace(" at challenges/", &format!(" at {commit}/challenges/"));
        fs::write(programs.join(NAMES_A_PATH), moved).unwrap();
    }

    for file in fs::read_dir(ROOT).unwrap() {
        let (file, name) = file.map(|file| (file.path(), file.file_name())).unwrap();
        if name == "tests" || name.to_string_lossy().starts_with("glomer-") {
            symlink(file, workspace.join(name)).unwrap();
        }
    }
    let features = format!("{}/{FEATURES}", AT_1705490.commit);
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
    fs::write(workspace.join("Cargo.toml"), manifest).unwrap();
    fs::copy(
        Path::new(ROOT).join("Cargo.lock"),
        workspace.join("Cargo.lock"),
    )
    .unwrap();
}

/// Defines two tests for each release, so that a failure of one release hides no other.
macro_rules! test_releases {
    ($($test:ident: $release:ident,)*) => {
        mod programs_build {
            $(#[test] #[ignore = "slow"] fn $test() { super::check(&super::$release) })*
        }
        mod programs_work {
            $(#[test] #[ignore = "slow"] fn $test() { super::run_tests(&super::$release) })*
        }
    };
}

test_releases! {
    at_7f13285: AT_7F13285,
    at_1705490: AT_1705490,
    at_daa55856: AT_DAA55856,
    at_8bc24369: AT_8BC24369,
    at_a9fa16f6: AT_A9FA16F6,
    at_42c1969f: AT_42C1969F,
    at_330496a6: AT_330496A6,
    at_13db897c: AT_13DB897C,
    at_09618692: AT_09618692,
    at_2d33067f: AT_2D33067F,
    at_08fb2924: AT_08FB2924,
}

fn check(release: &Release) {
    run_cargo(release, &["check", "--offline", "--quiet", "--all-targets"]);
}

fn run_tests(release: &Release) {
    // Their searches need the optimised simulator.
    let mut args = vec!["test", "--profile", "test-all"];
    args.extend(["--offline", "--quiet", "--no-fail-fast", "--"]);
    args.extend(WORDS.into_iter().flat_map(|test| ["--skip", test]));
    run_cargo(release, &args);
}

/// Runs Cargo in a workspace with the programs of a release.
fn run_cargo(release: &Release, args: &[&str]) {
    // One release after the other, because their programs have the same names.
    static WORKSPACE: Mutex<()> = Mutex::new(());
    let _alone = WORKSPACE.lock().unwrap_or_else(PoisonError::into_inner);

    let commit = release.commit;
    if !succeeds(git(&["cat-file", "-e", commit]).stderr(Stdio::null())) {
        let missing = format!(
            "commit {commit} is not in the history of this folder. `git fetch --unshallow` gets it."
        );
        return glomer_test_support::skip_unless_ci(&missing);
    }
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).parent().unwrap();
    let workspace = target.join("tmp/released");
    create_workspace(release, &workspace);
    // Released programs have dependencies that today's crates lack. Without a network, the test goes
    // on with those that Cargo has.
    let mut fetch = Command::new(env!("CARGO"));
    fetch.args(["fetch", "--quiet", "--target", "host-tuple"]);
    succeeds(fetch.current_dir(&workspace));
    let output = glomer_test_support::cargo()
        .args(args)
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
        "a program of {commit} does not build or work any more. Give back what it uses, as a \
         deprecated alias if it has a new name.\n{}{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    );
}
