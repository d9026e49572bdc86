use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::Rng;

use super::plan::Plan;
use super::{Effect, Fault, Needs, Strike, Target};

/// Range of the factor by which a fast clock is too fast, or a slow one too slow.
const FACTOR: [f64; 2] = [1.1, 3.0];
/// A clock leaps ahead by at least this time, doubled up to `DOUBLINGS` times.
const LEAP: Duration = Duration::from_millis(100);
const DOUBLINGS: f64 = 9.0;

/// Makes the clocks of nodes run fast or slow, or leap ahead. A clock never goes back: after the
/// fault, it runs at normal speed from its current time.
///
/// A clock's speed changes by a factor of 1.1 to 3, and a leap is 0.1 s to 51 s long. That exceeds the margin of any
/// usual lease, so the fault fails correct leases, too.
///
/// This fault needs nodes in virtual time. It affects every source of time of a node: `now`,
/// `sleep`, timeouts and periodic functions.
#[derive(Clone, Copy, Debug)]
pub struct Skew;

impl Fault for Skew {
    fn name(&self) -> &str {
        "skew"
    }

    fn about(&self) -> &str {
        "clocks of nodes run fast or slow, or leap ahead (in virtual time)"
    }

    fn needs(&self) -> Needs {
        Needs::VirtualTime
    }

    fn begin(&self, plan: &Plan, rng: &Rng) -> Strike {
        let names = &plan.setting.nodes;
        let kind = ["fast", "slow", "leap"][rng.below(3) as usize];
        let target = Target::any_of(names.len(), rng);
        let effects = target.draw(names.len(), rng).into_iter().map(|node| {
            if kind == "leap" {
                let ahead = LEAP.mul_f64((DOUBLINGS * rng.unit()).exp2());
                return Effect::Leap(node, ahead);
            }
            let factor = FACTOR[0] + (FACTOR[1] - FACTOR[0]) * rng.unit();
            Effect::Rate(node, if kind == "fast" { factor } else { 1.0 / factor })
        });
        Strike {
            value: Edn::vector([Edn::kw(kind), target.value()]),
            effects: effects.collect(),
            done: None,
        }
    }

    fn end(&self, plan: &Plan) -> Strike {
        let nodes = 0..plan.setting.nodes.len();
        Strike {
            value: Edn::kw("all"),
            effects: nodes.map(|node| Effect::Rate(node, 1.0)).collect(),
            done: Some(Edn::kw("clocks-in-step")),
        }
    }
}
