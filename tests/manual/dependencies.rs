//! A user builds each library once: the crates of Glomer agree on the features of their dependencies.

use std::collections::BTreeSet;
use std::process::Command;

use super::readme::root;

/// Returns the packages that Cargo builds for a node with a disk and this crate, with their features.
fn built_with(package: &str) -> BTreeSet<String> {
    let output = Command::new(env!("CARGO"))
        .args(["tree", "--offline", "--edges=normal,build", "--no-dedupe"])
        .args(["--prefix=none", "--format={p} {f}"])
        .args(["-p", package, "-p", "glomer-runtime"])
        .args(["--features", "glomer-runtime/disk"])
        .current_dir(root())
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    let lines = String::from_utf8(output.stdout).unwrap();
    let lines = lines.lines().filter(|line| !line.is_empty());
    lines.map(str::to_owned).collect()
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
    for name in ["glomer-checkers ", "csv ", "jiff "] {
        let has = |built: &BTreeSet<String>| built.iter().any(|package| package.starts_with(name));
        assert!(has(&command) && !has(&tests), "{name}");
    }
}
