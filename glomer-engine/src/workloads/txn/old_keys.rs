//! Follows whether the nodes agree on the keys that the main phase wrote.
//!
//! The probes read each such key once, and a weak model allows any earlier value, or null. So the run reads a key
//! again until all nodes return the same value.
//!
//! Nodes that never agree get only a caveat, because a weak model does not guarantee replication. But in a run without
//! faults, a node is stuck if it keeps reading null for a key whose first write it acknowledged.

use std::collections::BTreeMap;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::typed::Operation;
use glomer_checkers_core::internal::Excerpt;
use glomer_checkers_core::internal::objects::Txn;

use super::{FromMicroOp, MicroOp, number};
use crate::workloads::probe_keys::MAX_READ_BACK;
use crate::workloads::{Setting, Stage, Unseen};

pub(super) struct OldKeys {
    keys: BTreeMap<u64, Key>,
    nodes: Vec<String>,
    max_length: usize,
    had_fault: bool,
}

struct Key {
    /// The node and the index of its first acknowledged write.
    writer: usize,
    index: usize,
    /// What each node last returned after the main phase: nothing, a value, or the elements of a list.
    reads: BTreeMap<usize, Vec<Edn>>,
}

/// What the last read of a key lacks, the most important first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Lack {
    /// Any value, although this node acknowledged a write.
    OwnWrite,
    /// Any value.
    Write,
    /// The value of this other node.
    ValueOf(usize),
}

impl Key {
    fn lack(&self, node: usize) -> Option<Lack> {
        let own = self.reads.get(&node)?;
        if own.is_empty() && self.writer == node {
            return Some(Lack::OwnWrite);
        }
        if own.is_empty() {
            return Some(Lack::Write);
        }
        let mut reads = self.reads.iter();
        let (other, _) = reads.find(|(_, read)| !read.is_empty() && *read != own)?;
        Some(Lack::ValueOf(*other))
    }
}

impl OldKeys {
    pub(super) fn new(setting: &Setting) -> OldKeys {
        OldKeys {
            keys: BTreeMap::new(),
            nodes: setting.client_nodes().to_vec(),
            max_length: setting.max_txn_length,
            had_fault: false,
        }
    }

    pub(super) fn note<Mop: FromMicroOp>(
        &mut self,
        thread: usize,
        stage: Stage,
        operation: &Operation<Txn<Mop>, Txn<Mop>>,
    ) {
        let node = thread % self.nodes.len();
        for mop in operation.output().iter().flat_map(|txn| &txn.0) {
            let Some(key) = number(mop.key()) else {
                continue;
            };
            if stage == Stage::Main && mop.written().is_some() {
                self.keys.entry(key).or_insert(Key {
                    writer: node,
                    index: operation.invoked.index,
                    reads: BTreeMap::new(),
                });
            } else if stage != Stage::Main
                && mop.written().is_none()
                && let Some(key) = self.keys.get_mut(&key)
            {
                let read = match mop.found() {
                    // Nodes may return 0 for a missing key, and clients never write it.
                    [Edn::Int(0)] => &[],
                    found => found,
                };
                key.reads.insert(node, read.to_vec());
            }
        }
        while self.keys.len() > MAX_READ_BACK {
            self.keys.pop_first();
        }
    }

    pub(super) fn note_fault(&mut self) {
        self.had_fault = true;
    }

    /// Stops following the keys. A node that lacks even the writes of the probes will not agree on older ones.
    pub(super) fn give_up(&mut self) {
        self.keys.clear();
    }

    fn lacking(&self, node: usize) -> impl Iterator<Item = (Lack, u64)> {
        let keys = self.keys.iter();
        keys.filter_map(move |(number, key)| Some((key.lack(node)?, *number)))
    }

    pub(super) fn count(&self, node: usize) -> usize {
        self.lacking(node).count()
    }

    /// Returns the next read of a node's first thread.
    pub(super) fn unseen<Mop: FromMicroOp>(&self, node: usize) -> Option<(Txn<Mop>, Unseen)> {
        let mut lacking: Vec<(Lack, u64)> = self.lacking(node).collect();
        // All nodes compare values in the same order, since any of them may have the outdated read.
        lacking.sort_by_key(|(lack, number)| (Lack::min(*lack, Lack::ValueOf(0)), *number));
        let (lack, number) = *lacking.first()?;
        let key = &self.keys[&number];

        let example = match lack {
            Lack::OwnWrite => format!("the write to key {number}"),
            Lack::Write => format!("{}'s write to key {number}", self.nodes[key.writer]),
            Lack::ValueOf(other) => {
                let value = match &key.reads[&other][..] {
                    [value] => value.clone(),
                    elements => Edn::Vector(elements.to_vec()),
                };
                format!(
                    "value {} of key {number}, which {} returned",
                    Excerpt(&value),
                    self.nodes[other]
                )
            }
        };
        let unseen = Unseen {
            is_guaranteed: lack == Lack::OwnWrite && !self.had_fault,
            is_of_main_phase: true,
            ..Unseen::new(lacking.len() as u64, example, [key.index])
        };

        let reads = lacking.into_iter().take(self.max_length.max(1));
        let reads = reads.map(|(_, key)| Mop::from_micro_op(MicroOp::Read { key }));
        Some((Txn(reads.collect()), unseen))
    }
}
