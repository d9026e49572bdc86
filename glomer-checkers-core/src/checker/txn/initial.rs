//! Finds the value with which each register began.
//!
//! All other modules know one initial state, null. So this step comes first, and turns each initial
//! value into null.

use rustc_hash::FxHashMap;

use super::transactions::Transaction;
use super::witness::CompactHistory;
use crate::edn::Edn;

/// What the user said about the initial values.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Initial<'a> {
    /// Nothing. Registers should begin empty, but a store may return a default, as a Go map returns 0.
    Unstated,
    /// Each register may begin with any value.
    Unknown,
    Given(&'a Edn),
}

/// The initial value of each key that did not begin empty.
pub(super) struct InitialValues(FxHashMap<Edn, Edn>);

impl InitialValues {
    /// Finds the initial values, and replaces them with null in the history.
    pub(super) fn extract(history: &mut CompactHistory, initial: Initial<'_>) -> Self {
        let ids = match initial {
            Initial::Given(value) => {
                let keys = 0..history.keys.len();
                keys.map(|key| history.find_value(key, value)).collect()
            }
            Initial::Unstated | Initial::Unknown => first_unwritten(history),
        };
        let mut values = FxHashMap::default();
        for access in history.txns.iter_mut().flat_map(|txn| &mut txn.accesses) {
            let key = &history.keys[access.key];
            if ids[access.key] == Some(access.value) && access.value != key.null {
                values.insert(key.name.clone(), history.values[access.value].clone());
                access.value = key.null;
            }
        }
        Self(values)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns a copy with null in place of the initial values, or `None` if there are none.
    pub(super) fn replace_in(&self, transactions: &[Transaction]) -> Option<Vec<Transaction>> {
        if self.is_empty() {
            return None;
        }
        let mut copy = transactions.to_vec();
        let entries = copy.iter_mut().flat_map(Transaction::entries_mut);
        for mop in entries.flat_map(|entry| &mut entry.mops) {
            if self.0.get(&mop.key) == Some(&mop.value) {
                mop.value = Edn::Nil;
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
