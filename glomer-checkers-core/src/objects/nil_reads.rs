//! Reads of null. Go sends null for an empty list, so null is a result, although it looks like none.

use crate::edn::Edn;
use crate::history::typed::TypedHistory;
use crate::verdict::{Validity, Verdict};

/// Says what null was taken for, if an invalid history of another tool ends with such a read.
pub(super) fn with_nil_warning<'h, Op>(
    verdict: Verdict,
    history: &'h TypedHistory<Op, Edn>,
    is_read: impl Fn(&'h Op) -> bool,
    meaning: &str,
) -> Verdict {
    let reads = history
        .iter()
        .rev()
        .filter(|operation| is_read(&operation.op));
    let last = reads.filter_map(|read| read.output()).next();
    if verdict.validity() != Validity::False || !history.is_foreign() || last != Some(&Edn::Nil) {
        return verdict;
    }
    verdict.warn(format!(
        "a read of nil counts as {meaning}. If its result was not recorded, give it the outcome info"
    ))
}
