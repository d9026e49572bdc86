//! A correct node is never invalid, and each warning about it is true.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{Trial, claims};
use crate::laws::case::Way;
use crate::laws::catalogue::Behaviour;
use crate::laws::folder::Outcome;
use crate::laws::stored::{Stored, list};
use crate::laws::tally::{Check, Tally};
use crate::laws::terminal;

pub(super) fn check(trial: &Trial<'_>, tally: &mut Tally) {
    let Trial { case, outcome, .. } = trial;
    let is_interrupted = matches!(case.way, Way::Interrupted(_));
    assert!(
        outcome.code != 255 || is_interrupted,
        "a run with legal options did not complete"
    );
    for run in trial.runs() {
        check_counts(run, tally);
        let lists = [&run.results, &run.summary].map(|json| list(&json["warnings"]));
        let mut warnings: BTreeSet<&str> = lists
            .into_iter()
            .flatten()
            .filter_map(Value::as_str)
            .collect();
        // Some warnings are only in the terminal.
        if case.way == Way::Run && trial.runs().count() == 1 {
            warnings.extend(outcome.text.lines());
        }
        check_warnings(run, warnings, tally);
    }
    if matches!(case.way, Way::Search | Way::Test) {
        let repeats = !terminal::reports_nondeterminism(&outcome.text);
        tally.check(Check::SeedRepeats, repeats, || outcome.shown());
    }
    if case.node.behaviour == Behaviour::Correct {
        if !case.node.has_idle_backups() {
            tally.check(
                Check::CorrectIsNotStuck,
                !terminal::calls_stuck(&outcome.text),
                || outcome.shown(),
            );
        }
        tally.check(Check::CorrectIsNotInvalid, !blames(outcome), || {
            outcome.shown()
        });
    }
}

/// Returns whether a command calls its node invalid. The reference allows one reason: without probes, the
/// command has Maelstrom's rule for a function that never succeeded.
pub(super) fn blames(outcome: &Outcome) -> bool {
    let is_allowed =
        |run: &Stored| !run.has_probes() && run.lacks_a_function() && !run.violates_safety();
    let is_test = outcome.verdict_of_test.is_some();
    let mut invalid = outcome.runs.iter().filter(|run| run.is_invalid());
    let is_blamed = invalid.any(|run| !is_allowed(run));
    is_blamed || outcome.is_invalid() && (is_test || !outcome.runs.iter().any(is_allowed))
}

fn check_counts(run: &Stored, tally: &mut Tally) {
    for outcome in ["ok", "fail", "info"] {
        let counted = run.operations.iter().filter(|op| op.outcome == outcome);
        let counted = counted.count();
        let stated = &run.results["stats"][format!("{outcome}-count")];
        tally.check(Check::CountsAreRight, *stated == counted, || {
            format!("The history has {counted} × {outcome}, and the results say {stated}.")
        });
    }
}

fn check_warnings(run: &Stored, warnings: BTreeSet<&str>, tally: &mut Tally) {
    for warning in warnings {
        let claim = terminal::claim_of_warning(warning);
        if let Some(holds) = claim.and_then(|claim| claims::holds(&claim, run)) {
            tally.check(Check::WarningIsTrue, holds, || {
                format!("The files of {} refute: {warning}", run.folder.display())
            });
        }
    }
}
