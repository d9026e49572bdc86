use glomer_checkers_core::edn::Edn;
use glomer_runtime::Rng;

use super::plan::Plan;
use super::{Effect, Fault, Needs, Strike};

/// Probability that a message gets a copy.
const PROBABILITY: f64 = 0.5;

/// Copies half of the messages between nodes, and delivers the copies when the fault ends. The messages
/// themselves arrive as usual.
#[derive(Clone, Copy, Debug)]
pub struct LateCopy;

impl Fault for LateCopy {
    fn name(&self) -> &str {
        "late-copy"
    }

    fn about(&self) -> &str {
        "messages between nodes arrive again, seconds later"
    }

    fn needs(&self) -> Needs {
        Needs::VirtualTime
    }

    fn begin(&self, _: &Plan, _: &Rng) -> Strike {
        Strike {
            value: Edn::Nil,
            effects: vec![Effect::LateCopy(PROBABILITY)],
            done: None,
        }
    }

    fn end(&self, _: &Plan) -> Strike {
        Strike::network_healed([Effect::LateCopy(0.0)])
    }
}
