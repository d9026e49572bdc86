//! Turns a changed script into the input of a run.

use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::Script;
use glomer_engine::workloads::Asks;

use crate::case::Case;
use crate::results::tested::Tested;

/// The settings with which scripts run: those of the run that they come from.
#[derive(Clone, Debug)]
pub(super) struct Base {
    case: Case,
    plan: Plan,
}

impl Base {
    pub(super) fn new(tested: &Tested) -> Base {
        Base {
            case: tested.case.clone(),
            plan: tested.plan.clone(),
        }
    }

    pub(super) fn asking(mut self, asks: Asks) -> Base {
        self.plan.asks = asks;
        self
    }

    /// Returns `None` if the script has too few nodes or clients for the workload.
    pub(super) fn input(&self, script: Script) -> Option<(Case, Plan)> {
        let plan = script.plan(&self.plan).ok()?;
        let case = Case {
            schedule: plan.schedule.clone(),
            client_nodes: plan.setting.named_client_nodes.clone(),
            ..self.case.clone()
        };
        Some((case, plan))
    }
}
