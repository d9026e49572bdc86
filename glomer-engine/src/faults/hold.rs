use glomer_runtime::Rng;

use super::grudge::Grudge;
use super::plan::Plan;
use super::rounds::CutKind;
use super::{Effect, Fault, Needs, OneWayPartition, Partition, Strike};

/// Holds the messages between some nodes, and delivers them when the fault ends.
///
/// The links are those that a [`Partition`] or a [`OneWayPartition`] would block. So old messages
/// arrive after the cluster has moved on.
#[derive(Clone, Copy, Debug)]
pub struct Hold;

impl Fault for Hold {
    fn name(&self) -> &str {
        "hold"
    }

    fn about(&self) -> &str {
        "links hold their messages, and deliver them later"
    }

    fn needs(&self) -> Needs {
        Needs::VirtualTime
    }

    fn cut_kind(&self) -> Option<CutKind> {
        Some(CutKind::Hold)
    }

    fn begin(&self, plan: &Plan, rng: &Rng) -> Strike {
        let mut strike = if rng.chance(0.5) {
            Partition.begin(plan, rng)
        } else {
            OneWayPartition.begin(plan, rng)
        };
        for effect in &mut strike.effects {
            if let Effect::Partition(grudge) = effect {
                *effect = Effect::Hold(std::mem::take(grudge));
            }
        }
        strike
    }

    fn end(&self, _: &Plan) -> Strike {
        Strike::network_healed([Effect::Hold(Grudge::new())])
    }
}
