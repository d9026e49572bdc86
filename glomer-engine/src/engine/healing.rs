//! Heals the network at the end of a run.

use std::time::Duration;

use glomer_runtime::sim::Latency;

use super::traffic::CIRCLE_ADVICE;
use super::{Engine, Phase};

/// Maximum latency of a healed network.
pub const CALM_LATENCY: Duration = Duration::from_millis(5);

/// The time after the last slow message in which a chain of timers ends.
const LINGER: Duration = Duration::from_millis(60);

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

    /// Warns if the run ends while a message still circles.
    ///
    /// Periodic gossip looks like that if its period equals the latency. So such a run first lingers on the healed
    /// network, where timers no longer follow the messages.
    pub(super) fn look_for_circle(&mut self, now: Duration) {
        match self.phase {
            Phase::Lingering(until) if until <= now => self.phase = Phase::Over,
            Phase::Over if self.problem.is_none() && self.watch.has_unreported_circle(now) => {
                if self.plan.latency.mean() > CALM_LATENCY && self.epilogue.cut.is_some() {
                    self.phase = Phase::Lingering(self.heal_network(now) + LINGER);
                    return;
                }
            }
            _ => return,
        }

        if self.watch.has_unreported_circle(now)
            && let Some(message) = self.watch.most_circling(&self.network)
        {
            let mut text = format!(
                "the run ended while a message still circled, each copy causing the next: {message}. {CIRCLE_ADVICE}"
            );
            if !self.is_virtual {
                text += ". In real time, a timer of a few milliseconds looks the same; `--clock virtual` can tell";
            }
            self.warn(text);
        }
    }
}
