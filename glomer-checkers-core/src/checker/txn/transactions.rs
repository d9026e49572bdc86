//! Transactions with their requests and results.

use rustc_hash::FxHashSet;
use serde::{Deserialize, Serialize};

use crate::edn::Edn;
use crate::history::typed::{Moment, Outcome, TypedHistory};
use crate::history::{Excerpt, OpType};

/// An operation of a transaction on one of several lists.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ListOp<Key, Element> {
    /// Appends to the list under this key. Append each element at most once to a key. A failed
    /// append does not count, so a client may retry it.
    Append(Key, Element),
    /// Reads the list under this key. Contains `None` in a request, and in a result without a
    /// list.
    Read(Key, Option<Vec<Element>>),
}

/// An operation of a transaction on one of several registers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum RegisterOp<Key, Value> {
    /// Writes a value to the register under this key. Write each value at most once to a key.
    Write(Key, Value),
    /// Reads the register under this key. Contains `None` in a request, and in a result without a
    /// value.
    Read(Key, Option<Value>),
}

/// A read or a write within a transaction.
#[derive(Clone)]
pub(super) struct Mop {
    pub(super) is_write: bool,
    pub(super) key: Edn,
    /// The written or read value: null, a list, or the value of a register.
    pub(super) value: Edn,
}

impl Mop {
    /// Returns the micro-operation in the form of Elle.
    pub(super) fn to_edn(&self, write: &str) -> Edn {
        let f = if self.is_write { write } else { "r" };
        Edn::vector([Edn::kw(f), self.key.clone(), self.value.clone()])
    }

    /// Returns the micro-operation as reasons quote it, such as `append 3 1`.
    pub(super) fn in_words(&self, write: &str) -> String {
        let f = if self.is_write { write } else { "r" };
        format!("{f} {} {}", Excerpt(&self.key), Excerpt(&self.value))
    }

    /// Returns whether a result repeats this request, with any value for a read.
    pub(super) fn is_answered_by(&self, result: &Mop) -> bool {
        self.is_write == result.is_write
            && self.key == result.key
            && (!self.is_write || self.value == result.value)
    }
}

impl<Key: Clone + Into<Edn>, Element: Clone + Into<Edn>> From<&ListOp<Key, Element>> for Mop {
    fn from(op: &ListOp<Key, Element>) -> Mop {
        let (is_write, key, value) = match op {
            ListOp::Append(key, element) => (true, key, element.clone().into()),
            ListOp::Read(key, list) => (false, key, list.clone().into()),
        };
        Mop {
            is_write,
            key: key.clone().into(),
            value,
        }
    }
}

impl<Key: Clone + Into<Edn>, Value: Clone + Into<Edn>> From<&RegisterOp<Key, Value>> for Mop {
    fn from(op: &RegisterOp<Key, Value>) -> Mop {
        let (is_write, key, value) = match op {
            RegisterOp::Write(key, value) => (true, key, value.clone().into()),
            RegisterOp::Read(key, value) => (false, key, value.clone().into()),
        };
        Mop {
            is_write,
            key: key.clone().into(),
            value,
        }
    }
}

/// The start or the end of a transaction.
#[derive(Clone)]
pub(super) struct Entry {
    pub(super) at: Moment,
    pub(super) kind: OpType,
    pub(super) process: u64,
    pub(super) mops: Vec<Mop>,
}

impl Entry {
    pub(super) fn reads(&self) -> impl Iterator<Item = &Mop> {
        self.mops.iter().filter(|mop| !mop.is_write)
    }

    /// Returns the written keys and values.
    pub(super) fn writes(&self) -> impl Iterator<Item = (&Edn, &Edn)> {
        let writes = self.mops.iter().filter(|mop| mop.is_write);
        writes.map(|mop| (&mop.key, &mop.value))
    }
}

/// A request and its result; `None` if the run ended first. A transaction that ended without a
/// result repeats the request.
#[derive(Clone)]
pub(super) struct Transaction {
    pub(super) invocation: Entry,
    pub(super) completion: Option<Entry>,
}

impl Transaction {
    pub(super) fn last_entry(&self) -> &Entry {
        self.completion.as_ref().unwrap_or(&self.invocation)
    }

    pub(super) fn entries_mut(&mut self) -> impl Iterator<Item = &mut Entry> {
        std::iter::once(&mut self.invocation).chain(&mut self.completion)
    }

    pub(super) fn has_failed(&self) -> bool {
        self.last_entry().kind == OpType::Fail
    }

    /// Returns whether the history says when the transaction began. If it has only the end, this
    /// stands for both.
    pub(super) fn has_start(&self) -> bool {
        let end = self.completion.as_ref();
        end.is_none_or(|end| end.at != self.invocation.at)
    }
}

/// Returns the transactions of a history, in the order in which they began.
pub(super) fn transactions<'h, Txn, M: 'h>(history: &'h TypedHistory<Txn, Txn>) -> Vec<Transaction>
where
    Txn: AsRef<[M]>,
    Mop: From<&'h M>,
{
    let mops = |txn: &'h Txn, kind| {
        let mut mops: Vec<Mop> = txn.as_ref().iter().map(Mop::from).collect();
        // A log of whole operations has the results of reads in the request, too. They count only
        // if the transaction succeeded.
        if kind != OpType::Ok {
            let reads = mops.iter_mut().filter(|mop| !mop.is_write);
            reads.for_each(|read| read.value = Edn::Nil);
        }
        mops
    };
    let operations = history.iter().map(|operation| {
        let entry = |at, kind, txn| Entry {
            at,
            kind,
            process: operation.process,
            mops: mops(txn, kind),
        };
        let (kind, returned) = match &operation.outcome {
            Outcome::Ok(returned) => (OpType::Ok, returned),
            Outcome::Fail => (OpType::Fail, &operation.op),
            Outcome::Info => (OpType::Info, &operation.op),
        };
        Transaction {
            invocation: entry(operation.invoked, OpType::Invoke, &operation.op),
            completion: operation.completed.map(|at| entry(at, kind, returned)),
        }
    });
    operations.collect()
}

/// Returns a copy without the reads of each value that a register got more than once, as by a retry, or
/// `None` if no value repeats. Elle assumes unique writes, and would match such a read with the wrong one.
pub(super) fn without_ambiguous_reads(transactions: &[Transaction]) -> Option<Vec<Transaction>> {
    let mut written = FxHashSet::default();
    let repeated: FxHashSet<(&Edn, &Edn)> = transactions
        .iter()
        .flat_map(|transaction| {
            let writes = transaction.invocation.writes();
            writes.filter(move |(_, value)| !(value.is_nil() && transaction.has_failed()))
        })
        // A written null repeats the initial state, unless its transaction failed.
        .filter(|&(key, value)| value.is_nil() || !written.insert((key, value)))
        .collect();
    if repeated.is_empty() {
        return None;
    }
    let mut copy = transactions.to_vec();
    for Transaction {
        invocation,
        completion,
    } in &mut copy
    {
        let Some(result) = completion else { continue };
        for index in (0..result.mops.len().min(invocation.mops.len())).rev() {
            let mop = &result.mops[index];
            if !mop.is_write
                && invocation.mops[index].is_answered_by(mop)
                && repeated.contains(&(&mop.key, &mop.value))
            {
                invocation.mops.remove(index);
                result.mops.remove(index);
            }
        }
    }
    Some(copy)
}

/// Returns a copy in which no element is appended twice to a list, or `None` if none repeats.
///
/// A failed append had no effect, so its retry replaces it. If both appends may have taken effect, the
/// copy lacks all operations on that key. Neither change adds an anomaly.
pub(super) fn without_repeated_appends(transactions: &[Transaction]) -> Option<Vec<Transaction>> {
    let mut appended = FxHashSet::default();
    let mut appends = transactions.iter().flat_map(|txn| txn.invocation.writes());
    if appends.all(|append| appended.insert(append)) {
        return None;
    }
    appended.clear();
    let possible = transactions.iter().filter(|txn| !txn.has_failed());
    let possible = possible.flat_map(|txn| txn.invocation.writes());
    let repeated = possible.filter(|&append| !appended.insert(append));
    let ambiguous: FxHashSet<&Edn> = repeated.map(|(key, _)| key).collect();
    let mut copy = transactions.to_vec();
    for (original, txn) in transactions.iter().zip(&mut copy) {
        if original.has_failed() {
            let mops = original.invocation.mops.iter();
            let mops = mops.filter(|mop| !mop.is_write || appended.insert((&mop.key, &mop.value)));
            let mops: Vec<Mop> = mops.cloned().collect();
            for entry in txn.entries_mut() {
                entry.mops.clone_from(&mops);
            }
        }
        for entry in txn.entries_mut() {
            entry.mops.retain(|mop| !ambiguous.contains(&mop.key));
        }
    }
    Some(copy)
}
