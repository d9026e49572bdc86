use std::time::Duration;

use glomer_runtime::Rng;
use glomer_runtime::sim::Latency;

use super::plan::Plan;
use super::{Effect, Fault, Needs, Strike, Target};

const LATENCY: Latency = Latency::exponential(Duration::from_millis(200));

/// Makes disks take 200 ms on average to make writes durable, and sometimes many times that.
///
/// This fault needs nodes in this process.
#[derive(Clone, Copy, Debug)]
pub struct SlowDisk;

impl Fault for SlowDisk {
    fn name(&self) -> &str {
        "slow-disk"
    }

    fn about(&self) -> &str {
        "disks take 200 ms to make writes durable"
    }

    fn needs(&self) -> Needs {
        Needs::NodesInProcess
    }

    fn begin(&self, plan: &Plan, rng: &Rng) -> Strike {
        let target = Target::any_of(plan.setting.nodes.len(), rng);
        Strike::of_nodes(target, plan, rng, |node| Effect::DiskLatency(node, LATENCY))
    }

    fn end(&self, plan: &Plan) -> Strike {
        Strike::of_all_nodes(plan, |node| Effect::DiskLatency(node, plan.disk_latency))
    }
}
