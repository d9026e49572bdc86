//! Advice names only the options of the running command or `Test`, or else gives a whole command.

use glomer_engine::internal::Workloads;
use glomer_workbench::internal::command::cli::grammar;

use super::Trial;
use crate::GLOMER;
use crate::laws::folder::Outcome;
use crate::laws::tally::{Check, Tally};

pub(super) fn check(trial: &Trial<'_>, tally: &mut Tally) {
    let running = |outcome: &Outcome| subcommand(&outcome.line).map(str::to_owned);
    for outcome in trial.sandbox.outcomes() {
        let mut commands = vec![running(&outcome)];
        // These repeat the advice for the command that made the run.
        if matches!(commands[0].as_deref(), Some("explain" | "check")) {
            commands.push(running(trial.outcome));
        }
        let refused = refused_options(&outcome.text, &commands);
        tally.check(Check::AdvisedOptionExists, refused.is_empty(), || {
            format!("{}\nThe command lacks {refused:?}.", outcome.shown())
        });
    }
}

/// Returns the subcommand of the last command in a text.
fn subcommand(text: &str) -> Option<&str> {
    let program = GLOMER.rsplit('/').next()?;
    let words: Vec<&str> = text
        .split([' ', '`', '\''])
        .filter(|word| !word.is_empty())
        .collect();
    let is_command = |pair: &&[&str]| {
        // The warnings of a `Test` begin with "glomer warning".
        (pair[0].ends_with(program) || pair[0] == "glomer")
            && !pair[1].starts_with('-')
            && pair[1] != "warning"
    };
    words.windows(2).rfind(is_command).map(|pair| pair[1])
}

/// Returns the options in a text that the user cannot give. `None` among the `running` commands is a `Test`.
fn refused_options<'a>(text: &'a str, running: &[Option<String>]) -> Vec<&'a str> {
    let grammar = grammar(&Workloads::default());
    let mut refused = Vec::new();
    for line in text.lines() {
        // The rest is for the nodes or for Cargo.
        let end = [" -- ", "cargo test "]
            .iter()
            .filter_map(|rest| line.find(rest))
            .min();
        let line = &line[..end.unwrap_or(line.len())];
        for (at, _) in line.match_indices("--") {
            let before = &line[..at];
            let name = line[at + 2..]
                .split(|c: char| !c.is_ascii_lowercase() && c != '-')
                .next()
                .unwrap();
            if !name.starts_with(char::is_alphabetic)
                || !(at == 0 || before.ends_with([' ', '`', '(', '"']))
            {
                continue;
            }
            let takes_it = |command: Option<&str>| match command {
                Some(command) => grammar.find_subcommand(command).is_some_and(|command| {
                    command
                        .get_arguments()
                        .any(|arg| arg.get_long() == Some(name))
                }),
                None => {
                    let method = name.replace('-', "_");
                    // A diagram may break the line between the option and the method.
                    line.contains(&format!("Test::{method}"))
                        || text.contains(&format!("`.{method}` in a test"))
                }
            };
            let is_taken = match subcommand(before) {
                None => running.iter().any(|command| takes_it(command.as_deref())),
                printed => takes_it(printed),
            };
            refused.extend((!is_taken).then_some(name));
        }
    }
    refused
}

/// No seed draws a node that ignores `init`, or one that is not deterministic.
#[test]
fn a_challenge_takes_the_options_that_it_advises_for_awkward_nodes() {
    let ignores_init = (
        "def handle(src, body):",
        "def handle(src, body):\n    return",
    );
    let reads_its_id = ("sorted(held)}", "[__import__('os').getpid()]}");
    for (change, advice) in [
        (ignores_init, "--init-timeout"),
        (reads_its_id, "not deterministic"),
    ] {
        let sandbox = glomer_test_support::Sandbox::new(crate::GLOMER);
        sandbox.node(&[change]);
        let command = "challenge 3a --bin node.py --traced false --seed 1 --no-shrink";
        let (_, text) = sandbox.glomer(command);
        let refused = refused_options(&text, &[Some("challenge".to_owned())]);
        assert!(
            text.contains(advice) && refused.is_empty(),
            "{refused:?} in {text}"
        );
    }
}
