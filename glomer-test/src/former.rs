//! Former names of functions, so that programs written for them still build.

use glomer_checkers_core::verdict::Verdict;

use crate::checks::verdicts::Verdicts;

impl Verdicts {
    /// Former name of [`by_importance`](Verdicts::by_importance).
    #[deprecated(note = "renamed to `by_importance`")]
    pub fn most_telling(&self) -> [(&'static str, &Verdict); 4] {
        self.by_importance()
    }
}
