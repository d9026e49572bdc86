use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::Rng;
use glomer_runtime::sim::Latency;

use super::plan::Plan;
use super::{Effect, Fault, Strike};

/// Factor by which the latency grows, as in Maelstrom's `slow!`.
const FACTOR: f64 = 10.0;
/// Latency during the fault in a network that has none otherwise.
const LATENCY: Duration = Duration::from_millis(100);

/// Multiplies the latency of messages between nodes by 10. In a network without latency, messages
/// take 100 ms.
#[derive(Clone, Copy, Debug)]
pub struct Slow;

impl Fault for Slow {
    fn name(&self) -> &str {
        "slow"
    }

    fn about(&self) -> &str {
        "messages between nodes take ten times as long"
    }

    fn ignores_targets(&self) -> bool {
        true
    }

    fn begin(&self, plan: &Plan, _: &Rng) -> Strike {
        let effect = if plan.latency.mean().is_zero() {
            Effect::Latency(Latency::constant(LATENCY))
        } else {
            Effect::Slow(FACTOR)
        };
        Strike {
            value: Edn::Nil,
            effects: vec![effect],
            done: None,
        }
    }

    fn end(&self, plan: &Plan) -> Strike {
        Strike::network_healed([if plan.latency.mean().is_zero() {
            Effect::Latency(plan.latency)
        } else {
            Effect::Slow(1.0)
        }])
    }
}
