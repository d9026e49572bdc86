//! Finds the read from which the order of two appends was inferred.

use super::transactions::{Entry, Transaction};
use super::txn_history::TxnHistory;
use crate::edn::Edn;

/// A read that puts an append of one transaction before an append of another.
pub(super) struct OrderingRead<'a> {
    pub(super) reader: &'a Transaction,
    pub(super) key: &'a Edn,
    pub(super) list: &'a Edn,
    /// The second append, if no read has it. It can then only follow all that reads have.
    pub(super) unread: Option<&'a Edn>,
}

impl<'a> OrderingRead<'a> {
    /// Returns the first read that has both appends in this order, or else the last one that has only the first.
    pub(super) fn find(
        txns: &'a TxnHistory<'_>,
        key: &'a Edn,
        first: &'a Entry,
        second: &'a Entry,
    ) -> Option<Self> {
        let appended = |entry: &'a Entry| {
            let appends = entry
                .mops
                .iter()
                .filter(|mop| mop.is_write && mop.key == *key);
            Vec::from_iter(appends.map(|mop| &mop.value))
        };
        let earlier = appended(first);
        let later = appended(second);

        let mut unread = later.clone();
        let mut last = None;
        for reader in txns.transactions() {
            for mop in reader.last_entry().reads().filter(|mop| mop.key == *key) {
                let elements = mop.value.as_seq().unwrap_or_default();
                unread.retain(|element| !elements.contains(element));
                let Some(start) = elements
                    .iter()
                    .position(|element| earlier.contains(&element))
                else {
                    continue;
                };
                let read = OrderingRead {
                    reader,
                    key,
                    list: &mop.value,
                    unread: None,
                };
                if elements[start..]
                    .iter()
                    .any(|element| later.contains(&element))
                {
                    return Some(read);
                }
                last = Some(read);
            }
        }
        Some(OrderingRead {
            unread: Some(unread.first()?),
            ..last?
        })
    }
}
