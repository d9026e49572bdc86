//! The cases that a search must reach.

use std::cell::RefCell;
use std::collections::BTreeMap;

/// The cases that nodes and invariants have named, each with whether it was reached.
#[derive(Default)]
pub(crate) struct Cases(RefCell<BTreeMap<&'static str, bool>>);

impl Cases {
    pub(crate) fn note(&self, name: &'static str, is_reached: bool) {
        *self.0.borrow_mut().entry(name).or_default() |= is_reached;
    }

    /// Takes the cases that were named since the last call.
    pub(crate) fn take(&self) -> BTreeMap<&'static str, bool> {
        self.0.take()
    }
}
