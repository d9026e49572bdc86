//! Former names of functions, so that programs written for them still build.

use glomer_checkers_core::verdict::Verdict;

use crate::checks::verdicts::Verdicts;
use crate::judge::{Shortfall, Tally};

impl Verdicts {
    /// Former name of [`by_importance`](Verdicts::by_importance).
    #[doc(hidden)]
    #[deprecated(note = "renamed to `by_importance`")]
    pub fn most_telling(&self) -> [(&'static str, &Verdict); 4] {
        self.by_importance()
    }
}

impl Tally {
    /// Former name of [`shortfall`](Tally::shortfall).
    #[deprecated(note = "renamed to `shortfall`")]
    pub fn shows_too_little(&self) -> Option<Shortfall> {
        self.shortfall()
    }
}
