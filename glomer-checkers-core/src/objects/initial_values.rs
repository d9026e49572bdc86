//! Lets the registers of transactions begin with a value.
//!
//! The checker knows one initial state, null. So a read of the initial value becomes a read of null.

use rustc_hash::{FxHashMap, FxHashSet};

use super::expected::Expected;
use crate::checker::ConsistencyModel;
use crate::checker::txn::forbids_stale_reads;
use crate::edn::Edn;
use crate::history::{History, Op, OpType};
use crate::verdict::{Reason, Validity, Verdict};

const READ: [&str; 2] = ["r", "read"];
const WRITE: [&str; 2] = ["w", "write"];

/// Returns the key and the value of a micro-operation that has one of these names.
fn access<'o>(mop: &'o Edn, names: [&str; 2]) -> Option<(&'o Edn, &'o Edn)> {
    match mop.as_seq()? {
        [f, key, value] if names.contains(&f.name()?.trim_start_matches(':')) => Some((key, value)),
        _ => None,
    }
}

fn accesses<'o>(op: &'o Op, names: [&'static str; 2]) -> impl Iterator<Item = (&'o Edn, &'o Edn)> {
    let mops = op.value.as_seq().unwrap_or_default().iter();
    mops.filter_map(move |mop| access(mop, names))
}

fn writes(history: &History) -> impl Iterator<Item = (&Edn, &Edn)> {
    history.client_ops().flat_map(|op| accesses(op, WRITE))
}

fn reads(history: &History) -> impl Iterator<Item = (&Edn, &Edn)> {
    let ends = history.client_ops().filter(|op| op.kind == OpType::Ok);
    ends.flat_map(|op| accesses(op, READ))
}

/// Returns the first value of each key that a transaction read although none wrote it.
fn unwritten_or_null(history: &History) -> FxHashMap<&Edn, &Edn> {
    let written: FxHashSet<(&Edn, &Edn)> = writes(history).collect();
    let mut firsts = FxHashMap::default();
    for (key, value) in reads(history).filter(|read| !written.contains(read)) {
        firsts.entry(key).or_insert(value);
    }
    firsts
}

/// Like [`unwritten_or_null`], without the keys that began empty.
pub(super) fn unwritten(history: &History) -> FxHashMap<&Edn, &Edn> {
    let mut firsts = unwritten_or_null(history);
    firsts.retain(|_, value| !value.is_nil());
    firsts
}

/// Checks transactions over registers that begin as expected.
pub(super) fn with_initial_values(
    history: &History,
    expected: &Expected,
    models: &[ConsistencyModel],
    check: impl Fn(&History) -> Verdict,
) -> Verdict {
    let initial: FxHashMap<&Edn, &Edn> = match &expected.initial_value {
        _ if expected.unknown_initial_values => unwritten(history),
        Edn::Nil if expected.is_initial_value_given => FxHashMap::default(),
        Edn::Nil => return check(history),
        value => reads(history).map(|(key, _)| (key, value)).collect(),
    };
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
    let mut verdict = check(&from_null);
    let is_invalid = verdict.validity() == Validity::False;
    if expected.unknown_initial_values {
        if is_invalid && let ambiguous @ [first, ..] = &ambiguous_reads(history, models)[..] {
            // An anomaly that remains without these reads does not depend on what they saw.
            for read in ambiguous.iter().rev() {
                read.remove_from(&mut from_null);
            }
            verdict = check(&from_null);
            if verdict.validity() != Validity::False {
                return Verdict::unknown(format!(
                    "the history is invalid unless a register began with a value that a transaction also \
                     writes, such as key {} with {}: give `--initial-value`, or write only new values",
                    first.key, first.value
                ));
            }
        }
    } else if !is_invalid && let Some((key, value)) = unwritten(&from_null).into_iter().min() {
        // The checker would take that value for the initial one.
        return verdict.refuted(Reason::new(format!(
            "a transaction read {value} from key {key}, which begins with {} and never got that value",
            expected.initial_value
        )));
    } else if !is_invalid
        && let Some((key, value)) =
            writes(history).find(|(key, value)| initial.get(key) == Some(value))
    {
        return rewritten(key, value);
    }
    if verdict.reasons().is_empty() || initial.is_empty() {
        verdict
    } else {
        verdict.warn("in the reasons, nil stands for the initial value of a key")
    }
}

struct Read<'a> {
    key: &'a Edn,
    value: &'a Edn,
    /// The position of the invocation in the history.
    start: Option<usize>,
    end: usize,
    /// The position within the transaction.
    index: usize,
}

impl Read<'_> {
    fn remove_from(&self, history: &mut History) {
        for position in self.start.into_iter().chain([self.end]) {
            if let Edn::Vector(mops) | Edn::List(mops) = &mut history.0[position].value
                && let Some((key, _)) = mops.get(self.index).and_then(|mop| access(mop, READ))
                && key == self.key
            {
                mops.remove(self.index);
            }
        }
    }
}

/// Returns the reads that may have seen either a write or an equal, unknown initial value, in order.
///
/// Where reads may be stale, any value could be the initial one, and no read would be left to check. So a
/// value is a candidate only if a client read it before the key's first write ended, or before any write
/// of that value began.
fn ambiguous_reads<'a>(history: &'a History, models: &[ConsistencyModel]) -> Vec<Read<'a>> {
    let known = unwritten_or_null(history);
    let allows_stale_reads = !forbids_stale_reads(models);
    let mut starts = FxHashMap::default();
    let mut written = FxHashSet::default();
    let mut overwritten_at = FxHashMap::default();
    let mut candidates = FxHashSet::default();
    let mut reads = Vec::new();
    for (position, op) in history.0.iter().enumerate() {
        written.extend(accesses(op, WRITE));
        let start = starts.remove(&op.process);
        if op.kind == OpType::Invoke {
            starts.insert(op.process, position);
        }
        if op.kind != OpType::Ok {
            continue;
        }
        let mut own = FxHashSet::default();
        for (index, mop) in op.value.as_seq().unwrap_or_default().iter().enumerate() {
            if let Some((key, _)) = access(mop, WRITE) {
                own.insert(key);
                overwritten_at.entry(key).or_insert(position);
            } else if let Some((key, value)) = access(mop, READ)
                && !known.contains_key(key)
                && !own.contains(key)
            {
                let began = start.unwrap_or(position);
                let is_early = overwritten_at.get(key).is_none_or(|&end| began < end);
                if is_early || !written.contains(&(key, value)) {
                    candidates.insert((key, value));
                }
                if is_early || allows_stale_reads || start.is_none() {
                    reads.push(Read {
                        key,
                        value,
                        start,
                        end: position,
                        index,
                    });
                }
            }
        }
    }
    reads.retain(|read| candidates.contains(&(read.key, read.value)));
    reads
}

fn rewritten(key: &Edn, value: &Edn) -> Verdict {
    Verdict::unknown(format!(
        "a transaction writes the initial value {value} to key {key}, so a read of it does not show \
         which write it saw: check the history with `--workload multi-register`"
    ))
}
