//! Executes a schedule on a plain store, and compares the reads with the history.
//!
//! A pass need not trust the search, only this replay. Models between read committed and prefix
//! consistency also trust [`visibility`](super::visibility), which accepted each event of the schedule.

use rustc_hash::FxHashMap;

use super::history::{Access, CompactHistory};
use super::rules::Isolation;
use super::schedule::{Event, Phase};
use crate::checker::txn::clean::Order;
use crate::history::OpType;

/// Returns whether the events explain the history.
pub(super) fn explains(
    events: &[Event],
    history: &CompactHistory,
    isolation: Isolation,
    order: Order,
) -> bool {
    let mut logs: Vec<Vec<usize>> = history.keys.iter().map(|key| vec![key.null]).collect();
    let mut was_committed = vec![false; history.values.len()];
    let mut written_at = vec![None; history.keys.len()];
    let mut started_at = vec![None; history.txns.len()];
    // For each session, the latest invocation among the transactions that have started.
    let mut latest_start = FxHashMap::default();
    let mut acknowledged = 0;

    for (now, &event) in events.iter().enumerate() {
        let id = event.txn();
        let txn = &history.txns[event.txn()];
        let session = (order == Order::Process).then_some(txn.process);
        let latest_start = latest_start.entry(session).or_insert(0);
        if event == isolation.start(id) {
            started_at[id] = Some(now);
            *latest_start = txn.start.max(*latest_start);
            let mut own: FxHashMap<usize, Vec<usize>> = FxHashMap::default();
            for &Access {
                is_write,
                key,
                value,
            } in &txn.accesses
            {
                if is_write {
                    own.entry(key).or_default().push(value);
                    continue;
                }
                let is_explained = match own.get(&key) {
                    Some(own) if history.has_lists => {
                        let length = logs[key].len() - 1 + own.len();
                        own.last() == Some(&value)
                            && history.keys[key].longest.get(length - 1) == Some(&value)
                    }
                    Some(own) => own.last() == Some(&value),
                    None if isolation.reads_snapshots() => logs[key].last() == Some(&value),
                    None => was_committed[value] || value == history.keys[key].null,
                };
                if !is_explained {
                    return false;
                }
            }
        }
        if event.phase() == Phase::Commit {
            let is_late = order != Order::Any && txn.is_ok() && txn.end < *latest_start;
            let conflicts = isolation == Isolation::Snapshot
                && txn
                    .writes()
                    .any(|write| written_at[write.key] > started_at[id]);
            if txn.outcome == OpType::Fail || started_at[id].is_none() || is_late || conflicts {
                return false;
            }
            for write in txn.writes() {
                logs[write.key].push(write.value);
                written_at[write.key] = Some(now);
            }
            for write in txn.writes() {
                was_committed[write.value] |= logs[write.key].last() == Some(&write.value);
            }
            acknowledged += usize::from(txn.is_ok());
        }
    }
    let mut lists = logs.iter().zip(&history.keys);
    acknowledged == history.txns.iter().filter(|txn| txn.is_ok()).count()
        && lists.all(|(log, key)| log[1..].starts_with(&key.longest))
}
