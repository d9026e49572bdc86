//! Finds the caveats of a history outside of a run, so that a check that examined nothing is inconclusive.

use std::collections::{BTreeMap, BTreeSet};

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{History, OpType};
use glomer_checkers_core::internal::Name;
use glomer_checkers_core::internal::objects::{has_reads, split_keys};
use glomer_checkers_core::verdict::{Validity, Verdict};

/// Returns the verdict on a log's operation counts, in any notation. Unlike a run, a log does not
/// guarantee that each function succeeds: its only `cas` may rightly fail.
///
/// If the log is of a known object, any operation that reveals the state can stand in for a read.
pub(super) fn stats_of_log(stats: &Verdict, history: &History, is_known_object: bool) -> Verdict {
    let succeeded = || history.client_ops().filter(|op| op.kind == OpType::Ok);
    let is_read = |f: &str| ["read", "get", "dequeue", "drain", "poll"].contains(&f);
    let lacks_reads = history.client_ops().any(|op| is_read(&op.f))
        && !succeeded().any(|op| is_read(&op.f))
        && !(is_known_object && has_reads(history, |end| !is_read(&end.f)));
    let split = split_keys(history);
    let (alone_reads, alone): (Vec<_>, Vec<_>) =
        without_shared_keys(split.as_ref().unwrap_or(history))
            .into_iter()
            .partition(|(f, _)| is_read(f));
    let is_inconclusive = succeeded().next().is_none() || lacks_reads || !alone_reads.is_empty();
    let mut verdict = Verdict::new(if is_inconclusive {
        Validity::Unknown
    } else {
        Validity::True
    });
    for (name, figure) in stats.figures() {
        verdict = verdict.figure(name, figure.clone());
    }
    for (f, base) in alone_reads {
        verdict = verdict.because(Name::Inconclusive.reason(format!(
            "no `{f}` has a key that any `{base}` has. Read the written keys, and log both in the same form: \
             7 and \"7\" are different keys"
        )));
    }
    for reason in stats.reasons() {
        verdict = if is_inconclusive {
            verdict.because(reason.clone())
        } else {
            verdict.warn(reason.headline())
        };
    }
    for f in without_ends(history) {
        verdict = verdict.warn(format!("no `{f}` has an end"));
    }
    for (f, base) in alone {
        verdict = verdict.warn(format!("no `{f}` has a key that any `{base}` has"));
    }
    if is_inconclusive && verdict.reasons().is_empty() {
        verdict.because(Name::Inconclusive.reason("no read or other result is in the log"))
    } else {
        verdict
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

/// Returns the functions of registers or locks that meet no write, each with a function that writes.
fn without_shared_keys(history: &History) -> Vec<(&str, &str)> {
    let mut keys: BTreeMap<&str, BTreeSet<Option<&Edn>>> = BTreeMap::new();
    for op in history.client_ops().filter(|op| op.kind == OpType::Invoke) {
        keys.entry(&op.f).or_default().insert(op.key());
    }
    // Logs often have writes that no operation reads, so writes get no warning. Sets and queues get none
    // either, because their reads may lack a key.
    let is_base = |f: &str| ["write", "put", "set", "acquire"].contains(&f);
    let Some(base) = keys.keys().copied().find(|f| is_base(f)) else {
        return Vec::new();
    };
    let gives_value = |f: &str| !["read", "get", "delete", "del", "remove", "release"].contains(&f);
    let is_alone = |f: &&str| {
        let mut partners = keys
            .iter()
            .filter(|(other, _)| *other != f && (gives_value(f) || gives_value(other)));
        !is_base(f) && partners.all(|(_, theirs)| theirs.is_disjoint(&keys[f]))
    };
    let alone = keys.keys().copied().filter(is_alone);
    alone.map(|f| (f, base)).collect()
}
