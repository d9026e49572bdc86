use std::collections::BTreeSet;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::Rng;

use super::grudge::Grudge;
use super::plan::Plan;
use super::rounds::CutKind;
use super::{Effect, Fault, Strike, Target};

/// Partitions some nodes in one direction: they do not receive the messages of the others, or the
/// others do not receive theirs. The other direction works, so that the two sides disagree about
/// which nodes are alive.
#[derive(Clone, Copy, Debug)]
pub struct OneWayPartition;

impl Fault for OneWayPartition {
    fn name(&self) -> &str {
        "one-way-partition"
    }

    fn about(&self) -> &str {
        "some nodes do not receive the messages of others, or others do not receive theirs"
    }

    fn ignores_targets(&self) -> bool {
        true
    }

    fn cut_kind(&self) -> Option<CutKind> {
        Some(CutKind::OneWay)
    }

    fn begin(&self, plan: &Plan, rng: &Rng) -> Strike {
        let nodes = &plan.setting.nodes;
        let deaf = rng.below(2) == 0;
        let mut target = Target::any_of(nodes.len(), rng);
        let mut chosen: BTreeSet<usize> = target.draw(nodes.len(), rng).into_iter().collect();
        // If all nodes were targeted, there would be no other side.
        if chosen.len() == nodes.len() {
            target = Target::One;
            chosen = target.draw(nodes.len(), rng).into_iter().collect();
        }
        let rest: BTreeSet<usize> = (0..nodes.len()).filter(|n| !chosen.contains(n)).collect();
        let (who, from) = if deaf { (chosen, rest) } else { (rest, chosen) };
        let grudge: Grudge = who.into_iter().map(|node| (node, from.clone())).collect();
        let way = Edn::kw(if deaf { "deaf" } else { "mute" });
        Strike {
            value: Edn::vector([way, target.value()]),
            effects: vec![Effect::Partition(grudge)],
            done: None,
        }
    }

    fn end(&self, _: &Plan) -> Strike {
        Strike::network_healed([Effect::Heal])
    }
}
