//! Follows which writes of the probes each node has shown.
//!
//! Each thread writes two new keys. Once reads have shown both, it overwrites the first twice in one transaction, and reads must show
//! both keys again. Then the nodes must agree on the [old keys](super::old_keys). Last, each thread overwrites the first key
//! of the next thread, and all nodes should show that.
//!
//! These transactions have fixed shapes. So under a weak model, a node that discards only transactions with a single
//! write can pass.

use std::collections::{BTreeMap, BTreeSet};

use glomer_checkers_core::checker::ConsistencyModel;
use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::typed::Operation;
use glomer_checkers_core::internal::objects::Txn;

use super::old_keys::OldKeys;
use super::{FromMicroOp, MicroOp, number};
use crate::workloads::{Readback, Setting, Stage, Unseen};

pub(super) struct TxnReads {
    /// The last writes to the two new keys of each thread.
    written: BTreeMap<usize, Vec<Write>>,
    /// The keys and values that show a write. Another value, such as a default of 0, shows none. A try
    /// without a result stays here, because it may take effect at any time.
    values: BTreeSet<(Edn, Edn)>,
    /// The highest value that a probe tried to write.
    highest: u64,
    /// Pairs of a thread and a key that it need not read again.
    seen: BTreeSet<(usize, u64)>,
    old_keys: OldKeys,
    /// The overwrite of each thread. `None` if the run needs none.
    overwrites: Option<BTreeMap<usize, Overwrite>>,
    /// Whether a write must reach the other nodes. Weaker models allow reads that lag behind for ever.
    is_strict: bool,
    requires_progress: bool,
    nodes: Vec<String>,
    max_length: usize,
}

/// An acknowledged write of a probe.
struct Write {
    key: u64,
    /// The index of its operation.
    index: usize,
    /// Its entries in `values`.
    values: Vec<(Edn, Edn)>,
    /// The entries of an earlier write to the key in the same transaction. Under read-uncommitted, they may reach
    /// other nodes in either order, so only the writer's node must not end with them.
    intermediate: Vec<(Edn, Edn)>,
    is_second: bool,
}

/// A write to a key that another node wrote first.
#[derive(Default)]
struct Overwrite {
    /// The keys and values of all tries.
    values: Vec<(Edn, Edn)>,
    /// The index of the acknowledged try.
    index: Option<usize>,
    seen_by: BTreeSet<usize>,
}

impl TxnReads {
    pub(super) fn new(setting: &Setting) -> TxnReads {
        let is_strict = setting
            .consistency_models
            .contains(&ConsistencyModel::STRICT_SERIALIZABLE);
        TxnReads {
            written: BTreeMap::new(),
            values: BTreeSet::new(),
            highest: 0,
            seen: BTreeSet::new(),
            old_keys: OldKeys::new(setting),
            // The checker of a strict model finds an ignored write in the main phase.
            overwrites: (setting.requires_progress && !is_strict).then(BTreeMap::new),
            is_strict,
            requires_progress: setting.requires_progress,
            nodes: setting.client_nodes().to_vec(),
            max_length: setting.max_txn_length,
        }
    }

    fn note_probe<Mop: FromMicroOp>(
        &mut self,
        thread: usize,
        operation: &Operation<Txn<Mop>, Txn<Mop>>,
    ) {
        for (position, mop) in operation.op.0.iter().enumerate() {
            let (Some(key), Some(value)) = (number(mop.key()), mop.written().and_then(number))
            else {
                continue;
            };
            // The result counts, too, because a node may return numbers as strings.
            let returned = operation.output().and_then(|txn| txn.0.get(position));
            let mops = [mop].into_iter().chain(returned);
            let values: Vec<(Edn, Edn)> = mops
                .filter_map(|mop| Some((mop.key().clone(), mop.written()?.clone())))
                .collect();
            self.values.extend(values.iter().cloned());
            self.highest = self.highest.max(value);

            if self.key_to_overwrite(thread) == Some(key)
                && let Some(overwrites) = &mut self.overwrites
            {
                let overwrite = overwrites.entry(thread).or_default();
                overwrite.values.extend(values);
                overwrite.index = operation.output().map(|_| operation.invoked.index);
            } else if operation.output().is_some() {
                let write = Write {
                    key,
                    index: operation.invoked.index,
                    values,
                    intermediate: Vec::new(),
                    is_second: false,
                };
                self.note_write(thread, write);
            }
        }
    }

    fn note_write(&mut self, thread: usize, write: Write) {
        let writes = self.written.entry(thread).or_default();
        let [first, other] = &mut writes[..] else {
            return writes.push(write);
        };
        if first.key != write.key {
            return;
        }
        if first.is_second {
            first.intermediate = std::mem::replace(&mut first.values, write.values);
            return;
        }

        for outdated in &first.values {
            self.values.remove(outdated);
        }
        *first = Write {
            is_second: true,
            ..write
        };
        // A reader that gave up on the first writes would only wait for its deadline again.
        for reader in 0..self.nodes.len() {
            let keys = [(reader, first.key), (reader, other.key)];
            if keys.iter().all(|key| self.seen.contains(key)) {
                self.seen.retain(|seen| !keys.contains(seen));
            } else {
                self.seen.extend(keys);
                self.old_keys.give_up();
                self.overwrites = None;
            }
        }
    }

    fn note_read<Mop: FromMicroOp>(&mut self, thread: usize, mops: &[Mop]) {
        for overwrite in self.overwrites.iter_mut().flat_map(BTreeMap::values_mut) {
            let is_shown = |(key, value): &(Edn, Edn)| {
                mops.iter()
                    .any(|mop| mop.key() == key && mop.found().contains(value))
            };
            if overwrite.values.iter().any(is_shown) {
                overwrite.seen_by.insert(thread);
            }
        }

        let own = self.written.get(&thread).and_then(|writes| writes.first());
        let intermediate = own.map_or(&[][..], |write| &write.intermediate);
        let shows_write = |mop: &&Mop| {
            let is_written = |value: &Edn| {
                let entry = (mop.key().clone(), value.clone());
                self.values.contains(&entry) && !intermediate.contains(&entry)
            };
            mop.found().iter().any(is_written)
        };
        let shown = mops.iter().filter(shows_write);
        let shown: BTreeSet<u64> = shown.filter_map(|mop| number(mop.key())).collect();

        for writes in self.written.values() {
            // The other key must still have its value once the node has the second write.
            for write in writes {
                if shown.contains(&write.key) {
                    self.seen.insert((thread, write.key));
                } else if !self.seen.contains(&(thread, write.key)) {
                    break;
                }
            }
        }
    }

    fn key_to_overwrite(&self, thread: usize) -> Option<u64> {
        let next = (thread + 1).checked_rem(self.written.len())?;
        let write = self.written.get(&next)?.first()?;
        (next != thread && write.is_second).then_some(write.key)
    }

    /// Returns the overwrite of a thread, once all nodes have shown all earlier writes.
    fn overwrite<Mop: FromMicroOp>(&self, thread: usize) -> Option<Txn<Mop>> {
        let tried = self.overwrites.as_ref()?.get(&thread);
        let has_seen_all = |reader: &usize| {
            let mut writes = self.written.values().flatten();
            writes.all(|write| self.seen.contains(&(*reader, write.key)))
                && self.old_keys.count(*reader) == 0
        };
        let is_due = tried.is_none_or(|tried| tried.index.is_none())
            && self.written.keys().all(has_seen_all);
        let key = self.key_to_overwrite(thread)?;
        let value = self.highest + 1;
        is_due.then(|| Txn(vec![Mop::from_micro_op(MicroOp::Write { key, value })]))
    }

    fn unseen_probe<Mop: FromMicroOp>(&self, thread: usize) -> Option<(Txn<Mop>, Unseen)> {
        let own = self.written.get_key_value(&thread)?;
        let reads_others = self.is_strict || self.requires_progress;
        let others = self.written.iter();
        let others = others.filter(|(writer, _)| reads_others && **writer != thread);
        let lacking: Vec<(usize, &Write)> = [own]
            .into_iter()
            .chain(others)
            .flat_map(|(writer, writes)| writes.iter().map(|write| (*writer, write)))
            .filter(|(_, write)| !self.seen.contains(&(thread, write.key)))
            .collect();

        let &(writer, first) = lacking.first()?;
        let is_guaranteed = self.is_strict || writer == thread;
        let whose = if is_guaranteed {
            "the".to_owned()
        } else {
            format!("{}'s", self.nodes[writer])
        };
        let second = if first.is_second { " second" } else { "" };
        let example = format!("{whose}{second} write to key {}", first.key);
        let unseen = Unseen {
            is_guaranteed,
            ..Unseen::new(lacking.len() as u64, example, [first.index])
        };

        let reads = lacking.iter().take(self.max_length.max(1));
        let reads = reads.map(|(_, write)| Mop::from_micro_op(MicroOp::Read { key: write.key }));
        Some((Txn(reads.collect()), unseen))
    }

    fn unseen_overwrite<Mop: FromMicroOp>(&self, thread: usize) -> Option<(Txn<Mop>, Unseen)> {
        let overwrites = self.overwrites.as_ref()?.iter();
        let mut lacking = overwrites.filter(|(_, write)| !write.seen_by.contains(&thread));
        let (writer, write) = lacking.next()?;
        let key = self.key_to_overwrite(*writer)?;
        let example = format!(
            "{}'s write over another node's value of key {key}",
            self.nodes[*writer]
        );
        let unseen = Unseen {
            is_guaranteed: false,
            is_edge_case: true,
            ..Unseen::new(1 + lacking.count() as u64, example, write.index)
        };
        Some((Txn(vec![Mop::from_micro_op(MicroOp::Read { key })]), unseen))
    }
}

impl<Mop: FromMicroOp> Readback<Txn<Mop>, Txn<Mop>> for TxnReads {
    fn note(&mut self, thread: usize, stage: Stage, operation: &Operation<Txn<Mop>, Txn<Mop>>) {
        // The checker of a strict model judges these keys itself.
        if self.requires_progress && !self.is_strict {
            self.old_keys.note(thread, stage, operation);
        }
        match (stage, operation.output()) {
            (Stage::Probe, _) => self.note_probe(thread, operation),
            (Stage::Final, Some(Txn(mops))) => self.note_read(thread, mops),
            _ => {}
        }
    }

    fn note_fault(&mut self) {
        self.old_keys.note_fault();
    }

    fn second_write(&self, thread: usize) -> Option<Txn<Mop>> {
        let [first, _] = &self.written.get(&thread)?[..] else {
            return None;
        };
        if first.is_second {
            return self.overwrite(thread);
        }
        let writes = (1..=2).take(self.max_length).map(|step| MicroOp::Write {
            key: first.key,
            value: self.highest + step,
        });
        Some(Txn(writes.map(Mop::from_micro_op).collect()))
    }

    fn unseen(&self, thread: usize) -> Option<(Txn<Mop>, Unseen)> {
        let has_written_again = self.written.get(&thread)?.first()?.is_second;
        let probe = self.unseen_probe(thread);
        let old = self.old_keys.unseen(thread);
        let count = probe
            .iter()
            .chain(&old)
            .map(|(_, unseen)| unseen.count)
            .sum();

        // Agreement on old keys can wait until the probes have shown that the nodes replicate.
        let old = old.filter(|(_, unseen)| unseen.is_guaranteed || has_written_again);
        let reads = probe.into_iter().chain(old);
        match reads.min_by_key(|(_, unseen)| !unseen.is_guaranteed) {
            Some((read, unseen)) => Some((read, Unseen { count, ..unseen })),
            None if has_written_again => self.unseen_overwrite(thread),
            None => None,
        }
    }
}
