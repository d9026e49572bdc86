//! The order that each execution must keep, before any choice: reads, lists, sessions and real time.

use rustc_hash::FxHashMap;

use super::history::CompactHistory;
use super::rules::Isolation;
use super::schedule::{Cause, Edge, Event, Phase, Schedule, commit};
use super::versions::Versions;
use crate::checker::txn::clean::Order;

/// Returns a schedule with the known edges, close to the order of completion, or a cycle of them.
///
/// With a `lag`, a transaction follows all that completed more than so many entries before its
/// invocation. A lag of 0 is real time.
pub(super) fn known_edges(
    history: &CompactHistory,
    versions: &Versions,
    isolation: Isolation,
    order: Order,
    lag: Option<usize>,
) -> Result<Schedule, Vec<Edge>> {
    let txns = &history.txns;
    let mut completions: Vec<usize> = (0..txns.len()).filter(|&id| txns[id].is_ok()).collect();
    completions.sort_by_cached_key(|&id| txns[id].end);
    let mut running = completions.iter().copied().peekable();
    let mut schedule = Schedule::new(txns.len());
    let mut last_reply = None;
    let mut sessions: FxHashMap<u64, usize> = FxHashMap::default();
    for (id, txn) in txns.iter().enumerate() {
        let start = isolation.start(id);
        if let Some(&previous) = sessions.get(&txn.process)
            && txns[previous].end < txn.start
        {
            schedule.link(commit(previous), start, Cause::Session);
        }
        // After a timeout, a transaction may commit later than its successors.
        if order == Order::Process && txn.is_ok() {
            sessions.insert(txn.process, id);
        }
        let has_ended = |&other: &usize| lag.is_some_and(|lag| txns[other].end + lag < txn.start);
        while let Some(ended) = running.next_if(has_ended) {
            let reply = Event::new(ended, Phase::Reply);
            if let Some(previous) = last_reply.replace(reply) {
                schedule.link(previous, reply, Cause::RealTime);
            }
            schedule.link(commit(ended), reply, Cause::RealTime);
        }
        if let Some(previous) = last_reply {
            schedule.link(previous, start, Cause::RealTime);
        }
        for &read in &versions.reads[id] {
            if let Some(writer) = versions.all[read].writer {
                schedule.link(commit(writer), start, Cause::Read(read));
            }
        }
        for &written in &versions.writes[id] {
            if let Some(writer) = versions.all[versions.all[written].previous].writer {
                schedule.link(commit(writer), isolation.write(id), Cause::Listed(written));
            }
        }
        schedule.link(start, commit(id), Cause::SameTxn);
    }
    schedule.sort(completions.into_iter().map(commit))?;
    Ok(schedule)
}
