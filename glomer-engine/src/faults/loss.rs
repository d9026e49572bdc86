use glomer_checkers_core::edn::Edn;
use glomer_runtime::Rng;

use super::plan::Plan;
use super::{Effect, Fault, Strike};

/// Default probability of loss, as in Maelstrom's `flaky!`.
const DEFAULT_PROBABILITY: f64 = 0.5;

/// Loses messages between nodes with the probability [`Plan::p_loss`]. Default: 0.5.
#[derive(Clone, Copy, Debug)]
pub struct Loss;

impl Fault for Loss {
    fn name(&self) -> &str {
        "loss"
    }

    fn about(&self) -> &str {
        "messages between nodes get lost"
    }

    fn ignores_targets(&self) -> bool {
        true
    }

    fn begin(&self, plan: &Plan, _: &Rng) -> Strike {
        let p = plan.p_loss.unwrap_or(DEFAULT_PROBABILITY);
        Strike {
            value: Edn::Nil,
            effects: vec![Effect::Loss(p)],
            done: None,
        }
    }

    fn end(&self, _: &Plan) -> Strike {
        Strike::network_healed([Effect::Loss(0.0)])
    }
}
