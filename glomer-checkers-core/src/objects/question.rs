//! Verdicts that wait for the user to correct the history, or to say what it means.

use crate::verdict::name::Name;
use crate::verdict::{Validity, Verdict};

/// The figure with the question that an unknown verdict depends on.
pub const QUESTION: &str = "question";

/// Returns an unknown verdict with a question. `glomer check` refuses such a history.
pub(super) fn ask(question: &str) -> Verdict {
    Verdict::new(Validity::Unknown)
        .figure(QUESTION, question)
        .because(Name::Unreadable.reason(question))
}
