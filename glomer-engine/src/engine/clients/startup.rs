//! How far each node has come with `init` and with the workload's set-up.
//!
//! Invariant: a node is unready only while a client works on it. A node that is down counts as ready, so that no
//! phase waits for it.

use std::collections::BTreeSet;
use std::time::Duration;

pub(crate) struct Startup {
    unready: BTreeSet<usize>,
    /// Type of the request that sets up each node; empty before and after the set-up.
    requests: Vec<String>,
    /// When the run gives up the set-up of each node.
    deadlines: Vec<Duration>,
}

impl Startup {
    pub(crate) fn new(nodes: usize) -> Startup {
        Startup {
            unready: BTreeSet::new(),
            requests: vec![String::new(); nodes],
            deadlines: vec![Duration::ZERO; nodes],
        }
    }

    pub(crate) fn begin_init(&mut self, node: usize) {
        self.unready.insert(node);
        self.requests[node].clear();
    }

    pub(crate) fn begin_set_up(&mut self, node: usize, deadline: Duration) {
        self.unready.insert(node);
        self.deadlines[node] = deadline;
    }

    pub(crate) fn note_request(&mut self, node: usize, kind: &str) {
        kind.clone_into(&mut self.requests[node]);
    }

    pub(crate) fn extend_deadline(&mut self, node: usize, by: Duration) {
        self.deadlines[node] = self.deadlines[node].saturating_add(by);
    }

    pub(crate) fn end(&mut self, node: usize) {
        self.unready.remove(&node);
        self.requests[node].clear();
    }

    pub(crate) fn is_ready(&self, node: usize) -> bool {
        !self.unready.contains(&node)
    }

    pub(crate) fn are_all_ready(&self) -> bool {
        self.unready.is_empty()
    }

    pub(crate) fn request(&self, node: usize) -> &str {
        &self.requests[node]
    }

    pub(crate) fn deadline(&self, node: usize) -> Duration {
        self.deadlines[node]
    }
}
