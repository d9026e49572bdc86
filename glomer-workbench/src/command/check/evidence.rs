//! Says how much somebody's own log shows, so that a check of nothing is not green.

use std::collections::{BTreeMap, BTreeSet};

use crate::edn::Edn;
use crate::history::{History, Op, OpType};
use crate::verdict::{Reason, Validity, Verdict};

/// Returns the verdict on the counts of somebody's own log. Unlike a workload, such a log does not
/// promise that each function succeeds: its only `cas` may rightly fail.
pub(super) fn stats_of_log(stats: &Verdict, history: &History) -> Verdict {
    let succeeded = || history.client_ops().filter(|op| op.kind == OpType::Ok);
    let is_read = |f: &str| ["read", "get", "dequeue", "drain", "poll"].contains(&f);
    let shows_nothing = succeeded().next().is_none()
        || history.client_ops().any(|op| is_read(&op.f)) && !succeeded().any(|op| is_read(&op.f));
    let mut verdict = Verdict::new(match shows_nothing {
        true => Validity::Unknown,
        false => Validity::True,
    });
    for (name, figure) in stats.figures() {
        verdict = verdict.figure(name, figure.clone());
    }
    for reason in stats.reasons() {
        verdict = match shows_nothing {
            true => verdict.because(reason.clone()),
            false => verdict.warn(reason.headline()),
        };
    }
    for f in without_ends(history) {
        verdict = verdict.warn(format!("no `{f}` has an end"));
    }
    for f in without_shared_keys(history) {
        verdict = verdict.warn(format!("no `{f}` has a key that another operation has"));
    }
    let only_writes = || {
        let mut functions = history.client_ops().map(|op| op.f.as_str());
        functions.all(|f| ["write", "put", "set", "append", "delete", "del"].contains(&f))
    };
    match shows_nothing {
        true if stats.reasons().is_empty() => {
            verdict.because(Reason::new("no read or other result is in the log"))
        }
        false if only_writes() => {
            verdict.warn("the log has no reads, so it shows nothing about the values")
        }
        _ => verdict,
    }
}

/// Returns the functions that have only starts, which the counts leave out.
fn without_ends(history: &History) -> Vec<&str> {
    let mut has_end: BTreeMap<&str, bool> = BTreeMap::new();
    for op in history.client_ops() {
        *has_end.entry(&op.f).or_default() |= op.kind != OpType::Invoke;
    }
    has_end.retain(|_, has_end| !*has_end);
    has_end.into_keys().collect()
}

/// Returns the functions of registers or locks that share no key with another function.
fn without_shared_keys(history: &History) -> Vec<&str> {
    let mut keys: BTreeMap<&str, BTreeSet<Option<&Edn>>> = BTreeMap::new();
    for op in history.client_ops().filter(|op| op.kind == OpType::Invoke) {
        keys.entry(&op.f).or_default().insert(op.key());
    }
    // A write that nobody reads is usual. So is a read of a whole set or queue, without a key.
    let is_base = |f: &str| ["write", "put", "set", "acquire"].contains(&f);
    if !keys.keys().any(|f| is_base(f)) {
        return Vec::new();
    }
    let is_alone = |f: &&str| {
        let mut others = keys.iter().filter(|(other, _)| *other != f);
        !is_base(f) && others.all(|(_, theirs)| theirs.is_disjoint(&keys[f]))
    };
    keys.keys().copied().filter(is_alone).collect()
}

/// Returns whether acquisitions of locks return numbers as texts. These may be fencing tokens, or
/// names of leases.
pub(super) fn has_tokens_as_texts(history: &History) -> bool {
    let is_number = |value: &Edn| matches!(value, Edn::String(it) if it.parse::<i64>().is_ok());
    history.pairs().into_iter().any(|(start, end)| {
        let returns_token = |end: &Op| is_number(&end.value) && end.value != start.value;
        start.f == "acquire" && end.is_some_and(returns_token)
    })
}
