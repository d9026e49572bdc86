//! The engine has the layers that ARCHITECTURE.md shows.

use std::collections::BTreeSet;
use std::fs;

use super::readme::{read, root};
use super::reference::files;

#[test]
fn a_folder_of_the_engine_imports_only_from_the_rows_below_it() {
    let page = read("ARCHITECTURE.md");
    let (_, table) = page.split_once("| `glomer-engine/src/engine` |").unwrap();
    let rows = table.lines().skip(2).take_while(|row| row.starts_with('|'));
    let layers = Vec::from_iter(rows.map(|row| row.split('`').nth(1).unwrap()));

    let engine = root().join("glomer-engine/src/engine");
    let entries = fs::read_dir(&engine)
        .unwrap()
        .map(|entry| entry.unwrap().path());
    let folders: BTreeSet<_> = entries.filter(|path| path.is_dir()).collect();
    assert_eq!(
        folders,
        layers.iter().map(|layer| engine.join(layer)).collect()
    );

    for (row, layer) in layers.iter().enumerate() {
        for file in files(&engine.join(layer), "rs") {
            let parent = if file.ends_with("mod.rs") {
                "super::"
            } else {
                "super::super::"
            };
            let text = read(&file);
            let source = text
                .split("\nmod tests {")
                .next()
                .unwrap()
                .replace(parent, "crate::engine::");
            for line in source.lines().filter(|line| !line.trim().starts_with("//")) {
                for path in line.split("crate::engine::").skip(1) {
                    let first = path.split("::").next().unwrap();
                    assert!(layers[row..].contains(&first), "{}: {line}", file.display());
                }
            }
        }
    }
}

#[test]
fn the_framework_does_not_import_its_simulator() {
    let runtime = root().join("glomer-runtime/src");
    for file in files(&runtime, "rs") {
        // `internal` hands the simulator's plumbing to the workbench.
        if file.starts_with(runtime.join("sim")) || file.ends_with("internal.rs") {
            continue;
        }
        let text = read(&file);
        let mut code = text.lines().filter(|line| !line.trim().starts_with("//"));
        let import = code.find(|line| line.contains("crate::sim"));
        assert_eq!(import, None, "{}", file.display());
    }
}
