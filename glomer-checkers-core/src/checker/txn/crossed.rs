//! Finds transactions over registers that read each other's writes.
//!
//! Elle uses only the first operation of a transaction on each key, but later reads show an order, too:
//!
//! | a transaction | order |
//! | --- | --- |
//! | writes a key, then reads the value of another one | its write came first |
//! | reads the last write of another one, then writes the key | the other write came first |
//! | reads the value of another one before any write of its own | the other one came first |
//!
//! If a transaction has the first kind on a key, the others do not count for that key. So a single write
//! that comes between two operations of a transaction is not a cycle.

use rustc_hash::{FxHashMap, FxHashSet};

use super::transactions::Entry;
use super::txn_history::TxnHistory;
use super::why::Dependency;
use crate::checker::graph::Edges;
use crate::edn::Edn;
use crate::history::{Excerpt, OpType};

/// The operations that show the order of two transactions.
struct Step<'a> {
    order: Order<'a>,
    key: &'a Edn,
    /// The value that one of the two read, and the other one wrote.
    read: &'a Edn,
}

enum Order<'a> {
    /// The first transaction wrote this value, and then read.
    WroteThenRead(&'a Edn),
    /// The second transaction read, and then wrote this value.
    ReadThenWrote(&'a Edn),
    /// The second transaction read.
    Read,
}

/// The transaction that wrote a value, and whether that was its last write to the key.
pub(super) type Writer = (u32, bool);

/// Returns a cycle of writes. With `with_reads`, reads may be a part of it.
pub(super) fn cycle(txns: &TxnHistory<'_>, with_reads: bool) -> Option<Vec<Dependency>> {
    let ended = txns.transactions().iter();
    let ended = ended.filter_map(|transaction| transaction.completion.as_ref());
    let ended: Vec<&Entry> = ended.filter(|end| end.kind != OpType::Fail).collect();
    let writers = writers(txns, &ended);
    let mut steps: FxHashMap<(u32, u32), Step<'_>> = FxHashMap::default();
    let mut edges = Edges {
        all: Vec::new(),
        nodes: ended.len() as u32,
    };
    for (txn, end) in (0..).zip(&ended).filter(|(_, end)| end.kind == OpType::Ok) {
        for (link, step) in steps_of(txn, end, &writers) {
            if (with_reads || !matches!(step.order, Order::Read)) && !steps.contains_key(&link) {
                edges.add(Some(link.0), link.1);
                steps.insert(link, step);
            }
        }
    }
    let graph = edges.graph();
    let mut budget = usize::MAX;
    let cycle = graph.shortest(graph.cycles(&mut budget)?.first()?);
    let next = cycle.iter().cycle().skip(1);
    let links = cycle.iter().zip(next).map(|(from, to)| {
        let [first, then] = [from, to].map(|node| ended[*node as usize].at.index);
        steps[&(*from, *to)].describe(first, then)
    });
    Some(links.collect())
}

/// Returns the writer of each value of each key. A value that clients wrote twice has none.
pub(super) fn writers<'a>(
    txns: &TxnHistory<'a>,
    ended: &[&'a Entry],
) -> FxHashMap<(&'a Edn, &'a Edn), Writer> {
    let mut writers = FxHashMap::default();
    for (txn, end) in (0..).zip(ended) {
        let last: FxHashMap<&Edn, &Edn> = end.writes().collect();
        let writes = end.writes().filter(|(_, value)| !value.is_nil());
        writers.extend(writes.map(|(key, value)| ((key, value), (txn, last[key] == value))));
    }
    let mut requested = FxHashSet::default();
    let requests = txns.transactions().iter();
    for write in requests.flat_map(|transaction| transaction.invocation.writes()) {
        if !requested.insert(write) {
            writers.remove(&write);
        }
    }
    writers
}

/// Returns the orders of two writes that reads show, by the positions of their transactions in `ended`.
pub(super) fn write_orders<'a>(
    txns: &TxnHistory<'a>,
    ended: &[&'a Entry],
) -> FxHashMap<(u32, u32), Dependency> {
    let writers = writers(txns, ended);
    let oks = (0..).zip(ended).filter(|(_, end)| end.kind == OpType::Ok);
    oks.flat_map(|(txn, end)| steps_of(txn, end, &writers))
        .filter(|(_, step)| !matches!(step.order, Order::Read))
        .map(|(link, step)| {
            let [from, to] = [link.0, link.1].map(|txn| ended[txn as usize].at.index);
            (link, step.describe(from, to))
        })
        .collect()
}

/// Returns the orders that the reads of one transaction show.
fn steps_of<'a>(
    txn: u32,
    end: &'a Entry,
    writers: &FxHashMap<(&'a Edn, &'a Edn), Writer>,
) -> Vec<((u32, u32), Step<'a>)> {
    let mut steps = Vec::new();
    let mut overwritten: Vec<&Edn> = Vec::new();
    for (index, mop) in end.mops.iter().enumerate().filter(|(_, mop)| !mop.is_write) {
        let key = &mop.key;
        let read = &mop.value;
        let Some((other, is_last)) = writers.get(&(key, read)).filter(|writer| writer.0 != txn)
        else {
            continue;
        };
        let [before, after] = [&end.mops[..index], &end.mops[index..]].map(|mops| {
            let last = mops
                .iter()
                .rfind(|write| write.is_write && write.key == *key);
            last.map(|write| &write.value)
        });
        let (link, order) = match (before, after) {
            (Some(wrote), _) => {
                overwritten.push(key);
                ((txn, *other), Order::WroteThenRead(wrote))
            }
            (None, Some(wrote)) if *is_last => ((*other, txn), Order::ReadThenWrote(wrote)),
            (None, _) => ((*other, txn), Order::Read),
        };
        steps.push((link, Step { order, key, read }));
    }
    steps.retain(|((first, _), step)| *first == txn || !overwritten.contains(&step.key));
    steps
}

impl Step<'_> {
    /// Describes the order of the transactions with these ends.
    fn describe(&self, from: usize, to: usize) -> Dependency {
        let key = Excerpt(self.key);
        let read = Excerpt(self.read);
        let (relation, why) = match self.order {
            Order::WroteThenRead(wrote) => (
                "ww",
                format!(
                    "T{from} wrote {} to key {key}, and then read {read}, which T{to} wrote",
                    Excerpt(wrote)
                ),
            ),
            Order::ReadThenWrote(wrote) => (
                "ww",
                format!(
                    "T{to} read {read} of key {key}, which T{from} wrote, and then wrote {}",
                    Excerpt(wrote)
                ),
            ),
            Order::Read => (
                "wr",
                format!("T{to} read {read} of key {key}, which T{from} wrote"),
            ),
        };
        Dependency {
            from,
            to,
            relation: relation.to_owned(),
            why,
            key: Some(self.key.clone()),
        }
    }
}
