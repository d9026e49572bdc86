//! `glomer new`: the new crates compile and pass their tests, and existing files stay unchanged.

mod builds;
mod installed;
mod kept;
mod published;
mod tutorial;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::LazyLock;
use std::sync::{Mutex, MutexGuard, PoisonError};

use glomer_test_support::{stderr, stdout};
use tempfile::TempDir;

use crate::GLOMER;

const CARGO: &str = env!("CARGO");
const CLONE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");
const WORKLOADS: [&str; 12] = [
    "echo",
    "unique-ids",
    "broadcast",
    "g-set",
    "g-counter",
    "pn-counter",
    "lin-kv",
    "kafka",
    "txn-list-append",
    "txn-rw-register",
    "own",
    "replica",
];

/// Shares the target folder of this workspace, which has the compiled dependencies.
const TARGET: (&str, &str) = (
    "CARGO_TARGET_DIR",
    concat!(env!("CARGO_TARGET_TMPDIR"), "/.."),
);

/// The folder of the unpacked packages.
const PACKAGES: &str = concat!(env!("CARGO_TARGET_TMPDIR"), "/packages");

/// With debug information, each of the many test programs takes nearly 200 MB.
const NO_DEBUG: (&str, &str) = ("CARGO_PROFILE_DEV_DEBUG", "0");

fn glomer(dir: &Path, args: &[&str]) -> Output {
    run(GLOMER.as_ref(), dir, args)
}

/// Copies the command into a root of `cargo install` whose records name this source.
fn installed(root: &Path, source: &str) -> PathBuf {
    let package = concat!("glomer-workbench ", env!("CARGO_PKG_VERSION"));
    let record = serde_json::json!({
        "installs": {
            "cargo-expand 1.0.0 (registry+https://example.org/index)": {"bins": ["cargo-expand"]},
            format!("{package} ({source})"): {"bins": ["glomer"]},
        },
    });
    fs::create_dir_all(root.join("bin")).unwrap();
    fs::write(root.join(".crates2.json"), record.to_string()).unwrap();
    let command = root.join("bin/glomer");
    // `cp` copies in another process. If this process wrote the file, a child of another test could
    // inherit the open file, and the command could not be started.
    let copied = Command::new("cp").arg(GLOMER).arg(&command).status();
    assert!(copied.unwrap().success());
    command
}

fn run(command: &Path, dir: &Path, args: &[&str]) -> Output {
    Command::new(command)
        .args(args)
        .current_dir(dir)
        .env(TARGET.0, TARGET.1)
        // Cargo must not create a Git repository.
        .env("CARGO_CARGO_NEW_VCS", "none")
        .output()
        .unwrap()
}

fn cargo(dir: &Path, args: &str) {
    cargo_into(TARGET.1.as_ref(), dir, args);
}

/// Runs Cargo, which must succeed without a warning.
fn cargo_into(target: &Path, dir: &Path, args: &str) {
    let (succeeded, printed) = try_cargo(target, dir, args);
    assert!(succeeded, "cargo {args}: {printed}");
    assert_no_warning(&printed);
}

/// Runs Cargo. Returns whether it succeeded, and its output.
fn try_cargo(target: &Path, dir: &Path, args: &str) -> (bool, String) {
    let output = Command::new(CARGO)
        .args(args.split(' '))
        .current_dir(dir)
        .env(TARGET.0, target)
        .env(NO_DEBUG.0, NO_DEBUG.1)
        // The profile of a new crate takes minutes longer.
        .env("CARGO_PROFILE_DEV_OPT_LEVEL", "0")
        .env("CARGO_INCREMENTAL", "0")
        .output()
        .unwrap();
    let printed = String::from_utf8_lossy(&output.stdout).into_owned() + &stderr(&output);
    (output.status.success(), printed)
}

fn assert_no_warning(printed: &str) {
    // A crate need not use every patched package, and no shell needs the programs of a test.
    let is_harmless = |line: &&str| line.contains("patch") || line.contains("to your PATH");
    let mut warnings = printed.lines().filter(|line| line.starts_with("warning"));
    assert!(warnings.all(|line| is_harmless(&line)), "{printed}");
}

/// Each crate with a custom workload has the test `tickets`, so their failed runs share one folder of `target`.
fn lock_report_of_tickets() -> MutexGuard<'static, ()> {
    static REPORT: Mutex<()> = Mutex::new(());
    REPORT.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Runs the command that a failed test advises, and returns the page that it writes.
fn advised_page(printed: &str) -> String {
    let advice = printed
        .lines()
        .find_map(|line| line.strip_prefix("For a report, run: "));
    let (_, folder) = advice
        .expect(printed)
        .split_once("glomer explain ")
        .unwrap();
    let explained = glomer(CLONE.as_ref(), &["explain", folder]);
    let text = stderr(&explained);
    assert_eq!(explained.status.code(), Some(1), "{text}");
    let page = text
        .lines()
        .find_map(|line| line.strip_prefix("Full report: "));
    read(page.expect(&text).into())
}

fn read(path: PathBuf) -> String {
    fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Returns the section of a manifest that replaces the packages of crates.io by those of this clone.
fn patch() -> &'static str {
    static PATCH: LazyLock<String> = LazyLock::new(|| {
        fs::create_dir_all(PACKAGES).unwrap();
        published::patch(&published::unpacked_in(PACKAGES.as_ref()))
    });
    &PATCH
}

/// A workspace of new crates that depend on the published packages, and on the newest versions of all
/// others. All such workspaces build the same dependencies, so only the first one takes long.
struct Workspace {
    dir: TempDir,
    /// The root of `cargo install` that has the command.
    root: TempDir,
}

impl Workspace {
    fn new() -> Workspace {
        let dir = tempfile::tempdir().unwrap();
        let root = tempfile::tempdir().unwrap();
        let manifest = format!(
            "[workspace]\nresolver = \"3\"\nmembers = []\n\n{}\n\
             [profile.release]\nopt-level = 0\n",
            patch()
        );
        fs::write(dir.path().join("Cargo.toml"), manifest).unwrap();
        installed(root.path(), "registry+https://example.org/index");
        Workspace { dir, root }
    }

    fn path(&self) -> &Path {
        self.dir.path()
    }

    /// Runs `glomer new`.
    fn add(&self, args: &[&str]) -> Output {
        let command = self.root.path().join("bin/glomer");
        let created = run(&command, self.path(), &[&["new"], args].concat());
        assert!(created.status.success(), "{args:?}: {}", stderr(&created));
        created
    }

    /// Runs the tests of a crate. Returns whether they pass, and the output. Fails if the crate does not
    /// compile.
    fn test(&self, name: &str) -> (bool, String) {
        let args = format!("test --config env.GLOMER_SHRINK='0' --tests --package {name}");
        let (passed, printed) = try_cargo(TARGET.1.as_ref(), self.path(), &args);
        assert!(printed.contains("test result: "), "{printed}");
        (passed, printed)
    }
}

#[test]
#[ignore = "slow"]
fn every_new_crate_passes_its_tests_with_the_published_packages() {
    let workspace = Workspace::new();
    let dir = workspace.path();
    for workload in WORKLOADS {
        let name = format!("solved-{workload}");
        let created = workspace.add(&[&name, "-w", workload]);
        // Cargo would ignore the profile of a member, and warn.
        let manifest = read(dir.join(&name).join("Cargo.toml"));
        assert!(!manifest.contains("[profile"), "{manifest}");
        assert!(manifest.contains(r#"features = ["derive"]"#), "{manifest}");
        let advice = stderr(&created);
        assert!(advice.contains("[profile.dev]\nopt-level"), "{advice}");
        let printed = String::from_utf8_lossy(&created.stdout);
        // A replica has no program that the command could run.
        let names_package = printed.contains(&format!("--package {name}"));
        assert_eq!(names_package, workload != "replica", "{printed}");
    }
    let members = read(dir.join("Cargo.toml"));
    assert!(members.contains("solved-own"), "{members}");
    cargo(dir, "fmt --check");
    cargo(dir, "test --workspace");

    // Without forwarding, each node has its own lists.
    let main = dir.join("solved-txn-list-append/src/main.rs");
    let alone = read(main.clone()).replace("&cx.node_ids()[0]", "cx.node_id()");
    fs::write(main, alone).unwrap();
    let (_, printed) = workspace.test("solved-txn-list-append");
    assert!(printed.contains("on_one_node ... ok"), "{printed}");
    assert!(printed.contains("on_three_nodes ... FAILED"), "{printed}");

    // The next command of the tutorial.
    let challenge = ["challenge", "1", "--clock", "virtual"];
    let done = glomer(&dir.join("solved-echo"), &challenge);
    let printed = String::from_utf8_lossy(&done.stdout);
    assert!(
        printed.ends_with("Challenge 1 is done.\n"),
        "{printed}{}",
        stderr(&done)
    );
}

#[test]
#[ignore = "slow"]
fn every_skeleton_has_the_test_of_its_solution_and_fails_it() {
    let skeletons = Workspace::new();
    let solutions = Workspace::new();
    for workload in WORKLOADS {
        let _report = (workload == "own").then(lock_report_of_tickets);
        let name = format!("unsolved-{workload}");
        skeletons.add(&[&name, "-w", workload, "--skeleton"]);
        let (passed, printed) = skeletons.test(&name);
        assert!(!passed, "{printed}");
        assert!(!printed.contains("warning: `unsolved"), "{printed}");
        let panic = if workload == "replica" {
            "panicked"
        } else {
            "`todo!()`"
        };
        let location = format!("{panic} at {name}/src/");
        assert!(printed.contains(&location), "{printed}");
        let page = advised_page(&printed);
        assert!(page.contains("not yet implemented: handle"), "{workload}");

        solutions.add(&[&name, "-w", workload]);
        let file = match workload {
            "own" | "replica" => "lib",
            _ => "main",
        };
        let [skeleton, solution] = [&skeletons, &solutions]
            .map(|workspace| read(workspace.path().join(format!("{name}/src/{file}.rs"))));
        let [given, wanted] = [&skeleton, &solution].map(|code| {
            // Only nodes send `merge`, so it is a part of the solution.
            let is_for_clients =
                |line: &&str| line.starts_with("#[handler") && !line.contains("merge");
            let handlers = code.lines().filter(is_for_clients);
            let handlers: Vec<&str> = handlers.filter(|line| !line.contains("init")).collect();
            (
                handlers,
                code.split_once("#[cfg(test)]").map(|halves| halves.1),
            )
        });
        assert_eq!(given, wanted, "{workload}");
    }
    cargo(skeletons.path(), "fmt --check");
}

#[test]
#[ignore = "slow"]
fn a_new_crate_comes_with_the_command_to_run_it() {
    let dir = tempfile::tempdir().unwrap();
    let created = glomer(
        dir.path(),
        &["new", "lock-server", "-w", "own", "--path", CLONE],
    );
    assert!(created.status.success(), "{}", stderr(&created));
    let printed = stdout(&created);
    let run =
        "cargo glomer test -w tickets --node-count 3 --time-limit 10 --rate 50 --clock virtual\n";
    assert!(
        printed.contains("cd lock-server\n  cargo test\n"),
        "{printed}"
    );
    assert!(printed.contains(run), "{printed}");
    let created = dir.path().join("lock-server");
    assert!(read(created.join("README.md")).contains(run));
    assert!(read(created.join("src/main.rs")).contains("lock_server::Machine"));
    let config = read(created.join(".cargo/config.toml"));
    assert!(config.contains("--example glomer"), "{config}");
    assert!(read(created.join(".gitignore")).contains("/store\n"));
}

/// Creates the crate `node` with a command that is on the `PATH`, and returns what it prints.
fn create_without_alias(dir: &Path, workload: &str) -> String {
    let root = tempfile::tempdir().unwrap();
    let command = installed(root.path(), "registry+https://example.org/index");
    let path = std::env::var("PATH").unwrap();
    let created = Command::new(&command)
        .args(["new", "node", "--path", CLONE, "-w", workload])
        .current_dir(dir)
        .env("PATH", format!("{}/bin:{path}", root.path().display()))
        .env("CARGO_CARGO_NEW_VCS", "none")
        .output()
        .unwrap();
    assert!(created.status.success(), "{}", stderr(&created));
    stdout(&created)
}

#[test]
#[ignore = "slow"]
fn without_the_alias_a_new_crate_has_no_files_for_it() {
    let dir = tempfile::tempdir().unwrap();
    create_without_alias(dir.path(), "echo");
    let created = dir.path().join("node");
    let manifest = read(created.join("Cargo.toml"));
    assert!(!manifest.contains("cargo glomer"), "{manifest}");
    assert!(!manifest.contains("[features]"), "{manifest}");
    for file in [".cargo", "examples"] {
        assert!(!created.join(file).exists(), "{file}");
    }
}

#[test]
#[ignore = "slow"]
fn every_new_crate_has_the_profile_that_the_manual_shows() {
    let manual = read(Path::new(CLONE).join("docs/how-to/by-hand.md"));
    for workload in WORKLOADS {
        let dir = tempfile::tempdir().unwrap();
        let created = glomer(dir.path(), &["new", "node", "-w", workload]);
        assert!(created.status.success(), "{}", stderr(&created));
        let manifest = read(dir.path().join("node/Cargo.toml"));
        let profile = &manifest[manifest.find("[profile.dev]").expect(workload)..];
        assert!(manual.contains(profile), "{workload}: {profile}");
    }
}

#[test]
#[ignore = "slow"]
fn in_a_workspace_the_profile_is_printed_for_the_root() {
    let dir = tempfile::tempdir().unwrap();
    let root = "[workspace]\nresolver = \"3\"\nmembers = []\n[profile.dev]\ndebug = 0\n";
    fs::write(dir.path().join("Cargo.toml"), root).unwrap();
    let advice = stderr(&glomer(dir.path(), &["new", "node"]));
    assert!(advice.contains("[profile.dev]\nopt-level"), "{advice}");
    let manifest = read(dir.path().join("node/Cargo.toml"));
    assert!(!manifest.contains("[profile"), "{manifest}");
}

/// Creates a crate, and returns its dependency on the runtime.
fn dependency(command: &Path, args: &[&str]) -> String {
    let dir = tempfile::tempdir().unwrap();
    let created = run(command, dir.path(), &[&["new", "node"], args].concat());
    assert!(created.status.success(), "{}", stderr(&created));
    let manifest = read(dir.path().join("node/Cargo.toml"));
    let mut lines = manifest.lines();
    let line = lines.find_map(|line| line.strip_prefix("glomer-runtime = "));
    line.unwrap().replace(r#", features = ["disk"]"#, "")
}

#[test]
#[ignore = "slow"]
fn options_select_the_source_of_the_dependencies() {
    let clone = Path::new(CLONE).canonicalize().unwrap();
    let runtime = clone.join("glomer-runtime").display().to_string();
    // The path is relative if the clone is near the temporary folder.
    let here = dependency(GLOMER.as_ref(), &["--path", CLONE]).replace("../", "");
    let path = here.strip_prefix("{ path = \"").expect(&here);
    assert!(format!("{runtime}\" }}").ends_with(path), "{here}");
    let url = "https://example.org/glomer";
    assert_eq!(
        dependency(GLOMER.as_ref(), &["--git", url]),
        format!("{{ git = {url:?} }}")
    );
    let dir = tempfile::tempdir().unwrap();
    fs::create_dir(dir.path().join("here")).unwrap();
    let wrong = glomer(dir.path(), &["new", "other", "--path", "here"]);
    assert_eq!(wrong.status.code(), Some(255));
    let text = stderr(&wrong);
    assert!(
        text.contains("--path here: glomer-runtime/Cargo.toml is missing"),
        "{text}"
    );
    assert!(!dir.path().join("other").exists());
}

#[test]
#[ignore = "slow"]
fn by_default_dependencies_have_the_same_source_as_the_command() {
    // Built in this clone.
    let here = dependency(GLOMER.as_ref(), &["--path", CLONE]);
    assert_eq!(dependency(GLOMER.as_ref(), &[]), here);

    let root = tempfile::tempdir().unwrap();
    let url = "https://example.org/glomer";
    let rev = "4cf1b0c2";
    for (source, expected) in [
        (
            format!("git+{url}?branch=main#{rev}"),
            format!("{{ git = {url:?}, rev = {rev:?} }}"),
        ),
        (
            format!("git+{url}#{rev}"),
            format!("{{ git = {url:?}, rev = {rev:?} }}"),
        ),
        (
            "registry+https://example.org/index".to_owned(),
            concat!("{ version = \"", env!("CARGO_PKG_VERSION"), "\" }").to_owned(),
        ),
        (format!("path+file://{CLONE}/glomer-workbench"), here),
    ] {
        let command = installed(root.path(), &source);
        assert_eq!(dependency(&command, &[]), expected, "{source}");
        // Options have priority.
        let other = dependency(&command, &["--git", "https://example.org/fork"]);
        assert_eq!(other, "{ git = \"https://example.org/fork\" }");
    }
}

#[test]
#[ignore = "slow"]
fn existing_folders_and_invalid_names_are_rejected() {
    let dir = tempfile::tempdir().unwrap();
    fs::create_dir(dir.path().join("mine")).unwrap();
    fs::write(dir.path().join("mine/notes"), "keep me").unwrap();
    let refused = glomer(dir.path(), &["new", "mine"]);
    assert_eq!(refused.status.code(), Some(255));
    let text = stderr(&refused);
    assert!(text.contains("mine exists already"), "{text}");
    let left: Vec<_> = fs::read_dir(dir.path().join("mine")).unwrap().collect();
    assert_eq!(left.len(), 1);
    assert_eq!(read(dir.path().join("mine/notes")), "keep me");

    let refused = glomer(dir.path(), &["new", "7up"]);
    assert_eq!(refused.status.code(), Some(255));
    assert!(stderr(&refused).contains("7up"), "{}", stderr(&refused));
    assert!(!dir.path().join("7up").exists());

    // `cargo new` advises an option that this command does not have.
    let refused = glomer(dir.path(), &["new", "My.Node"]);
    let text = stderr(&refused);
    assert!(text.contains("invalid character `.`"), "{text}");
    assert!(text.contains("Choose another name"), "{text}");
    assert!(!text.contains("--name"), "{text}");

    let refused = glomer(dir.path(), &["new", "node", "-w", "quantum"]);
    assert!(
        stderr(&refused).contains("txn-rw-register"),
        "{}",
        stderr(&refused)
    );
}
