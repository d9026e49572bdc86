//! Finds reads of registers that return an old value.
//!
//! Models with real-time order forbid them. But Elle knows the order of two writes only if a
//! transaction reads one and writes the other. So it accepts that acknowledged writes get lost. Here,
//! times give the order: a write that ended before the start of another one came first.

use rustc_hash::FxHashMap;

use crate::edn::Edn;
use crate::history::Excerpt;
use crate::words::entry;

use super::transactions::{Entry, Mop};
use super::txn_history::TxnHistory;
use super::why::Sentence;

/// A read that misses a write.
pub(super) struct StaleRead {
    pub(super) sentence: Sentence,
    /// The case in the form of Elle.
    pub(super) case: Edn,
}

/// The last write of a successful transaction to a register.
#[derive(Clone, Copy)]
struct Write<'a> {
    /// The position of the transaction's start in the history.
    start: usize,
    end: usize,
    value: &'a Edn,
}

/// Returns the first stale read of each transaction.
pub(super) fn stale_reads(txns: &TxnHistory<'_>) -> Vec<StaleRead> {
    let mut results: Vec<(&Entry, &Entry)> = txns.results().collect();
    results.sort_by_cached_key(|(_, ok)| ok.at);
    // The ends of all writes. One with an unknown outcome may take effect at any time.
    let mut ends: FxHashMap<(&Edn, &Edn), usize> = FxHashMap::default();
    for transaction in txns.transactions() {
        let writes = transaction.invocation.writes();
        ends.extend(writes.map(|write| (write, usize::MAX)));
    }
    // For each register, the writes in the order of their ends. Each stands for the one among those
    // before it that started last.
    let mut latest: FxHashMap<&Edn, Vec<(usize, Write<'_>)>> = FxHashMap::default();
    for (request, ok) in &results {
        ends.extend(ok.writes().map(|write| (write, ok.at.index)));
        let last: FxHashMap<&Edn, &Edn> = ok.writes().collect();
        for (key, value) in last {
            let start = request.at.index;
            let end = ok.at.index;
            let write = Write { start, end, value };
            let writes = latest.entry(key).or_default();
            let before = writes.last().map(|(_, before)| *before);
            let before = before.filter(|before| before.start > start);
            writes.push((end, before.unwrap_or(write)));
        }
    }
    let stale = results.iter().filter_map(|(request, ok)| {
        let mut reads = ok.mops.iter().enumerate().filter(|(_, mop)| !mop.is_write);
        reads.find_map(|(index, read)| {
            let is_own = |mop: &Mop| mop.is_write && mop.key == read.key;
            let writes = latest.get(&read.key)?;
            let count = writes.partition_point(|(end, _)| *end < request.at.index);
            let (_, missed) = writes[..count].last()?;
            let end = ends.get(&(&read.key, &read.value));
            // The initial state comes before all writes.
            let is_stale = end.is_none_or(|end| *end < missed.start);
            if !is_stale || ok.mops[..index].iter().any(is_own) {
                return None;
            }
            let writer = missed.end;
            let reader = ok.at.index;
            let key = &read.key;
            let text = format!(
                "T{writer} wrote {} to key {} and ended before T{reader} began, but T{reader} read {}",
                Excerpt(missed.value),
                Excerpt(key),
                Excerpt(&read.value)
            );
            Some(StaleRead {
                sentence: Sentence::new(text, vec![writer, reader], Some(key)).of_write(missed.value),
                case: Edn::map([
                    ("op", entry(reader)),
                    ("mop", read.to_edn(txns.write)),
                    ("writer", entry(writer)),
                    ("value", missed.value.clone()),
                ]),
            })
        })
    });
    stale.collect()
}
