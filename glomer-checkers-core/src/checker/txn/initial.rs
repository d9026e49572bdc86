//! Finds the value with which each register began.
//!
//! All other modules know one initial state, null. So this step comes first, and turns each initial
//! value into null. A null that a transaction writes to such a register becomes [`DELETED`].

use rustc_hash::FxHashMap;

use super::transactions::Transaction;
use super::witness::CompactHistory;
use crate::edn::Edn;
use crate::history::OpType;

/// The keyword that stands for null in a register that did not begin empty.
pub(super) const DELETED: &str = "glomer/deleted";

/// What the user said about the initial values.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Initial<'a> {
    /// Nothing. Registers should begin empty, but a store may return a default, as a Go map returns 0.
    Unstated,
    /// Each register may begin with any value.
    Unknown,
    Given(&'a Edn),
}

/// The registers that did not begin empty.
#[derive(Default)]
pub(super) struct InitialValues {
    values: FxHashMap<Edn, Edn>,
    /// Whether a transaction read or wrote one of these values.
    pub(super) are_seen: bool,
    /// Whether a transaction read or wrote null in one of these registers.
    pub(super) has_deletes: bool,
    /// Whether the registers began with different values, counting null.
    pub(super) differ: bool,
}

impl InitialValues {
    /// Finds the initial values, and replaces them with null in the history.
    pub(super) fn extract(history: &mut CompactHistory, initial: Initial<'_>) -> Self {
        let ids = match initial {
            Initial::Given(value) => {
                let keys = 0..history.keys.len();
                keys.map(|key| Some(history.value_id(key, value))).collect()
            }
            Initial::Unstated | Initial::Unknown => first_unwritten(history),
        };

        let mut values = ids.iter().flatten().map(|id| &history.values[*id]);
        let first = values.next();
        let mut found = Self {
            differ: values.any(|value| Some(value) != first),
            ..Self::default()
        };
        let mut replaced = FxHashMap::default();
        for (key, id) in ids.into_iter().enumerate() {
            let null = history.keys[key].null;
            if let Some(id) = id.filter(|id| *id != null) {
                let name = history.keys[key].name.clone();
                found.values.insert(name, history.values[id].clone());
                replaced.insert(id, null);
                replaced.insert(null, history.value_id(key, &Edn::kw(DELETED)));
            }
        }

        for access in history.txns.iter_mut().flat_map(|txn| &mut txn.accesses) {
            if let Some(&value) = replaced.get(&access.value) {
                let is_initial = value == history.keys[access.key].null;
                found.are_seen |= is_initial;
                found.has_deletes |= !is_initial;
                access.value = value;
            }
        }
        found
    }

    /// Returns a copy with the same replacements, or `None` if there were none.
    pub(super) fn replace_in(&self, transactions: &[Transaction]) -> Option<Vec<Transaction>> {
        if !self.are_seen && !self.has_deletes {
            return None;
        }
        let mut copy = transactions.to_vec();
        for entry in copy.iter_mut().flat_map(Transaction::entries_mut) {
            for mop in &mut entry.mops {
                // A read without a result also has null.
                let has_value = mop.is_write || entry.kind == OpType::Ok;
                match self.values.get(&mop.key) {
                    Some(initial) if *initial == mop.value => mop.value = Edn::Nil,
                    Some(_) if has_value && mop.value.is_nil() => mop.value = Edn::kw(DELETED),
                    _ => {}
                }
            }
        }
        Some(copy)
    }
}

/// Returns for each key the first value that a transaction read although none wrote it. A read of
/// null takes precedence.
fn first_unwritten(history: &CompactHistory) -> Vec<Option<usize>> {
    let accesses = || history.txns.iter().flat_map(|txn| &txn.accesses);
    let mut is_written = vec![false; history.values.len()];
    for access in accesses().chain(&history.unanswered) {
        is_written[access.value] |= access.is_write;
    }
    let mut firsts = vec![None; history.keys.len()];
    for read in accesses().filter(|access| !is_written[access.value]) {
        if firsts[read.key].is_none() || read.value == history.keys[read.key].null {
            firsts[read.key] = Some(read.value);
        }
    }
    firsts
}
