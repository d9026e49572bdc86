//! The voting members.
//!
//! A killed node continues with its disk, which contains its votes and its log. A node that has
//! lost its disk, or has none, has forgotten its votes, so the others must not treat it as the same
//! member. So each disk contains a random number, the run. A [`Roster`] contains the run of each
//! voting member.
//!
//! The first roster comes from a [`Formation`]. Later ones are entries of the log. When a node
//! greets with a run that is not in the roster, the leader proposes a roster with the new run. From
//! then on, the old run has no vote. The new run gets one after a majority without this node has
//! committed the entry.
//!
//! The greeting must name the run that it replaces, which the node learns from the leader. A lost disk
//! cannot have known a later run, so its late greeting changes nothing.
//!
//! This is safe. By then, the node has every entry that its old run can have helped to commit. A
//! leader that still counts the old run would need a vote from that majority, which rejects logs
//! without the entry.

use std::collections::BTreeMap;

use glomer_runtime::prelude::*;
use serde::{Deserialize, Serialize};

use super::identity::Identity;

/// Where a [`Formation`] is on the disk.
const FORMATION: &str = "formation";

/// The run of each voting member.
pub(super) type Roster = BTreeMap<String, u64>;

/// With whom a node would found a cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Readiness {
    Never,
    #[default]
    WithAll,
    /// The node has waited the full time for word of a cluster.
    WithMajority,
}

/// The agreement of a new cluster on its first roster.
///
/// Each node greets all others, and notes the first run that it hears of from each node. The cluster
/// begins when all nodes have answered that they know none, and a majority has noted the same runs. After a
/// lost disk, the notes on that node may differ. The cluster then begins without that node, and admits it later.
///
/// An empty disk may be new or lost, and only the other nodes know which. So a node that has heard
/// of a cluster never forms another one, and a node that hears of none waits for all others. If the operator
/// lets a majority begin alone, two clusters can form when a majority of the disks is empty while the other
/// nodes are silent. No protocol can distinguish this from a new cluster.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Formation {
    /// The first run of each node. After the formation, the first members.
    pub(super) roster: Roster,
    /// Whether this node knows that the cluster exists.
    pub(super) is_over: bool,
    pub(super) cluster: Identity,
    /// The last notes of each other node.
    #[serde(skip)]
    others: BTreeMap<String, (Roster, Readiness)>,
}

impl Formation {
    /// Reads the formation from the disk; a new node has an empty one.
    pub(super) fn load(cx: &Context) -> Result<Formation, Error> {
        Ok(cx.disk().load(FORMATION)?.unwrap_or_default())
    }

    /// Notes the run of a node, unless an earlier one is known.
    pub(super) fn meet(&mut self, cx: &Context, node: &str, run: u64) {
        if !self.is_over && !self.roster.contains_key(node) {
            self.roster.insert(node.to_owned(), run);
            cx.disk().put(FORMATION, self);
        }
    }

    /// Takes the notes of another node.
    pub(super) fn compare(&mut self, cx: &Context, other: Formation, readiness: Readiness) {
        if other.is_over {
            // This node may be one of the first members, although it has heard of no agreement.
            if !self.is_over || self.roster.is_empty() {
                self.end(cx, other.roster);
            }
            return;
        }
        for (node, run) in &other.roster {
            self.meet(cx, node, *run);
        }
        self.others
            .insert(cx.sender().to_owned(), (other.roster, readiness));
    }

    /// Begins the cluster if enough nodes agree, this one included.
    pub(super) fn begin(&mut self, cx: &Context, own: Readiness) {
        let nodes = cx.node_ids().len();
        let ready = self
            .others
            .values()
            .filter(|(notes, readiness)| *readiness >= Readiness::WithAll && notes.len() == nodes);
        let needed = if ready.count() + 1 == nodes {
            Readiness::WithAll
        } else {
            Readiness::WithMajority
        };
        if self.is_over || own < needed {
            return;
        }
        let majority = nodes / 2 + 1;
        let members = self.agreed(cx, needed, majority);
        if members.len() >= majority {
            self.end(cx, members);
        }
    }

    /// Returns the runs that `enough` founders have noted. Founders know the same nodes as this one, and
    /// agree with it on each other's runs.
    fn agreed(&self, cx: &Context, needed: Readiness, enough: usize) -> Roster {
        let agrees = |notes: &Roster, node: &str| notes.get(node) == self.roster.get(node);
        let founders = self.others.iter().filter(|(node, (notes, readiness))| {
            *readiness >= needed
                && notes.keys().eq(self.roster.keys())
                && agrees(notes, node)
                && agrees(notes, cx.node_id())
        });
        let mut members = self.roster.clone();
        members.retain(|node, _| {
            let others = founders
                .clone()
                .filter(|(_, (notes, _))| agrees(notes, node));
            others.count() + 1 >= enough
        });
        members
    }

    pub(super) fn identify(&mut self, cx: &Context, cluster: Identity) {
        if self.cluster != cluster {
            self.cluster = cluster;
            cx.disk().put(FORMATION, self);
        }
    }

    /// Ends the formation with the first members, as far as they are known.
    pub(super) fn end(&mut self, cx: &Context, members: Roster) {
        self.roster = members;
        self.is_over = true;
        cx.disk().put(FORMATION, self);
    }
}
