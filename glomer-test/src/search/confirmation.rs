//! Repeats a run without its shortcuts, if they may have made correct nodes too slow.
//!
//! Only the runs that the user asked for are repeated. Shrinking would take many times as long with that.

use glomer_checkers_core::verdict::Validity;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;

use crate::explanation::sentences;
use crate::results::tested::Tested;

/// The further turns and message events that a repetition gets. That is enough for 25 nodes that poll for a minute.
const EXTRA_WORK: u64 = 2_000_000;

/// Returns the plan of the repetition, if a run needs one. The judge does not know the targets of a challenge yet.
pub fn plan(first: &Tested, misses_target: impl FnOnce() -> bool) -> Option<Plan> {
    let run = &first.run;
    let taken = run.epilogue.shortcuts;
    if taken.is_empty() {
        return None;
    }
    let is_suspected = first.judged.suspected_shortcuts(run, &first.plan).is_some()
        || first.validity() == Validity::True && misses_target();

    let work = run.timing.turns() + run.journal.total();
    let limit = if taken.loop_outlasts_run {
        // The loop is probably endless, and then uses up any limit.
        work
    } else {
        work + EXTRA_WORK
    };
    is_suspected.then(|| {
        let mut plan = first.plan.clone();
        plan.setting.experiment.without_shortcuts = Some(limit);
        plan
    })
}

/// Tells the user why the result takes longer.
pub fn announcement(first: &Tested) -> String {
    format!(
        "{} in the run with seed {}, and nodes may have been too slow. Repeating it at full speed.",
        sentences::shortcuts(first.run.epilogue.shortcuts),
        first.seed
    )
}

/// Returns whether a repetition has a result.
pub fn has_ended(second: &Run) -> bool {
    let problem = second.problem.as_ref();
    problem.is_none_or(|problem| !problem.is_past_limit() && !problem.is_interruption())
}

/// Returns whether a repetition has failed as the first run did. The first then stays, because it shrinks faster.
pub fn confirms(first: &Tested, second: &Tested) -> bool {
    first.has_failed() && second.has_failed() && first.identity() == second.identity()
}

/// Returns the run that counts. `second` is the repetition, if it has ended.
pub fn conclude(first: Tested, second: Option<Tested>) -> Tested {
    let shortcuts = sentences::shortcuts(first.run.epilogue.shortcuts);
    let (tested, warning) = match second {
        None => (
            first,
            format!("{shortcuts}, and gave up on a repetition at full speed"),
        ),
        Some(second) if confirms(&first, &second) => (
            first,
            format!("{shortcuts}, but a repetition at full speed failed in the same way"),
        ),
        Some(second) => {
            let mut warning =
                format!("this run is a repetition at full speed; in the first, {shortcuts}");
            if let Some(reason) = first.decisive_reason() {
                warning += &format!(", and found: {}", reason.headline());
            }
            (second, warning)
        }
    };
    tested.amended(|_, remarks| remarks.warnings.push(warning))
}
