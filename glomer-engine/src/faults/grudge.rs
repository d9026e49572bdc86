//! Partitions: which node drops the messages of which others, as in `jepsen.nemesis`.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::Rng;

/// The cluster sizes whose rings are drawn link by link, as Jepsen does from six nodes on. That takes cubic time: 13 s
/// for 1,000 nodes.
const STOCHASTIC_RINGS: RangeInclusive<usize> = 6..=100;

/// For each node, the nodes whose messages it drops. Nodes are numbers.
pub type Grudge = BTreeMap<usize, BTreeSet<usize>>;

/// The kinds of partitions that `jepsen.nemesis.combined` chooses from. (Its `primaries` needs a
/// database that can name its primaries, which Maelstrom's cannot.)
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Split {
    /// One node is alone.
    One,
    /// The largest number of nodes below a third is partitioned from the rest.
    MinorityThird,
    /// The nodes split into a majority and a minority.
    Majority,
    /// Every node reaches a majority, and no two nodes reach the same one.
    MajoritiesRing,
}

impl Split {
    /// All kinds, in Jepsen's order.
    pub const ALL: [Split; 4] = [
        Split::One,
        Split::MinorityThird,
        Split::Majority,
        Split::MajoritiesRing,
    ];

    /// Returns the name in a history, without its colon.
    pub fn name(self) -> &'static str {
        match self {
            Split::One => "one",
            Split::MinorityThird => "minority-third",
            Split::Majority => "majority",
            Split::MajoritiesRing => "majorities-ring",
        }
    }

    /// Draws a partition of this kind among `nodes` nodes.
    pub fn grudge(self, nodes: usize, rng: &Rng) -> Grudge {
        let mut order: Vec<usize> = (0..nodes).collect();
        rng.shuffle(&mut order);
        match self {
            Split::One => split(&order, 1),
            Split::MinorityThird => split(&order, minority_third(nodes)),
            Split::Majority => split(&order, nodes / 2),
            Split::MajoritiesRing if STOCHASTIC_RINGS.contains(&nodes) => {
                stochastic_ring(nodes, rng)
            }
            Split::MajoritiesRing => exact_ring(&order),
        }
    }
}

/// Returns the value that a history has for a partition, with the names of nodes.
pub fn to_edn(grudge: &Grudge, names: &[String]) -> Edn {
    let name = |node: &usize| Edn::from(names[*node].as_str());
    let entries = grudge.iter().map(|(node, others)| {
        let others = others.iter().map(name).collect();
        (name(node), Edn::Set(others))
    });
    Edn::Map(entries.collect())
}

/// Returns the smallest number of nodes that is a majority.
pub fn majority(nodes: usize) -> usize {
    nodes / 2 + 1
}

/// Returns the largest number of nodes that is less than a third.
pub fn minority_third(nodes: usize) -> usize {
    nodes.saturating_sub(1) / 3
}

/// Returns the partition between the first `at` nodes and the rest.
pub(super) fn split(order: &[usize], at: usize) -> Grudge {
    let (left, right) = order.split_at(at.min(order.len()));
    let sides = [(left, right), (right, left)];
    let mut grudge = Grudge::new();
    for (side, other) in sides {
        let other: BTreeSet<usize> = other.iter().copied().collect();
        grudge.extend(side.iter().map(|node| (*node, other.clone())));
    }
    grudge
}

/// Arranges the nodes in a ring, in which each node hears the majority around it.
fn exact_ring(order: &[usize]) -> Grudge {
    let nodes = order.len();
    let seen = majority(order.len());
    let mut grudge = Grudge::new();
    for start in 0..nodes {
        let window = order.iter().copied().cycle().skip(start).take(seen);
        let window: Vec<usize> = window.collect();
        let hears: BTreeSet<usize> = window.iter().copied().collect();
        let drops = (0..nodes).filter(|node| !hears.contains(node)).collect();
        grudge.insert(window[window.len() / 2], drops);
    }
    grudge
}

/// Links the nodes that have the fewest links, until each reaches a majority.
fn stochastic_ring(nodes: usize, rng: &Rng) -> Grudge {
    let mut links: Vec<BTreeSet<usize>> = (0..nodes).map(|node| BTreeSet::from([node])).collect();
    loop {
        let mut order: Vec<usize> = (0..nodes).collect();
        rng.shuffle(&mut order);
        order.sort_by_cached_key(|node| links[*node].len());
        let loneliest = order[0];
        let partner = order.iter().find(|node| !links[loneliest].contains(node));
        if links[loneliest].len() >= majority(nodes) {
            break;
        }
        let Some(&partner) = partner else {
            break;
        };
        links[loneliest].insert(partner);
        links[partner].insert(loneliest);
    }
    let mut grudge = Grudge::new();
    for (node, linked) in links.iter().enumerate() {
        let drops = (0..nodes).filter(|other| !linked.contains(other));
        grudge.insert(node, drops.collect());
    }
    grudge
}

/// Returns the partition between one node and all others.
pub(crate) fn isolation(node: usize, nodes: usize) -> Grudge {
    let others: BTreeSet<usize> = (0..nodes).filter(|other| *other != node).collect();
    let mut grudge = Grudge::new();
    grudge.extend(others.iter().map(|other| (*other, BTreeSet::from([node]))));
    grudge.insert(node, others);
    grudge
}

/// Adds the services to a partition, as if they ran beside a majority of the nodes. A node that hears no majority,
/// counting itself, does not hear them. A node that no majority hears cannot reach them.
///
/// So if a cluster splits in half, all its nodes lose the services. Each partition counts by itself, even if several
/// overlap.
pub(crate) fn with_services(grudge: &Grudge, nodes: usize, services: &[usize]) -> Grudge {
    let mut extended = grudge.clone();
    for node in 0..nodes {
        let unheard = grudge.get(&node).map_or(0, BTreeSet::len);
        if nodes - unheard < majority(nodes) {
            extended.entry(node).or_default().extend(services);
        }
        let deaf = grudge
            .values()
            .filter(|senders| senders.contains(&node))
            .count();
        if nodes - deaf < majority(nodes) {
            for service in services {
                extended.entry(*service).or_default().insert(node);
            }
        }
    }
    extended
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sizes(split: Split, nodes: usize) -> Vec<Vec<usize>> {
        (0..50)
            .map(|seed| {
                let grudge = split.grudge(nodes, &Rng::seeded(seed));
                let mut sizes: Vec<usize> = grudge.values().map(BTreeSet::len).collect();
                sizes.sort_unstable();
                sizes
            })
            .collect()
    }

    #[test]
    fn splits_have_the_sizes_jepsen_gives_them() {
        assert_eq!(sizes(Split::One, 5), vec![vec![1, 1, 1, 1, 4]; 50]);
        assert_eq!(sizes(Split::Majority, 5), vec![vec![2, 2, 2, 3, 3]; 50]);
        assert_eq!(
            sizes(Split::MinorityThird, 7),
            vec![vec![2, 2, 2, 2, 2, 5, 5]; 50]
        );
        assert_eq!(sizes(Split::MinorityThird, 3), vec![vec![0, 0, 0]; 50]);
    }

    #[test]
    fn in_a_ring_everyone_sees_a_majority_and_both_sides_agree() {
        for nodes in [1, 2, 3, 5, 6, 7, 12, 25] {
            for seed in 0..20 {
                let grudge = Split::MajoritiesRing.grudge(nodes, &Rng::seeded(seed));
                assert_eq!(grudge.len(), nodes);
                for (node, drops) in &grudge {
                    assert!(
                        nodes - drops.len() >= majority(nodes),
                        "{nodes} nodes, seed {seed}"
                    );
                    assert!(!drops.contains(node));
                    if nodes >= 5 {
                        assert!(drops.iter().all(|other| grudge[other].contains(node)));
                    }
                }
            }
        }
    }

    #[test]
    fn in_a_ring_of_five_nobody_sees_the_same_majority() {
        let grudge = Split::MajoritiesRing.grudge(5, &Rng::seeded(3));
        let majorities: BTreeSet<&BTreeSet<usize>> = grudge.values().collect();
        assert_eq!(majorities.len(), 5);
    }
}
