//! The verdict on a history without operations.

use crate::verdict::Verdict;

/// Returns the verdict on a history without operations.
pub fn nothing() -> Verdict {
    Verdict::inconclusive("the history has no operations of clients, so it shows nothing")
}
