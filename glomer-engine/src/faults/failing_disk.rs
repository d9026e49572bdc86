use glomer_runtime::Rng;
use glomer_runtime::sim::Health;

use super::plan::Plan;
use super::{Effect, Fault, Needs, Strike, Target};

/// Breaks or fills the disks of nodes. A node stops when it writes to such a disk, and never sends
/// the messages that waited for the write. At the end of the fault, the nodes restart with working
/// disks, which hold all writes that were durable.
///
/// This fault needs nodes in this process.
#[derive(Clone, Copy, Debug)]
pub struct FailingDisk;

impl Fault for FailingDisk {
    fn name(&self) -> &str {
        "failing-disk"
    }

    fn about(&self) -> &str {
        "disks are full or broken, and nodes that write to them stop"
    }

    fn needs(&self) -> Needs {
        Needs::NodesInProcess
    }

    fn begin(&self, plan: &Plan, rng: &Rng) -> Strike {
        let target = Target::any_of(plan.setting.nodes.len(), rng);
        Strike::of_nodes(target, plan, rng, |node| {
            Effect::DiskHealth(node, Health::Failing)
        })
    }

    fn end(&self, plan: &Plan) -> Strike {
        let nodes = 0..plan.setting.nodes.len();
        let effects =
            nodes.flat_map(|node| [Effect::DiskHealth(node, Health::Well), Effect::Start(node)]);
        Strike {
            value: Target::All.value(),
            effects: effects.collect(),
            done: None,
        }
    }
}
