//! A compact copy of a history, with numbers in place of keys and values.
//!
//! All reads of a list must be prefixes of the longest one, so the last element identifies a read.
//! That makes a list a register whose write order is partly known.

use rustc_hash::FxHashMap;

use crate::checker::txn::clean::{MopRef, repeats};
use crate::checker::txn::transactions::Transaction;
use crate::edn::Edn;
use crate::history::OpType;

#[derive(Clone, Copy)]
pub(crate) struct Access {
    pub(crate) is_write: bool,
    pub(crate) key: usize,
    /// An index into [`CompactHistory::values`]. No two keys share one.
    pub(crate) value: usize,
}

pub(crate) struct Txn {
    pub(crate) process: u64,
    /// The index of the invocation in the history.
    pub(crate) start: usize,
    /// The index of the completion, or `start` if there is none.
    pub(crate) end: usize,
    pub(crate) outcome: OpType,
    /// Has reads only if the transaction succeeded.
    pub(crate) accesses: Vec<Access>,
}

impl Txn {
    pub(crate) fn is_ok(&self) -> bool {
        self.outcome == OpType::Ok
    }

    pub(crate) fn writes(&self) -> impl Iterator<Item = &Access> {
        self.accesses.iter().filter(|access| access.is_write)
    }
}

pub(crate) struct Key {
    pub(crate) name: Edn,
    /// The value that stands for null and for the empty list.
    pub(crate) null: usize,
    /// The longest list that a client read.
    pub(crate) longest: Vec<usize>,
}

#[derive(Default)]
pub(crate) struct CompactHistory {
    pub(crate) has_lists: bool,
    /// In the order of their invocations.
    pub(crate) txns: Vec<Txn>,
    pub(crate) keys: Vec<Key>,
    pub(crate) values: Vec<Edn>,
    /// Why this copy cannot stand for the history.
    pub(crate) obstacle: Option<&'static str>,
    /// The requests of transactions whose results differ from them.
    pub(crate) unanswered: Vec<Access>,
    /// Whether the history has only the end of some transaction.
    pub(crate) lacks_starts: bool,
    key_ids: FxHashMap<Edn, usize>,
    value_ids: FxHashMap<(usize, Edn), usize>,
}

impl CompactHistory {
    pub(crate) fn new(has_lists: bool) -> Self {
        Self {
            has_lists,
            ..Self::default()
        }
    }

    pub(crate) fn from_lists(transactions: &[Transaction]) -> Self {
        let mut history = Self::new(true);
        for txn in transactions {
            let start = &txn.invocation;
            let end = txn.completion.as_ref();
            let [request, result] = [start, txn.last_entry()]
                .map(|entry| Vec::from_iter(entry.mops.iter().map(MopRef::from)));
            let end = end.map(|end| (end.at.index, end.kind));
            history.add(start.process, start.at.index, end, &request, &result);
        }
        history
    }

    pub(crate) fn add(
        &mut self,
        process: u64,
        start: usize,
        end: Option<(usize, OpType)>,
        request: &[MopRef<'_>],
        result: &[MopRef<'_>],
    ) {
        self.lacks_starts |= end.is_some_and(|(end, _)| end == start);
        let (end, outcome) = end.unwrap_or((start, OpType::Info));
        let accesses = if outcome == OpType::Ok {
            if !repeats(request, result) {
                self.obstacle = Some("results differ from their requests");
                for mop in request {
                    let access = self.access(mop);
                    self.unanswered.push(access);
                }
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

    /// Splits the history into parts that share no key, the smallest first.
    pub(crate) fn parts(&self) -> Vec<Self> {
        let groups = self.key_groups();
        let mut parts: FxHashMap<usize, Self> = FxHashMap::default();
        for (key, &group) in self.keys.iter().zip(&groups) {
            let part = parts
                .entry(group)
                .or_insert_with(|| Self::new(self.has_lists));
            let id = part.key_id(&key.name);
            let longest = key
                .longest
                .iter()
                .map(|&value| part.value_id(id, &self.values[value]));
            part.keys[id].longest = longest.collect();
        }
        for txn in &self.txns {
            let first = txn.accesses.first();
            let Some(part) = first.and_then(|first| parts.get_mut(&groups[first.key])) else {
                continue;
            };
            let accesses = txn.accesses.iter().map(|access| {
                let key = part.key_id(&self.keys[access.key].name);
                let value = part.value_id(key, &self.values[access.value]);
                Access {
                    key,
                    value,
                    ..*access
                }
            });
            let accesses = accesses.collect();
            part.txns.push(Txn { accesses, ..*txn });
        }
        let mut parts: Vec<Self> = parts.into_values().collect();
        parts.sort_by_cached_key(|part| part.txns.len());
        parts
    }

    /// Returns for each key the representative of all keys that transactions link to it (union-find).
    fn key_groups(&self) -> Vec<usize> {
        fn root(parents: &mut [usize], mut key: usize) -> usize {
            while parents[key] != key {
                parents[key] = parents[parents[key]];
                key = parents[key];
            }
            key
        }
        let mut parents: Vec<usize> = (0..self.keys.len()).collect();
        for pair in self.txns.iter().flat_map(|txn| txn.accesses.windows(2)) {
            let [one, other] = [pair[0], pair[1]].map(|access| root(&mut parents, access.key));
            parents[one] = other;
        }
        (0..self.keys.len())
            .map(|key| root(&mut parents, key))
            .collect()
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

    pub(crate) fn value_id(&mut self, key: usize, value: &Edn) -> usize {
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
