//! Commands share what Cargo has built. With other features in one dependency, Cargo would build it
//! again, and all that depends on it.

use std::collections::BTreeSet;
use std::process::Command;

use super::readme::root;

/// Returns the dependencies of a selection of packages, each with its features.
fn dependencies(edges: &str, selection: &[&str]) -> BTreeSet<String> {
    let output = Command::new(env!("CARGO"))
        .args(["tree", "--locked", "--edges", edges, "--prefix", "none"])
        .args(["--format", "{p} {f}"])
        .args(selection)
        .current_dir(root())
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    let text = String::from_utf8(output.stdout).unwrap();
    let lines = text.lines().skip(1);
    lines.map(|line| line.replace(" (*)", "")).collect()
}

#[test]
fn the_command_and_its_nodes_share_the_built_runtime() {
    let of_command = dependencies("normal", &["-p", "glomer-workbench"]);
    let mut of_node = dependencies("normal", &["-p", "broadcast"]);
    of_node.retain(|dependency| !dependency.starts_with("glomer-spread "));
    assert!(of_node.len() > 10, "{of_node:?}");
    let others: Vec<&String> = of_node.difference(&of_command).collect();
    assert!(
        others.is_empty(),
        "the command has other features: {others:#?}"
    );
}

#[test]
fn the_tests_of_one_package_share_the_dependencies_of_cargo_test() {
    let of_all = dependencies("normal,build,dev", &[]);
    let name = |dependency: &str| dependency.split(' ').next().map(str::to_owned);
    let names: BTreeSet<Option<String>> = of_all.iter().map(|it| name(it)).collect();
    for package in [
        "broadcast",
        "challenges",
        "glomer-checkers",
        "glomer-engine",
        "glomer-runtime-tests",
        "glomer-spread",
        "glomer-tests",
        "glomer-workbench",
        "locks",
        "tutorial",
    ] {
        let of_package = dependencies("normal,build,dev", &["-p", package]);
        let others = of_package.difference(&of_all);
        let others: Vec<&String> = others.filter(|it| names.contains(&name(it))).collect();
        assert!(
            others.is_empty(),
            "{package} has other features; add those of `cargo test` to tests/features: {others:#?}"
        );
    }
}
