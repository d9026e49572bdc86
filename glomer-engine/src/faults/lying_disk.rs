use glomer_runtime::Rng;
use glomer_runtime::sim::Health;

use super::plan::Plan;
use super::{Effect, Fault, Needs, Strike, Target};

/// Makes disks report writes as durable at once, although they are not. Together with
/// [`Kill`](super::Kill), nodes lose data that they acknowledged. No node can prevent that alone.
/// The fault shows whether a protocol survives it with the help of other nodes, and whether a test
/// notices the loss.
///
/// This fault needs nodes in this process.
#[derive(Clone, Copy, Debug)]
pub struct LyingDisk;

impl Fault for LyingDisk {
    fn name(&self) -> &str {
        "lying-disk"
    }

    fn about(&self) -> &str {
        "disks report writes as durable that a kill can lose"
    }

    fn needs(&self) -> Needs {
        Needs::NodesInProcess
    }

    fn begin(&self, plan: &Plan, rng: &Rng) -> Strike {
        let target = Target::any_of(plan.setting.nodes.len(), rng);
        Strike::of_nodes(target, plan, rng, |node| {
            Effect::DiskHealth(node, Health::Lying)
        })
    }

    fn end(&self, plan: &Plan) -> Strike {
        Strike::of_all_nodes(plan, |node| Effect::DiskHealth(node, Health::Well))
    }
}
