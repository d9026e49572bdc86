//! A node that refuses or ignores everything never looks good, in any way to run it.

use super::Trial;
use crate::laws::case::Way;
use crate::laws::catalogue::Behaviour;
use crate::laws::tally::{Check, Tally};
use crate::laws::terminal;

/// Without probes, a replay of so many operations may pass with a caveat. The judge's `SMALL` is the same limit.
const SMALL: usize = 50;

pub(super) fn check(trial: &Trial<'_>, tally: &mut Tally) {
    if trial.case.node.behaviour != Behaviour::Idle {
        return;
    }
    let check = match trial.case.way {
        Way::Test => Check::IdleFailsTest,
        Way::Exhaustive => Check::IdleFailsExhaustive,
        Way::Challenge(_) => Check::IdleFailsChallenge,
        _ => Check::IdleFailsCommand,
    };
    for (number, outcome) in trial.sandbox.outcomes().iter().enumerate() {
        // `explain` and `check` store no run, and a `Test` that passes does not either.
        let runs = if outcome.runs.is_empty() {
            &trial.outcome.runs
        } else {
            &outcome.runs
        };
        let is_small = runs
            .iter()
            .all(|run| run.size()[0] <= if run.has_probes() { 0 } else { SMALL });
        let may_pass = is_small && (number > 0 || !runs.is_empty());
        let holds = !terminal::is_all_clear(&outcome.text) && (outcome.code != 0 || may_pass);
        tally.check(check, holds, || outcome.shown());
    }
}
