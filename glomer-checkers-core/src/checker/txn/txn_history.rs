//! Finds results that differ from the request: missing operations, other keys, or other values.
//!
//! Elle reads most facts from completions, and two from invocations too: which writes were
//! intermediate, and which keys were appended to once. So it finds a `G1b` if a result hides the
//! write that made another one intermediate. It stops with an assertion if a list contains an
//! element that no completion wrote. For the other cases, this module creates a warning.

use std::{iter, mem, ptr};

use rustc_hash::{FxHashMap, FxHashSet};

use crate::edn::Edn;
use crate::history::{Excerpt, OpType};
use crate::words::{counted, entry, shortened};

use super::transactions::{Entry, Mop, Transaction};
use super::why::Sentence;

/// Maximum number of characters of a quoted transaction.
const MAX_QUOTED: usize = 200;

/// A key and the value written to it.
type WrittenValue<'a> = (&'a Edn, &'a Edn);

/// The requests and the results of all transactions.
pub(super) struct TxnHistory<'a> {
    transactions: &'a [Transaction],
    /// The starts and ends of transactions, in order.
    pub(super) entries: Vec<&'a Entry>,
    /// The name of a write.
    pub(super) write: &'static str,
}

impl<'a> TxnHistory<'a> {
    pub(super) fn new(transactions: &'a [Transaction], write: &'static str) -> Self {
        let entries = transactions.iter().flat_map(|transaction| {
            iter::once(&transaction.invocation).chain(&transaction.completion)
        });
        let mut entries: Vec<&Entry> = entries.collect();
        let is_start = |entry: &Entry| entry.kind == OpType::Invoke;
        if transactions.iter().all(Transaction::has_start) {
            entries.sort_by_cached_key(|entry| entry.at);
        } else {
            // Nothing is known about the starts. So they come first.
            entries.sort_by_key(|entry| (!is_start(entry), entry.at));
        }
        Self {
            transactions,
            entries,
            write,
        }
    }

    pub(super) fn transactions(&self) -> &'a [Transaction] {
        self.transactions
    }

    pub(super) fn oks(&self) -> impl Iterator<Item = &'a Entry> {
        let entries = self.entries.iter().copied();
        entries.filter(|entry| entry.kind == OpType::Ok)
    }

    /// Returns the writes in all requests and completions.
    pub(super) fn all_writes(&self) -> FxHashSet<WrittenValue<'a>> {
        let writes = self.entries.iter().flat_map(|entry| entry.writes());
        writes.collect()
    }

    /// Returns the writes in all completions, including those of failed transactions.
    fn completed_writes(&self) -> FxHashSet<WrittenValue<'a>> {
        let completions = self
            .transactions
            .iter()
            .filter_map(|transaction| transaction.completion.as_ref());
        completions.flat_map(Entry::writes).collect()
    }

    /// Returns the cases that Elle reports as `G1b` because of invocations alone
    /// (`intermediate-write-indices` and `g1b-cases` use both): reads of a write that the same
    /// transaction was asked to overwrite, although its result does not show that.
    pub(super) fn intermediate_reads(&self) -> Vec<Edn> {
        let mut requested: FxHashMap<WrittenValue<'a>, &'a Entry> = FxHashMap::default();
        let mut returned: FxHashSet<WrittenValue<'a>> = FxHashSet::default();
        for &at in &self.entries {
            let mut last: FxHashMap<&Edn, &Edn> = FxHashMap::default();
            for (key, value) in at.writes() {
                if let Some(intermediate) = last.insert(key, value) {
                    match at.kind {
                        OpType::Invoke => drop(requested.insert((key, intermediate), at)),
                        _ => drop(returned.insert((key, intermediate))),
                    }
                }
            }
        }
        requested.retain(|write, _| !returned.contains(write));
        let mut cases = Vec::new();
        for ok in self.oks() {
            for mop in ok.reads() {
                let (read, element) = match (self.write, &mop.value) {
                    ("append", list) => (list.as_seq().and_then(<[Edn]>::last), true),
                    (_, value) => (Some(value), false),
                };
                if let Some(read) = read
                    && let Some(writer) = requested.get(&(&mop.key, read))
                {
                    let mut case = Edn::map([
                        ("op", entry(ok.at.index)),
                        ("mop", mop.to_edn(self.write)),
                        ("writer", entry(writer.at.index)),
                    ]);
                    if element {
                        case.insert("element", read.clone());
                    }
                    cases.push(case);
                }
            }
        }
        cases
    }

    /// Returns reads of values that a failed transaction wrote, in words and in the form of Elle.
    pub(super) fn aborted_reads(&self) -> Vec<(Sentence, Edn)> {
        let entries = self.entries.iter().copied();
        let failed = entries.filter(|entry| entry.kind == OpType::Fail);
        let failed: FxHashMap<WrittenValue<'a>, &Entry> = failed
            .flat_map(|entry| entry.writes().map(move |write| (write, entry)))
            .collect();
        if failed.is_empty() {
            return Vec::new();
        }
        self.reads(|ok, mop, read| {
            let aborted = read.iter().find_map(|value| {
                let writer = failed.get(&(&mop.key, value))?;
                Some((value, *writer))
            });
            let (value, writer) = aborted?;
            let reader = ok.at.index;
            let writer = writer.at.index;
            let sentence = Sentence {
                text: format!(
                    "T{reader} read {} of key {}, which the failed T{writer} wrote",
                    Excerpt(value),
                    Excerpt(&mop.key)
                ),
                ends: vec![reader, writer],
                written: Some(value.clone()),
                keys: vec![mop.key.clone()],
            };
            let case = Edn::map([
                ("op", entry(reader)),
                ("mop", mop.to_edn(self.write)),
                ("writer", entry(writer)),
                ("element", value.clone()),
            ]);
            Some((sentence, case))
        })
    }

    /// Returns reads of lists that contain an element more than once.
    pub(super) fn duplicates(&self) -> Vec<(Sentence, Edn)> {
        self.reads(|ok, mop, read| {
            let mut once = FxHashSet::default();
            let twice = read.iter().find(|element| !once.insert(*element))?;
            let reader = ok.at.index;
            let sentence = Sentence {
                text: format!(
                    "T{reader} read key {}, whose list contains {} more than once",
                    Excerpt(&mop.key),
                    Excerpt(twice)
                ),
                ends: vec![reader],
                written: Some(twice.clone()),
                keys: vec![mop.key.clone()],
            };
            let case = Edn::map([("op", entry(reader)), ("mop", mop.to_edn(self.write))]);
            Some((sentence, case))
        })
    }

    /// Calls `describe` for each read of a successful transaction, with the values that it read.
    fn reads(
        &self,
        describe: impl Fn(&'a Entry, &'a Mop, &'a [Edn]) -> Option<(Sentence, Edn)>,
    ) -> Vec<(Sentence, Edn)> {
        let reads = self
            .oks()
            .flat_map(|ok| ok.reads().map(move |mop| (ok, mop)));
        let found = reads.filter_map(|(ok, mop)| describe(ok, mop, self.seen(mop)));
        found.collect()
    }

    /// Returns the values that a read returned: the elements of a list, or the value of a register.
    pub(super) fn seen(&self, mop: &'a Mop) -> &'a [Edn] {
        match (self.write, &mop.value) {
            (_, Edn::Nil) => &[],
            ("append", list) => list.as_seq().unwrap_or_default(),
            (_, value) => std::slice::from_ref(value),
        }
    }

    /// Returns the reason why a list is ambiguous, if two appends of one element may have taken effect.
    pub(super) fn repeated_append(&self) -> Option<String> {
        let mut appended = FxHashMap::default();
        let mut possible = self.transactions.iter().filter(|txn| !txn.has_failed());
        possible.find_map(|txn| {
            let second = txn.invocation.at.index;
            txn.invocation.writes().find_map(|(key, element)| {
                let first = appended.insert((key, element), second)?;
                Some(format!(
                    "clients appended {} to key {} twice, in operation {first} and in operation \
                     {second}, so a read does not show which append it saw: append a new element \
                     unless the first attempt certainly failed",
                    Excerpt(element),
                    Excerpt(key)
                ))
            })
        })
    }

    /// Returns the reason why Elle cannot analyze lists: an element without a completion that
    /// appended it (the assertion in `dirty-update-cases`).
    pub(super) fn confused_lists(&self) -> Option<String> {
        let mut appends: FxHashMap<&Edn, Vec<&Edn>> = FxHashMap::default();
        let mut requested: FxHashMap<WrittenValue<'a>, usize> = FxHashMap::default();
        let mut longest: FxHashMap<&Edn, &[Edn]> = FxHashMap::default();
        for &at in &self.entries {
            for Mop {
                is_write,
                key,
                value,
            } in &at.mops
            {
                if *is_write {
                    appends.entry(key).or_default().push(value);
                    if at.kind == OpType::Invoke {
                        requested.insert((key, value), at.at.index);
                    }
                } else if let Some(list) = value.as_seq()
                    && !list.is_empty()
                {
                    let known = longest.entry(key).or_insert(list);
                    if known.len() < list.len() {
                        *known = list;
                    }
                }
            }
        }
        let completed = self.completed_writes();
        let unfinished = self.unfinished();
        let hidden = |write: &WrittenValue<'a>| {
            requested.contains_key(write)
                && !completed.contains(write)
                && !unfinished.contains(write)
        };
        let once = appends
            .iter()
            .filter(|(key, values)| values.len() == 1 && !longest.contains_key(*key))
            .map(|(key, values)| (*key, values[0]));
        let read = longest
            .iter()
            .flat_map(|(key, list)| list.iter().map(move |element| (*key, element)));
        let (key, element) = read.chain(once).filter(hidden).min()?;
        Some(format!(
            "the result of the transaction that appends {} to key {} does not contain the append \
             (operation {}): a result must repeat the request",
            Excerpt(element),
            Excerpt(key),
            requested[&(key, element)]
        ))
    }

    /// Returns the requested writes of transactions that the end of the run interrupted.
    fn unfinished(&self) -> FxHashSet<WrittenValue<'a>> {
        let unfinished = self
            .transactions
            .iter()
            .filter(|transaction| transaction.completion.is_none());
        unfinished
            .flat_map(|transaction| transaction.invocation.writes())
            .collect()
    }

    /// Returns the reason why registers cannot be analyzed: a result with a key of another type than
    /// the requests have, or a value that was read and that several transactions wrote to the same key.
    pub(super) fn confused_registers(&self) -> Option<String> {
        let requested = || {
            self.transactions
                .iter()
                .flat_map(|txn| &txn.invocation.mops)
        };
        let types: FxHashSet<_> = requested().map(|mop| mem::discriminant(&mop.key)).collect();
        for (request, ok) in self.results() {
            let mut keys = ok.mops.iter().map(|mop| &mop.key);
            if let Some(key) = keys.find(|key| !types.contains(&mem::discriminant(*key)))
                && let Some(known) = requested().next()
            {
                return Some(format!(
                    "keys are of several types, such as {} and {}: the result of operation {} must \
                     repeat the keys of its request",
                    Excerpt(&known.key),
                    Excerpt(key),
                    request.at.index
                ));
            }
        }
        let written_twice = self.written_twice();
        let mut read = FxHashSet::default();
        for ok in self.oks() {
            let mut touched = FxHashSet::default();
            for mop in &ok.mops {
                if touched.insert(&mop.key) && !mop.is_write {
                    read.insert((&mop.key, &mop.value));
                }
            }
        }
        // Even a null that its transaction replaced keeps the search from matching the reads of null.
        let is_read_null = |write: &WrittenValue<'_>| write.1.is_nil() && read.contains(write);
        for (request, ok) in self.results() {
            if let Some((key, _)) = ok.writes().find(is_read_null) {
                return Some(format!(
                    "operation {} writes null to key {}, which also began empty, so a read of null does not \
                     show which write it saw: check strict serializability with `--workload multi-register`",
                    request.at.index,
                    Excerpt(key)
                ));
            }
        }
        let &(key, value) = written_twice.intersection(&read).min()?;
        let writers = self.results();
        let writers = writers.filter(|(_, ok)| ok.writes().any(|write| write == (key, value)));
        let writers = writers.map(|(request, _)| format!("operation {}", request.at.index));
        Some(format!(
            "the results of several transactions contain a write of {} to key {}, such as {}, so a \
             read does not show which write it saw: write each value once, or check strict \
             serializability with `--workload multi-register`",
            Excerpt(value),
            Excerpt(key),
            writers.take(2).collect::<Vec<String>>().join(" and ")
        ))
    }

    /// Returns the final writes that several transactions share, according to the results. Null
    /// looks like a key that was never written, so one transaction that writes null suffices.
    pub(super) fn written_twice(&self) -> FxHashSet<WrittenValue<'a>> {
        let mut once = FxHashSet::default();
        let mut twice = FxHashSet::default();
        for ok in self.oks() {
            let last: FxHashMap<&Edn, &Edn> = ok.writes().collect();
            for write in last {
                if write.1.is_nil() || !once.insert(write) {
                    twice.insert(write);
                }
            }
        }
        twice
    }

    /// Returns the results that contain an operation which the client did not request, with the
    /// first such operation.
    pub(super) fn unrequested(&self) -> Vec<(&'a Entry, &'a Mop)> {
        let found = self.results().filter_map(|(requested, returned)| {
            let is_requested = |index: usize, mop: &Mop| {
                let at_same_index = requested.mops.get(index);
                at_same_index.is_some_and(|request| request.is_answered_by(mop))
                    || requested.mops.iter().any(|request| repeats(request, mop))
            };
            let mut mops = returned.mops.iter().enumerate();
            let (_, mop) = mops.find(|(index, mop)| !is_requested(*index, mop))?;
            Some((returned, mop))
        });
        found.collect()
    }

    /// Returns the requests and results that do not have the same operations in the same order.
    pub(super) fn altered(&self) -> Vec<(&'a Entry, &'a Entry)> {
        let is_altered = |(requested, returned): &(&Entry, &Entry)| {
            let mut pairs = requested.mops.iter().zip(&returned.mops);
            requested.mops.len() != returned.mops.len()
                || !pairs.all(|(request, mop)| repeats(request, mop))
        };
        self.results().filter(is_altered).collect()
    }

    /// Describes the operations of a request or a result.
    pub(super) fn in_words(&self, entry: &Entry) -> String {
        let mops = entry.mops.iter().map(|mop| mop.in_words(self.write));
        shortened(&Vec::from_iter(mops).join(", "), MAX_QUOTED)
    }

    /// Returns the requests and results of successful transactions.
    pub(super) fn results(&self) -> impl Iterator<Item = (&'a Entry, &'a Entry)> {
        self.transactions.iter().filter_map(|transaction| {
            let ok = transaction.completion.as_ref();
            let ok = ok.filter(|returned| returned.kind == OpType::Ok)?;
            Some((&transaction.invocation, ok))
        })
    }

    /// Returns the reason why the history is inconclusive if clients tried to write, but no write
    /// succeeded or was read.
    pub(super) fn without_writes(&self) -> Option<String> {
        let is_writing = |entry: &Entry| entry.writes().next().is_some();
        let requests = self.transactions.iter();
        let requests = requests.filter(|transaction| is_writing(&transaction.invocation));
        let requested = requests.count();
        let shows_write = |(request, ok): (&Entry, &'a Entry)| {
            is_writing(request) || ok.reads().any(|mop| !self.seen(mop).is_empty())
        };
        if requested == 0 || self.results().any(shows_write) {
            return None;
        }
        Some(format!(
            "none of {} that write succeeded, so the history is inconclusive",
            counted(requested, "transaction")
        ))
    }

    /// Returns a warning if results differ from the requests.
    pub(super) fn warning(&self) -> Option<String> {
        let same = |(requested, returned): (&Mop, &Mop)| requested.is_answered_by(returned);
        let other = |(requested, returned): &(&Entry, &Entry)| {
            let requested = &requested.mops;
            let returned = &returned.mops;
            requested.len() != returned.len() || !requested.iter().zip(returned).all(same)
        };
        let others: Vec<_> = self.results().filter(other).collect();
        let (requested, returned) = others.first()?;
        Some(format!(
            "the results of {} differ from the requests, first in operation {}: the \
             request is `{}`, the result `{}`. A result must repeat the request, with the values of \
             its reads",
            counted(others.len(), "transaction"),
            returned.at.index,
            self.in_words(requested),
            self.in_words(returned)
        ))
    }

    /// Returns the reads of values that no transaction tried to write, as transaction,
    /// micro-operation and value. Includes only the first value of each micro-operation.
    pub(super) fn unwritten_reads(&self) -> Vec<(&'a Entry, &'a Mop, &'a Edn)> {
        let written = self.all_writes();
        let mut unwritten = Vec::new();
        for ok in self.oks() {
            for mop in ok.reads() {
                let mut read = self.seen(mop).iter();
                if let Some(element) = read.find(|value| !written.contains(&(&mop.key, *value))) {
                    unwritten.push((ok, mop, element));
                }
            }
        }
        unwritten
    }

    /// Returns whether a write to the key of a read certainly came first: in its own transaction, or in one that
    /// succeeded before it began.
    pub(super) fn follows_a_write(&self, reader: &Entry, read: &Mop) -> bool {
        let is_write = |mop: &Mop| mop.is_write && mop.key == read.key;
        let mut own = reader.mops.iter().take_while(|mop| !ptr::eq(*mop, read));
        let request = self.results().find(|(_, ok)| ptr::eq(*ok, reader));
        let start = request.map_or(reader.at, |(request, _)| request.at);
        let earlier = self.oks().filter(|ok| ok.at < start);
        own.any(is_write) || earlier.flat_map(|ok| &ok.mops).any(is_write)
    }
}

/// Returns whether an operation of a result repeats that of a request. Numbers may come back as strings or floats.
fn repeats(request: &Mop, result: &Mop) -> bool {
    let text = |value: &Edn| {
        let text = value
            .name()
            .map_or_else(|| value.to_string(), str::to_owned);
        text.trim_end_matches(".0").to_owned()
    };
    let is_same = |one: &Edn, other: &Edn| one == other || text(one) == text(other);
    request.is_write == result.is_write
        && is_same(&request.key, &result.key)
        && (!result.is_write || is_same(&request.value, &result.value))
}
