//! What a node says to a search over many seeds.

use super::Context;

impl Context {
    /// Names a case that a search must reach at least once, and says whether this call reaches it.
    ///
    /// A `Test` and a search of `glomer test` in virtual time count the runs that reached each case.
    /// They fail if no run reached it. Elsewhere, the call does nothing.
    ///
    /// A search knows only the cases whose calls ran. If the call is in code that may never run, also
    /// call it with `false` in the `init` handler.
    ///
    /// ```
    /// use glomer_runtime::prelude::*;
    ///
    /// #[handler("append")]
    /// fn append(log: &mut Vec<u64>, cx: &Context, after: usize, entry: u64) {
    ///     cx.sometimes("a follower cut its log", after < log.len());
    ///     log.truncate(after);
    ///     log.push(entry);
    /// }
    /// ```
    #[inline]
    pub fn sometimes(&self, case: &'static str, is_reached: bool) {
        if let Some(cases) = self.core.cases.get() {
            cases.note(case, is_reached);
        }
    }
}
