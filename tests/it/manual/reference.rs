//! Checks the pages of `docs/`: the reference of options matches the command, every block of Rust
//! is part of a compiled program, and links have targets.
//!
//! This command regenerates the page of options, and the failure in the README:
//! `GLOMER_WRITE_DOCS=1 cargo test -p glomer-tests manual`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::fs;
use std::path::{Path, PathBuf};

use glomer_engine::internal::Workloads;
use glomer_workbench::internal::command::cli::grammar;

use crate::manual::readme::{as_shown, documents, read, root};

const OPTIONS: &str = "docs/reference/options.md";

/// Returns all files with this extension in a folder and its subfolders.
pub(super) fn files(folder: &Path, extension: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).unwrap() {
        let entry = entry.unwrap();
        let path = entry.path();
        if entry.file_type().unwrap().is_dir() {
            if entry.file_name() != "target" {
                found.extend(files(&path, extension));
            }
        } else if path.extension().is_some_and(|actual| actual == extension) {
            found.push(path);
        }
    }
    found.sort();
    found
}

fn pages() -> Vec<(PathBuf, String)> {
    let for_contributors = [
        ".github/DEPENDENCIES.md",
        ".github/MAINTAINING.md",
        "glomer-spread/DESIGN.md",
    ];
    let pages = files(&root().join("docs"), "md").into_iter();
    pages
        .chain(for_contributors.map(|page| root().join(page)))
        .map(|page| {
            let text = fs::read_to_string(&page).unwrap();
            (page, text)
        })
        .collect()
}

/// Formats a text as a cell of a Markdown table.
fn cell(text: &str) -> String {
    text.split_whitespace()
        .collect::<Vec<_>>()
        .join(" ")
        .replace('|', "\\|")
}

/// Generates the page of options from the command.
fn options() -> String {
    let mut page = "# Options of `glomer`\n\n\
        This page is generated from the command. `--help` shows the same. In a search, seeds\n\
        [draw the settings](searches.md) of load, latency and faults that you do not set.\n"
        .to_owned();
    let grammar = grammar(&Workloads::default());
    let mut commands: Vec<_> = grammar.get_subcommands().collect();
    commands.sort_by_key(|command| command.get_display_order());
    // Later commands do not repeat the description of an option or a value.
    let mut rows = BTreeMap::new();
    let mut described = BTreeSet::new();
    for command in commands {
        if command.is_hide_set() || command.get_name() == "help" {
            continue;
        }
        let about = command.get_about().map(ToString::to_string);
        write!(
            page,
            "\n## `glomer {}`\n\n{}.\n\n| option | meaning | default |\n| --- | --- | --- |\n",
            command.get_name(),
            about.unwrap_or_default().trim_end_matches('.')
        )
        .unwrap();
        let arguments = command.get_arguments().filter(|arg| !arg.is_hide_set());
        let mut arguments: Vec<_> = arguments.collect();
        // Positional arguments come first, and those after `--` last.
        arguments.sort_by_key(|arg| {
            (
                arg.is_last_set(),
                !arg.is_positional(),
                arg.get_display_order(),
            )
        });
        // Options of one heading stay together, as in `--help`.
        let headings: Vec<_> = arguments.iter().map(|arg| arg.get_help_heading()).collect();
        arguments.sort_by_key(|arg| headings.iter().position(|h| *h == arg.get_help_heading()));
        for argument in arguments {
            let values: Vec<_> = argument.get_value_names().unwrap_or_default().to_vec();
            let takes_values = argument.get_action().takes_values();
            let value = if takes_values { values.first() } else { None };
            let is_optional = !argument.is_positional()
                && argument
                    .get_num_args()
                    .is_some_and(|range| range.min_values() == 0);
            let value: String = match value {
                Some(value) if is_optional => format!(" [{value}]"),
                Some(value) => format!(" {value}"),
                None => String::new(),
            };
            let name = match (argument.get_short(), argument.get_long()) {
                (Some(short), Some(long)) => format!("`-{short}`, `--{long}{value}`"),
                (Some(short), None) => format!("`-{short}{value}`"),
                (None, Some(long)) => format!("`--{long}{value}`"),
                (None, None) => format!("`{}`", value.trim()),
            };
            let help = argument.get_long_help().or(argument.get_help());
            let help = help.map(ToString::to_string).unwrap_or_default();
            // The first paragraph is a line without a period.
            let mut meaning = cell(&help.replacen("\n\n", ". ", 1).replace(".. ", ". "));
            let first = *rows
                .entry((name.clone(), help))
                .or_insert(command.get_name());
            if first != command.get_name() {
                meaning = format!("As for `{first}`");
            }
            let possible = argument.get_possible_values();
            let possible = possible.iter().filter(|value| !value.is_hide_set());
            let possible: Vec<String> = possible
                .map(|value| match value.get_help() {
                    Some(help) if described.insert(help.to_string()) => {
                        format!("<br>`{}`: {}.", value.get_name(), cell(&help.to_string()))
                    }
                    _ => format!(" `{}`,", value.get_name()),
                })
                .collect();
            if takes_values && !possible.is_empty() {
                if !meaning.ends_with('.') {
                    meaning.push('.');
                }
                meaning += &format!(
                    " Values:{}.",
                    possible.concat().trim_end_matches([',', '.'])
                );
            }
            let defaults = if takes_values && !argument.is_hide_default_value_set() {
                argument.get_default_values()
            } else {
                &[]
            };
            let defaults: Vec<String> = defaults
                .iter()
                .map(|value| format!("`{}`", value.to_string_lossy()))
                .collect();
            writeln!(page, "| {name} | {meaning} | {} |", defaults.join(" ")).unwrap();
        }
    }
    page
}

#[test]
fn the_page_of_options_matches_the_command() {
    let file = root().join(OPTIONS);
    let page = options();
    if std::env::var_os("GLOMER_WRITE_DOCS").is_some() {
        fs::write(&file, &page).unwrap();
    }
    assert!(
        fs::read_to_string(&file).unwrap_or_default() == page,
        "{OPTIONS} is out of date; regenerate it with GLOMER_WRITE_DOCS=1"
    );
}

#[test]
fn the_page_of_variables_lists_those_in_the_source() {
    fn variables(text: &str, quote: char) -> BTreeSet<String> {
        let prefix = format!("{quote}GLOMER_");
        let names = text.split(&prefix).skip(1);
        let names = names.filter_map(|rest| rest.split(quote).next());
        let is_name = |name: &&str| name.chars().all(|c| c.is_ascii_uppercase() || c == '_');
        names.filter(is_name).map(str::to_owned).collect()
    }
    let crates = fs::read_dir(root()).unwrap();
    let folders = crates.map(|entry| entry.unwrap().path().join("src"));
    let sources = folders
        .filter(|folder| folder.is_dir())
        .flat_map(|folder| files(&folder, "rs"));
    let used: BTreeSet<String> = sources
        .flat_map(|file| variables(&fs::read_to_string(file).unwrap(), '"'))
        .collect();
    assert!(used.contains("SEED"), "{used:?}");
    assert_eq!(variables(&read("docs/reference/environment.md"), '`'), used);
}

#[test]
fn code_in_the_docs_is_part_of_a_program() {
    let folders = [
        "examples",
        "challenges",
        "broadcast",
        "tests/it/manual/code",
        "tests/it/explain/causes",
        // `tests/it/slow/packages` compiles and runs these.
        "glomer-workbench/src/command/new",
    ];
    let sources = folders.map(|folder| files(&root().join(folder), "rs"));
    let sources: Vec<String> = (sources.iter().flatten())
        .map(|file| as_shown(&fs::read_to_string(file).unwrap()))
        .collect();
    let mut count = 0;
    let mut missing = String::new();
    // `glomer-runtime` compiles the guide itself, as doctests.
    let mut pages = pages();
    pages.retain(|(page, _)| !page.ends_with("how-to/handlers.md"));
    for (page, text) in pages {
        for block in text.split("```rust\n").skip(1) {
            let code = block.split("```").next().unwrap();
            count += 1;
            if !sources.iter().any(|source| source.contains(code)) {
                missing += &format!("{}:\n{code}\n", page.display());
            }
        }
    }
    assert!(
        missing.is_empty(),
        "no program contains these lines:\n{missing}"
    );
    assert!(count > 20, "found only {count} blocks");
}

#[test]
fn links_in_the_docs_have_targets() {
    let mut count = 0;
    let mut broken = String::new();
    for (page, text) in documents() {
        let page = root().join(page);
        let prose: String = text.split("```").step_by(2).collect();
        let definitions = prose.lines().filter(|line| line.starts_with('['));
        let definitions = definitions.filter_map(|line| Some(line.split_once("]: ")?.1));
        let inline = prose.split("](").skip(1);
        let inline = inline.map(|rest| rest.split(')').next().unwrap());
        for link in inline.chain(definitions) {
            let (file, part) = link.split_once('#').unwrap_or((link, ""));
            if link.starts_with("http") || link.contains("::") {
                continue;
            }
            count += 1;
            let target = match file {
                "" => page.clone(),
                file => page.parent().unwrap().join(file),
            };
            let has_part = || {
                let text = fs::read_to_string(&target)
                    .or_else(|_| fs::read_to_string(target.join("README.md")));
                let text = text.unwrap_or_default();
                let headings = text.lines().filter(|line| line.starts_with('#'));
                headings.map(anchor).any(|anchor| anchor == part)
            };
            if !target.exists() || !(part.is_empty() || has_part()) {
                broken += &format!("{}: {link}\n", page.display());
            }
        }
    }
    assert!(broken.is_empty(), "broken links:\n{broken}");
    assert!(count > 40, "found only {count} links");
}

#[test]
fn the_table_of_contents_has_each_page() {
    let contents = read("docs/SUMMARY.md");
    let docs = root().join("docs");
    for (page, _) in pages() {
        // The README of the packages is no page of the book.
        if let Ok(path) = page.strip_prefix(&docs)
            && !path.starts_with("crates")
            && !path.ends_with("SUMMARY.md")
        {
            let link = format!("({})", path.display());
            assert!(contents.contains(&link), "docs/SUMMARY.md lacks {link}");
        }
    }
}

/// Returns the anchor that GitHub gives a heading.
fn anchor(heading: &str) -> String {
    let text = heading.trim_start_matches('#').trim().to_lowercase();
    let kept = text
        .chars()
        .filter(|c| c.is_alphanumeric() || " -_".contains(*c));
    kept.collect::<String>().replace(' ', "-")
}
