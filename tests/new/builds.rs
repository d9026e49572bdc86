//! What Cargo builds for a new crate, and for the manifests that users have.

use std::fs;
use std::path::Path;

use super::{CLONE, TARGET, Workspace, cargo, cargo_into, glomer, read, stderr, try_cargo};

/// Returns how often Cargo has built a library into this target folder.
fn builds_of(library: &str, target: &Path) -> usize {
    let profiles = ["debug", "release"].map(|profile| target.join(profile).join("deps"));
    let files = profiles.iter().flat_map(fs::read_dir).flatten();
    let names = files.map(|file| file.unwrap().file_name().into_string().unwrap());
    let prefix = format!("lib{library}-");
    names
        .filter(|name| name.starts_with(&prefix) && name.ends_with(".rlib"))
        .count()
}

/// With the newest dependencies, which may have turned on further features of each other.
#[test]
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
