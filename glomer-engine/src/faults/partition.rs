use std::collections::BTreeSet;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::Rng;

use super::grudge::Split;
use super::plan::Plan;
use super::rounds::CutKind;
use super::{Effect, Fault, Strike};

/// Partitions the network: isolates one node or a minority, or lets each node reach a different
/// majority.
#[derive(Clone, Copy, Debug)]
pub struct Partition;

impl Fault for Partition {
    fn name(&self) -> &str {
        "partition"
    }

    fn about(&self) -> &str {
        "nodes cannot reach each other"
    }

    fn ignores_targets(&self) -> bool {
        true
    }

    fn cut_kind(&self) -> Option<CutKind> {
        Some(CutKind::Partition)
    }

    fn begin(&self, plan: &Plan, rng: &Rng) -> Strike {
        let nodes = plan.setting.nodes.len();
        let mut split = Split::ALL[rng.below(Split::ALL.len() as u64) as usize];
        let mut grudge = split.grudge(nodes, rng);
        // In a small cluster, some kinds block no link.
        if grudge.values().all(BTreeSet::is_empty) {
            split = Split::One;
            grudge = split.grudge(nodes, rng);
        }
        Strike {
            value: Edn::kw(split.name()),
            effects: vec![Effect::Partition(grudge)],
            done: None,
        }
    }

    fn end(&self, _: &Plan) -> Strike {
        Strike::network_healed([Effect::Heal])
    }
}
