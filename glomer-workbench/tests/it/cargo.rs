//! Which program of a Cargo workspace the commands test.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use glomer_test_support::{stderr, stdout};
use tempfile::TempDir;

use crate::GLOMER;

/// A workspace whose programs note that they ran, and exit.
struct Workspace(TempDir);

/// What a command did.
#[derive(Debug)]
struct Tested {
    /// The source files of the programs that ran, without `.rs`, in alphabetical order.
    ran: Vec<String>,
    stderr: String,
    stdout: String,
}

impl Workspace {
    fn new() -> Workspace {
        let workspace = Workspace(TempDir::new().unwrap());
        let manifest = "[workspace]\nresolver = \"3\"\nmembers = [\"crates/*\"]\n";
        fs::write(workspace.path("Cargo.toml"), manifest).unwrap();
        workspace
    }

    fn path(&self, path: &str) -> PathBuf {
        self.0.path().join(path)
    }

    /// Adds a member. `more` continues its `[package]`, and a program is `bin/NAME` or `examples/NAME`.
    fn with(self, name: &str, more: &str, programs: &[&str]) -> Workspace {
        let folder = self.path("crates").join(name);
        fs::create_dir_all(folder.join("src/bin")).unwrap();
        fs::create_dir(folder.join("examples")).unwrap();
        let manifest = format!(
            "[package]\nname = \"{name}\"\nversion = \"0.1.0\"\nedition = \"2024\"\n{more}"
        );
        fs::write(folder.join("Cargo.toml"), manifest).unwrap();
        fs::write(folder.join("src/lib.rs"), "").unwrap();
        for program in programs {
            let note = self
                .path("ran")
                .join(format!("{name}/{program}").replace('/', " "));
            let code = format!("fn main() {{ std::fs::write({note:?}, \"\").unwrap() }}");
            let file = program.replace("bin/", "src/bin/") + ".rs";
            fs::write(folder.join(file), code).unwrap();
        }
        self
    }

    /// Runs `glomer` in a folder below `crates`, which itself counts as the top of the workspace.
    fn glomer(&self, folder: &str, args: &str) -> Tested {
        let notes = self.path("ran");
        let _ = fs::remove_dir_all(&notes);
        fs::create_dir(&notes).unwrap();
        let mut command = Command::new(GLOMER);
        command.args(args.split_whitespace());
        if !args.starts_with("shrink") {
            command.arg("--store").arg(self.path("store"));
        }
        let output = command
            .current_dir(self.path("crates").join(folder))
            .env("CARGO_TARGET_DIR", self.path("target"))
            .env("GLOMER_PROFILE", "dev")
            .output()
            .unwrap();

        let notes = fs::read_dir(notes).unwrap();
        let names = notes.map(|note| note.unwrap().file_name().into_string().unwrap());
        let mut ran: Vec<String> = names.map(|name| name.replace(' ', "/")).collect();
        ran.sort();
        Tested {
            ran,
            stderr: stderr(&output),
            stdout: stdout(&output),
        }
    }
}

impl Tested {
    /// Checks that only this program ran, that the first line names it, and which programs warnings name.
    #[track_caller]
    fn assert(&self, program: &str, warned_of: &[&str]) {
        assert_eq!(self.ran, [program], "{self:?}");
        let (package, _) = program.split_once('/').unwrap();
        let (_, name) = program.rsplit_once('/').unwrap();
        let first = self.stderr.lines().next().unwrap();
        let names_it = has_word(first, name) && has_word(first, package);
        assert!(first.starts_with("Testing ") && names_it, "{self:?}");

        let lines = self.stderr.lines();
        let warnings: Vec<&str> = lines.filter(|line| line.starts_with("Warning: ")).collect();
        assert_eq!(warnings.len(), warned_of.len(), "{self:?}");
        for (warning, name) in warnings.iter().zip(warned_of) {
            assert!(has_word(warning, name), "{name}: {self:?}");
        }
    }
}

fn has_word(line: &str, word: &str) -> bool {
    line.split([' ', ',', '.', ';']).any(|own| own == word)
}

const TEST: &str = "test -w echo --node-count 1";
const SERVER: &str = "default-run = \"server\"";

#[test]
fn a_challenge_tests_the_member_that_the_user_is_in() {
    let workspace = Workspace::new()
        .with("echo", "", &["bin/echo"])
        .with("my-echo", "", &["bin/my-echo"])
        .with("named", "", &["bin/tool", "bin/maelstrom-echo"])
        .with("served", SERVER, &["bin/server", "bin/tool"]);
    for (folder, program) in [
        ("my-echo", "my-echo/bin/my-echo"),
        ("my-echo/src", "my-echo/bin/my-echo"),
        ("named", "named/bin/maelstrom-echo"),
        ("served", "served/bin/server"),
    ] {
        workspace.glomer(folder, "challenge 1").assert(program, &[]);
    }

    // The `glomer test` that a challenge offers for such an option has the same program.
    let refused = workspace.glomer("served", "challenge 1 --rate 5");
    assert!(
        refused.stderr.contains("--bin server --package served"),
        "{refused:?}"
    );
}

#[test]
fn elsewhere_a_challenge_searches_by_name() {
    let workspace = Workspace::new()
        .with("echo", "", &["bin/echo"])
        .with("library", "", &[])
        .with("shown", "", &["examples/demo"])
        .with("tools", "", &["bin/one", "bin/two"])
        .with("unique-ids", "", &["bin/unique-ids"]);
    for (folder, warned_of) in [
        ("", &[][..]),
        ("library", &[]),
        ("shown", &["demo"]),
        ("tools", &["two"]),
        ("unique-ids", &["unique-ids"]),
    ] {
        let tested = workspace.glomer(folder, "challenge 1");
        tested.assert("echo/bin/echo", warned_of);
    }
}

#[test]
fn all_challenges_search_by_name_inside_a_member() {
    let names = ["broadcast", "counter", "echo", "kafka", "txn", "unique-ids"];
    let programs = names.map(|name| format!("bin/{name}"));
    let workspace = Workspace::new().with("mine", "", &["bin/mine"]).with(
        "solutions",
        "",
        &programs.each_ref().map(String::as_str),
    );

    let tested = workspace.glomer("mine", "challenge all --json");
    assert_eq!(
        tested.ran,
        programs.map(|program| format!("solutions/{program}"))
    );
    let lines: Vec<&str> = tested.stderr.lines().collect();
    assert!(
        names.iter().all(|name| has_word(lines[0], name)),
        "{tested:?}"
    );
    assert!(has_word(lines[1], "mine"), "{tested:?}");
    let results: Vec<serde_json::Value> = serde_json::from_str(&tested.stdout).unwrap();
    assert_eq!(results.len(), 14);
}

#[test]
fn default_run_chooses_among_several_binaries() {
    let workspace = Workspace::new()
        .with("node", SERVER, &["bin/server", "bin/tool"])
        .with("other", "", &["bin/other"]);
    for (folder, args) in [
        ("node", TEST),
        ("", TEST),
        ("", "challenge 1"),
        ("other", &format!("{TEST} --package node")),
        ("other", "challenge 1 --package node@0.1.0"),
    ] {
        workspace
            .glomer(folder, args)
            .assert("node/bin/server", &[]);
    }

    // As for Cargo, two such keys cancel each other.
    let workspace = workspace.with("second", "default-run = \"two\"", &["bin/two"]);
    let refused = workspace.glomer("", TEST);
    assert!(
        refused.ran.is_empty() && refused.stderr.contains("--bin"),
        "{refused:?}"
    );
}

#[test]
fn a_choice_that_differs_from_cargo_run_has_a_warning() {
    let programs = ["bin/node", "bin/server", "examples/echo"];
    let workspace = Workspace::new().with("node", SERVER, &programs);
    let tested = workspace.glomer("node", "challenge 1");
    tested.assert("node/examples/echo", &["server"]);
}

#[test]
fn default_run_wins_over_the_name_of_the_package_except_in_a_stored_run() {
    let workspace = Workspace::new().with("node", SERVER, &["bin/node", "bin/server"]);
    let path = workspace.path("store/latest/run.json");
    for args in [TEST, &format!("{TEST} --package node")] {
        workspace
            .glomer("node", args)
            .assert("node/bin/server", &[]);
        let run: serde_json::Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
        assert_eq!(run["case"]["program"]["bin"], "server");
    }

    let mut run: serde_json::Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
    run["case"]["program"] = serde_json::json!({"package": "node"});
    fs::write(&path, run.to_string()).unwrap();
    let shrunk = workspace.glomer("", "shrink ../store/latest --yes");
    shrunk.assert("node/bin/node", &["server"]);
}

#[test]
fn a_default_run_that_needs_a_feature_has_a_warning() {
    let more = format!(
        "{SERVER}\n[features]\nnet = []\n[[bin]]\nname = \"server\"\nrequired-features = [\"net\"]"
    );
    let workspace = Workspace::new().with("node", &more, &["bin/server", "bin/tool"]);
    let tested = workspace.glomer("", &format!("{TEST} --package node"));
    tested.assert("node/bin/tool", &["server"]);
}

#[test]
fn of_two_programs_with_the_same_name_a_warning_names_the_second() {
    let workspace =
        Workspace::new()
            .with("first", "", &["bin/echo"])
            .with("second", "", &["bin/echo"]);
    let tested = workspace.glomer("", "challenge 1");
    tested.assert("first/bin/echo", &["second"]);
    let tested = workspace.glomer("second", "challenge 1");
    tested.assert("second/bin/echo", &[]);
}
