//! A compact copy of a history, with numbers in place of keys and values.
//!
//! All reads of a list must be prefixes of the longest one, so the last element identifies a read.
//! That makes a list a register whose write order is partly known.

use rustc_hash::FxHashMap;

use crate::checker::txn::clean::{MopRef, repeats};
use crate::edn::Edn;
use crate::history::OpType;

#[derive(Clone, Copy)]
pub(super) struct Access {
    pub(super) is_write: bool,
    pub(super) key: usize,
    /// An index into [`CompactHistory::values`]. No two keys share one.
    pub(super) value: usize,
}

pub(super) struct Txn {
    pub(super) process: u64,
    /// The index of the invocation in the history.
    pub(super) start: usize,
    /// The index of the completion, or `start` if there is none.
    pub(super) end: usize,
    pub(super) outcome: OpType,
    /// Has reads only if the transaction succeeded.
    pub(super) accesses: Vec<Access>,
}

impl Txn {
    pub(super) fn is_ok(&self) -> bool {
        self.outcome == OpType::Ok
    }

    pub(super) fn writes(&self) -> impl Iterator<Item = &Access> {
        self.accesses.iter().filter(|access| access.is_write)
    }
}

pub(super) struct Key {
    pub(super) name: Edn,
    /// The value that stands for null and for the empty list.
    pub(super) null: usize,
    /// The longest list that a client read.
    pub(super) longest: Vec<usize>,
}

#[derive(Default)]
pub(in crate::checker::txn) struct CompactHistory {
    pub(super) has_lists: bool,
    /// In the order of their invocations.
    pub(super) txns: Vec<Txn>,
    pub(super) keys: Vec<Key>,
    pub(super) values: Vec<Edn>,
    /// Why this copy cannot stand for the history.
    pub(super) obstacle: Option<&'static str>,
    key_ids: FxHashMap<Edn, usize>,
    value_ids: FxHashMap<(usize, Edn), usize>,
}

impl CompactHistory {
    pub(in crate::checker::txn) fn new(has_lists: bool) -> Self {
        Self {
            has_lists,
            ..Self::default()
        }
    }

    pub(in crate::checker::txn) fn add(
        &mut self,
        process: u64,
        start: usize,
        end: Option<(usize, OpType)>,
        request: &[MopRef<'_>],
        result: &[MopRef<'_>],
    ) {
        let (end, outcome) = end.unwrap_or((start, OpType::Info));
        let accesses = if outcome == OpType::Ok {
            if !repeats(request, result) {
                self.obstacle = Some("results differ from their requests");
            }
            result.iter().map(|mop| self.access(mop)).collect()
        } else {
            let writes = request.iter().filter(|mop| mop.is_write);
            writes.map(|mop| self.access(mop)).collect()
        };
        self.txns.push(Txn {
            process,
            start,
            end,
            outcome,
            accesses,
        });
    }

    fn access(&mut self, mop: &MopRef<'_>) -> Access {
        let key = self.key_id(mop.key);
        let value = if self.has_lists && !mop.is_write {
            self.list_id(key, mop.value.as_seq().unwrap_or_default())
        } else {
            self.value_id(key, mop.value)
        };
        Access {
            is_write: mop.is_write,
            key,
            value,
        }
    }

    fn key_id(&mut self, name: &Edn) -> usize {
        if let Some(&key) = self.key_ids.get(name) {
            return key;
        }
        let key = self.keys.len();
        let null = self.value_id(key, &Edn::Nil);
        self.key_ids.insert(name.clone(), key);
        self.keys.push(Key {
            name: name.clone(),
            null,
            longest: Vec::new(),
        });
        key
    }

    fn value_id(&mut self, key: usize, value: &Edn) -> usize {
        let id = self.value_ids.entry((key, value.clone()));
        *id.or_insert_with(|| {
            self.values.push(value.clone());
            self.values.len() - 1
        })
    }

    fn list_id(&mut self, key: usize, list: &[Edn]) -> usize {
        let mut shared = self.keys[key].longest.iter().zip(list);
        if shared.any(|(&known, element)| self.values[known] != *element) {
            self.obstacle = Some("reads of a list disagree about its order");
        }
        for element in list.iter().skip(self.keys[key].longest.len()) {
            let value = self.value_id(key, element);
            self.keys[key].longest.push(value);
        }
        let Key { null, longest, .. } = &self.keys[key];
        *longest[..list.len()].last().unwrap_or(null)
    }
}
