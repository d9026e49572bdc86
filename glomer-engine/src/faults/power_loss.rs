use glomer_runtime::Rng;

use super::plan::Plan;
use super::rounds::CutKind;
use super::{Effect, Fault, Kill, Needs, Strike, Target};

/// Kills nodes like [`Kill`], and drops what they had not synced in their disk folders.
///
/// Only the tracer sees the syncs of a process, so the command needs `--clock virtual` for this fault. In a
/// `Test`, the fault is the same as `Kill`, because a simulated disk loses unsynced writes at each crash.
#[derive(Clone, Copy, Debug)]
pub struct PowerLoss;

impl Fault for PowerLoss {
    fn name(&self) -> &str {
        "power-loss"
    }

    fn about(&self) -> &str {
        "nodes are killed, and lose what they had not synced (in virtual time)"
    }

    fn needs(&self) -> Needs {
        Needs::VirtualTime
    }

    fn needs_tracer(&self) -> bool {
        true
    }

    fn drops_unsynced(&self) -> bool {
        true
    }

    fn may_kill_all(&self, plan: &Plan) -> bool {
        Kill.may_kill_all(plan)
    }

    fn cut_kind(&self) -> Option<CutKind> {
        Some(CutKind::Kill)
    }

    fn begin(&self, plan: &Plan, rng: &Rng) -> Strike {
        let target = Target::any_of(plan.setting.nodes.len(), rng);
        Strike::of_nodes(target, plan, rng, Effect::PowerLoss)
    }

    fn end(&self, plan: &Plan) -> Strike {
        Kill.end(plan)
    }
}
