//! What a run is checked against.

use glomer_checkers_core::checker::Availability;
use glomer_engine::faults::Faults;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::AnyWorkload;
use glomer_engine::workloads::Setting;
use glomer_runtime::sim::Delivery;

/// The requirements for a run, and its setting.
#[derive(Clone, Debug)]
pub struct Expectations {
    /// The workload.
    pub workload: AnyWorkload,
    /// Setting of the workload.
    pub setting: Setting,
    /// Faults of the run.
    pub faults: Faults,
    /// Fraction of operations that must succeed.
    pub availability: Option<Availability>,
    /// Seed of the run.
    pub seed: u64,
    /// Whether the delivery of messages may have hidden stale reads: client requests waited behind
    /// the latency between nodes.
    pub stale_reads_may_hide: bool,
}

impl Expectations {
    /// Returns the requirements for the run of a plan.
    pub fn of(plan: &Plan, availability: Option<Availability>) -> Expectations {
        Expectations {
            workload: plan.workload.clone(),
            setting: plan.setting.clone(),
            faults: plan.faults.clone(),
            availability,
            seed: plan.seed,
            stale_reads_may_hide: !plan.latency.mean().is_zero()
                && plan.delivery == Delivery::InTurn
                && plan.workload.stale_reads_matter(),
        }
    }
}
