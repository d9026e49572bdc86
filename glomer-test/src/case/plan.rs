//! The plan that a case describes.

use std::sync::Arc;
use std::time::Duration;

use glomer_engine::faults::plan::Plan;
use glomer_engine::faults::{Fault, Faults, Loss, Needs};
use glomer_engine::internal::{AnyWorkload, drivers};

use super::{Case, Concurrency, numbered_nodes};

/// Maximum number of clients for each node, if the user does not give a number.
const MAX_PER_NODE: usize = 10;

impl Case {
    /// Returns the complete case of a seed, and its plan.
    ///
    /// # Errors
    /// As [`plan`](Case::plan).
    pub fn of_seed(&self, workload: &AnyWorkload, seed: u64) -> Result<(Case, Plan), String> {
        let case = if self.draws && self.schedule.is_none() {
            self.draw(workload, seed)
        } else {
            self.neighbour(seed)?
        };
        let plan = case.plan(workload, seed)?;
        Ok((case, plan))
    }

    /// Returns the plan of a run. A setting without a value has Maelstrom's default.
    ///
    /// # Errors
    /// If the workload cannot run with these settings, or with the schedule.
    pub fn plan(&self, workload: &AnyWorkload, seed: u64) -> Result<Plan, String> {
        let plan = self.unchecked_plan(workload, seed);
        match &self.schedule {
            Some(schedule) if schedule.seed == seed => schedule.plan(&plan),
            Some(schedule) => Arc::new(schedule.with_seed(seed)).plan(&plan),
            None => workload.can_run(&plan.setting).map(|()| plan),
        }
    }

    /// Returns the plan of the settings alone, whether or not the workload can run it.
    pub fn unchecked_plan(&self, workload: &AnyWorkload, seed: u64) -> Plan {
        let mut plan = Plan {
            seed,
            ..Plan::of(workload.clone(), 0)
        };
        let setting = &mut plan.setting;
        setting.nodes = numbered_nodes(1..6);
        setting.choices.clone_from(&self.choices);
        setting.draws_choices = self.draws_choices;
        setting.calms_down = self.calms_down || self.eventually.is_some();
        setting.faults_share_time = self.faults().any(|fault| fault.is_of_set());
        setting.requires_progress = self.probes != Some(false) && !self.rules.is_lenient;
        // No node stays available without its replies. A schedule has recorded this setting.
        setting.loses_replies = workload.is_custom()
            && self.has_loss()
            && self.availability.or(workload.availability()).is_none()
            && self.schedule.is_none();
        self.apply_to(&mut plan);
        plan.setting.requires_progress |= plan.setting.requires_every_node;
        plan.faults = self
            .faults()
            .filter(|fault| !self.leaves_out(fault))
            .cloned()
            .collect();
        if self.concurrency.is_none() {
            let clients = Concurrency::fewest(&plan, drivers::clients_per_node(seed));
            let nodes = plan.setting.client_nodes().len();
            plan.setting.concurrency = clients.map_or(nodes, |clients| clients.total(nodes));
        }
        plan
    }

    /// Returns the maximum delay before a node handles a message, or `None` in real time.
    pub fn turn_latency_of(&self, plan: &Plan) -> Option<Duration> {
        let drawn = || drivers::turn_latency(plan.seed);
        self.is_virtual()
            .then(|| self.turn_latency.unwrap_or_else(drawn))
    }

    /// Returns the faults that the user asked for.
    pub fn faults(&self) -> impl Iterator<Item = &Arc<dyn Fault>> {
        self.nemesis.iter().flat_map(Faults::iter)
    }

    /// Returns whether the network loses messages at random.
    pub(super) fn has_loss(&self) -> bool {
        self.has_fault(Loss.name()) || self.p_loss.is_some()
    }

    /// Returns whether a run lacks this fault of a set, because the fault needs virtual time.
    pub(super) fn leaves_out(&self, fault: &Arc<dyn Fault>) -> bool {
        fault.is_of_set() && fault.needs() > Needs::Nothing && !self.is_virtual()
    }
}

impl Concurrency {
    /// Returns the fewest clients with which the workload of a plan can run, at least `least` for each node.
    pub fn fewest(plan: &Plan, least: usize) -> Option<Concurrency> {
        let mut setting = plan.setting.clone();
        (least..=MAX_PER_NODE)
            .map(Concurrency::PerNode)
            .find(|clients| {
                setting.concurrency = clients.total(setting.client_nodes().len());
                plan.workload.can_run(&setting).is_ok()
            })
    }
}
