//! Finds the errors of a failed run that passing runs have, too, such as the failed `cas` of a periodic function.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use glomer_engine::faults::schedule::Schedule;
use glomer_engine::internal::ScheduleExt;

use super::what_if::cited_operations;
use super::{Nodes, Purpose, run_unless_check_crashes};
use crate::explanation::unhandled::ErrorKind;
use crate::results::Ending;
use crate::results::tested::Tested;

/// Tries a few similar runs, and returns the kinds of errors that the run shares with the valid ones.
pub(super) fn routine_errors(
    tested: &Tested,
    nodes: &dyn Nodes,
) -> io::Result<BTreeSet<ErrorKind>> {
    let mut suspects: BTreeSet<ErrorKind> =
        tested.run.unhandled.iter().map(ErrorKind::new).collect();
    let mut routine = BTreeSet::new();
    if suspects.is_empty() {
        return Ok(routine);
    }
    for schedule in similar_schedules(tested) {
        if suspects.is_empty() || nodes.is_interrupted() {
            break;
        }
        let Ok(plan) = Arc::new(schedule).plan(&tested.plan) else {
            continue;
        };
        let mut case = tested.case.clone();
        case.schedule.clone_from(&plan.schedule);
        if let Some(similar) = run_unless_check_crashes(nodes, case, plan, Purpose::Experiment)?
            && similar.ending() == Ending::Valid
        {
            let kinds = similar.run.unhandled.iter().map(ErrorKind::new);
            routine.extend(kinds.filter(|kind| suspects.remove(kind)));
        }
    }
    Ok(routine)
}

/// Returns the schedule without its faults, without the cited operations, halved, and with another seed.
fn similar_schedules(tested: &Tested) -> Vec<Schedule> {
    let schedule = &tested.run.schedule;
    let cited = cited_operations(tested);
    let operations = tested.run.history.pairs().into_iter().enumerate();
    let others = operations.filter(|(_, (begun, _))| !cited.contains(&begun.index));
    let mut similar = vec![
        schedule.without_faults(0..schedule.removable_faults()),
        schedule.with_operations(&others.map(|(index, _)| index).collect()),
        schedule.until(schedule.time_limit / 2),
        Schedule {
            seed: schedule.seed.wrapping_add(1),
            ..schedule.clone()
        },
    ];
    similar.retain(|other| other != schedule);
    similar
}
