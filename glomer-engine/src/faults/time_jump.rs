use glomer_checkers_core::edn::Edn;
use glomer_runtime::Rng;

use super::plan::Plan;
use super::{Effect, Fault, Needs, Strike, Target};

/// A wall clock is wrong by at least this many milliseconds, doubled up to `DOUBLINGS` times.
const SMALLEST_STEP: f64 = 100.0;
const DOUBLINGS: f64 = 12.0;

/// Steps the wall clocks of nodes forward or back, by 0.1 s to 7 minutes. The end of the fault steps them
/// to the right time again. Monotonic clocks are not affected. A sleep until a time of day keeps its
/// duration if the clock steps after the sleep began.
///
/// Only a program under the tracer has a wall clock, so this fault is for `glomer test --clock virtual`.
/// A `Test` refuses it.
#[derive(Clone, Copy, Debug)]
pub struct TimeJump;

impl TimeJump {
    /// Its value in the history, on which schedules rely.
    pub(super) const TARGET: &str = "wall-clock";
}

impl Fault for TimeJump {
    fn name(&self) -> &str {
        "time-jump"
    }

    fn about(&self) -> &str {
        "wall clocks of traced nodes step forward or back (in virtual time)"
    }

    fn needs(&self) -> Needs {
        Needs::VirtualTime
    }

    fn needs_tracer(&self) -> bool {
        true
    }

    fn begin(&self, plan: &Plan, rng: &Rng) -> Strike {
        let target = Target::any_of(plan.setting.nodes.len(), rng);
        let step = |node: usize| {
            let millis = (SMALLEST_STEP * (DOUBLINGS * rng.unit()).exp2()) as i64;
            Effect::WallClock(node, if rng.chance(0.5) { millis } else { -millis })
        };
        Strike {
            value: Edn::kw(TimeJump::TARGET),
            ..Strike::of_nodes(target, plan, rng, step)
        }
    }

    fn end(&self, plan: &Plan) -> Strike {
        Strike {
            done: Some(Edn::kw("clocks-in-step")),
            ..Strike::of_all_nodes(plan, |node| Effect::WallClock(node, 0))
        }
    }
}
