//! Reads of null. Go sends null for an empty list, so null is a result, although it looks like none.

use super::NilRead;
use super::inconclusive::has_reads;
use super::question::ask;
use crate::edn::Edn;
use crate::history::typed::TypedHistory;
use crate::history::{History, step};
use crate::verdict::{Validity, Verdict};

const WHICH_MEANING: &str = "the history is valid only if a read of nil has an unknown result. Add \
    `--nil-reads unknown` if so, as in Knossos, or `--nil-reads empty` if the register had no value";

/// Checks registers with the meaning of null that the user gave. If there is none, and the history
/// `is_ambiguous`, the verdict must hold for both meanings.
pub(super) fn with_meaning(
    given: Option<NilRead>,
    is_ambiguous: bool,
    check: impl Fn(NilRead) -> Verdict,
) -> Verdict {
    let verdict = check(given.unwrap_or(NilRead::Empty));
    if given.is_some() || !is_ambiguous || verdict.validity() == Validity::True {
        return verdict;
    }
    let lenient = check(NilRead::Unknown);
    match (lenient.validity(), verdict.validity()) {
        (Validity::True, Validity::False) => ask(WHICH_MEANING),
        (Validity::True, _) => verdict,
        _ => lenient,
    }
}

/// Returns whether any operation revealed the state of a register, apart from reads of null.
pub(super) fn has_other_reads(history: &History) -> bool {
    let has_value = |mop: &Edn| matches!(step(mop), Some(("r", _, value)) if !value.is_nil());
    has_reads(history, |end| match end.f.as_str() {
        "read" | "get" => !end.value.is_nil(),
        "txn" => end.value.as_seq().unwrap_or_default().iter().any(has_value),
        _ => true,
    })
}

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
