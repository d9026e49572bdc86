//! The first message that a node gets.

use super::types::Message;

/// The first message of a node: its name and those of all nodes. See
/// [`Stdio::run_with`](crate::Stdio::run_with).
#[derive(Clone, Debug, PartialEq, Eq, serde::Deserialize)]
#[non_exhaustive]
pub struct Init {
    /// This node's id.
    pub node_id: String,
    /// The ids of all nodes of the cluster, including this one.
    pub node_ids: Vec<String>,
}

impl Message for Init {
    const TYPE: &'static str = "init";
    type Reply = ();
}
