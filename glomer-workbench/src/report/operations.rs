//! Operations of clients: each invocation with its completion.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{History, Op, OpType};

/// The outcome of an operation. Plots and lists use this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Ended {
    /// The operation took effect.
    Ok,
    /// The outcome is unknown.
    Info,
    /// The operation did not take effect.
    Fail,
}

impl Ended {
    pub(super) const ALL: [Self; 3] = [Self::Ok, Self::Info, Self::Fail];

    /// Returns the name in the history.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Info => "info",
            Self::Fail => "fail",
        }
    }
}

/// An invocation, with its completion if it has one.
#[derive(Clone, Copy)]
pub(super) struct Pair<'a> {
    pub(super) invocation: &'a Op,
    pub(super) completion: Option<&'a Op>,
    /// The key of the operation's object, if the history has keys.
    pub(super) key: Option<&'a Edn>,
}

impl<'a> Pair<'a> {
    /// Returns the outcome. An operation without a completion has an unknown outcome.
    pub(super) fn outcome(&self) -> Ended {
        match self.completion.map(|op| op.kind) {
            Some(OpType::Ok) => Ended::Ok,
            Some(OpType::Fail) => Ended::Fail,
            _ => Ended::Info,
        }
    }

    /// Returns the value of an entry of the operation, without the key.
    pub(super) fn value(&self, entry: &'a Op) -> &'a Edn {
        match entry.value.as_seq() {
            Some([key, value]) if self.key == Some(key) && self.invocation.key().is_none() => value,
            _ => &entry.value,
        }
    }

    /// Returns the time from invocation to completion, in ns.
    pub(super) fn latency(&self) -> Option<i64> {
        self.completion.map(|op| op.time - self.invocation.time)
    }
}

/// Returns the operations of clients, ordered by invocation.
pub(super) fn operations(history: &History) -> Vec<Pair<'_>> {
    let pairs = history.pairs();
    let are_keys_beside = pairs.iter().any(|(op, _)| op.key().is_some());
    let are_keys_within = pairs.iter().all(|(op, _)| key_within(op).is_some());
    (pairs.into_iter())
        .map(|(invocation, completion)| Pair {
            invocation,
            completion,
            key: if are_keys_beside {
                Some(invocation.key().unwrap_or(&Edn::Nil))
            } else if are_keys_within {
                key_within(invocation)
            } else {
                None
            },
        })
        .collect()
}

/// Returns the key in a value of the form `[key value]`, as in `lin-kv`.
fn key_within(op: &Op) -> Option<&Edn> {
    match op.value.as_seq()? {
        [key, _] if key.as_seq().is_none() && key.as_map().is_none() => Some(key),
        _ => None,
    }
}

/// Returns the names of the functions, ordered by their first use.
pub(super) fn functions<'a>(operations: &[Pair<'a>]) -> Vec<&'a str> {
    let mut names: Vec<&str> = Vec::new();
    for operation in operations {
        if !names.contains(&operation.invocation.f.as_str()) {
            names.push(&operation.invocation.f);
        }
    }
    names
}

/// Returns the quantile `q` of `sorted`, by Jepsen's rule: the element at ⌊n·q⌋, or the last.
pub(super) fn quantile(sorted: &[i64], q: f64) -> Option<i64> {
    let i = (sorted.len() as f64 * q) as usize;
    sorted.get(i).or(sorted.last()).copied()
}
