//! Turns a changed schedule into the input of a run.

use std::sync::Arc;

use glomer_engine::faults::plan::Plan;
use glomer_engine::faults::schedule::Schedule;
use glomer_engine::workloads::Asks;

use crate::case::Case;
use crate::judge::Trial;

/// The settings with which schedules run: those of the run that they come from.
#[derive(Clone, Debug)]
pub(super) struct Base {
    case: Case,
    plan: Plan,
}

impl Base {
    pub(super) fn new(trial: &Trial) -> Base {
        Base {
            case: trial.case.clone(),
            plan: trial.plan.clone(),
        }
    }

    pub(super) fn asking(mut self, asks: Asks) -> Base {
        self.plan.asks = asks;
        self
    }

    /// Returns `None` if the schedule has too few nodes or clients for the workload.
    pub(super) fn input(&self, schedule: Schedule) -> Option<(Case, Plan)> {
        let mut plan = self.plan.clone();
        plan.setting
            .named_client_nodes
            .clone_from(&schedule.client_nodes);
        let plan = Arc::new(schedule).plan(&plan).ok()?;
        let case = Case {
            schedule: plan.schedule.clone(),
            client_nodes: plan.setting.named_client_nodes.clone(),
            ..self.case.clone()
        };
        Some((case, plan))
    }
}
