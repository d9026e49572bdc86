//! Finds the errors of a failed run that passing runs have, too, such as the failed `cas` of a periodic function.

use std::collections::BTreeSet;
use std::io;

use glomer_engine::faults::schedule::Schedule;

use crate::explanation::experiments::ErrorKind;
use crate::inquiry::base::Base;
use crate::inquiry::budget::Budget;
use crate::judge::Ending;
use crate::judge::Trial;

/// Tries a few similar runs, and returns the kinds of errors that the run shares with the valid ones.
pub(super) fn routine_errors(
    trial: &Trial,
    budget: &mut Budget<'_>,
) -> io::Result<BTreeSet<ErrorKind>> {
    let mut suspects: BTreeSet<ErrorKind> =
        trial.run.unhandled.iter().map(ErrorKind::new).collect();
    let mut routine = BTreeSet::new();
    if suspects.is_empty() {
        return Ok(routine);
    }
    for schedule in similar_schedules(trial) {
        if suspects.is_empty() {
            break;
        }
        let Some((case, plan)) = Base::new(trial).input(schedule) else {
            continue;
        };
        if let Some(similar) = budget.experiment(case, plan)?
            && similar.ending() == Ending::Valid
        {
            let kinds = similar.run.unhandled.iter().map(ErrorKind::new);
            routine.extend(kinds.filter(|kind| suspects.remove(kind)));
        }
    }
    Ok(routine)
}

/// Returns the schedule without its faults, without the cited operations, halved, and with another seed.
fn similar_schedules(trial: &Trial) -> Vec<Schedule> {
    let Some(schedule) = trial.schedule() else {
        return Vec::new();
    };
    let cited = trial.cited_operations();
    let operations = trial.run.history.pairs().into_iter().enumerate();
    let others = operations.filter(|(_, (begun, _))| !cited.contains(&begun.index));
    let mut similar = vec![
        schedule.without_faults(0..schedule.removable_faults()),
        schedule.with_operations(&others.map(|(index, _)| index).collect()),
        schedule.until(schedule.time_limit / 2),
        schedule.with_seed(schedule.seed.wrapping_add(1)),
    ];
    similar.retain(|other| *other != schedule);
    similar
}
