//! Finds a transaction of unknown outcome that wrote before one that had completed when it began.
//!
//! `adya` keeps the order of a session only among successful transactions, and real time only among those
//! with an end. The search for a witness has no such gap, but does not decide `read-uncommitted`.

use rustc_hash::FxHashMap;

use super::crossed;
use super::transactions::{Entry, Transaction};
use super::txn_history::TxnHistory;
use super::why::Dependency;
use crate::checker::graph::Edges;
use crate::edn::Edn;
use crate::history::{Excerpt, OpType};

/// Returns a cycle of writes and the order of each session, or with `is_real_time`, the order of time.
pub(super) fn cycle(txns: &TxnHistory<'_>, is_real_time: bool) -> Option<Vec<Dependency>> {
    let possible = txns.transactions().iter().filter(|txn| !txn.has_failed());
    let possible: Vec<&Transaction> = possible.collect();
    let ends: Vec<&Entry> = possible.iter().map(|txn| txn.last_entry()).collect();
    if ends.iter().all(|end| end.kind == OpType::Ok) {
        return None;
    }
    let mut writes = match txns.write {
        "append" => append_orders(txns, &ends),
        _ => crossed::write_orders(txns, &ends),
    };
    let mut edges = Edges {
        all: writes.keys().copied().collect(),
        nodes: ends.len() as u32,
    };
    let starts = (0..).zip(possible.iter().map(|txn| &txn.invocation));
    let oks = (0..).zip(ends.iter().copied());
    let oks = oks.filter(|(_, end)| end.kind == OpType::Ok);
    let mut entries: Vec<(u32, &Entry)> = starts.chain(oks).collect();
    entries.sort_by_cached_key(|(_, entry)| entry.at);
    // For each session, or for all together, a node that follows each completed transaction.
    let mut completed = FxHashMap::default();
    for (txn, entry) in entries {
        let session = (!is_real_time).then_some(entry.process);
        let before = completed.get(&session).copied();
        if entry.kind == OpType::Ok {
            completed.insert(session, edges.after(before, txn));
        } else {
            edges.add(before, txn);
        }
    }
    let graph = edges.graph();
    let mut budget = usize::MAX;
    let mut cycle = graph.shortest(graph.cycles(&mut budget)?.first()?);
    cycle.retain(|&node| (node as usize) < ends.len());
    let next = cycle.iter().cycle().skip(1);
    let steps = cycle.iter().zip(next).map(|(&from, &to)| {
        writes.remove(&(from, to)).unwrap_or_else(|| {
            let [from, to] = [from, to].map(|txn| ends[txn as usize].at.index);
            let (relation, why) = if is_real_time {
                ("realtime", format!("T{from} ended before T{to} began"))
            } else {
                ("process", format!("one client ran T{from} before T{to}"))
            };
            Dependency {
                from,
                to,
                relation: relation.to_owned(),
                why,
                key: None,
            }
        })
    });
    Some(steps.collect())
}

/// Returns the orders of two appends that the longest lists show. A successful append that such a list
/// lacks follows its last element.
fn append_orders<'a>(
    txns: &TxnHistory<'a>,
    ends: &[&'a Entry],
) -> FxHashMap<(u32, u32), Dependency> {
    let mut longest: FxHashMap<&Edn, &[Edn]> = FxHashMap::default();
    for read in txns.oks().flat_map(Entry::reads) {
        let list = longest.entry(&read.key).or_default();
        if list.len() < txns.seen(read).len() {
            *list = txns.seen(read);
        }
    }
    let mut orders = FxHashMap::default();
    let mut add = |key: &Edn, (from, first): (u32, &Edn), (to, second): (u32, &Edn)| {
        if from == to {
            return;
        }
        orders.entry((from, to)).or_insert_with(|| {
            let [from, to] = [from, to].map(|txn| ends[txn as usize].at.index);
            let why = format!(
                "T{to} appended {} to key {} after T{from} appended {}",
                Excerpt(second),
                Excerpt(key),
                Excerpt(first)
            );
            Dependency {
                from,
                to,
                relation: "ww".to_owned(),
                why,
                key: Some(key.clone()),
            }
        });
    };
    let mut unseen = crossed::writers(txns, ends);
    let mut last_seen = FxHashMap::default();
    for (key, list) in longest {
        for element in list {
            if let Some((txn, _)) = unseen.remove(&(key, element))
                && let Some(previous) = last_seen.insert(key, (txn, element))
            {
                add(key, previous, (txn, element));
            }
        }
    }
    for ((key, element), (txn, _)) in unseen {
        if let Some(&last) = last_seen.get(key)
            && ends[txn as usize].kind == OpType::Ok
        {
            add(key, last, (txn, element));
        }
    }
    orders
}
