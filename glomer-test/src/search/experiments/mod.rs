//! Runs the experiments that explain a failure. None of them changes its verdict.

mod causes;
mod routine_errors;
mod stall;
mod trail;
mod turns;
pub mod what_if;

use std::io;

use glomer_checkers_core::verdict::Validity;
use glomer_engine::internal::drivers::run::Run;

use self::causes::causes;
use self::routine_errors::routine_errors;
use self::stall::stall;
use self::trail::trails;
use self::turns::turns;
use super::budget::Budget;
use crate::explanation::experiments::Experiments;
use crate::explanation::turns::Turns;
use crate::results::tested::Tested;

/// Returns the run with the causes of its failure, its routine errors, the trails of its writes, the
/// functions behind a stuck node, and its turns. Only the first two depend on the budget.
///
/// `is_minimal` says that shrinking has shown each operation and fault of the run to be needed.
pub(super) fn with_experiments(
    tested: Tested,
    is_minimal: bool,
    budget: &mut Budget<'_>,
) -> Tested {
    // If runs differ, a second one says nothing about the first.
    let is_repeatable = tested.can_run_again() && tested.run.timing.unrepeatable().is_none();
    let has_failure = tested.validity() == Validity::False || tested.run.problem.is_some();
    if !has_failure || !is_repeatable {
        return tested;
    }

    // A full disk must not hide the failure.
    let mut error = None;
    let causes = or_default(causes(&tested, is_minimal, budget), &mut error);
    let routine_errors = or_default(routine_errors(&tested, budget), &mut error);
    let (stall, replayed) = or_default(stall(&tested, budget), &mut error).unzip();
    let experiments = Experiments {
        routine_errors,
        trails: or_default(trails(&tested, budget), &mut error),
        stall: stall.unwrap_or_default(),
        causes,
        turns: Turns::default(),
    };

    // The turns need the trails, and the messages of the confirmed causes.
    let tested = tested.amended(|_, remarks| remarks.experiments = experiments);
    let turns = or_default(turns(&tested, is_minimal, replayed, budget), &mut error);
    if turns.is_none() && error.is_none() {
        return tested;
    }
    tested.amended(|_, remarks| {
        remarks.experiments.turns = turns.unwrap_or_default();
        remarks.warnings.extend(error.map(|error| {
            format!("the run could not be repeated, so its explanation may lack a cause: {error}")
        }));
    })
}

fn or_default<T: Default>(result: io::Result<T>, first_error: &mut Option<io::Error>) -> T {
    result.unwrap_or_else(|error| {
        first_error.get_or_insert(error);
        T::default()
    })
}

fn has_restart(run: &Run) -> bool {
    let mut faults = run.journal.faults().iter();
    faults.any(|fault| run.schedule.nodes.iter().any(|node| fault.killed(node)))
}
