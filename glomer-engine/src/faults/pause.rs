use std::borrow::Cow;

use glomer_runtime::Rng;

use super::plan::Plan;
use super::rounds::CutKind;
use super::{Effect, Fault, Strike, Target};

/// Pauses nodes, and resumes them later.
#[derive(Clone, Copy, Debug)]
pub struct Pause;

impl Fault for Pause {
    fn name(&self) -> &str {
        "pause"
    }

    fn about(&self) -> &str {
        "nodes are paused, and resumed later"
    }

    fn functions(&self) -> (Cow<'_, str>, Cow<'_, str>) {
        ("pause".into(), "resume".into())
    }

    fn cut_kind(&self) -> Option<CutKind> {
        Some(CutKind::Pause)
    }

    fn begin(&self, plan: &Plan, rng: &Rng) -> Strike {
        let target = Target::any_of(plan.setting.nodes.len(), rng);
        Strike::of_nodes(target, plan, rng, Effect::Pause)
    }

    fn end(&self, plan: &Plan) -> Strike {
        Strike::of_all_nodes(plan, Effect::Resume)
    }
}
