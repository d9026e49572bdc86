//! The options of both commands, and command lines that they understand.

use std::collections::BTreeSet;

use clap::{Arg, Command};
use glomer_engine::internal::Workloads;

use super::{compare, lines};

fn commands() -> Vec<Command> {
    vec![
        glomer_workbench::internal::command::cli::grammar(&Workloads::default()),
        glomer_nats::grammar(),
    ]
}

/// The names of an argument, aliases included, as they are typed.
fn names(arg: &Arg) -> Vec<String> {
    let long = arg.get_long_and_visible_aliases().unwrap_or_default();
    let hidden = arg.get_aliases().unwrap_or_default();
    let short = arg.get_short_and_visible_aliases().unwrap_or_default();
    let long = long.into_iter().chain(hidden);
    let mut names: Vec<String> = long.map(|name| format!("--{name}")).collect();
    names.extend(short.into_iter().map(|name| format!("-{name}")));
    if let Some(index) = arg.get_index() {
        names.push(format!("<argument {index}>"));
    }
    names
}

/// Adds a line for each property of an argument, so that a new alias or value changes no existing line.
fn facts(path: &str, arg: &Arg, facts: &mut BTreeSet<String>) {
    let values = arg.get_num_args().expect("the command is built");
    for name in names(arg) {
        let option = format!("{path} {name}");
        if values.min_values() == 0 {
            facts.insert(option.clone());
        }
        if values.max_values() > 0 {
            facts.insert(format!("{option} VALUE"));
            let defaults = arg.get_default_values().iter();
            let defaults: Vec<_> = defaults.map(|value| value.to_string_lossy()).collect();
            if !arg.is_required_set() {
                let default = match defaults.as_slice() {
                    [] => "(none)".to_owned(),
                    defaults => defaults.join(","),
                };
                facts.insert(format!("{option} by default: {default}"));
            }
        }
        if values.max_values() > 1 {
            facts.insert(format!("{option} VALUE VALUE"));
        }
        if let Some(delimiter) = arg.get_value_delimiter() {
            facts.insert(format!("{option} VALUE{delimiter}VALUE"));
        }
        for value in arg.get_possible_values() {
            for value in value.get_name_and_aliases() {
                facts.insert(format!("{option} {value}"));
            }
        }
        if let Some(variable) = arg.get_env() {
            facts.insert(format!("{option} from ${}", variable.to_string_lossy()));
        }
    }
}

fn walk(path: &str, command: &Command, all: &mut BTreeSet<String>) {
    for arg in command.get_arguments() {
        facts(path, arg, all);
    }
    for command in command.get_subcommands() {
        for name in [command.get_name()]
            .into_iter()
            .chain(command.get_all_aliases())
        {
            let path = format!("{path} {name}");
            all.insert(path.clone());
            walk(&path, command, all);
        }
    }
}

#[test]
fn no_option_value_or_default_is_gone() {
    let mut today = BTreeSet::new();
    for mut command in commands() {
        command.build();
        walk(command.get_name(), &command, &mut today);
    }
    compare("options.txt", &today);
}

#[test]
fn released_command_lines_are_understood() {
    let lines = lines("lines.txt");
    assert!(!lines.is_empty());
    for line in lines {
        let words = shlex::split(&line).unwrap();
        let all = commands();
        let command = all
            .into_iter()
            .find(|command| command.get_name() == words[0]);
        if let Err(error) = command.unwrap().try_get_matches_from(&words) {
            panic!("released, and now refused: {line}\n{error}");
        }
    }
}
