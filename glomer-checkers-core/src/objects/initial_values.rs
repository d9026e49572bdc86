//! Applies the user's options about the initial values of registers to transactions.

use rustc_hash::{FxHashMap, FxHashSet};

use super::expected::Expected;
use crate::checker::ConsistencyModel;
use crate::checker::txn::{Initial, forbids_stale_reads};
use crate::edn::Edn;
use crate::history::{History, Op, OpType, step};
use crate::verdict::{Validity, Verdict};

const READ: &str = "r";
const WRITE: &str = "w";

/// Returns the key and the value of a micro-operation with this function.
fn access<'o>(mop: &'o Edn, function: &str) -> Option<(&'o Edn, &'o Edn)> {
    let (f, key, value) = step(mop)?;
    (f == function).then_some((key, value))
}

fn accesses<'o>(op: &'o Op, function: &'static str) -> impl Iterator<Item = (&'o Edn, &'o Edn)> {
    let mops = op.value.as_seq().unwrap_or_default().iter();
    mops.filter_map(move |mop| access(mop, function))
}

fn writes(history: &History) -> impl Iterator<Item = (&Edn, &Edn)> {
    history.client_ops().flat_map(|op| accesses(op, WRITE))
}

fn reads(history: &History) -> impl Iterator<Item = (&Edn, &Edn)> {
    let ends = history.client_ops().filter(|op| op.kind == OpType::Ok);
    ends.flat_map(|op| accesses(op, READ))
}

/// Returns the invocation's index and the key of the first read or write that fits. A read must have
/// succeeded, and a write must not have failed.
fn find<'a>(
    history: &'a History,
    function: &'static str,
    fits: impl Fn(&Edn, &Edn) -> bool,
) -> Option<(usize, &'a Edn)> {
    history.pairs().into_iter().find_map(|(start, end)| {
        let op = match function {
            READ => end.filter(|end| end.kind == OpType::Ok)?,
            _ if end.is_some_and(|end| end.kind == OpType::Fail) => return None,
            _ => start,
        };
        let (key, _) = accesses(op, function).find(|(key, value)| fits(key, value))?;
        Some((start.index, key))
    })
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
    check: impl Fn(&History, Initial<'_>) -> Verdict,
) -> Verdict {
    match &expected.initial_value {
        _ if expected.unknown_initial_values => with_unknown_values(history, models, check),
        Edn::Nil if expected.is_initial_value_given => check(history, Initial::Given(&Edn::Nil)),
        Edn::Nil => check(history, Initial::Unstated),
        initial => with_given_value(history, initial, check),
    }
}

fn with_given_value(
    history: &History,
    initial: &Edn,
    check: impl Fn(&History, Initial<'_>) -> Verdict,
) -> Verdict {
    if let Some((index, key)) = unexplained_null(history, |_| true) {
        return read_of_null(index, key, initial);
    }
    let verdict = check(history, Initial::Given(initial));
    let is_proved = verdict.validity() == Validity::True && verdict.warnings().is_empty();
    if is_proved || verdict.validity() == Validity::False {
        return verdict;
    }
    let read: FxHashSet<&Edn> = reads(history).map(|(key, _)| key).collect();
    match find(history, WRITE, |key, value| {
        value == initial && read.contains(key)
    }) {
        Some((index, key)) => Verdict::unknown(format!(
            "operation {index} writes the initial value {initial} to key {key}, so a read of it does \
             not show which write it saw: check the history with `--workload multi-register`"
        )),
        None => verdict,
    }
}

fn with_unknown_values(
    history: &History,
    models: &[ConsistencyModel],
    check: impl Fn(&History, Initial<'_>) -> Verdict,
) -> Verdict {
    let initial = unwritten(history);
    if let Some((index, key)) = unexplained_null(history, |key| initial.contains_key(key)) {
        return read_of_null(index, key, initial[key]);
    }
    let verdict = check(history, Initial::Unknown);
    if verdict.validity() != Validity::False {
        return verdict;
    }
    let ambiguous = ambiguous_reads(history, models);
    let Some(first) = ambiguous.first() else {
        return verdict;
    };
    // An anomaly that remains without these reads does not depend on what they saw.
    let mut rest = history.clone();
    for read in ambiguous.iter().rev() {
        read.remove_from(&mut rest);
    }
    let verdict = check(&rest, Initial::Unknown);
    if verdict.validity() == Validity::False {
        return verdict;
    }
    Verdict::unknown(format!(
        "the history is invalid unless a register began with a value that a transaction also writes, \
         such as key {} with {}, which operation {} read: give `--initial-value`, or write only new values",
        first.key,
        first.value,
        history.0[first.start.unwrap_or(first.end)].index
    ))
}

/// Finds a read of null from a register that began with a value, and to which no transaction wrote null.
fn unexplained_null(history: &History, has_value: impl Fn(&Edn) -> bool) -> Option<(usize, &Edn)> {
    let nulls = writes(history).filter(|(_, value)| value.is_nil());
    let deleted: FxHashSet<&Edn> = nulls.map(|(key, _)| key).collect();
    find(history, READ, |key, value| {
        value.is_nil() && has_value(key) && !deleted.contains(key)
    })
}

fn read_of_null(index: usize, key: &Edn, initial: &Edn) -> Verdict {
    Verdict::unknown(format!(
        "operation {index} read null from key {key}, although that register begins with {initial}: if \
         null means that value, log the value instead"
    ))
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
/// of that value began. The first value that only failed or intermediate writes explain is one, too.
fn ambiguous_reads<'a>(history: &'a History, models: &[ConsistencyModel]) -> Vec<Read<'a>> {
    let known = unwritten_or_null(history);
    let allows_stale_reads = !forbids_stale_reads(models);
    let committed = committed_writes(history);
    let mut first_dirty = FxHashMap::default();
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
                let is_first_dirty = !committed.contains(&(key, value))
                    && *first_dirty.entry(key).or_insert(value) == value;
                if is_early || is_first_dirty || !written.contains(&(key, value)) {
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

/// Returns the last write to each key of each transaction that may have committed.
fn committed_writes(history: &History) -> FxHashSet<(&Edn, &Edn)> {
    let pairs = history.pairs().into_iter();
    let possible = pairs.filter(|(_, end)| end.is_none_or(|end| end.kind != OpType::Fail));
    possible
        .flat_map(|(start, _)| accesses(start, WRITE).collect::<FxHashMap<_, _>>())
        .collect()
}
