//! Verdicts for inconclusive histories: those without operations, or without reads.

use super::independent;
use crate::checker::kafka::{EMPTY, UNSEEN};
use crate::edn::Edn;
use crate::history::{
    EXPECTED_VERSION, HAD_NO_VALUE, HAD_VALUE, History, LITERAL, Op, OpType, RETURNED_VERSION,
};
use crate::verdict::internal::VerdictExt;
use crate::verdict::{Validity, Verdict};

/// Returns the verdict on a history without operations.
pub fn nothing() -> Verdict {
    Verdict::inconclusive("the history has no client operations, so it is inconclusive")
}

/// Makes the verdict on a history without reads inconclusive, unless the writes contradict each other.
pub fn requiring_reads(history: &History, verdict: Verdict) -> Verdict {
    if has_reads(history, |_| true)
        || verdict.error().is_some()
        || verdict.validity() == Validity::False && !only_misses_polls(&verdict.to_edn(history))
    {
        return verdict;
    }
    let unknown = Verdict::inconclusive("the history has no reads, so it is inconclusive");
    let figures = verdict.figures().iter().cloned();
    figures.fold(unknown, |merged, (name, value)| merged.figure(name, value))
}

/// Returns whether an operation revealed the state of its object. `counts` selects the ends to consider.
pub fn has_reads(history: &History, counts: impl Fn(&Op) -> bool) -> bool {
    let split = independent::split(history);
    let mut operations = split.as_ref().unwrap_or(history).pairs().into_iter();
    operations.any(|(start, end)| end.is_some_and(|end| counts(end) && reads(start, end)))
}

/// Returns whether the end of an operation may say something about the state of its object.
fn reads(start: &Op, end: &Op) -> bool {
    let is_write = |step: &Edn| {
        let f = step.as_seq().and_then(|step| step.first()?.name());
        matches!(
            f.map(|f| f.trim_start_matches(':')),
            Some("w" | "write" | "append" | "send")
        )
    };
    match start.f.as_str() {
        _ if end.kind == OpType::Info => false,
        // Only the error of a failure can show something, such as a missing key.
        f if end.kind == OpType::Fail && (f == "txn" || end.error.is_none()) => false,
        _ if start
            .extra(EXPECTED_VERSION)
            .or(start.extra(RETURNED_VERSION))
            .is_some() =>
        {
            true
        }
        "write" | "put" | "set" | "append" | "add" | "enqueue" | "broadcast" | "transfer"
        | "send" | "assign" | "subscribe" | "crash" => false,
        "delete" | "del" | "remove" => matches!(end.value.name(), Some(HAD_VALUE | HAD_NO_VALUE)),
        "incr" | "increment" | "inc" | "decr" | "decrement" | "dec" => {
            !end.value.is_nil() && (end.value != start.value || start.extra(LITERAL).is_some())
        }
        "txn" => !end.value.as_seq().unwrap_or_default().iter().all(is_write),
        _ => true,
    }
}

/// Returns whether these are the results of logs whose only error is that nobody polled their messages.
fn only_misses_polls(results: &Edn) -> bool {
    if let Some(keys) = results.get("results").and_then(Edn::as_map) {
        return keys.iter().all(|(_, results)| only_misses_polls(results));
    }
    let errors = results.get("bad-error-types").and_then(Edn::as_seq);
    errors.is_some_and(|errors| {
        errors
            .iter()
            .all(|error| matches!(error.name(), Some(UNSEEN | EMPTY)))
    })
}
