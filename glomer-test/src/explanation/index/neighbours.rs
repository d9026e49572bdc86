//! The neighbours of nodes, as `topology` messages define them.

use std::collections::{BTreeMap, VecDeque};

use glomer_checkers_core::edn::Edn;

/// The neighbours of each node.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct NeighbourGraph(BTreeMap<String, Vec<String>>);

impl NeighbourGraph {
    /// Reads the `topology` of a message.
    pub(crate) fn from_topology(topology: &Edn) -> Option<NeighbourGraph> {
        let names = |others: &Edn| {
            let others = others.as_seq().unwrap_or_default().iter();
            others.filter_map(Edn::name).map(str::to_owned).collect()
        };
        let nodes = topology.as_map()?.iter();
        let nodes =
            nodes.filter_map(|(node, others)| Some((node.name()?.to_owned(), names(others))));
        Some(NeighbourGraph(nodes.collect()))
    }

    /// Returns the distance from a node to each other node in hops.
    pub(crate) fn distances<'a>(&'a self, node: &'a str) -> BTreeMap<&'a str, usize> {
        let mut distances = BTreeMap::from([(node, 0)]);
        let mut next = VecDeque::from([node]);
        while let Some(node) = next.pop_front() {
            let distance = distances[node] + 1;
            for other in self.0.get(node).into_iter().flatten() {
                if !distances.contains_key(other.as_str()) {
                    distances.insert(other, distance);
                    next.push_back(other);
                }
            }
        }
        distances
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn distances_are_counted_in_hops() {
        let line = r#"{"n0": ["n1"], "n1": ["n0", "n2"], "n2": ["n1"], "n3": []}"#;
        let line = NeighbourGraph::from_topology(&Edn::from_json(line).unwrap()).unwrap();
        let expected = [("n0", 2), ("n1", 1), ("n2", 0)];
        assert_eq!(line.distances("n2"), expected.into());
        assert_eq!(NeighbourGraph::from_topology(&Edn::Nil), None);
    }
}
