//! The edits that the check of a value gets.

use std::cell::RefCell;
use std::collections::BTreeMap;

use super::ledger::Update;

/// An edit that a replica has made or applied. See [`Replica::check_value`](super::Replica::check_value).
#[derive(Debug)]
pub struct Applied<'a, E> {
    /// The edit.
    pub edit: &'a E,
    pub(super) update: &'a Update,
    pub(super) answers: &'a RefCell<Answers>,
}

impl<E> Applied<'_, E> {
    /// Returns whether the replica that made this edit had the `other` edit at that time.
    ///
    /// Only the library knows that if `other` came before its own causes, or may have come inside another
    /// update or a sync. If a check asks about such pairs and fails, Glomer repeats it with other answers. The value
    /// is wrong only if no answers explain it. So ask only about edits that conflict.
    pub fn saw(&self, other: &Self) -> bool {
        let had = &self.update.after;
        let other = other.update;
        let is_possible = had.known.has(other.index);
        if is_possible && !(had.applied.has(other.index) && had.applied.has_all(&other.after.known))
        {
            return self
                .answers
                .borrow_mut()
                .get((self.update.index, other.index));
        }
        is_possible
    }
}

/// The assumed answers to questions that only the library could answer, in the order in which a check asked.
#[derive(Debug, Default)]
pub(super) struct Answers {
    asked: Vec<Pair>,
    given: BTreeMap<Pair, bool>,
}

/// The indexes of an edit, and of one that it may have seen.
type Pair = (usize, usize);

impl Answers {
    fn get(&mut self, pair: Pair) -> bool {
        *self.given.entry(pair).or_insert_with(|| {
            self.asked.push(pair);
            true
        })
    }

    /// Moves to the next combination, depth first. Returns `false` after the last one.
    pub(super) fn advance(&mut self) -> bool {
        while let Some(last) = self.asked.last() {
            if self.given.insert(*last, false) == Some(true) {
                return true;
            }
            self.given.remove(last);
            self.asked.pop();
        }
        false
    }
}
