//! A printed command or test line reproduces its verdict, and passes with the correct node.

use super::Trial;
use super::correct::blames;
use crate::laws::case::Way;
use crate::laws::catalogue::{Behaviour, Source};
use crate::laws::folder::{Outcome, quoted};
use crate::laws::tally::{Check, Tally};
use crate::laws::{SEARCH, child, terminal};
use glomer_tests::planted as nodes;

/// Shrinking takes most of the time of a failure, and does not change it.
pub(super) const NO_SHRINKING: &str = "GLOMER_SHRINK=0";

pub(super) fn check(trial: &Trial<'_>, tally: &mut Tally) {
    let Trial {
        case,
        sandbox,
        outcome,
    } = trial;
    let show = |again: &Outcome| format!("{}\n{}", outcome.shown(), again.shown());
    let (subcommand, check) = match case.way {
        Way::Challenge(_) => ("challenge", Check::ChallengeRepeats),
        _ => ("test", Check::CommandRepeats),
    };
    let mut commands = terminal::commands(&outcome.text, subcommand);
    if check == Check::ChallengeRepeats {
        // The command without a seed is the advice to try other runs.
        commands.retain(|command| command.contains(" --seed "));
        if commands.is_empty() && outcome.code != 0 {
            // A further run that fails after the official ones is repeated by its schedule.
            commands = terminal::commands(&outcome.text, "test");
        }
        tally.check(check, commands.len() == 1, || outcome.shown());
    }
    if let (0, Some(printed)) = (outcome.code, commands.first())
        && trial.rng("valid command").chance(0.5)
    {
        let again = sandbox.run(printed);
        let is_all_clear = [outcome, &*again].map(|ran| terminal::is_all_clear(&ran.text));
        // A replay may pass with a caveat.
        let closes_alike = is_all_clear[0] == is_all_clear[1] || printed.contains(" --schedule ");
        tally.check(
            Check::ValidCommandRepeats,
            again.code == 0 && closes_alike,
            || show(&again),
        );
    }
    if outcome.code == 0 || outcome.code == 255 {
        return;
    }
    let fix = format!("{}={}", nodes::FIXED, case.node.name);
    let fix = (case.node.behaviour == Behaviour::Wrong).then_some(fix);
    // A correct node may have inconclusive runs. Their commands need not fail.
    let must_repeat = outcome.is_invalid() || case.node.behaviour == Behaviour::Idle;
    if !must_repeat {
        return;
    }
    for printed in commands.into_iter().take(2) {
        let command = without_shrinking(printed);
        let again = sandbox.run(&command);
        tally.check(check, repeats(trial, &again), || show(&again));
        if let Some(fix) = &fix {
            let fixed = sandbox.run(&format!("{fix} {command}"));
            let passes = if printed.contains(" --schedule ") {
                fixed.code == 0
            } else {
                fixed.code != 255 && !blames(&fixed)
            };
            tally.check(Check::CommandPassesAfterFix, passes, || show(&fixed));
            if printed.contains(" --schedule ") {
                let with_runs = command.replacen(" --schedule ", " --runs 4 --schedule ", 1);
                let others = sandbox.run(&format!("{fix} {with_runs}"));
                let passes = others.code == 0;
                tally.check(Check::VariantsPassAfterFix, passes, || show(&others));
            }
        }
    }
    if let Some(line) = terminal::test_line(&outcome.text, sandbox.path())
        && case.node.source == Source::Planted
    {
        let variables = format!("{NO_SHRINKING} {}={}", child::LINE, quoted(&line));
        let again = sandbox.run_test(&variables);
        tally.check(Check::LineRepeats, repeats(trial, &again), || show(&again));
        if let Some(fix) = &fix {
            let fixed = sandbox.run_test(&format!("{fix} {variables}"));
            tally.check(Check::LinePassesAfterFix, fixed.code == 0, || show(&fixed));
        }
    }
    if let Some((variables, arguments)) = terminal::cargo_test(&outcome.text) {
        assert!(arguments.contains(SEARCH), "{arguments}");
        let again = sandbox.run_test(&format!("{NO_SHRINKING} {variables}"));
        let holds = repeats(trial, &again);
        tally.check(Check::SeedOfTestRepeats, holds, || show(&again));
        if let Some(fix) = &fix {
            let fixed = sandbox.run_test(&format!("{fix} {variables}"));
            // A test in which no run of the correct node shows anything fails with any seed.
            let is_inconclusive = || !fixed.is_invalid() && sandbox.run_test(fix).code != 0;
            let passes = fixed.code == 0 || is_inconclusive();
            tally.check(Check::SeedOfTestPassesAfterFix, passes, || show(&fixed));
        }
    }
}

/// Adds `--no-shrink` to a printed command.
pub(super) fn without_shrinking(command: &str) -> String {
    if command.contains(" --no-shrink") {
        command.to_owned()
    } else {
        command.replacen(" --bin ", " --no-shrink --bin ", 1)
    }
}

/// Returns whether a command fails, and has the *Why* of a run of the case if the node has a mistake.
fn repeats(trial: &Trial<'_>, again: &Outcome) -> bool {
    let why = again.runs.first().map(|run| &run.why()["what"]);
    let is_same = trial.runs().any(|run| Some(&run.why()["what"]) == why);
    let has_bug = trial
        .runs()
        .any(|run| run.is_invalid() && !run.lacks_a_function());
    !matches!(again.code, 0 | 255) && (is_same || !has_bug)
}
