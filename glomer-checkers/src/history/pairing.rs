//! Finds the start of each end among the entries of a file.

use glomer_checkers_core::edn::Edn;
use rustc_hash::{FxHashMap, FxHashSet};

use super::custom::is_blank;
use super::entry::{KEY, Op, OpType, Process, is_transaction};
use super::order::Whole;

/// Returns whether the result of a function repeats its request.
pub(super) fn repeats_request(f: &str) -> bool {
    matches!(
        f,
        "write"
            | "put"
            | "set"
            | "append"
            | "cas"
            | "add"
            | "enqueue"
            | "transfer"
            | "delete"
            | "del"
            | "remove"
            | "broadcast"
            | "release"
    )
}

/// Returns a warning that the entries were sorted. `location` is the first one that was out of order.
pub(super) fn ordered_by_time(location: impl std::fmt::Display) -> String {
    format!(
        "the times go back at {location}, so the entries are ordered by time. If several machines \
         wrote the times, their clocks must agree"
    )
}

/// Sorts entries by time. Those at the same time keep their order.
pub(super) fn sort_by_time(entries: &mut [(Op, Edn)]) {
    // Some tools write the newest entry first.
    if entries.is_sorted_by(|(one, _), (next, _)| one.time >= next.time) {
        entries.reverse();
    }
    entries.sort_by_key(|(op, _)| op.time);
}

/// Returns whether these are only the ends of transactions, without their starts. Some consistency
/// models can be checked without real time.
pub(super) fn are_finished_transactions(ops: &[Op]) -> bool {
    let mut ops = ops.iter().filter(|op| op.process != Process::Nemesis);
    let is_end = |op: &Op| op.kind != OpType::Invoke && is_transaction(&op.value);
    ops.clone().next().is_some() && ops.all(is_end)
}

/// Whole operations, and other entries with their times.
type Paired = (Vec<Whole>, Vec<(i64, Op)>);

/// Finds the start of each end: the one with the same identifier, if the log has identifiers that fit,
/// or else that of the same process.
///
/// # Errors
/// Returns the index of an entry that has no partner, and a message.
pub(super) fn paired(entries: Vec<(Op, Edn)>, by_time: bool) -> Result<Paired, (usize, String)> {
    let use_ids = ids_fit(&entries);
    let mut whole: Vec<Whole> = Vec::with_capacity(entries.len() / 2);
    let mut others = Vec::new();
    let mut open: FxHashMap<(Process, Edn), usize> = FxHashMap::default();
    for (position, (mut op, id)) in entries.into_iter().enumerate() {
        let at = if by_time { op.time } else { position as i64 };
        if op.process == Process::Nemesis {
            others.push((at, op));
            continue;
        }
        let name = if use_ids {
            (Process::Nemesis, id)
        } else {
            (op.process, Edn::Nil)
        };
        if op.kind == OpType::Invoke {
            if let Some(before) = open.insert(name, whole.len()) {
                let earlier = &whole[before].invocation;
                let who = who(earlier);
                let message = format!(
                    "{who} still has an operation in flight. If a client sends several requests at \
                     once, each needs an identifier: `--field id=KEY`. If another key names the client: \
                     `--field process=KEY`"
                );
                return Err((op.index, message));
            }
            whole.push(Whole {
                start: at,
                end: i64::MAX,
                invocation: op,
                completion: None,
            });
            continue;
        }
        let Some(number) = open.remove(&name) else {
            let message = format!("{} ends an operation that has no start", who(&op));
            return Err((op.index, message));
        };
        let operation = &mut whole[number];
        let start = &mut operation.invocation;
        if op.f.is_empty() {
            op.f.clone_from(&start.f);
        }
        if op.value.is_nil() && repeats_request(&start.f) {
            op.value = start.value.clone();
        }
        if start.key().is_none()
            && let Some(key) = op.key()
        {
            start.extra.push((KEY.to_owned(), key.clone()));
        }
        op.process = start.process;
        // The check refuses an end with another key. Go writes an empty key into each end.
        let is_other = |key: &Edn| key.as_seq().is_none() && !is_blank(key);
        if !(op.key()).is_some_and(|key| is_other(key) && start.key() != Some(key)) {
            op.extra.clone_from(&start.extra);
        }
        operation.end = at;
        operation.completion = Some(op);
    }
    Ok((whole, others))
}

fn who(op: &Op) -> String {
    match op.client() {
        Some(client) => format!(
            "client {}",
            client
                .name()
                .map_or_else(|| client.to_string(), str::to_owned)
        ),
        None => format!("process {}", op.process),
    }
}

/// Returns whether each end has the identifier of one start before it.
pub(super) fn ids_fit(entries: &[(Op, Edn)]) -> bool {
    let mut open: FxHashSet<&Edn> = FxHashSet::default();
    entries.iter().all(|(op, id)| {
        if op.process == Process::Nemesis {
            return true;
        }
        !id.is_nil()
            && match op.kind {
                OpType::Invoke => open.insert(id),
                _ => open.remove(id),
            }
    })
}
