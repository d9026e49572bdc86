//! Heals the network at the end of a run.

use std::time::Duration;

use glomer_runtime::sim::Latency;

use super::{Engine, Phase};

/// Maximum latency of a healed network.
pub const CALM_LATENCY: Duration = Duration::from_millis(5);

impl Engine {
    /// Ends the loss, duplication and long latencies that otherwise last the whole run. Returns the
    /// time at which the network is healed, which is after its last slow message.
    pub(super) fn heal_network(&mut self, now: Duration) -> Duration {
        let latency = self.plan.latency.mean().min(CALM_LATENCY);
        self.network.set_latency(Latency::constant(latency));
        self.network.set_loss(0.0);
        self.network.set_duplicate(0.0);
        if self.workload.clients_retry() {
            self.network.shelter_clients();
        }
        let last = self.network.last_due();
        last.filter(|due| *due > now + CALM_LATENCY).unwrap_or(now)
    }

    pub(super) fn is_network_healed(&self) -> bool {
        let network = &self.network;
        network.latency().mean() <= CALM_LATENCY
            && network.loss() == 0.0
            && network.duplicate() == 0.0
    }

    /// If the run heals its network before the final phase, makes it wait at the end of the
    /// recovery time until the driver has inspected the nodes.
    pub fn wait_after_recovery(&mut self) {
        self.waits_after_recovery = self.plan.setting.calms_down;
    }

    /// Returns whether the run waits at the end of the recovery time, and lets it continue.
    pub fn continue_after_recovery(&mut self, now: Duration) -> bool {
        matches!(self.phase, Phase::Recovering(until) if until <= now)
            && std::mem::take(&mut self.waits_after_recovery)
    }
}
