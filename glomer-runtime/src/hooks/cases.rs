//! The cases that a search must reach.

use std::cell::RefCell;
use std::collections::BTreeMap;

use crate::context::Context;

/// # Cases that a search must reach
impl Context {
    /// Names a case that a search must reach at least once, and says whether this call reaches it.
    ///
    /// A `Test` and a search of `glomer test` in virtual time count the runs that reached each case.
    /// They fail if no run reached it. Elsewhere, including in a `Cluster`, the call does nothing.
    ///
    /// A search knows only the cases whose calls ran. If the call is in code that may never run, also
    /// call it with `false` in the `init` handler.
    ///
    /// ```
    /// use glomer_runtime::prelude::*;
    ///
    /// #[handler("append")]
    /// fn append(log: &mut Vec<u64>, cx: &Context, after: usize, entry: u64) {
    ///     cx.sometimes("a follower truncated its log", after < log.len());
    ///     log.truncate(after);
    ///     log.push(entry);
    /// }
    /// ```
    #[inline]
    pub fn sometimes(&self, case: &'static str, is_reached: bool) {
        if let Some(cases) = self.core.hooks.cases.get() {
            cases.note(case, is_reached);
        }
    }
}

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
