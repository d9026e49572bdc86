//! What Cargo builds for a new crate, and for the manifests that users have.

use std::fs;
use std::path::Path;
use std::process::Command;

use super::{
    CLONE, TARGET, Workspace, cargo, cargo_into, create_without_alias, glomer, read, stderr,
    try_cargo,
};
use crate::GLOMER;

/// Returns how often Cargo has built a library into this target folder.
fn builds_of(library: &str, target: &Path) -> usize {
    // The folder of a library depends on Cargo's layout.
    let name = format!("lib{library}-*.rlib");
    let found = Command::new("find")
        .arg(target)
        .args(["-name", &name])
        .output()
        .unwrap();
    assert!(found.status.success(), "{found:?}");
    String::from_utf8_lossy(&found.stdout).lines().count()
}

fn glomer_in(folder: &Path, args: &str) -> Command {
    let mut command = Command::new(GLOMER);
    command.args(args.split(' ')).current_dir(folder);
    command.env(TARGET.0, folder.join("target"));
    command
}

#[test]
#[ignore = "slow"]
fn the_first_verdict_builds_only_the_node() {
    let dir = tempfile::tempdir().unwrap();
    let printed = create_without_alias(dir.path(), "broadcast");
    let first = "challenge 3c";
    let steps = format!("  cd node\n  glomer {first}\n  cargo test\n");
    assert!(printed.ends_with(&steps), "{printed}");

    let folder = dir.path().join("node");
    let output = glomer_in(&folder, first).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let target = folder.join("target");
    assert!(!target.join("release").exists());
    assert_eq!(builds_of("glomer_runtime", &target), 1);
    assert_eq!(builds_of("glomer_engine", &target), 0);
}

#[test]
#[ignore = "slow"]
fn the_variable_or_else_the_manifest_chooses_the_profile() {
    const DEV: &str = "[package.metadata.glomer]\nprofile = \"dev\"";
    const TYPO: &str = "[package.metadata.glomer]\nprofil = \"dev\"";
    const MISPLACED: &str = "[workspace.metadata.glomer]\nprofile = \"dev\"";
    for (table, variable, program, built) in [
        ("", None, "--package node", Some("release/node")),
        (DEV, None, "--package node", Some("debug/node")),
        (DEV, None, "--bin node", Some("debug/node")),
        (DEV, None, "--example other", Some("debug/examples/other")),
        (DEV, Some("release"), "--package node", Some("release/node")),
        (MISPLACED, None, "--package node", Some("release/node")),
        (TYPO, None, "--package node", None),
    ] {
        let dir = tempfile::tempdir().unwrap();
        let folder = dir.path();
        let manifest = format!("[package]\nname = \"node\"\nedition = \"2024\"\n{table}");
        fs::write(folder.join("Cargo.toml"), manifest).unwrap();
        for source in ["src/main.rs", "examples/other.rs"].map(|path| folder.join(path)) {
            fs::create_dir(source.parent().unwrap()).unwrap();
            fs::write(source, "fn main() {}").unwrap();
        }

        let mut command = glomer_in(folder, &format!("test -w echo --node-count 1 {program}"));
        command.envs(variable.map(|profile| ("GLOMER_PROFILE", profile)));
        let printed = stderr(&command.output().unwrap());
        let warns = printed.contains("metadata.glomer] has no effect");
        assert_eq!(warns, table == MISPLACED, "{printed}");
        match built {
            Some(path) => assert!(
                folder.join("target").join(path).exists(),
                "{path}: {printed}"
            ),
            None => assert!(printed.contains("unknown field `profil`"), "{printed}"),
        }
    }
}

/// With the newest dependencies, which may have turned on further features of each other.
#[test]
#[ignore = "slow"]
fn tests_builds_and_the_command_share_their_libraries() {
    let dir = tempfile::tempdir().unwrap();
    let created = glomer(dir.path(), &["new", "tickets", "-w", "own"]);
    assert!(created.status.success(), "{}", stderr(&created));
    let folder = dir.path().join("tickets");
    let target = folder.join("target");

    cargo_into(&target, &folder, "test --no-run");
    for library in ["glomer_checkers", "glomer_workbench", "csv", "jiff"] {
        assert_eq!(builds_of(library, &target), 0, "{library}");
    }
    cargo_into(&target, &folder, "build");
    let run = "glomer test -w tickets --node-count 3 --time-limit 2 --clock virtual";
    let (_, printed) = try_cargo(&target, &folder, run);
    assert!(printed.contains("Everything looks good!"), "{printed}");
    for library in ["runtime", "checkers_core", "engine", "test", "workbench"] {
        let builds = builds_of(&format!("glomer_{library}"), &target);
        assert_eq!(builds, 1, "{library}");
    }
}

#[test]
#[ignore = "slow"]
fn the_node_of_the_readme_builds_without_a_warning_in_a_crate_by_hand() {
    let block = |page: &str, fence: &str| {
        let page = read(Path::new(CLONE).join(page));
        let (_, rest) = page.split_once(fence).unwrap();
        rest.split("```").next().unwrap().to_owned()
    };
    let lines = block("docs/how-to/by-hand.md", "```toml\n");
    let lines = lines.replace("../glomer/", &format!("{CLONE}/"));
    let dir = tempfile::tempdir().unwrap();
    let package = "[package]\nname = \"by-hand\"\nedition = \"2024\"\n";
    fs::write(dir.path().join("Cargo.toml"), format!("{package}{lines}")).unwrap();
    fs::create_dir(dir.path().join("src")).unwrap();
    let node = block("README.md", "```rust\n");
    fs::write(dir.path().join("src/main.rs"), node).unwrap();
    cargo(dir.path(), "check");
}

/// Earlier crates of `glomer new` have the workbench without its features.
#[test]
#[ignore = "slow"]
fn the_workbench_without_features_has_tests_and_the_reader() {
    let workspace = Workspace::new();
    workspace.add(&["earlier", "--skeleton"]);
    let folder = workspace.path().join("earlier");
    let manifest = "[package]\nname = \"earlier\"\nedition = \"2024\"\nautoexamples = false\n\
        [dependencies]\nglomer-runtime = \"0.1\"\nserde_json = \"1\"\n\
        [dev-dependencies]\nglomer-workbench = { version = \"0.1\", default-features = false }\n";
    fs::write(folder.join("Cargo.toml"), manifest).unwrap();
    let main = folder.join("src/main.rs");
    let reads = r#"
        #[test]
        fn reads() {
            use glomer_workbench::history::{History, Reader};
            let text = "{:type :invoke, :process 0, :f :read}";
            assert_eq!(History::from_edn(text).unwrap().0.len(), 1);
            assert_eq!(Reader::new().read(text).unwrap().history, text.parse().unwrap());
        }"#;
    let code = read(main.clone()).replace("glomer_test", "glomer_workbench");
    fs::write(main, code + reads).unwrap();
    let (_, printed) = workspace.test("earlier");
    assert!(printed.contains("test reads ... ok"), "{printed}");
    assert!(printed.contains("glomer explain "), "{printed}");

    let args = "test --package earlier --features glomer-workbench/command";
    let (_, printed) = try_cargo(TARGET.1.as_ref(), workspace.path(), args);
    let report = printed
        .lines()
        .find_map(|line| line.strip_prefix("Report: "));
    assert!(Path::new(report.expect(&printed)).is_file(), "{printed}");
}
