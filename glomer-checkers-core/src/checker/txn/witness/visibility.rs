//! The rule of the models without snapshots: a read misses no write that is visible to it.
//!
//! In these models, the reads alone determine what is visible. So each missed write forces an order,
//! and the search never guesses (Biswas and Enea, "On the Complexity of Checking Transactional
//! Consistency", 2019).

use std::collections::VecDeque;
use std::collections::hash_map::Entry;

use super::rules::Isolation;
use super::schedule::{Cause, Edge, Reached, Schedule, commit, path};
use super::versions::Versions;

/// Returns a visible version, an older one that `txn` read instead, and the reads that make the first
/// visible. `installed` has the versions of each key that commit before `txn`, in order.
pub(super) fn missed_write(
    versions: &Versions,
    isolation: Isolation,
    schedule: &mut Schedule,
    installed: &[Vec<usize>],
    txn: usize,
) -> Option<(usize, usize, Vec<Edge>)> {
    if isolation == Isolation::ReadCommitted {
        return None;
    }
    let position = |version: usize| Some(schedule.position(commit(versions.all[version].writer?)));
    let reads = &versions.reads[txn];
    let mut steps = 0;
    let found = reads.iter().enumerate().find_map(|(index, &read)| {
        let key = versions.all[read].key;
        let older = installed[key].partition_point(|&version| position(version) <= position(read));
        let min_position = position(*installed[key].get(older)?);
        let evidence = match isolation {
            Isolation::MonotonicAtomicView => &reads[..index],
            _ => reads,
        };
        let mut open: VecDeque<_> = seen_by(versions, isolation, txn, evidence).collect();
        let mut reached = Reached::default();
        while let Some((seen, reader, cause)) = open.pop_front() {
            steps += 1;
            let version = &versions.all[seen];
            let Some(writer) = version.writer else {
                continue;
            };
            if position(seen) < min_position {
                continue;
            }
            // A read of a list sees all its elements.
            if cause == Cause::Read(seen) {
                open.push_front((version.previous, reader, Cause::Read(version.previous)));
            }
            let Entry::Vacant(entry) = reached.entry(commit(writer)) else {
                continue;
            };
            entry.insert(Edge {
                from: commit(writer),
                to: commit(reader),
                cause,
            });
            let mut writes = versions.writes[writer].iter();
            if let Some(&missed) = writes.find(|&&written| versions.all[written].key == key) {
                return Some((missed, read, path(&reached, commit(writer), commit(txn))));
            }
            if isolation >= Isolation::Causal {
                open.extend(seen_by(
                    versions,
                    isolation,
                    writer,
                    &versions.reads[writer],
                ));
            }
        }
        None
    });
    schedule.steps += steps;
    found
}

/// Returns the versions that are directly visible to `txn`, given these of its reads.
fn seen_by(
    versions: &Versions,
    isolation: Isolation,
    txn: usize,
    reads: &[usize],
) -> impl Iterator<Item = (usize, usize, Cause)> {
    let writes = if isolation == Isolation::Parallel {
        &versions.writes[txn][..]
    } else {
        &[]
    };
    let replaced = writes
        .iter()
        .map(move |&own| (versions.all[own].previous, txn, Cause::Listed(own)));
    reads
        .iter()
        .map(move |&read| (read, txn, Cause::Read(read)))
        .chain(replaced)
}
