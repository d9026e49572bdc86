//! `kafka`, for sends and polls: each key has a log that explains all offsets. A process sends in the log's order,
//! and polls one stretch of it. Some poll returns each acknowledged message.

use std::collections::{BTreeMap, BTreeSet};

use glomer_checkers::verdict::Validity;
use glomer_runtime::Rng;

use super::histories::{Call, Noted, append, small};
use super::{compare, validity};

/// An offset and a message.
type Record = [u64; 2];

enum Op {
    Send(usize, Record),
    Poll([Vec<Record>; 2]),
}

impl Noted for Op {
    fn note(&self) -> (&'static str, String, String) {
        match self {
            Op::Send(key, record) => (
                "send",
                format!("[[:send {key} {}]]", record[1]),
                format!("[[:send {key} {record:?}]]"),
            ),
            Op::Poll([first, second]) => (
                "poll",
                "[[:poll]]".to_owned(),
                format!("[[:poll {{0 {first:?}, 1 {second:?}}}]]"),
            ),
        }
    }
}

#[derive(Clone, Default)]
struct Store {
    logs: [Vec<Record>; 2],
    /// The next index by process and key.
    positions: BTreeMap<(u64, usize), usize>,
}

fn history(rng: &Rng) -> Vec<Call<Op>> {
    let (mut calls, store) = small(rng, Store::default(), |store, turn| {
        if rng.chance(0.55) {
            let key = usize::from(rng.chance(0.2));
            let log = &mut store.logs[key];
            let offset = log.last().map_or(0, |[offset, _]| *offset) + rng.range(1..3);
            log.push([offset, turn.number]);
            if turn.is_buggy && rng.chance(0.1) {
                log.push([offset + 1, turn.number + rng.below(2)]);
            }
            return Op::Send(key, [offset, turn.number]);
        }
        Op::Poll([0, 1].map(|key| {
            let log = &store.logs[key];
            let position = store.positions.entry((turn.process, key)).or_default();
            let from = if turn.is_buggy {
                rng.below(log.len() as u64 + 1) as usize
            } else {
                *position
            };
            *position = log.len().min(from + rng.below(4) as usize);
            let mut records = log[from..*position].to_vec();
            if turn.is_buggy && rng.chance(0.3) {
                rng.shuffle(&mut records);
            }
            records
        }))
    });
    if rng.chance(0.9) {
        append(&mut calls, Op::Poll(store.logs), false);
    }
    calls
}

fn polled(call: &Call<Op>, key: usize) -> &[Record] {
    match &call.op {
        Op::Poll(records) if call.is_ok() => &records[key],
        _ => &[],
    }
}

/// A log: its records by offset, each with its send.
type Log<'a> = Vec<(Record, &'a Call<Op>)>;

/// Returns all logs of a key. A send that timed out is absent, or has any offset that a poll returned.
fn logs(calls: &[Call<Op>], key: usize) -> Vec<Log<'_>> {
    let mut logs = vec![Log::new()];
    for call in calls.iter().filter(|call| call.may_apply()) {
        let (offset, message) = match call.op {
            Op::Send(to, [offset, message]) if to == key => (offset, message),
            _ => continue,
        };
        let mut offsets = vec![Some(offset)];
        if !call.is_ok() {
            let records = calls.iter().flat_map(|call| polled(call, key));
            offsets = records
                .map(|[offset, _]| Some(*offset))
                .chain([None])
                .collect();
            offsets.sort();
            offsets.dedup();
        }
        for log in std::mem::take(&mut logs) {
            for offset in &offsets {
                let mut log = log.clone();
                log.extend(offset.map(|offset| ([offset, message], call)));
                log.sort_by_key(|(record, _)| *record);
                if log.is_sorted_by(|([one, _], _), ([next, _], _)| one < next) {
                    logs.push(log);
                }
            }
        }
    }
    logs
}

fn explains(log: &Log<'_>, calls: &[Call<Op>], key: usize) -> bool {
    for (index, (record, send)) in log.iter().enumerate() {
        let polls = || {
            calls
                .iter()
                .filter(|call| polled(call, key).contains(record))
        };
        if polls().next().is_none()
            || polls().any(|poll| poll.precedes(send))
            || log[index..]
                .iter()
                .any(|(_, later)| later.process == send.process && later.precedes(send))
        {
            return false;
        }
    }
    // By process: the last index, and whether an empty poll and a failed poll followed. After both, the position is
    // unknown, because Maelstrom's clients move on even if a poll fails. A poll that timed out may have moved forward.
    let mut positions: BTreeMap<u64, (Option<usize>, bool, bool)> = BTreeMap::new();
    let mut timed_out = BTreeSet::new();
    for poll in calls.iter().filter(|call| matches!(call.op, Op::Poll(_))) {
        if poll.may_apply() && !poll.is_ok() {
            timed_out.insert(poll.process);
        }
        let (last, had_empty, had_failure) = positions.entry(poll.process).or_default();
        *had_empty |= poll.is_ok() && polled(poll, key).is_empty();
        *had_failure |= !poll.is_ok();
        for record in polled(poll, key) {
            let Some(index) = log.iter().position(|(other, _)| other == record) else {
                return false;
            };
            let may_skip = timed_out.remove(&poll.process);
            let follows = |last| index == last + 1 || may_skip && index > last;
            if last.is_some_and(|last| !follows(last)) && !(*had_empty && *had_failure) {
                return false;
            }
            *last = Some(index);
            *had_empty = false;
            *had_failure = false;
        }
    }
    true
}

fn oracle(calls: &[Call<Op>]) -> Validity {
    let is_correct = (0..2).all(|key| logs(calls, key).iter().any(|log| explains(log, calls, key)));
    let has_dependency = calls.iter().any(|call| {
        (0..2).any(|key| !polled(call, key).is_empty())
            || call.may_apply() && calls.iter().any(|other| other.precedes(call))
    });
    validity(is_correct, has_dependency)
}

#[test]
fn kafka() {
    compare("kafka", history, oracle);
}
