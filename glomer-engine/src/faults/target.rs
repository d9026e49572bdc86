//! The number of nodes that a fault targets.

use glomer_checkers_core::edn::Edn;
use glomer_runtime::Rng;

use super::grudge::{majority, minority_third};

/// The groups of nodes that a fault chooses from, as in `jepsen.nemesis.combined`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Target {
    /// Any number of nodes from one.
    Any,
    /// One node.
    One,
    /// The largest number of nodes below a third.
    MinorityThird,
    /// The largest number of nodes that is not a majority.
    Minority,
    /// The smallest majority.
    Majority,
    /// All nodes.
    All,
}

impl Target {
    /// All targets, in Jepsen's order.
    pub const ALL: [Target; 6] = [
        Target::Any,
        Target::One,
        Target::MinorityThird,
        Target::Minority,
        Target::Majority,
        Target::All,
    ];

    /// Draws a target, each with the same probability.
    pub fn any(rng: &Rng) -> Target {
        Target::ALL[rng.below(Target::ALL.len() as u64) as usize]
    }

    /// Draws a target like [`any`](Target::any). One node replaces a target that has none of this
    /// number of nodes.
    pub(super) fn any_of(nodes: usize, rng: &Rng) -> Target {
        match Target::any(rng) {
            Target::MinorityThird if minority_third(nodes) == 0 => Target::One,
            Target::Minority if nodes == 1 => Target::One,
            target => target,
        }
    }

    /// Returns this target, or a minority instead of a larger one.
    pub(super) fn at_most_minority(self) -> Target {
        match self {
            Target::One | Target::MinorityThird => self,
            _ => Target::Minority,
        }
    }

    /// Returns the value of the target in the history.
    pub fn value(self) -> Edn {
        match self {
            Target::Any => Edn::Nil,
            Target::One => Edn::kw("one"),
            Target::MinorityThird => Edn::kw("minority-third"),
            Target::Minority => Edn::kw("minority"),
            Target::Majority => Edn::kw("majority"),
            Target::All => Edn::kw("all"),
        }
    }

    /// Draws the nodes of this target, in ascending order.
    pub fn draw(self, nodes: usize, rng: &Rng) -> Vec<usize> {
        let count = match self {
            Target::Any => 1 + rng.below(nodes as u64) as usize,
            Target::One => 1,
            Target::MinorityThird => minority_third(nodes),
            Target::Minority => majority(nodes) - 1,
            Target::Majority => majority(nodes),
            Target::All => nodes,
        };
        let mut chosen: Vec<usize> = (0..nodes).collect();
        rng.shuffle(&mut chosen);
        chosen.truncate(count);
        chosen.sort();
        chosen
    }
}
