//! Lets the registers of transactions begin with a value.
//!
//! The checker knows one initial state, null. So a read of the initial value becomes a read of null.

use rustc_hash::{FxHashMap, FxHashSet};

use super::expected::Expected;
use crate::edn::Edn;
use crate::history::{History, Op, OpType};
use crate::verdict::{Reason, Validity, Verdict};

/// Returns the key and the value of each read or each write of a transaction.
fn accesses<'o>(op: &'o Op, names: [&'static str; 2]) -> impl Iterator<Item = (&'o Edn, &'o Edn)> {
    let mops = op.value.as_seq().unwrap_or_default().iter();
    mops.filter_map(move |mop| match mop.as_seq()? {
        [f, key, value] if names.contains(&f.name()?.trim_start_matches(':')) => Some((key, value)),
        _ => None,
    })
}

fn writes(history: &History) -> impl Iterator<Item = (&Edn, &Edn)> {
    history
        .client_ops()
        .flat_map(|op| accesses(op, ["w", "write"]))
}

fn reads(history: &History) -> impl Iterator<Item = (&Edn, &Edn)> {
    let ends = history.client_ops().filter(|op| op.kind == OpType::Ok);
    ends.flat_map(|op| accesses(op, ["r", "read"]))
}

/// Returns the first value of each key that a transaction read although none wrote it.
pub(super) fn unwritten(history: &History) -> FxHashMap<&Edn, &Edn> {
    let written: FxHashSet<(&Edn, &Edn)> = writes(history).collect();
    let mut firsts = FxHashMap::default();
    for (key, value) in reads(history).filter(|read| !written.contains(read)) {
        firsts.entry(key).or_insert(value);
    }
    firsts.retain(|_, value| !value.is_nil());
    firsts
}

/// Checks transactions over registers that begin as expected.
pub(super) fn with_initial_values(
    history: &History,
    expected: &Expected,
    check: impl Fn(&History) -> Verdict,
) -> Verdict {
    let initial: FxHashMap<&Edn, &Edn> = match &expected.initial_value {
        _ if expected.unknown_initial_values => unwritten(history),
        Edn::Nil => return check(history),
        value => reads(history).map(|(key, _)| (key, value)).collect(),
    };
    if let Some((key, value)) = writes(history).find(|(key, value)| initial.get(key) == Some(value))
    {
        return rewritten(key, value);
    }
    if let Some((key, _)) =
        reads(history).find(|(key, value)| value.is_nil() && initial.contains_key(key))
    {
        return Verdict::unknown(format!(
            "a transaction read null from key {key}, although that register begins with {}",
            initial[key]
        ));
    }
    let mut from_null = history.clone();
    for op in &mut from_null.0 {
        let (Edn::Vector(mops) | Edn::List(mops)) = &mut op.value else {
            continue;
        };
        for mop in mops {
            if let Edn::Vector(parts) | Edn::List(parts) = mop
                && let [_, key, value] = parts.as_mut_slice()
                && initial.get(key) == Some(&&*value)
            {
                *value = Edn::Nil;
            }
        }
    }
    let verdict = check(&from_null);
    let is_invalid = verdict.validity() == Validity::False;
    if expected.unknown_initial_values {
        if is_invalid && let Some((key, value)) = early_read(history, &initial) {
            return rewritten(key, value);
        }
    } else if !is_invalid && let Some((key, value)) = unwritten(&from_null).into_iter().min() {
        // The checker would take that value for the initial one.
        return verdict.refuted(Reason::new(format!(
            "a transaction read {value} from key {key}, which begins with {} and never got that value",
            expected.initial_value
        )));
    }
    if verdict.reasons().is_empty() || initial.is_empty() {
        verdict
    } else {
        verdict.warn("in the reasons, nil stands for the initial value of a key")
    }
}

/// Returns a read that ended before any write of its value began, on a key without a known initial value.
fn early_read<'a>(
    history: &'a History,
    initial: &FxHashMap<&Edn, &Edn>,
) -> Option<(&'a Edn, &'a Edn)> {
    let mut written = FxHashSet::default();
    history.client_ops().find_map(|op| {
        written.extend(accesses(op, ["w", "write"]));
        accesses(op, ["r", "read"]).find(|read @ (key, value)| {
            op.kind == OpType::Ok
                && !value.is_nil()
                && !written.contains(read)
                && !initial.contains_key(key)
        })
    })
}

fn rewritten(key: &Edn, value: &Edn) -> Verdict {
    Verdict::unknown(format!(
        "a transaction writes the initial value {value} to key {key}, so a read of it does not show \
         which write it saw: check the history with `--workload multi-register`"
    ))
}
