//! The edits that the check of a value gets.

use std::cell::Cell;

use super::ledger::Update;

/// An edit that a replica has made or applied. See [`Replica::check_value`](super::Replica::check_value).
#[derive(Debug)]
pub struct Applied<'a, E> {
    /// The edit.
    pub edit: &'a E,
    pub(super) update: &'a Update,
    /// Whether the check has asked a question that only the library could answer.
    pub(super) is_unsure: &'a Cell<bool>,
}

impl<E> Applied<'_, E> {
    /// Returns whether the replica that made this edit had the `other` edit at that time.
    ///
    /// Only the library knows that if `other` came before its own causes, or may have come inside another
    /// update or a sync. A check that asks about such a pair does not count, so ask only about edits that
    /// conflict. With [`Order::Causal`](super::Order::Causal) and without syncs, each check counts.
    pub fn saw(&self, other: &Self) -> bool {
        let (had, other) = (&self.update.after, other.update);
        let is_possible: bool = had.known.has(other.index);
        if is_possible && !(had.applied.has(other.index) && had.applied.has_all(&other.after.known))
        {
            self.is_unsure.set(true);
        }
        is_possible
    }
}
