//! The parts of a schedule that the reason of its failure points to, and the large reductions that
//! keep only them.

use std::collections::BTreeSet;
use std::iter;
use std::time::Duration;

use glomer_checkers_core::history::OpType;
use glomer_engine::faults::schedule::Planned;
use glomer_engine::faults::schedule::Schedule;
use glomer_engine::internal::AnyWorkload;

use super::REMAINING_TIME;
use crate::judge::Trial;

/// What the decisive reason of a run says about its schedule.
#[derive(Debug, Default)]
pub(super) struct Suspects {
    /// The operations of the schedule that the reason cites.
    pub(super) operations: Vec<Planned>,
    /// The threads and times of the other operations that definitely failed.
    pub(super) failed: BTreeSet<(usize, Duration)>,
    /// The time of the turn that failed, or at which the last of these operations ended.
    pub(super) end: Option<Duration>,
    /// Whether smaller runs have probes, which may show the failure alone.
    pub(super) has_probes: bool,
}

/// A way to leave out much of a schedule at once.
#[derive(Clone, Copy, Debug)]
pub(super) enum Reduction {
    /// Only the final phase and the probes remain.
    Everything,
    OtherOperations,
    LaterTime,
    OtherKeys,
    /// Most of them had no effect, and a cluster without a leader refuses hundreds.
    FailedOperations,
}

impl Suspects {
    pub(super) fn new(trial: &Trial) -> Suspects {
        let run = &trial.run;
        let cited = trial.cited_operations();
        let mut suspects = Suspects {
            has_probes: run.epilogue.has_probed,
            ..Suspects::default()
        };

        // Later operations belong to the final phase.
        let mut end = None;
        for ((begun, ended), planned) in iter::zip(run.history.pairs(), &run.schedule.operations) {
            if cited.contains(&begun.index) {
                suspects.operations.push(planned.clone());
                end = end.max(Some(ended.unwrap_or(begun).time));
            } else if ended.is_some_and(|op| op.kind == OpType::Fail) {
                suspects.failed.insert((planned.thread, planned.at));
            }
        }

        let turn = run.violation.as_ref().or(run.first_error.as_ref());
        let end = end.or(turn.map(|turn| turn.time));
        suspects.end = end.map(|end| Duration::from_nanos(end.max(0).unsigned_abs()));
        suspects
    }

    /// Returns the schedule with this number of nodes: those of the cited operations, and then the first ones.
    pub(super) fn with_nodes(&self, count: usize, schedule: &Schedule) -> Schedule {
        let cast = schedule.cast();
        let is_cited = |node| {
            self.operations
                .iter()
                .any(|op| cast.node_index(op.thread) == node)
        };
        let mut nodes = Vec::from_iter(0..cast.nodes().len());
        nodes.sort_by_key(|node| !is_cited(*node));
        schedule.without_nodes(BTreeSet::from_iter(nodes.split_off(count)).into_iter())
    }

    /// Returns the reduced schedule, or `None` if the reason does not say what to keep.
    pub(super) fn reduce(
        &self,
        reduction: Reduction,
        schedule: &Schedule,
        workload: &AnyWorkload,
    ) -> Option<Schedule> {
        let only = |keep: &dyn Fn(&Planned) -> bool| {
            let indexed = schedule.operations.iter().enumerate();
            let kept: BTreeSet<usize> = indexed
                .filter(|(_, op)| keep(op))
                .map(|(index, _)| index)
                .collect();
            (!kept.is_empty()).then(|| schedule.with_operations(&kept))
        };
        let end = self.end.map(|end| end + REMAINING_TIME);

        match reduction {
            Reduction::Everything => self.has_probes.then(|| {
                let mut empty = schedule.without_faults(0..schedule.removable_faults());
                empty.time_limit = REMAINING_TIME.min(schedule.time_limit);
                empty.operations.clear();
                empty
            }),
            Reduction::OtherOperations => only(&|op| self.operations.contains(op)),
            Reduction::LaterTime => Some(schedule.until(end?.min(schedule.time_limit))),
            Reduction::OtherKeys => {
                let keys = |op: &Planned| workload.keys(&op.notation());
                let cited: Vec<_> = self.operations.iter().flat_map(keys).collect();
                only(&|op| keys(op).iter().any(|key| cited.contains(key)))
            }
            Reduction::FailedOperations => only(&|op| !self.failed.contains(&(op.thread, op.at))),
        }
    }
}
