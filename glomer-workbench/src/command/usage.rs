//! Suggests corrections for wrong command-line arguments.

use std::env;

use clap::error::{ContextKind, ContextValue, ErrorKind};
use glomer_engine::internal::Workloads;
use glomer_test::internal::report::blocks::Blocks;

use crate::command::challenge;
use crate::command::terminal::shell::{shell_command, this_program};

/// Returns what to type instead of an argument that is wrong with every command.
pub(super) fn wrong_option(arg: &str) -> Option<String> {
    if arg == "--virtual" {
        return Some("unknown option --virtual; type --clock virtual".to_owned());
    }
    wrong_dash(arg)
}

/// Explains an option that starts with another dash than a hyphen, if `arg` is one. Word processors
/// and web pages replace two hyphens with such a dash.
fn wrong_dash(arg: &str) -> Option<String> {
    let is_dash = |c: char| {
        matches!(
            c,
            '\u{2010}'..='\u{2015}' | '\u{2212}' | '\u{fe58}' | '\u{fe63}' | '\u{ff0d}'
        )
    };
    let dashes: String = arg
        .chars()
        .take_while(|c| *c == '-' || is_dash(*c))
        .collect();
    let wrong = dashes.chars().find(|c| is_dash(*c))?;
    let name = &arg[dashes.len()..];
    let right = if name.chars().count() > 1 { "--" } else { "-" };
    Some(format!(
        "{arg} starts with a dash that is not a hyphen (U+{:04X}), probably copied from a web page; \
         type {right}{name}",
        u32::from(wrong)
    ))
}

/// Returns a warning for each option of the command that stands after `--`. The nodes may have one of the same name.
pub(super) fn misplaced_options(grammar: &clap::Command) -> Vec<String> {
    let words: Vec<String> = env::args().skip(1).collect();
    let Some(command) = words.first().and_then(|name| grammar.find_subcommand(name)) else {
        return Vec::new();
    };
    if !command.get_arguments().any(clap::Arg::is_last_set) {
        return Vec::new();
    }

    let is_option = |name: &&str| {
        command
            .get_arguments()
            .any(|arg| arg.get_long() == Some(name))
    };
    let of_nodes = words.iter().skip_while(|word| *word != "--");
    let names = of_nodes.filter_map(|word| word.strip_prefix("--")?.split('=').next());
    let warning = |name| {
        format!(
            "--{name} stands after `--`, so the nodes get it. If it is meant for Glomer, put it before `--`."
        )
    };
    names.filter(is_option).map(warning).collect()
}

fn selects_program(word: &str) -> bool {
    let options = ["--bin", "--package", "-p", "--example"];
    options.iter().any(|option| word.starts_with(option))
}

/// Returns the command that the user meant by a program without `--bin`, as in `glomer challenge 3c
/// ./node`.
pub(super) fn bare_program(error: &clap::Error) -> Option<Blocks> {
    let Some(ContextValue::String(program)) = error.get(ContextKind::InvalidArg) else {
        return None;
    };
    let is_unknown = error.kind() == ErrorKind::UnknownArgument && !program.starts_with('-');
    let lacks_program =
        env::args().nth(1)? == "challenge" && !env::args().any(|word| selects_program(&word));
    (is_unknown && lacks_program).then(|| with_bin(program))
}

/// Says how to test a program that the command line has without `--bin`.
pub(super) fn with_bin(program: &str) -> Blocks {
    let mut words: Vec<String> = env::args().skip(1).collect();
    if let Some(index) = words.iter().rposition(|word| word == program) {
        words.insert(index, "--bin".to_owned());
    }
    let command = shell_command(&[this_program(), words].concat());
    let text =
        format!("unexpected argument {program}. To test this program, type --bin before it:");
    Blocks::command(text, command)
}

/// Returns a hint for an unknown workload: the workload of a challenge with that name, or how to
/// use a custom workload.
pub(super) fn unknown_workload(error: &clap::Error, workloads: &Workloads) -> Option<String> {
    let (Some(ContextValue::String(option)), Some(ContextValue::String(name))) = (
        error.get(ContextKind::InvalidArg),
        error.get(ContextKind::InvalidValue),
    ) else {
        return None;
    };
    if !option.contains("--workload") || error.kind() != ErrorKind::InvalidValue {
        return None;
    }
    if let Some(workload) = challenge::workload_of(name) {
        return Some(format!(
            "\n{name} is a challenge. For its workload, type -w {workload}"
        ));
    }
    if error.get(ContextKind::SuggestedValue).is_some() {
        return None;
    }
    if env::args_os().nth(1).is_some_and(|word| word == "new") {
        return Some("\nFor a custom protocol, type -w own".to_owned());
    }
    let known = Workloads::default();
    let has_custom = workloads
        .iter()
        .any(|workload| known.get(workload.name()).is_err());
    (!has_custom).then(|| {
        "\nFor a custom workload, type `cargo glomer` instead, in the crate that defines the workload."
            .to_owned()
    })
}

#[cfg(test)]
mod tests {
    use super::wrong_dash;

    #[test]
    fn a_dash_that_is_no_hyphen_is_named() {
        for (arg, right) in [
            ("–-nemesis", "type --nemesis"),
            ("—nemesis", "type --nemesis"),
            ("−w", "type -w"),
            ("-\u{2010}rate=5", "type --rate=5"),
        ] {
            let text = wrong_dash(arg).unwrap();
            assert!(
                text.contains("not a hyphen (U+2") && text.ends_with(right),
                "{text}"
            );
        }
        for arg in ["--nemesis", "-w", "-5", "a–b", "", "-"] {
            assert_eq!(wrong_dash(arg), None, "{arg}");
        }
    }
}
