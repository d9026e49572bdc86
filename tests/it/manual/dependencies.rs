//! A user builds only the documented libraries, and each of them once.

use std::collections::BTreeSet;
use std::process::Command;

use glomer_test_support::stdout;
use serde_json::Value;

use super::readme::{read, root};

/// Returns the packages that Cargo builds for a node with a disk and this crate, with their features.
fn built_with(package: &str) -> BTreeSet<String> {
    tree(&format!(
        "--edges=normal,build -p {package} -p glomer-runtime --features disk"
    ))
}

/// Returns the packages of `cargo tree` with these options, with their features.
fn tree(options: &str) -> BTreeSet<String> {
    let output = Command::new(env!("CARGO"))
        .args(["tree", "--offline", "--prefix=none", "--format={p} {f}"])
        .args(options.split(' '))
        .current_dir(root())
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    let lines = stdout(&output);
    let lines = lines.lines().filter(|line| !line.is_empty());
    lines.map(|line| line.replace(" (*)", "")).collect()
}

/// Returns the packages that `cargo glomer-dev` builds, with their features.
fn built_by_the_quick_start() -> BTreeSet<String> {
    let config = read(".cargo/config.toml");
    let (_, alias) = config.split_once("glomer-dev = \"run ").unwrap();
    let (alias, _) = alias.split_once('"').unwrap();
    assert!(!alias.contains("--profile"), "{alias}");
    let mut words = alias.split(' ').skip_while(|word| *word != "--package");
    tree(&format!(
        "--edges=normal,build -p {}",
        words.nth(1).unwrap()
    ))
}

#[test]
fn the_quick_start_builds_each_library_once() {
    let command = built_by_the_quick_start();
    assert!(command.len() > 80, "{command:?}");

    let tests = tree("--edges=normal,build,dev");
    let again: Vec<&String> = command.difference(&tests).collect();
    assert!(
        again.is_empty(),
        "`cargo test` gives {again:#?} more features; turn them on in tests/smoke/Cargo.toml"
    );

    let node = tree("--edges=normal,build -p broadcast");
    let mut again = node.difference(&command);
    assert!(
        again.all(|package| package.starts_with("broadcast ")),
        "{node:#?}"
    );
}

/// Other features anywhere below the runtime or the engine would make Cargo build all of Glomer again.
#[test]
fn the_tests_of_each_crate_reuse_the_simulator_of_the_quick_start() {
    let simulator = built_with("glomer-test");
    assert!(simulator.is_subset(&built_by_the_quick_start()));
    let without_features = |line: &String| Vec::from_iter(line.split(' ').take(2)).join(" ");
    for package in [
        "broadcast",
        "challenges",
        "glomer-checkers",
        "glomer-engine",
        "glomer-test",
        "glomer-tests",
        "glomer-workbench",
        "locks",
        "tutorial",
    ] {
        let built = tree(&format!("--edges=normal,build,dev -p {package}"));
        let names: BTreeSet<String> = built.iter().map(without_features).collect();
        let again: Vec<&String> = (simulator.difference(&built))
            .filter(|library| names.contains(&without_features(library)))
            .collect();
        assert!(
            again.is_empty(),
            "`cargo test -p {package}` gives {again:#?} other features"
        );
    }
}

#[test]
fn tests_and_the_command_add_no_feature_to_what_is_built_already() {
    let [node, tests, command] =
        ["glomer-runtime", "glomer-test", "glomer-workbench"].map(built_with);
    for (earlier, later) in [(&node, &tests), (&tests, &command)] {
        assert!(earlier.len() > 10, "{earlier:?}");
        let again: Vec<&String> = earlier.difference(later).collect();
        assert!(
            again.is_empty(),
            "{again:#?} get other features in {later:#?}"
        );
    }
}

#[test]
fn tests_build_nothing_that_only_reads_logs() {
    let [tests, command] = ["glomer-test", "glomer-workbench"].map(built_with);
    for name in ["glomer-checkers ", "csv ", "encoding_rs ", "jiff "] {
        let has = |built: &BTreeSet<String>| built.iter().any(|package| package.starts_with(name));
        assert!(has(&command) && !has(&tests), "{name}");
    }
}

#[test]
fn the_core_builds_without_the_workbench() {
    for package in ["broadcast", "glomer-ui"] {
        let built = built_with(package);
        let names = built.iter().filter_map(|line| line.split(' ').next());
        let core = ["glomer-macros", "glomer-runtime", "glomer-spread", package];
        for name in names.filter(|name| name.starts_with("glomer-")) {
            assert!(core.contains(&name), "{package} builds {name}");
        }
    }
}

#[test]
fn each_direct_dependency_has_a_row() {
    let output = Command::new(env!("CARGO"))
        .args(["metadata", "--format-version=1", "--offline", "--no-deps"])
        .current_dir(root())
        .output()
        .unwrap();
    let metadata: Value = serde_json::from_slice(&output.stdout).unwrap();
    let page = read(".github/DEPENDENCIES.md");
    let first_cells = page.lines().filter_map(|row| row.split('|').nth(1));
    let listed: BTreeSet<&str> = first_cells.flat_map(|cell| cell.split('`')).collect();
    let mut count = 0;
    for package in metadata["packages"].as_array().unwrap() {
        if package["manifest_path"]
            .as_str()
            .unwrap()
            .replace(metadata["workspace_root"].as_str().unwrap(), "")
            .contains("/tests/")
        {
            continue;
        }
        for dependency in package["dependencies"].as_array().unwrap() {
            if dependency["kind"] != "dev" && dependency["path"].is_null() {
                count += 1;
                let name = dependency["name"].as_str().unwrap();
                assert!(listed.contains(name), "{name} of {}", package["name"]);
            }
        }
    }
    assert!(count > 50, "found only {count} dependencies");
}
