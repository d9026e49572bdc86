//! Random histories of stores with more or less isolation.

use std::time::Duration;

use glomer_checkers::checker::{ListOp, RegisterOp, list_append, rw_register};
use glomer_checkers::edn::Edn;
use glomer_checkers::history::History;
use glomer_checkers::history::typed::{Operation, Outcome, TypedHistory};
use glomer_checkers::verdict::Verdict;
use glomer_runtime::Rng;
use serde_json::json;

#[derive(Clone, Debug)]
pub(super) enum Op {
    Write(usize, u64),
    /// A register returns the last element.
    Read(usize, Vec<u64>),
}

#[derive(Clone, Debug)]
pub(super) struct Txn {
    pub(super) process: u64,
    /// Unlike the process, the client stays the same after a timeout.
    pub(super) client: u64,
    pub(super) start: u64,
    pub(super) end: Option<u64>,
    pub(super) outcome: Outcome<()>,
    pub(super) ops: Vec<Op>,
}

impl Txn {
    pub(super) fn is_ok(&self) -> bool {
        self.outcome == Outcome::Ok(())
    }

    pub(super) fn misses_own_write(&self) -> bool {
        self.is_ok()
            && self.ops.iter().enumerate().any(|(index, op)| match op {
                Op::Read(key, read) => writes(&self.ops[..index], *key)
                    .last()
                    .is_some_and(|own| read.last() != Some(&own)),
                Op::Write(..) => false,
            })
    }

    pub(super) fn writes(&self, key: usize) -> impl Iterator<Item = u64> {
        writes(&self.ops, key)
    }
}

pub(super) fn writes(ops: &[Op], key: usize) -> impl Iterator<Item = u64> {
    ops.iter().filter_map(move |op| match op {
        Op::Write(written, value) if *written == key => Some(*value),
        _ => None,
    })
}

pub(super) fn check(txns: &[Txn], has_lists: bool, model: &str) -> Verdict {
    let models = [model.parse().unwrap()];
    if has_lists {
        let read = |key, list: Option<&Vec<u64>>| ListOp::Read(key, list.cloned());
        list_append(&history(txns, ListOp::Append, read), &models)
    } else {
        let read = |key, list: Option<&Vec<u64>>| {
            RegisterOp::Read(key, list.and_then(|list| list.last().copied()))
        };
        rw_register(&history(txns, RegisterOp::Write, read), &models)
    }
}

fn history<M>(
    txns: &[Txn],
    write: fn(usize, u64) -> M,
    read: fn(usize, Option<&Vec<u64>>) -> M,
) -> TypedHistory<Vec<M>, Vec<M>> {
    let operations = txns.iter().map(|txn| {
        let mops = |is_result: bool| -> Vec<M> {
            let mops = txn.ops.iter().map(|op| match op {
                Op::Write(key, value) => write(*key, *value),
                Op::Read(key, list) => read(*key, is_result.then_some(list)),
            });
            mops.collect()
        };
        let operation = Operation::new(txn.process, mops(false), Duration::from_millis(txn.start));
        let outcome = match txn.outcome {
            Outcome::Ok(()) => Outcome::Ok(mops(true)),
            Outcome::Fail => Outcome::Fail,
            Outcome::Info => Outcome::Info,
        };
        match txn.end {
            Some(end) => operation.ended(Duration::from_millis(end), outcome),
            None => operation,
        }
    });
    operations.collect()
}

/// Draws empty transactions of concurrent clients, each with a moment during which it ran.
fn timed(rng: &Rng, count: u64, clients: u64) -> Vec<(u64, Txn)> {
    let mut threads: Vec<(u64, u64)> = (0..clients).map(|process| (0, process)).collect();
    let txns = (0..count).map(|_| {
        let (free, process) = threads.iter_mut().min().unwrap();
        // Starts are even and ends odd, so that real time has no ties.
        let start = *free + 2 * rng.below(30);
        let end = start + 3 + 2 * rng.below(50);
        let mut txn = Txn {
            process: *process,
            client: *process % clients,
            start,
            end: Some(end),
            outcome: Outcome::Ok(()),
            ops: Vec::new(),
        };
        match rng.below(20) {
            0 => txn.outcome = Outcome::Fail,
            1 | 2 => txn.outcome = Outcome::Info,
            3 => (txn.outcome, txn.end) = (Outcome::Info, None),
            _ => {}
        }
        *free = end + 1;
        // Some clients keep their process after a timeout.
        if txn.end.is_none() || txn.outcome == Outcome::Info && rng.chance(0.5) {
            *process += clients;
        }
        let overtime = if txn.outcome == Outcome::Info { 200 } else { 0 };
        (start + 1 + rng.below(end - start - 1 + overtime), txn)
    });
    let mut txns: Vec<(u64, Txn)> = txns.collect();
    txns.sort_by_key(|(moment, _)| *moment);
    txns
}

/// Returns the transactions in the strict form, from a store whose registers begin with `initial`.
pub(super) fn log(txns: &[Txn], has_lists: bool, initial: Option<u64>) -> String {
    let lines = txns.iter().map(|txn| {
        let mops = txn.ops.iter().map(|op| match op {
            Op::Write(key, value) => json!([if has_lists { "append" } else { "w" }, key, value]),
            Op::Read(key, list) if has_lists => json!(["r", key, list]),
            Op::Read(key, list) => json!(["r", key, list.last().copied().or(initial)]),
        });
        let outcome = match txn.outcome {
            Outcome::Ok(()) => "ok",
            Outcome::Fail => "fail",
            Outcome::Info => "info",
        };
        let line = json!({
            "process": txn.process, "start": txn.start, "end": txn.end,
            "outcome": outcome, "f": "txn", "value": Vec::from_iter(mops),
        });
        format!("{line}\n")
    });
    lines.collect()
}

pub(super) const SMALL_KEYS: usize = 3;

/// Draws three to seven transactions, from a store that may have one of several bugs.
pub(super) fn small(rng: &Rng) -> Vec<Txn> {
    let mut txns = timed(rng, 3 + rng.below(5), 2 + rng.below(3));
    if rng.chance(0.3) {
        txns.sort_by_cached_key(|_| rng.next_u64());
    }
    let keys = 2 + rng.below(2);
    let bug = rng.below(8);
    let mut committed: Vec<Txn> = Vec::new();
    let mut next = 0;
    for (_, txn) in &mut txns {
        let snapshot = match bug {
            1 | 2 => (1 << committed.len().saturating_sub(rng.below(4) as usize)) - 1,
            3 => rng.next_u64(),
            _ => u64::MAX,
        };
        for _ in 0..1 + rng.below(4) {
            let key = rng.below(keys) as usize;
            if rng.chance(0.45) {
                next += 1;
                txn.ops.push(Op::Write(key, next));
                continue;
            }
            let visible = match bug {
                4 | 5 => (1 << rng.below(committed.len() as u64 + 2)) - 1,
                _ => snapshot,
            };
            let seen = committed
                .iter()
                .enumerate()
                .filter(|(index, _)| visible >> index & 1 == 1);
            let seen = seen.flat_map(|(_, other)| other.writes(key));
            let list = seen.chain(txn.writes(key)).collect();
            txn.ops.push(Op::Read(key, list));
        }
        if txn.is_ok()
            || rng.chance(if txn.outcome == Outcome::Info {
                0.7
            } else {
                0.1
            })
        {
            committed.push(txn.clone());
        }
    }
    let mut txns: Vec<Txn> = txns.into_iter().map(|(_, txn)| txn).collect();
    if bug >= 6 {
        corrupt(rng, &mut txns);
    }
    txns
}

/// Maps all values to `1..=count`, so that writes repeat. A correct history of registers stays correct.
pub(super) fn repeat_values(txns: &mut [Txn], count: u64) {
    for op in txns.iter_mut().flat_map(|txn| &mut txn.ops) {
        let values = match op {
            Op::Write(_, value) => std::slice::from_mut(value),
            Op::Read(_, list) => list,
        };
        for value in values {
            *value = 1 + *value % count;
        }
    }
}

/// Lets some reads see the future, or lose or swap elements.
fn corrupt(rng: &Rng, txns: &mut [Txn]) {
    let all: Vec<Op> = txns.iter().flat_map(|txn| txn.ops.clone()).collect();
    for op in txns.iter_mut().flat_map(|txn| &mut txn.ops) {
        let Op::Read(key, list) = op else { continue };
        match rng.below(8) {
            0 | 1 => {
                *list = writes(&all, *key)
                    .take(list.len() + 1 + rng.below(2) as usize)
                    .collect()
            }
            2 => list.retain(|_| rng.chance(0.6)),
            3 => list.reverse(),
            _ => {}
        }
    }
}

/// A store of registers, for long histories.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Store {
    StrictSerializable,
    /// Serializable: a read-only transaction gets an old snapshot.
    StaleReplica,
    /// Each transaction reads the state at its start, and the first committer wins.
    Snapshot,
    /// The same with an old snapshot.
    StaleSnapshot,
    /// An old snapshot, and the last writer wins.
    Prefix,
}

pub(super) fn long(rng: &Rng, store: Store, count: u64, clients: u64, keys: u64) -> Vec<Txn> {
    let mut versions: Vec<Vec<(u64, u64)>> = vec![Vec::new(); keys as usize];
    let mut next = 0;
    let txns = timed(rng, count, clients)
        .into_iter()
        .map(|(now, mut txn)| {
            let plan: Vec<(usize, bool)> = (0..1 + rng.below(4))
                .map(|_| (rng.below(keys) as usize, rng.chance(0.5)))
                .collect();
            let written = || {
                plan.iter()
                    .filter(|(_, is_write)| *is_write)
                    .map(|(key, _)| *key)
            };
            let stale = txn.start.saturating_sub(rng.below(200));
            let snapshot = match store {
                Store::StaleReplica if written().next().is_none() => stale,
                Store::StrictSerializable | Store::StaleReplica => now,
                Store::Snapshot => txn.start,
                Store::StaleSnapshot | Store::Prefix => stale,
            };
            for &(key, is_write) in &plan {
                next += 1;
                let seen = versions[key].iter().rfind(|(time, _)| *time <= snapshot);
                let seen = txn.writes(key).last().or(seen.map(|(_, value)| *value));
                txn.ops.push(if is_write {
                    Op::Write(key, next)
                } else {
                    Op::Read(key, Vec::from_iter(seen))
                });
            }
            let conflicts = store != Store::Prefix
                && written().any(|key| {
                    versions[key]
                        .last()
                        .is_some_and(|(time, _)| *time > snapshot)
                });
            if conflicts && txn.is_ok() {
                txn.outcome = Outcome::Fail;
            } else if !conflicts && txn.outcome != Outcome::Fail {
                for key in written() {
                    versions[key].push((now, txn.writes(key).last().unwrap()));
                }
            }
            txn
        });
    txns.collect()
}

/// Puts null in place of a value, because the strict form has no writes of null.
pub(super) fn with_null(mut history: History, value: u64) -> History {
    for op in &mut history.0 {
        let mops = op.value.as_seq().unwrap().iter().map(|mop| {
            let mut mop = mop.as_seq().unwrap().to_vec();
            if mop[2] == value.into() {
                mop[2] = Edn::Nil;
            }
            Edn::vector(mop)
        });
        op.value = Edn::vector(mops);
    }
    history
}
