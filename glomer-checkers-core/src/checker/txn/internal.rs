//! Compares the reads of a transaction with its own earlier reads and writes, like Elle's
//! `op-int-case` and `op-internal-case`.
//!
//! After a read of null, Elle accepts any result of the next read. For registers, no other check
//! finds this error, so it is an anomaly here.
//!
//! Elle also ignores all such errors under levels weaker than read atomic. But transactions run in
//! order at every level, so some results are always impossible: see [`impossible`].

use std::cell::LazyCell;

use rustc_hash::FxHashMap;

use crate::edn::Edn;
use crate::history::Excerpt;
use crate::words::entry;

use super::transactions::{Entry, Mop};
use super::txn_history::TxnHistory;
use super::why::Sentence;

/// Returns the first read of each transaction that contradicts its earlier operations, in the form
/// of Elle.
pub(super) fn cases(txns: &TxnHistory<'_>) -> Vec<Edn> {
    let cases = txns.oks().filter_map(|ok| {
        let (mop, expected) = match txns.write {
            "append" => list(ok),
            _ => register(ok, |expected| !expected.is_nil()),
        }?;
        Some(case(ok, mop, txns.write, expected))
    });
    cases.collect()
}

/// Returns the first read of each transaction that returns a value after a read of null, without a
/// write by the transaction.
pub(super) fn after_null(txns: &TxnHistory<'_>) -> Vec<Edn> {
    let cases = txns.oks().filter_map(|ok| {
        let (mop, expected) = register(ok, Edn::is_nil)?;
        Some(case(ok, mop, txns.write, expected))
    });
    cases.collect()
}

/// A read that contradicts the own writes of its transaction at every isolation level.
pub(super) struct Impossible {
    /// The anomaly: `internal` or `future-read`.
    pub(super) kind: &'static str,
    pub(super) sentence: Sentence,
    /// The case in the form of Elle.
    pub(super) case: Edn,
}

/// Returns the first read of each transaction that is impossible even if transactions see the
/// uncommitted writes of each other:
///
/// - It shows a value that the transaction wrote later.
/// - It lacks an element that the transaction had appended.
/// - After the transaction wrote a register, it shows null, a value that nobody wrote,
///   or a write that the transaction had itself overwritten.
pub(super) fn impossible(txns: &TxnHistory<'_>) -> Vec<Impossible> {
    let written = LazyCell::new(|| txns.all_writes());
    let cases = txns.oks().filter_map(|ok| {
        let reads = ok.mops.iter().enumerate().filter(|(_, mop)| !mop.is_write);
        let mut found = reads.filter_map(|(index, read)| {
            let own = |mops: &'_ [Mop]| -> Vec<Edn> {
                let writes = mops
                    .iter()
                    .filter(|mop| mop.is_write && mop.key == read.key);
                writes.map(|mop| mop.value.clone()).collect()
            };
            let (before, after) = ok.mops.split_at(index);
            let earlier = own(before);
            let later = own(after);
            let seen = txns.seen(read);
            let missing = match earlier.split_last() {
                None => None,
                Some(_) if txns.write == "append" => {
                    earlier.iter().find(|element| !seen.contains(element))
                }
                Some((last, overwritten)) => {
                    let is_impossible = match seen {
                        [value] if value == last => false,
                        [value] => {
                            overwritten.contains(value) || !written.contains(&(&read.key, value))
                        }
                        _ => true,
                    };
                    is_impossible.then_some(last)
                }
            };
            let future = later.iter().find(|value| seen.contains(value));
            let (kind, value, relation) = match (missing, future) {
                (Some(value), _) => ("internal", value, "after"),
                (None, Some(value)) => ("future-read", value, "before"),
                (None, None) => return None,
            };
            let end = ok.at.index;
            let text = format!(
                "T{end} read key {} as {} {relation} it wrote {} to that key",
                Excerpt(&read.key),
                Excerpt(&read.value),
                Excerpt(value)
            );
            Some(Impossible {
                kind,
                sentence: Sentence::new(text, vec![end], Some(&read.key)).of_write(value),
                case: case(ok, read, txns.write, value.clone()),
            })
        });
        found.next()
    });
    cases.collect()
}

fn case(ok: &Entry, mop: &Mop, write: &str, expected: Edn) -> Edn {
    Edn::map([
        ("op", entry(ok.at.index)),
        ("mop", mop.to_edn(write)),
        ("expected", expected),
    ])
}

fn register(ok: &Entry, counts: impl Fn(&Edn) -> bool) -> Option<(&Mop, Edn)> {
    let mut state: FxHashMap<&Edn, &Edn> = FxHashMap::default();
    for mop in &ok.mops {
        let before = state.insert(&mop.key, &mop.value);
        if !mop.is_write
            && let Some(expected) = before
            && counts(expected)
            && *expected != mop.value
        {
            return Some((mop, expected.clone()));
        }
    }
    None
}

/// The expected end of a list: the elements that were read and appended since. Before them, the
/// list may hold unknown elements, if the transaction has not read it.
struct Expected {
    from_the_start: bool,
    elements: Vec<Edn>,
}

fn list(ok: &Entry) -> Option<(&Mop, Edn)> {
    // `None` after a read of null.
    let mut state: FxHashMap<&Edn, Option<Expected>> = FxHashMap::default();
    for mop in &ok.mops {
        let Mop { key, value, .. } = mop;
        if mop.is_write {
            let unknown = || {
                Some(Expected {
                    from_the_start: false,
                    elements: Vec::new(),
                })
            };
            let expected = state.entry(key).or_insert_with(unknown);
            let expected = expected.get_or_insert(Expected {
                from_the_start: true,
                elements: Vec::new(),
            });
            expected.elements.push(value.clone());
            continue;
        }
        if let Some(Some(expected)) = state.get(key) {
            let read = value.as_seq().unwrap_or(&[]);
            let holds = if expected.from_the_start {
                // Null differs from an empty list here.
                value.as_seq() == Some(&expected.elements)
            } else {
                read.ends_with(&expected.elements)
            };
            if !holds {
                let unknown = (!expected.from_the_start).then(|| Edn::Symbol("...".to_owned()));
                let elements = expected.elements.iter().cloned();
                return Some((mop, Edn::vector(unknown.into_iter().chain(elements))));
            }
        }
        let read = value.as_seq().map(|elements| Expected {
            from_the_start: true,
            elements: elements.to_vec(),
        });
        state.insert(key, read);
    }
    None
}
