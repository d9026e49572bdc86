//! The identity of a node.

use glomer_runtime::driver::NodeName;

use crate::{Cluster, Name, Result};

/// The node of a carrier, and its cluster.
#[derive(Clone, Debug)]
pub(crate) struct Identity {
    pub(crate) cluster: Cluster,
    pub(crate) id: Name,
    pub(crate) nodes: Vec<Name>,
}

impl Identity {
    /// Creates the identity.
    ///
    /// # Errors
    /// Returns an error if `nodes` does not contain `id`, contains a node twice, or has a name that a
    /// node cannot have.
    pub(crate) fn new(cluster: Cluster, id: Name, nodes: Vec<Name>) -> Result<Self> {
        for node in &nodes {
            node.as_str().parse::<NodeName>()?;
        }
        let list = nodes.iter().map(Name::as_str).collect::<Vec<_>>().join(",");
        if !nodes.contains(&id) {
            return Err(format!(
                "--id {id} is not in --nodes {list}: list all nodes of the cluster, including this \
                 one"
            )
            .into());
        }
        let twice = nodes
            .iter()
            .enumerate()
            .find(|(index, node)| nodes[..*index].contains(node));
        if let Some((_, node)) = twice {
            return Err(format!("--nodes {list} names {node} twice").into());
        }
        Ok(Self { cluster, id, nodes })
    }

    pub(super) fn has_node(&self, name: &str) -> bool {
        self.nodes.iter().any(|node| node.as_str() == name)
    }
}
