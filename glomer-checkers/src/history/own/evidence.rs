//! Weighs guesses by the way in which values pass from writes to reads.
//!
//! A log that is valid in one reading and invalid in another one may still show which reading is meant.

use rustc_hash::{FxHashMap, FxHashSet};

use super::words::{is_blank, is_delete, is_reader, is_write, needs_argument};
use crate::edn::Edn;
use crate::history::entry::{Op, OpType};
use crate::history::order::Whole;

/// The number of operations that show how a key splits a log.
const SAMPLE: usize = 10_000;

fn by_start(operations: &[Whole]) -> Vec<&Whole> {
    let mut sorted: Vec<&Whole> = operations.iter().collect();
    sorted.sort_by_key(|operation| operation.start);
    sorted
}

fn success(operation: &Whole) -> Option<&Op> {
    let end = operation.completion.as_ref();
    end.filter(|end| end.kind == OpType::Ok)
}

/// Returns the errors that do not behave like a word for no value. No read of an empty key has such an
/// error, and a key that had it still returned its value afterwards.
pub(super) fn transient_errors(
    operations: &[Whole],
    error_of: impl Fn(&Op) -> Option<String>,
) -> FxHashSet<String> {
    // For each key with a value: the time from which it has the value, and the errors since then.
    let mut filled: FxHashMap<Option<&Edn>, (i64, Vec<String>)> = FxHashMap::default();
    let (mut transient, mut of_empty_keys) = (FxHashSet::default(), FxHashSet::default());
    for operation in by_start(operations) {
        let start = &operation.invocation;
        let (f, key) = (start.f.as_str(), start.key());
        if let Some(error) = operation.completion.as_ref().and_then(&error_of) {
            // A read whose argument is a list has its key in there.
            match filled
                .get_mut(&key)
                .filter(|_| start.value.as_seq().is_none())
            {
                Some((since, errors)) if *since < operation.start => errors.push(error),
                Some(_) => {}
                None => _ = of_empty_keys.insert(error),
            }
        } else if is_delete(f) {
            filled.remove(&key);
        } else if is_write(f) && filled.contains_key(&key) {
            filled.insert(key, (operation.end, Vec::new()));
        } else if success(operation).is_some_and(|end| !end.value.is_nil()) {
            let (_, errors) = filled.entry(key).or_insert((operation.end, Vec::new()));
            if is_reader(f) {
                transient.extend(errors.drain(..));
            }
        }
    }
    &transient - &of_empty_keys
}

/// What a log shows about a key that may name the objects of its operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Split {
    /// The key splits no object, or reads see the writes of other names about as often as by chance.
    Unlikely,
    /// The log is too short to show it.
    Open {
        /// Whether a read saw a write with another name.
        is_crossed: bool,
    },
    /// Reads see the writes of their own name far more often than by chance.
    Likely,
}

impl Split {
    /// The number of reads across names that a verdict on a key needs, found or expected.
    const ENOUGH: usize = 3;

    /// `name_of` returns a hash of the value that a start or an end has under the key.
    pub(super) fn of(operations: &[Whole], name_of: impl Fn(&Op) -> Option<u32>) -> Split {
        let mut named = Vec::new();
        for operation in by_start(operations).into_iter().take(SAMPLE) {
            let of_end = || name_of(operation.completion.as_ref()?);
            match name_of(&operation.invocation).or_else(of_end) {
                Some(name) => named.push((operation, name)),
                None => return Split::Unlikely,
            }
        }
        if !varies(&named, |start| start.key()) || !varies(&named, |start| &start.f) {
            return Split::Unlikely;
        }
        let (reads, crossed) = crossings(&named);
        let changes = named.windows(2).filter(|pair| pair[0].1 != pair[1].1);
        let by_chance = reads * changes.count() / named.len();
        match 4 * crossed < by_chance {
            true if by_chance >= Split::ENOUGH => Split::Likely,
            false if crossed >= Split::ENOUGH => Split::Unlikely,
            _ => Split::Open {
                is_crossed: crossed > 0,
            },
        }
    }
}

/// Returns whether two operations of one group have different names.
fn varies<'o, Group: Eq + std::hash::Hash>(
    named: &[(&'o Whole, u32)],
    group: impl Fn(&'o Op) -> Group,
) -> bool {
    let mut firsts: FxHashMap<Group, u32> = FxHashMap::default();
    named.iter().any(|&(operation, name)| {
        *firsts.entry(group(&operation.invocation)).or_insert(name) != name
    })
}

/// Counts the reads that saw a write, and those of them that saw a write with another name. The
/// release of a lock counts as a read of its acquisition.
fn crossings(named: &[(&Whole, u32)]) -> (usize, usize) {
    // The name of the latest write of each value to a key. `None` stands for any value.
    let mut writers: FxHashMap<(Option<&Edn>, Option<&Edn>), u32> = FxHashMap::default();
    // The latest value of each key under each name.
    let mut values: FxHashMap<(Option<&Edn>, u32), &Edn> = FxHashMap::default();
    let (mut reads, mut crossed) = (0, 0);
    for &(operation, name) in named {
        let start = &operation.invocation;
        let (f, key) = (start.f.as_str(), start.key());
        if needs_argument(f) || is_delete(f) || f == "acquire" {
            let end = operation.completion.as_ref();
            let value = match (f, start.value.as_seq()) {
                _ if end.is_some_and(|end| end.kind == OpType::Fail) => continue,
                ("cas", Some([_, new])) => new,
                _ => &start.value,
            };
            writers.extend([((key, Some(value)), name), ((key, None), name)]);
            values.insert((key, name), value);
        } else if let Some(end) = success(operation).filter(|_| is_reader(f) || f == "release") {
            let own = values.get(&(key, name)).filter(|_| is_reader(f));
            if own.is_none() && is_reader(f) && end.value.is_nil() {
                continue;
            }
            // No write has the result of a set or a counter, so the latest write stands in.
            let latest = || writers.get(&(key, None)).filter(|_| !is_blank(&end.value));
            if let Some(writer) = writers.get(&(key, Some(&end.value))).or_else(latest) {
                let is_own = *writer == name || own == Some(&&end.value);
                (reads, crossed) = (reads + 1, crossed + usize::from(!is_own));
            }
        }
    }
    (reads, crossed)
}
