use glomer_checkers_core::edn::Edn;
use glomer_runtime::Rng;

use super::plan::Plan;
use super::{Effect, Fault, Strike};

/// Default probability that a message arrives twice.
const DEFAULT_PROBABILITY: f64 = 0.5;

/// Delivers messages between nodes twice with the probability [`Plan::p_duplicate`]. Default: 0.5.
#[derive(Clone, Copy, Debug)]
pub struct Duplicate;

impl Fault for Duplicate {
    fn name(&self) -> &str {
        "duplicate"
    }

    fn about(&self) -> &str {
        "messages between nodes arrive twice"
    }

    fn ignores_targets(&self) -> bool {
        true
    }

    fn begin(&self, plan: &Plan, _: &Rng) -> Strike {
        let p = plan.p_duplicate.unwrap_or(DEFAULT_PROBABILITY);
        Strike {
            value: Edn::Nil,
            effects: vec![Effect::Duplicate(p)],
            done: None,
        }
    }

    fn end(&self, _: &Plan) -> Strike {
        Strike::network_healed([Effect::Duplicate(0.0)])
    }
}
