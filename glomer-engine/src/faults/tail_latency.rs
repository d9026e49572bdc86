use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::Rng;

use super::plan::Plan;
use super::{Effect, Fault, Needs, Strike};

/// Probability that a message is late.
const PROBABILITY: f64 = 0.05;

/// The longest delay in a fast network. A late request and its late reply together stay below the usual timeout of 1 s.
const MAX_DELAY: Duration = Duration::from_millis(300);

/// The longest delay in a slow network, in mean latencies.
const MAX_FACTOR: u32 = 5;

/// Delays one message in twenty, including those to and from services. Later messages overtake it, and none is lost.
///
/// Each delay is drawn from zero to 300 ms, or to five times the mean latency if that is more. The fault finds code
/// that makes one change in two requests, and assumes that nobody looks in between.
#[derive(Clone, Copy, Debug)]
pub struct TailLatency;

impl Fault for TailLatency {
    fn name(&self) -> &str {
        "tail-latency"
    }

    fn about(&self) -> &str {
        "a few messages of nodes and services take much longer than the others"
    }

    fn needs(&self) -> Needs {
        Needs::VirtualTime
    }

    fn ignores_targets(&self) -> bool {
        true
    }

    fn begin(&self, plan: &Plan, _: &Rng) -> Strike {
        // A schedule stores whole milliseconds.
        let max = MAX_DELAY.max(plan.latency.mean() * MAX_FACTOR);
        let max = Duration::from_millis(max.as_millis() as u64);
        Strike {
            value: Edn::Nil,
            effects: vec![Effect::TailLatency(PROBABILITY, max)],
            done: None,
        }
    }

    fn end(&self, _: &Plan) -> Strike {
        Strike::network_healed([Effect::TailLatency(0.0, Duration::ZERO)])
    }
}
