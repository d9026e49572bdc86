//! Repeats a run without its shortcuts, if they may have made correct nodes too slow.
//!
//! At full speed, faults affect other messages, so a repetition may miss a bug that the first run found. So nodes
//! that never recovered must first do so in the *same* run, of which only the end is at full speed.
//!
//! Only the runs that the user asked for are repeated. Shrinking would take many times as long with that.

use std::time::Duration;

use glomer_checkers_core::verdict::Validity;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::FullSpeed;
use glomer_engine::internal::drivers::run::Run;

use crate::explanation::sentences;
use crate::results::tested::Tested;

/// The further turns, message events and polls that a repetition gets. 25 silent pollers need as many for 30 s.
const EXTRA_WORK: u64 = 3_000_000;

/// What a run's repetitions have shown.
#[derive(Debug)]
pub enum Outcome {
    /// One of them reached its bound, or was interrupted.
    Open,
    /// The failure remains. The first run counts, because it shrinks faster.
    Confirmed,
    /// The last repetition has another result, which counts.
    Replaced(Box<Tested>),
}

/// Returns whether a run needs a repetition. The judge does not know the targets of a challenge yet.
pub fn is_needed(first: &Tested, misses_target: impl FnOnce() -> bool) -> bool {
    // At full speed, the numbers of a what-if would name other messages.
    if first.run.epilogue.shortcuts.is_empty() || !first.case.what_if.is_empty() {
        return false;
    }
    first
        .judged
        .suspected_shortcuts(&first.run, &first.plan)
        .is_some()
        || first.validity() == Validity::True && misses_target()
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
pub fn has_ended(run: &Run) -> bool {
    let problem = run.problem.as_ref();
    problem.is_none_or(|problem| !problem.is_past_limit() && !problem.is_interruption())
}

/// Repeats a run. `run` runs a plan, and judges the run if it [has ended](has_ended).
///
/// # Errors
/// Those of `run`.
pub fn repeat<E>(
    first: &Tested,
    mut run: impl FnMut(Plan) -> Result<Option<Tested>, E>,
) -> Result<Outcome, E> {
    let work = first.run.timing.turns() + first.run.journal.total();
    // Such a loop is probably endless, and then uses up any bound. It gets one short repetition.
    let is_endless = first.run.epilogue.shortcuts.loop_outlasts_run;
    let max_work = if is_endless { work } else { work + EXTRA_WORK };
    let mut run_from = |since| {
        let mut plan = first.plan.clone();
        plan.setting.experiment.full_speed = Some(FullSpeed { since, max_work });
        run(plan)
    };

    let waited = |tested: &Tested| {
        tested
            .judged
            .waited_in_vain_since(&tested.run, &tested.plan)
    };
    if !is_endless && let Some(since) = waited(first) {
        match run_from(since)? {
            None => return Ok(Outcome::Open),
            Some(same) if waited(&same).is_some() => return Ok(Outcome::Confirmed),
            Some(_) => {}
        }
    }

    Ok(match run_from(Duration::ZERO)? {
        None => Outcome::Open,
        Some(second)
            if first.has_failed()
                && second.has_failed()
                && first.identity() == second.identity() =>
        {
            Outcome::Confirmed
        }
        Some(second) => Outcome::Replaced(Box::new(second)),
    })
}

impl Outcome {
    /// Returns the run that counts, with a warning that says why.
    pub fn conclude(self, first: Tested) -> Tested {
        let shortcuts = sentences::shortcuts(first.run.epilogue.shortcuts);
        let (tested, warning) = match self {
            Outcome::Open => (
                first,
                format!("{shortcuts}, and gave up on a repetition at full speed"),
            ),
            Outcome::Confirmed => (
                first,
                format!("{shortcuts}, but a repetition at full speed failed in the same way"),
            ),
            Outcome::Replaced(second) => {
                let mut warning =
                    format!("this run is a repetition at full speed; in the first, {shortcuts}");
                if let Some(reason) = first.decisive_reason() {
                    warning += &format!(", and found: {}", reason.headline());
                }
                (*second, warning)
            }
        };
        tested.amended(|_, remarks| remarks.warnings.push(warning))
    }
}
