//! Typed histories of a run, which know the node of each client.

use super::{Operation, TypedHistory};

/// The assignment of processes to nodes, as in Jepsen: process `p` is thread `p mod t`, and thread
/// `t` uses node `t mod n`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cast {
    nodes: Vec<String>,
    pub(super) threads: usize,
}

impl Cast {
    /// Creates the assignment for a number of threads. 0 threads mean that it is unknown.
    pub fn new(nodes: Vec<String>, threads: usize) -> Cast {
        Cast { nodes, threads }
    }

    /// Returns the node that a process uses.
    pub fn node(&self, process: u64) -> Option<&str> {
        let process = usize::try_from(process).ok()?;
        let thread = process.checked_rem(self.threads)?;
        let node = thread.checked_rem(self.nodes.len())?;
        Some(&self.nodes[node])
    }
}

/// The methods of [`TypedHistory`] that are not part of the API.
pub trait TypedHistoryExt<Op, Output> {
    /// Creates a history from operations that are sorted and have their indices.
    fn of(operations: Vec<Operation<Op, Output>>) -> Self;

    /// Sets which nodes the processes send requests to.
    fn with_cast(self, cast: Cast) -> Self;

    /// Returns the operations.
    fn into_operations(self) -> Vec<Operation<Op, Output>>;
}

impl<Op, Output> TypedHistoryExt<Op, Output> for TypedHistory<Op, Output> {
    fn of(operations: Vec<Operation<Op, Output>>) -> Self {
        Self {
            operations,
            cast: Cast::default(),
            clients: Vec::new(),
            is_literal: false,
        }
    }

    fn with_cast(self, cast: Cast) -> Self {
        Self { cast, ..self }
    }

    fn into_operations(self) -> Vec<Operation<Op, Output>> {
        self.operations
    }
}
