//! Follows which of the new keys of the probes each node has shown.

use std::collections::{BTreeMap, BTreeSet};

use glomer_checkers_core::checker::ConsistencyModel;
use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::typed::Operation;
use glomer_checkers_core::internal::objects::Txn;

use super::{FromMicroOp, MicroOp, number};
use crate::workloads::{Readback, Setting, Stage, Unseen};

pub(super) struct TxnReads {
    /// The new key that each thread wrote.
    written: BTreeMap<usize, u64>,
    /// The index of the operation that first wrote each of these keys.
    writes: BTreeMap<u64, usize>,
    /// The values that probes tried to write, by key. Another value, such as a default of 0, shows no write.
    values: BTreeSet<(Edn, Edn)>,
    /// Pairs of a thread and a key from which it has read such a value.
    seen: BTreeSet<(usize, u64)>,
    /// Whether a write must reach the other nodes. Weaker models allow reads that lag behind for ever.
    is_strict: bool,
    requires_progress: bool,
    nodes: Vec<String>,
    max_length: usize,
}

impl TxnReads {
    pub(super) fn new(setting: &Setting) -> TxnReads {
        TxnReads {
            written: BTreeMap::new(),
            writes: BTreeMap::new(),
            values: BTreeSet::new(),
            seen: BTreeSet::new(),
            is_strict: setting
                .consistency_models
                .contains(&ConsistencyModel::STRICT_SERIALIZABLE),
            requires_progress: setting.requires_progress,
            nodes: setting.client_nodes().to_vec(),
            max_length: setting.max_txn_length,
        }
    }
}

impl<Mop: FromMicroOp> Readback<Txn<Mop>, Txn<Mop>> for TxnReads {
    fn note(&mut self, thread: usize, stage: Stage, operation: &Operation<Txn<Mop>, Txn<Mop>>) {
        if stage == Stage::Probe {
            // The result counts, too, because a node may return numbers as strings.
            let txns = [&operation.op].into_iter().chain(operation.output());
            let mops = txns.flat_map(|txn| &txn.0);
            self.values
                .extend(mops.filter_map(|mop| Some((mop.key().clone(), mop.written()?.clone()))));
        }
        match (stage, operation.output()) {
            (Stage::Probe, Some(_)) => {
                if let Some(key) = operation.op.0.first().and_then(|mop| number(mop.key())) {
                    self.written.entry(thread).or_insert(key);
                    self.writes.entry(key).or_insert(operation.invoked.index);
                }
            }
            (Stage::Final, Some(Txn(mops))) => {
                let found = mops.iter().filter(|mop| {
                    let is_written =
                        |value: &Edn| self.values.contains(&(mop.key().clone(), value.clone()));
                    mop.found().iter().any(is_written)
                });
                self.seen
                    .extend(found.filter_map(|mop| Some((thread, number(mop.key())?))));
            }
            _ => {}
        }
    }

    fn unseen(&self, thread: usize) -> Option<(Txn<Mop>, Unseen)> {
        let own = *self.written.get(&thread)?;
        let reads_others = self.is_strict || self.requires_progress;
        let others = self
            .written
            .values()
            .filter(|key| reads_others && **key != own);
        let mut keys: Vec<u64> = [own].into_iter().chain(others.copied()).collect();
        keys.retain(|key| !self.seen.contains(&(thread, *key)));
        let first = *keys.first()?;
        let (writer, _) = self.written.iter().find(|(_, key)| **key == first)?;
        let is_guaranteed = self.is_strict || first == own;
        let example = if is_guaranteed {
            format!("the write to key {first}")
        } else {
            format!("{}'s write to key {first}", self.nodes[*writer])
        };
        let unseen = Unseen {
            is_guaranteed,
            ..Unseen::new(keys.len() as u64, example, [self.writes[&first]])
        };
        let reads = keys.into_iter().take(self.max_length.max(1));
        Some((
            Txn(reads
                .map(|key| Mop::from_micro_op(MicroOp::Read { key }))
                .collect()),
            unseen,
        ))
    }
}
