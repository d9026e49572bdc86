use std::borrow::Cow;

use glomer_runtime::Rng;

use super::plan::Plan;
use super::rounds::CutKind;
use super::{Effect, Fault, Strike, Target};

/// Kills nodes, and restarts them later with the data on their disks.
///
/// In virtual time, a kill may land inside a turn or a restart: at a message, or at a call on a file. A
/// process keeps the writes that it has not synced; [`PowerLoss`](super::PowerLoss) drops them.
///
/// The end of this fault, like that of a power loss or a wipe, restarts all dead nodes, whichever fault killed them.
///
/// If the fault may kill all nodes at once, the run ends that way: it kills all nodes at the acknowledgement
/// of a write, restarts them, and reads.
#[derive(Clone, Copy, Debug)]
pub struct Kill;

impl Fault for Kill {
    fn name(&self) -> &str {
        "kill"
    }

    fn about(&self) -> &str {
        "nodes are killed, and restarted later"
    }

    fn functions(&self) -> (Cow<'_, str>, Cow<'_, str>) {
        ("kill".into(), "start".into())
    }

    fn may_kill_all(&self, plan: &Plan) -> bool {
        !plan.spares_majority()
    }

    fn cut_kind(&self) -> Option<CutKind> {
        Some(CutKind::Kill)
    }

    fn begin(&self, plan: &Plan, rng: &Rng) -> Strike {
        let target = Target::any_of(plan.setting.nodes.len(), rng);
        Strike::of_nodes(target, plan, rng, Effect::Kill)
    }

    fn end(&self, plan: &Plan) -> Strike {
        Strike::of_all_nodes(plan, Effect::Start)
    }
}
