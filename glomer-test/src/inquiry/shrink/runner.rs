//! Runs the candidates of shrinking, and tells whether they fail in the same way as the whole run.

use std::io;
use std::sync::Arc;

use glomer_engine::faults::plan::Plan;
use glomer_engine::faults::schedule::Schedule;

use crate::case::Case;
use crate::checks::finding::Finding;
use crate::inquiry::budget::Tried;
use crate::inquiry::sameness::shows_same_bug;
use crate::inquiry::{Lab, Purpose};
use crate::judge::Trial;

/// A candidate is dropped once it has done twice the work of the whole run, and this much more.
const SPARE_WORK: u64 = 50_000;

/// A failed run, and the nodes that can run it again. All errors are those of the nodes.
#[derive(Clone, Copy)]
pub(super) struct Runner<'a> {
    pub(super) whole: &'a Trial,
    pub(super) failure: &'a Finding,
    /// Whether the nodes are nondeterministic.
    pub(super) runs_differ: bool,
    pub(super) lab: &'a Lab<'a>,
}

impl Runner<'_> {
    /// Returns whether smaller runs need all nodes. Correct nodes may make no progress in a smaller cluster, and
    /// a check of `eventually` may count them.
    pub(super) fn keeps_nodes(self) -> bool {
        self.whole.run.unsettled.is_some()
            || self.whole.plan.setting.requires_failover
            || matches!(
                self.failure,
                Finding::Stuck { .. } | Finding::Endless { .. }
            )
    }

    /// Returns the size of the smallest cluster that the user allows.
    pub(super) fn min_nodes(self) -> usize {
        self.whole
            .case
            .fewest_nodes(&self.whole.plan.setting.nodes, 1)
    }

    /// Returns the input that replays a stored schedule with its recorded settings.
    pub(super) fn stored(self, schedule: &Schedule) -> Option<(Case, Plan)> {
        let recorded = Case::recorded_in(schedule).ok()?;
        let whole = &self.whole.case;
        // A file names only the faults that the command knows.
        let nemesis = self.lab.given.as_ref().unwrap_or(whole).nemesis.clone();
        let programs = Case {
            clock: whole.clock,
            nemesis,
            ..whole.clone().without_settings()
        };
        let case = programs.replaying(Arc::new(schedule.clone()), recorded);
        let plan = case.plan(&self.whole.plan.workload, schedule.seed).ok()?;
        Some((case, plan))
    }

    /// Runs an input. Its outcome is the run, if that fails in the same way.
    pub(super) fn failing(
        self,
        input: Option<(Case, Plan)>,
        purpose: Purpose<'_>,
    ) -> io::Result<Tried<Trial>> {
        let Some((mut case, mut plan)) = input else {
            return Ok(Tried::SKIPPED);
        };
        if self.keeps_nodes() && plan.setting.nodes != self.whole.plan.setting.nodes {
            return Ok(Tried::SKIPPED);
        }
        if plan.setting.nodes.len() < self.min_nodes() {
            return Ok(Tried::SKIPPED);
        }
        plan.setting.skips_checker =
            !matches!(purpose, Purpose::Page) && self.failure.outranks_checker();
        // A smaller cluster may never end the final phase of a correct workload.
        let run = &self.whole.run;
        let max_work = 2 * (run.timing.turns() + run.journal.total()) + SPARE_WORK;
        plan.experiment.max_work.get_or_insert(max_work);
        case.rules.is_shrunk = true;

        let Some(trial) = self.lab.run_variant(case, plan, purpose)? else {
            return Ok(Tried::SKIPPED);
        };
        Ok(Tried {
            work: self.lab.work(&trial),
            outcome: shows_same_bug(self.whole, &trial).then_some(trial),
        })
    }
}
