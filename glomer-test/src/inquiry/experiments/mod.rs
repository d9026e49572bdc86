//! Runs the experiments that explain a failure. None of them changes its verdict.

mod causes;
mod logged;
mod routine_errors;
mod stall;
mod trail;
mod turns;
pub(super) mod what_if;

use std::io;

use glomer_checkers_core::verdict::Validity;

use self::causes::causes;
use self::logged::logged;
use self::routine_errors::routine_errors;
use self::stall::stall;
use self::trail::trails;
use self::turns::turns;
use super::budget::Budget;
use super::limits::{Limits, USUAL_LIMIT};
use super::{Inquiry, Lab};
use crate::explanation::experiments::Experiments;
use crate::judge::Trial;

/// Returns whether the user would notice the experiments on a run.
pub(crate) fn are_slow(lab: &Lab<'_>, trial: &Trial) -> bool {
    lab.work(trial) > usual_limits(lab, trial).unit
}

/// Explains a run before shrinking. Nothing has shown that a later run of a kind is deterministic, so it gets only the
/// replays, which check that themselves.
pub(crate) fn before_shrinking(lab: &Lab<'_>, inquiry: &mut Inquiry, is_first_of_kind: bool) {
    let limits = usual_limits(lab, &inquiry.trial);
    let mut budget = Budget::new(lab, limits);
    budget.begin_experiments(if is_first_of_kind { limits.work } else { 0 });
    run(inquiry, false, &mut budget);
}

/// Explains a run of which shrinking has found no smaller one.
pub(crate) fn after_shrinking(lab: &Lab<'_>, inquiry: &mut Inquiry, is_minimal: bool) {
    if let Some(limits) = lab.limits(&inquiry.trial) {
        let mut budget = Budget::new(lab, limits);
        budget.begin_experiments(limits.experiments);
        run(inquiry, is_minimal, &mut budget);
    }
}

fn usual_limits(lab: &Lab<'_>, trial: &Trial) -> Limits {
    Limits::within(USUAL_LIMIT, lab.nodes.hosting(trial), 1)
}

/// Finds the causes of a failure, its routine errors, the trails of its writes, the functions behind a stuck node, and
/// its turns. Only the first two depend on the budget.
///
/// `is_minimal` says that shrinking has shown each operation and fault of the run to be needed.
pub(super) fn run(inquiry: &mut Inquiry, is_minimal: bool, budget: &mut Budget<'_>) {
    let trial = &inquiry.trial;
    let has_failure = trial.validity() == Validity::False || trial.run.problem.is_some();
    if !has_failure || !trial.case.is_virtual() || trial.missed_target().is_some() {
        return;
    }

    // A full disk must not hide the failure.
    let mut error = None;
    let why = inquiry.explanation();
    let logged = or_default(logged(trial, &why), &mut error);
    // If runs differ, a second one says nothing about the first.
    if !budget.lab.can_run_again(trial) || inquiry.unrepeatable.is_some() {
        inquiry.experiments.logged = logged;
        return;
    }

    let causes = or_default(causes(trial, &why, is_minimal, budget), &mut error);
    let routine_errors = or_default(routine_errors(trial, budget), &mut error);
    let (stall, replayed) = or_default(stall(trial, &why, budget), &mut error).unzip();
    inquiry.experiments = Experiments {
        routine_errors,
        trails: or_default(trails(trial, &why, budget), &mut error),
        stall: stall.unwrap_or_default(),
        causes,
        logged,
        ..Experiments::default()
    };

    // The turns need the trails, and the messages of the confirmed causes.
    if let Some((turns, all)) = or_default(turns(inquiry, replayed, budget), &mut error) {
        inquiry.experiments.turns = turns;
        inquiry.experiments.all_turns = all.into();
    }
    inquiry.warnings.extend(error.map(|error| {
        format!("the run could not be repeated, so its explanation may lack a cause: {error}")
    }));
}

fn or_default<T: Default>(result: io::Result<T>, first_error: &mut Option<io::Error>) -> T {
    result.unwrap_or_else(|error| {
        first_error.get_or_insert(error);
        T::default()
    })
}
