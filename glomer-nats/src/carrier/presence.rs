//! Detects conflicts between carriers: two for the same node, or with different lists of nodes.

use serde::{Deserialize, Serialize};

/// The announcement of a carrier.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Presence {
    /// The node of the carrier.
    pub(crate) id: String,
    /// The nodes of the cluster, according to the carrier.
    pub(crate) nodes: Vec<String>,
    /// A unique identifier of the carrier.
    pub(crate) incarnation: String,
    /// Whether the carrier has started to carry.
    pub(crate) is_settled: bool,
    pub(crate) host: String,
    pub(crate) pid: u32,
}

impl Presence {
    /// Returns the reason if this carrier must end because of the other one.
    pub(crate) fn conflict_with(&self, other: &Self) -> Option<String> {
        let Self { id, nodes, .. } = self;
        let theirs = format!(
            "the carrier of {} on {} (process {})",
            other.id, other.host, other.pid
        );
        let is_newer =
            (self.is_settled, &self.incarnation) < (other.is_settled, &other.incarnation);
        if other.incarnation == self.incarnation || !is_newer {
            None
        } else if other.id == *id {
            Some(format!(
                "the cluster already has a node {id}: {theirs}. End that carrier, or give this one \
                 another --id or --cluster"
            ))
        } else if other.nodes != *nodes {
            Some(format!(
                "this carrier has --nodes {}, and {theirs} has --nodes {}. All carriers of a \
                 cluster need the same nodes in the same order: end the carriers with another list, \
                 or give this one another --cluster",
                nodes.join(","),
                other.nodes.join(",")
            ))
        } else {
            None
        }
    }
}
