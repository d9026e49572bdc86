//! Checks one object for each key of a history.

use std::collections::BTreeMap;

use rustc_hash::FxHashMap;

use super::question::{QUESTION, ask};
use crate::edn::Edn;
use crate::history::{History, Op, OpType};
use crate::verdict::internal::VerdictExt;
use crate::verdict::{Validity, Verdict, merge_validity};

/// Returns whether each function names keys. If only some do, such as the enqueues of messages with
/// keys, the others concern the whole object.
pub(super) fn has_keys(history: &History) -> bool {
    let mut functions: FxHashMap<&str, bool> = FxHashMap::default();
    for op in history.client_ops().filter(|op| op.kind == OpType::Invoke) {
        *functions.entry(&op.f).or_default() |= op.key().is_some();
    }
    !functions.is_empty() && functions.into_values().all(|has_key| has_key)
}

/// Returns the starts and ends of each key.
pub(super) fn by_key(history: &History) -> BTreeMap<&Edn, Vec<&Op>> {
    let mut objects: BTreeMap<&Edn, Vec<&Op>> = BTreeMap::new();
    for (start, end) in history.pairs() {
        let key = start.key().unwrap_or(&Edn::Nil);
        objects
            .entry(key)
            .or_default()
            .extend([start].into_iter().chain(end));
    }
    objects
}

/// Checks the operations of each key by themselves. With several keys, the figures have the layout of
/// Jepsen's independent checker.
pub(super) fn each_key(history: &History, check: &dyn Fn(&History) -> Verdict) -> Verdict {
    if !has_keys(history) {
        return check(history);
    }
    let objects = by_key(history);
    if objects.len() == 1 {
        return check(history);
    }
    let has_changes = history.client_ops().any(|op| op.f != "read");
    let verdicts = objects.into_iter().map(|(key, mut ops)| {
        ops.sort_by_cached_key(|op| op.index);
        let is_untouched = has_changes && ops.iter().all(|op| op.f == "read");
        let verdict = check(&History(ops.into_iter().cloned().collect()));
        // A key that nobody wrote must not make the whole history inconclusive.
        if is_untouched && verdict.is_inconclusive() {
            (key, Verdict::new(true))
        } else {
            (key, verdict)
        }
    });
    let mut verdicts: Vec<(&Edn, Verdict)> = verdicts.collect();
    let validity = merge_validity(verdicts.iter().map(|(_, verdict)| verdict.validity()));
    let mut questions = verdicts.iter();
    if validity == Validity::Unknown
        && let Some(question) = questions.find_map(|(_, verdict)| verdict.get(QUESTION)?.name())
    {
        return ask(question);
    }
    let results = verdicts
        .iter()
        .map(|(key, verdict)| ((*key).clone(), verdict.to_edn(history)));
    let failures = verdicts
        .iter()
        .filter(|(_, verdict)| verdict.validity() == Validity::False);
    let error = verdicts.iter().find_map(|(key, verdict)| {
        let error = format!("at key {key}, {}", verdict.error()?);
        Some((error, verdict.lacks_results()))
    });
    let mut merged = match (validity, error) {
        (Validity::Unknown, Some((error, true))) => Verdict::inconclusive(error),
        (Validity::Unknown, Some((error, false))) => Verdict::unknown(error),
        _ => Verdict::new(validity),
    }
    .figure("results", Edn::Map(results.collect()))
    .figure(
        "failures",
        Edn::vector(failures.map(|(key, _)| (*key).clone())),
    );
    verdicts.sort_by_key(|(_, verdict)| std::cmp::Reverse(verdict.validity()));
    for (key, verdict) in &verdicts {
        if verdict.validity() != Validity::True {
            for reason in verdict.reasons() {
                merged = merged.because(reason.clone().at_key(key));
            }
        }
        for warning in verdict.warnings() {
            merged = merged.warn(format!("at key {key}, {warning}"));
        }
    }
    merged
}
