//! Examples and documentation use only documented names.

use std::fs;

use super::readme::{read, root};

const CRATES: [(&str, &str); 3] = [
    ("glomer_runtime", "glomer-runtime/src/lib.rs"),
    ("glomer_test", "glomer-test/src/lib.rs"),
    ("glomer_workbench", "glomer-workbench/src/lib.rs"),
];

/// Returns the names at the start of `Cli`, `faults::Partition` or `{sim::Cluster, Context}`.
fn first_names(path: &str) -> Vec<&str> {
    let name = |path: &'_ str| path.len() - path.trim_start_matches(is_part_of_name).len();
    if !path.starts_with('{') {
        return vec![&path[..name(path)]];
    }
    let mut depth = 0;
    let mut outside = |c: char| {
        depth += i32::from(c == '{') - i32::from(c == '}');
        depth == 0
    };
    let group = &path[1..path.find(&mut outside).unwrap_or(path.len())];
    let paths = group.split(|c| outside(c) && c == ',').map(str::trim_start);
    paths.map(|path| &path[..name(path)]).collect()
}

fn is_part_of_name(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}

/// Returns the names at the root of a crate that its documentation hides, apart from those that only
/// the code of attributes uses.
fn hidden(library: &str) -> Vec<&str> {
    let items = library.split("\n#[doc(hidden)]\n").skip(1);
    let items = items.filter_map(|item| item.lines().find(|line| !line.starts_with('#')));
    let paths = items.map(|item| match item.find('{') {
        Some(group) if item.starts_with("pub use ") => &item[group..],
        _ => item.rsplit([':', ' ']).next().unwrap_or_default(),
    });
    let names = paths.flat_map(first_names);
    names
        .filter(|name| !name.is_empty() && !name.starts_with("__"))
        .collect()
}

/// Returns the parts of a file that readers see as documentation.
fn shown(file: &str, text: String) -> String {
    let is_library = file.contains("/src/") && file.starts_with("glomer-");
    let is_template = file.contains("/command/new/")
        && !file.ends_with("/new/mod.rs")
        && !file.ends_with("/new/source.rs");
    if file.ends_with(".md") || !is_library || is_template {
        return text;
    }
    let lines = text.lines().map(str::trim_start);
    let lines = lines.filter_map(|line| line.strip_prefix("///").or(line.strip_prefix("//!")));
    lines.collect::<Vec<_>>().join("\n")
}

/// Returns the files below a folder of the workspace, which may be a download without git.
fn files(folder: &str) -> Vec<String> {
    let mut found = Vec::new();
    for entry in fs::read_dir(root().join(folder))
        .unwrap()
        .map(Result::unwrap)
    {
        let name = entry.file_name().to_string_lossy().into_owned();
        if !entry.file_type().unwrap().is_dir() {
            found.push(format!("{folder}{name}"));
        } else if ![".git", "store", "target"].contains(&name.as_str()) {
            found.extend(files(&format!("{folder}{name}/")));
        }
    }
    found
}

#[test]
fn examples_and_documentation_use_only_documented_names() {
    let is_shown = |file: &String| {
        let is_code = file.contains("/src/") || file.contains("/examples/");
        // This module is hidden itself, and says what replaces it.
        file != "glomer-runtime/src/spread.rs"
            && (file.ends_with(".md") || is_code && file.ends_with(".rs"))
    };
    let files: Vec<String> = files("").into_iter().filter(is_shown).collect();
    let mut count = 0;
    for (name, library) in CRATES {
        let library = read(library);
        let hidden = hidden(&library);
        for file in &files {
            let text = shown(file, read(file));
            for path in text.split(&format!("{name}::")).skip(1) {
                for used in first_names(path) {
                    count += 1;
                    assert!(
                        !hidden.contains(&used),
                        "{file} uses {name}::{used}, which the documentation hides"
                    );
                }
            }
        }
    }
    assert!(count > 100, "found only {count} names");
}
