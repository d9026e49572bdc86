//! Runs the candidates of shrinking, and tells whether they fail in the same way as the whole run.

use std::io;
use std::sync::Arc;

use glomer_engine::faults::plan::Plan;
use glomer_engine::faults::schedule::Schedule;
use glomer_engine::internal::Script;
use glomer_engine::internal::engine::problem::ProblemKind;
use glomer_engine::workloads::Asks;

use super::budget::Tried;
use crate::case::Case;
use crate::checks::finding::Finding;
use crate::results::tested::Tested;
use crate::search::{Nodes, Purpose, run_unless_check_crashes};

/// The settings with which scripts run: those of the run that they come from.
#[derive(Clone, Debug)]
pub(crate) struct Base {
    case: Case,
    plan: Plan,
}

impl Base {
    pub(crate) fn new(tested: &Tested) -> Base {
        Base {
            case: tested.case.clone(),
            plan: tested.plan.clone(),
        }
    }

    pub(super) fn asking(mut self, asks: Asks) -> Base {
        self.plan.setting.asks = asks;
        self
    }

    /// Returns `None` if the script has too few nodes or clients for the workload.
    pub(crate) fn input(&self, script: Script) -> Option<(Case, Plan)> {
        let plan = script.plan(&self.plan).ok()?;
        let case = Case {
            schedule: plan.schedule.clone(),
            client_nodes: plan.setting.named_client_nodes.clone(),
            ..self.case.clone()
        };
        Some((case, plan))
    }
}

/// A failed run, and the nodes that can run it again. All errors are those of the nodes.
#[derive(Clone, Copy)]
pub(super) struct Runner<'a> {
    pub(super) whole: &'a Tested,
    pub(super) failure: &'a Finding,
    pub(super) nodes: &'a dyn Nodes,
}

impl Runner<'_> {
    /// Returns whether smaller runs need all nodes. Correct nodes may make no progress in a smaller cluster, and
    /// a check of `eventually` may count them.
    pub(super) fn keeps_nodes(self) -> bool {
        self.whole.run.unsettled.is_some()
            || self.whole.plan.setting.requires_failover
            || matches!(self.failure, Finding::Stuck { .. } | Finding::Endless(_))
    }

    pub(super) fn runs_differ(self) -> bool {
        self.whole.run.timing.unrepeatable().is_some()
    }

    /// Returns the input that replays a stored schedule with its recorded settings.
    pub(super) fn stored(self, schedule: &Schedule) -> Option<(Case, Plan)> {
        let recorded = Case::recorded_in(schedule).ok()?;
        let whole = &self.whole.case;
        // A file names only the faults that the command knows.
        let nemesis = self
            .nodes
            .given()
            .map_or(whole.nemesis.clone(), |given| given.nemesis);
        let programs = Case {
            clock: whole.clock,
            nemesis,
            ..whole.0.clone().without_settings()
        };
        let case = programs.replaying(Arc::new(schedule.clone()), recorded);
        let plan = case.plan(&self.whole.plan.workload, schedule.seed).ok()?;
        Some((case, plan))
    }

    /// Runs an input. Its outcome is the run, if that fails in the same way.
    pub(super) fn failing(
        self,
        input: Option<(Case, Plan)>,
        purpose: Purpose,
    ) -> io::Result<Tried<Tested>> {
        let Some((case, mut plan)) = input else {
            return Ok(Tried::SKIPPED);
        };
        if self.keeps_nodes() && plan.setting.nodes != self.whole.plan.setting.nodes {
            return Ok(Tried::SKIPPED);
        }
        plan.setting.skips_checker = purpose != Purpose::Page && self.failure.outranks_checker();
        let Some(tested) = self.run(case, plan, purpose)? else {
            return Ok(Tried::SKIPPED);
        };

        // A smaller run whose main failure is another one would explain the wrong bug.
        // With all nodes dead, correct ones may lose data, too.
        let is_as_telling = |failure: &Finding| failure.all_dead() <= self.failure.all_dead();
        let is_same_kind = tested.identity() == self.whole.identity()
            || tested
                .failure()
                .is_some_and(|failure| failure.is_case_of(self.failure));
        let fails = tested.ending() == self.whole.ending()
            && is_same_kind
            && unknown_name(&tested) == unknown_name(self.whole)
            && tested.failure().is_some_and(is_as_telling);
        Ok(Tried {
            turns: tested.run.timing.turns(),
            outcome: fails.then_some(tested),
        })
    }

    /// Returns `None` if the check of the states crashes.
    pub(super) fn run(
        self,
        mut case: Case,
        plan: Plan,
        purpose: Purpose,
    ) -> io::Result<Option<Tested>> {
        case.rules.is_shrunk |= !self.whole.results.why.names_maelstrom();
        run_unless_check_crashes(self.nodes, case, plan, purpose)
    }
}

/// Returns the name outside the network that ended a run. In a smaller run, it may be a node or a client that
/// shrinking has removed.
fn unknown_name(tested: &Tested) -> Option<&str> {
    match &tested.run.problem.as_ref()?.kind {
        ProblemKind::Stranger { name, .. } => Some(name),
        _ => None,
    }
}
