//! Checks that the generator knows each option of `glomer test` and each fault.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use glomer_engine::internal::Workloads;
use glomer_test::faults::Faults;
use glomer_workbench::internal::command::cli::grammar;

use crate::laws::case::Case;
use crate::laws::search::FIXED_SEEDS;

/// The options, values and faults that no seed draws, each with its reason.
const NOT_DRAWN: &[(&str, &str)] = &[
    ("--package", "starts Cargo, and then acts as --bin"),
    ("--example", "starts Cargo, and then acts as --bin"),
    ("--schedule", "the law of agreement replays stored runs"),
    (
        "--disk-latency",
        "only Glomer nodes take it, and law 20 draws it",
    ),
    ("fault member", "stands for a fault of a set"),
    ("--clock real", "the law of the clocks sets it"),
];

/// Returns each option as `--name` and as `--name value`, and each fault as `fault name`.
fn drawn(seeds: impl Iterator<Item = u64>) -> BTreeSet<String> {
    let mut drawn = BTreeSet::new();
    let options: Vec<BTreeMap<&str, String>> = seeds.map(|seed| Case::draw(seed).options).collect();
    for (option, value) in options.iter().flatten() {
        drawn.extend([format!("--{option}"), format!("--{option} {value}")]);
        if *option == "nemesis" {
            drawn.extend(value.split(',').map(|fault| format!("fault {fault}")));
        }
    }
    drawn
}

/// Returns the options of `glomer test`, with the values of those that have a list.
fn options() -> Vec<String> {
    let command = grammar(&Workloads::default());
    let test = command.find_subcommand("test").expect("glomer test");
    let mut options = Vec::new();
    for argument in test.get_arguments().filter(|arg| !arg.is_hide_set()) {
        let Some(name) = argument.get_long() else {
            continue;
        };
        options.push(format!("--{name}"));
        let values = argument.get_possible_values().into_iter();
        let has_list = argument.get_action().takes_values() && name != "nemesis";
        let values = values.filter(|value| has_list && !value.is_hide_set());
        options.extend(values.map(|value| format!("--{name} {}", value.get_name())));
    }
    options
}

/// Returns the faults and sets of the command, and all types that implement `Fault`: `SlowDisk` as `slow-disk`.
fn faults() -> BTreeSet<String> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../glomer-engine/src/faults");
    let files = fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path());
    let files = files.filter(|file| file.is_file());
    let source: String = files
        .map(|file| fs::read_to_string(file).unwrap())
        .collect();
    let types = source.lines();
    let types = types.filter_map(|line| line.strip_prefix("impl Fault for ")?.split(' ').next());
    let letter = |c: char| {
        if c.is_uppercase() {
            format!("-{}", c.to_ascii_lowercase())
        } else {
            c.to_string()
        }
    };
    let types = types.map(|name| name.chars().map(letter).collect::<String>()[1..].to_owned());
    let built_in = Faults::built_in();
    let built_in = built_in.iter().map(|fault| fault.name().to_owned());
    let sets = ["network", "all"].map(str::to_owned);
    let names = types.chain(built_in).chain(sets);
    names.map(|name| format!("fault {name}")).collect()
}

#[test]
fn each_option_and_fault_is_drawn_or_listed_with_a_reason() {
    let known: BTreeSet<String> = options().into_iter().chain(faults()).collect();
    assert!(known.contains("--topology line") && known.contains("fault slow-disk"));
    let drawn = drawn(FIXED_SEEDS);
    let missing: BTreeSet<&str> = known.difference(&drawn).map(String::as_str).collect();
    let listed: BTreeSet<&str> = NOT_DRAWN.iter().map(|(name, _)| *name).collect();
    assert_eq!(
        missing, listed,
        "the fixed seeds do not draw the left ones, and NOT_DRAWN lists the right ones; \
         draw a new option in tests/it/laws/case.rs, and a new fault in tests/it/laws/catalogue.rs"
    );
}
