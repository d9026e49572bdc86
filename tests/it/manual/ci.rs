//! The scripts of CI and the configuration of Cargo keep builds short and quiet.

use std::fs;
use std::path::Path;
use std::process::Command;

use glomer_test_support::{stdout, write_executable};

use super::readme::read;

/// These settings are part of the identity of a build, so a script that sets one builds everything again.
/// A runner, which sets `CI`, has no other build.
#[test]
fn the_scripts_share_their_builds_with_plain_cargo_commands() {
    let is_setting = |line: &&str| {
        ["CARGO_INCREMENTAL", "CARGO_PROFILE_", "RUSTFLAGS"]
            .iter()
            .any(|name| line.contains(name))
    };

    // The script changes the folder `target` beside its own folder, so it runs as if it were elsewhere.
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("ci-common/.ci");
    fs::create_dir_all(&folder).unwrap();
    // It would also install a missing Python.
    Command::new("python3").arg("-V").output().unwrap();
    for (ci, expected) in [("", None), ("true", Some("CARGO_INCREMENTAL=0"))] {
        let output = Command::new("bash")
            .args(["-c", &(read(".ci/common") + "env")])
            .arg(folder.join("run"))
            .env_clear()
            .env("PATH", std::env::var_os("PATH").unwrap())
            .env("CI", ci)
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        let variables = stdout(&output);
        let settings = Vec::from_iter(variables.lines().filter(is_setting));
        assert_eq!(settings, expected.as_slice());
        assert!(
            variables.lines().any(|line| line == format!("CI={ci}")),
            "{variables}"
        );
    }
}

/// trybuild copies these profiles into a workspace that lacks most packages, and Cargo warns about each.
#[test]
fn the_profiles_of_the_manifest_name_no_package() {
    let manifest = read("Cargo.toml");
    for table in manifest
        .lines()
        .filter(|line| line.starts_with("[profile."))
    {
        let names_none = !table.contains(".package") || table.ends_with(r#"."*"]"#);
        assert!(names_none, "move {table} to .cargo/config.toml");
    }
}

/// Returns the jobs of `.ci/full`, each with its paths.
fn jobs() -> Vec<(String, Vec<String>)> {
    let script = read(".ci/full");
    let (_, table) = script.split_once("done <<'END'\n").unwrap();
    let rows = table.lines().take_while(|row| *row != "END");
    rows.map(|row| {
        let mut words = row.split_whitespace().map(str::to_owned);
        (words.next().unwrap(), words.collect())
    })
    .collect()
}

#[test]
fn the_nightly_job_of_the_manual_checks_as_much_as_cargo_test() {
    let page = read("docs/how-to/steer-a-search.md");
    let (_, workflow) = page.split_once("```yaml").unwrap();
    let (workflow, _) = workflow.split_once("```").unwrap();
    for needed in [
        "CARGO_PROFILE_RELEASE_DEBUG_ASSERTIONS: true",
        "CARGO_PROFILE_RELEASE_OVERFLOW_CHECKS: true",
        "rustup toolchain install",
        "timeout-minutes",
    ] {
        assert!(workflow.contains(needed), "{needed}");
    }
}

#[test]
fn each_job_has_paths_that_exist_and_runs_each_night() {
    let root = concat!(env!("CARGO_MANIFEST_DIR"), "/..");
    let jobs = jobs();
    let names = Vec::from_iter(jobs.iter().map(|(name, _)| name.as_str()));
    assert_eq!(read(".ci/full").matches("\njob_").count(), names.len());
    assert!(read(".github/workflows/full.yml").contains(&format!("job: [{}]", names.join(", "))));

    if !Path::new(root).join(".git").exists() {
        return glomer_test_support::skip_unless_ci("this folder is no clone");
    }
    for path in jobs.iter().flat_map(|(_, paths)| paths) {
        let listed = Command::new("git")
            .args(["-C", root, "ls-files", "--", path])
            .output();
        assert!(!listed.unwrap().stdout.is_empty(), "no file matches {path}");
    }
}

#[test]
fn a_job_is_due_once_its_folders_change_and_the_oldest_runs_first() {
    let clone = tempfile::tempdir().unwrap();
    let ci = clone.path().join(".ci");
    fs::create_dir(&ci).unwrap();
    fs::write(ci.join("common"), read(".ci/common")).unwrap();
    // Two jobs stand for all. Each notes its run, and fails if a file has its name.
    let script = read(".ci/full");
    let (before, rest) = script.split_once("done <<'END'\n").unwrap();
    let (_, after) = rest.split_once("END\n").unwrap();
    let job =
        |name| format!("job_{name}() {{ echo {name} >>target/ran; [ ! -e target/{name} ]; }}\n");
    let script = format!(
        "{before}done <<'END'\nfirst a\nsecond b*\nEND\n{}{}{after}",
        job("first"),
        job("second")
    );
    write_executable(ci.join("full"), script);
    let shell = |commands: &str| {
        let commit = "commit() { git add .; git -c user.name=a -c user.email=a@example.org commit -qm change; }";
        let output = Command::new("bash")
            .args(["-ec", &format!("{commit}; {commands}")])
            .current_dir(clone.path())
            .output()
            .unwrap();
        assert!(output.status.success(), "{commands}: {output:?}");
    };
    // Returns the jobs that run, in their order.
    let run_due = |command: &str| {
        shell(&format!("mkdir -p target; : >target/ran; {command}"));
        fs::read_to_string(clone.path().join("target/ran")).unwrap()
    };

    shell("git init -q; echo target >.gitignore; touch a b .ci/passed; commit");
    assert_eq!(run_due(".ci/full due 0 | grep ': first second$'"), "");
    assert_eq!(run_due(".ci/full due"), "first\nsecond\n");
    assert_eq!(run_due("commit; .ci/full due"), "");

    // A pass counts only for a commit, and a failure does not count.
    assert_eq!(run_due("echo 1 >a; .ci/full due"), "first\n");
    assert_eq!(
        run_due("commit; touch target/first; .ci/full due || [ $? = 1 ]"),
        "first\n"
    );
    assert_eq!(run_due("rm target/first; .ci/full due"), "first\n");

    assert_eq!(
        run_due("echo 2 >a; touch b2; commit; .ci/full due"),
        "second\nfirst\n"
    );
}
