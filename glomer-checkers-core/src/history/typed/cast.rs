//! Typed histories of a run, which know the node of each client.

use std::collections::BTreeMap;

use super::{Operation, TypedHistory};
use crate::history::{Op as Entry, Process};

/// The key of a completion that names the node that got the request, if that is not the node of the process.
pub const SENT_TO: &str = "sent-to";

pub(super) fn sent_to(completion: &Entry) -> Option<&str> {
    completion.extra(SENT_TO)?.name()
}

/// The nodes of a run, and the assignment of its clients to them. As in Jepsen, process `p` is thread
/// `p mod t`, and thread `t` uses the client node `t mod n`. No other code computes that.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cast {
    nodes: Vec<String>,
    /// The indices of the nodes that serve clients.
    client_nodes: Vec<usize>,
    threads: usize,
    /// The processes that asked another node than their own, with that node if they asked only one.
    roaming: BTreeMap<u64, Option<Box<str>>>,
}

impl Cast {
    /// Creates the assignment for a number of threads. 0 threads mean that it is unknown.
    pub fn new(nodes: Vec<String>, threads: usize) -> Cast {
        Cast {
            client_nodes: (0..nodes.len()).collect(),
            nodes,
            threads,
            roaming: BTreeMap::new(),
        }
    }

    /// Lets only the nodes with these names serve clients, if there are names. Skips unknown ones.
    #[must_use]
    pub fn serving(mut self, names: Option<&[String]>) -> Cast {
        if let Some(names) = names {
            self.client_nodes = names.iter().filter_map(|name| self.index(name)).collect();
        }
        self
    }

    /// Returns the cast without a node and its threads. Each later node takes the name of the one before it, since
    /// programs may count on names without gaps. Another node must serve clients.
    #[must_use]
    pub fn without_node(&self, removed: usize) -> Cast {
        let others = self.client_nodes.iter().filter(|node| **node != removed);
        let threads = (0..self.threads).filter(|thread| self.node_index(*thread) != removed);
        Cast {
            nodes: self.nodes[..self.nodes.len() - 1].to_vec(),
            client_nodes: others
                .map(|node| node - usize::from(*node > removed))
                .collect(),
            threads: threads.count().max(1),
            roaming: BTreeMap::new(),
        }
    }

    /// Returns the number that a thread has [without a node](Cast::without_node), unless it uses that node.
    pub fn thread_without_node(&self, thread: usize, removed: usize) -> Option<usize> {
        let Some(first) = self.client_nodes.iter().position(|node| *node == removed) else {
            return Some(thread);
        };
        let earlier = thread
            .saturating_sub(first)
            .div_ceil(self.client_nodes.len());
        (self.node_index(thread) != removed).then_some(thread - earlier)
    }

    /// Returns the names of all nodes.
    pub fn nodes(&self) -> &[String] {
        &self.nodes
    }

    /// Returns the index of the node with this name.
    pub fn index(&self, name: &str) -> Option<usize> {
        self.nodes.iter().position(|node| node == name)
    }

    /// Returns the number of threads.
    pub fn threads(&self) -> usize {
        self.threads
    }

    /// Returns the indices of the nodes that serve clients.
    pub fn client_nodes(&self) -> &[usize] {
        &self.client_nodes
    }

    /// Returns the thread of a process.
    pub fn thread(&self, process: u64) -> Option<usize> {
        usize::try_from(process).ok()?.checked_rem(self.threads)
    }

    /// Returns the index of the node that a thread uses.
    ///
    /// # Panics
    /// If no node serves clients.
    pub fn node_index(&self, thread: usize) -> usize {
        self.client_nodes[thread % self.client_nodes.len()]
    }

    /// Returns all threads that use the same node as this one, in order.
    pub fn threads_beside(&self, thread: usize) -> impl Iterator<Item = usize> + use<> {
        let count = self.client_nodes.len();
        (thread % count..self.threads).step_by(count)
    }

    /// Returns the node that a process uses.
    pub fn node(&self, process: u64) -> Option<&str> {
        let thread = self.thread(process)?;
        (!self.client_nodes.is_empty()).then(|| &*self.nodes[self.node_index(thread)])
    }

    /// Returns the node that got the request of an operation.
    pub fn node_of<'a>(&'a self, invoked: &Entry, completed: Option<&'a Entry>) -> Option<&'a str> {
        let Process::Client(process) = invoked.process else {
            return None;
        };
        completed.and_then(sent_to).or_else(|| self.node(process))
    }

    pub(super) fn only_node(&self, process: u64) -> Option<&str> {
        match self.roaming.get(&process) {
            Some(node) => node.as_deref(),
            None => self.node(process),
        }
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

    fn with_cast(self, mut cast: Cast) -> Self {
        cast.roaming.clear();
        for operation in self.operations.iter().filter(|op| op.sent_to.is_some()) {
            cast.roaming
                .insert(operation.process, operation.sent_to.clone());
        }
        for operation in &self.operations {
            if let Some(node) = cast.roaming.get_mut(&operation.process) {
                node.take_if(|node| operation.sent_to.as_ref() != Some(node));
            }
        }
        Self { cast, ..self }
    }

    fn into_operations(self) -> Vec<Operation<Op, Output>> {
        self.operations
    }
}
