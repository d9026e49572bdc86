//! The name of a node and those of its cluster.

use std::rc::Rc;

use crate::message::write::Src;

/// What a node learns from `init`.
pub(crate) struct Identity {
    pub(crate) node_id: String,
    pub(crate) node_ids: Rc<[String]>,
    /// How each message of this node begins.
    pub(super) src: Src,
}

impl Identity {
    pub(crate) fn new(node_id: String, node_ids: Rc<[String]>) -> Self {
        let src = Src::new(&node_id);
        Self {
            node_id,
            node_ids,
            src,
        }
    }

    /// Returns whether a name is that of a node of the cluster.
    pub(crate) fn is_node(&self, name: &str) -> bool {
        // Nodes are usually numbered from 0 or 1, which spares large clusters the search.
        let number: Option<usize> = name.strip_prefix('n').and_then(|rest| rest.parse().ok());
        let near = self
            .node_ids
            .iter()
            .skip(number.unwrap_or(0).saturating_sub(1));
        near.take(2).chain(&*self.node_ids).any(|id| id == name)
    }
}
