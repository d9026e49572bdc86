//! Looks for a message that still [circles](super::loops) at the end of a run.

use std::time::Duration;

use super::traffic::CIRCLE_ADVICE;
use super::{CALM_LATENCY, Engine, Phase};

/// The time after the last slow message in which a chain of timers ends.
const LINGER: Duration = Duration::from_millis(60);

impl Engine {
    /// Warns if the run ends while a message still circles.
    ///
    /// Periodic gossip looks like that if its period equals the latency. So such a run first lingers on the healed
    /// network, where timers no longer follow the messages.
    pub(super) fn look_for_circle(&mut self, now: Duration) {
        match self.phase {
            Phase::Lingering(until) if until <= now => self.phase = Phase::Over,
            Phase::Over if self.problem.is_none() && self.loops.has_unreported_circle(now) => {
                if self.plan.latency.mean() > CALM_LATENCY && self.epilogue.cut.is_some() {
                    self.phase = Phase::Lingering(self.heal_network(now) + LINGER);
                    return;
                }
            }
            _ => return,
        }

        if self.loops.has_unreported_circle(now)
            && let Some(message) = self.most_circling()
        {
            let mut text = format!(
                "the run ended while a message still circled, each copy causing the next: {message}. {CIRCLE_ADVICE}"
            );
            if !self.is_virtual() {
                text += ". In real time, a timer of a few milliseconds looks the same; `--clock virtual` can tell";
            }
            self.warn(text);
        }
    }
}
