//! Answers an option of `glomer test` that a challenge does not take.

use clap::error::ErrorKind;
use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Command, FromArgMatches};
use glomer_checkers_core::internal::listed;
use glomer_test::internal::case::{NodeProgram, option};
use glomer_test::internal::report::blocks::Blocks;

use super::table::CHALLENGES;
use super::{Args, candidates};
use crate::command::options::program::ProgramOptions;
use crate::command::options::workspace;
use crate::command::terminal::shell::{shell_command, this_program};

/// Returns the error with the equivalent `glomer test`, if such options are all that is wrong with the command line.
/// If a value is wrong, too, replaces the `refusal` by the error for that.
pub(in crate::command) fn fixed_options(
    grammar: Command,
    refusal: &mut clap::Error,
) -> Option<Blocks> {
    let own = grammar.find_subcommand("challenge")?;
    let is_fixed = |arg: &&Arg| {
        !arg.is_positional() && own.get_arguments().all(|own| own.get_id() != arg.get_id())
    };
    let of_test = grammar.find_subcommand("test")?.get_arguments();
    let mut fixed: Vec<Arg> = of_test.filter(is_fixed).cloned().collect();
    let lenient = grammar.mut_subcommand("challenge", |command| command.args(&fixed));
    let matches = match lenient.try_get_matches() {
        Ok(matches) => matches,
        Err(error) => {
            let is_of_value = matches!(
                error.kind(),
                ErrorKind::InvalidValue | ErrorKind::ValueValidation
            );
            if is_of_value && refusal.kind() == ErrorKind::UnknownArgument {
                *refusal = error;
            }
            return None;
        }
    };
    let matches = matches.subcommand_matches("challenge")?;
    let args = Args::from_arg_matches(matches).ok()?;

    fixed.retain(|arg| {
        matches.value_source(arg.get_id().as_str()) == Some(ValueSource::CommandLine)
    });
    let names = fixed.iter().filter_map(Arg::get_long);
    let names: Vec<String> = names.map(|name| format!("--{name}")).collect();
    let error = format!(
        "the settings of a challenge are fixed, so only `glomer test` takes {}",
        listed(&Vec::from_iter(names.iter().map(String::as_str)))
    );
    let mut challenges = CHALLENGES.iter();
    let Some(challenge) =
        challenges.find(|challenge| args.challenge.as_deref() == Some(challenge.name))
    else {
        return Some(error.into());
    };

    let program = args.program.clone().or_else(|| {
        let metadata = workspace::metadata().ok()?;
        let first = *candidates(challenge, &metadata, true).first()?;
        Some(ProgramOptions::selecting(first))
    });
    let program = program.as_ref().map(NodeProgram::from).unwrap_or_default();
    let given = args.given(challenge, program);
    let official = [
        option("workload", challenge.workload),
        challenge.official_settings().options(),
    ]
    .concat();
    // `--deny` adds up.
    let official = official
        .chunks(2)
        .filter(|pair| pair[0] == "--deny" || !names.contains(&pair[0]));

    let mut words = this_program();
    words.push("test".to_owned());
    words.extend(official.flatten().cloned());
    words.extend(given.options());
    words.extend(args.options.kept);
    words.extend(args.seed.into_iter().flat_map(|seed| option("seed", seed)));
    words.extend(args.runs.into_iter().flat_map(|runs| option("runs", runs)));
    words.extend(fixed.iter().flat_map(|arg| typed(arg, matches)));
    words.extend(given.node_arguments());
    Some(Blocks::command(error + ":", shell_command(&words)))
}

fn typed(arg: &Arg, matches: &ArgMatches) -> Vec<String> {
    let name = arg.get_long().unwrap_or_default();
    if !arg.get_action().takes_values() {
        return vec![format!("--{name}")];
    }
    let values = matches.get_raw(arg.get_id().as_str()).into_iter().flatten();
    values
        .flat_map(|value| option(name, value.display()))
        .collect()
}
