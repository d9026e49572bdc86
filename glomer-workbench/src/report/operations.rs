//! Operations of clients: each invocation with its completion.

use crate::history::{History, Op, OpType};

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
pub(super) struct Pair<'a> {
    pub(super) invocation: &'a Op,
    pub(super) completion: Option<&'a Op>,
}

impl Pair<'_> {
    /// Returns the outcome. An operation without a completion has an unknown outcome.
    pub(super) fn outcome(&self) -> Ended {
        match self.completion.map(|op| op.kind) {
            Some(OpType::Ok) => Ended::Ok,
            Some(OpType::Fail) => Ended::Fail,
            _ => Ended::Info,
        }
    }

    /// Returns the process, with the name that a log has for its client.
    pub(super) fn process(&self) -> String {
        let Op { process, extra, .. } = self.invocation;
        match extra.iter().find(|(key, _)| key == "client") {
            Some((_, client)) => match client.name() {
                Some(name) => format!("{process} ({name})"),
                None => format!("{process} (client {client})"),
            },
            None => process.to_string(),
        }
    }

    /// Returns the time from invocation to completion, in ns.
    pub(super) fn latency(&self) -> Option<i64> {
        self.completion.map(|op| op.time - self.invocation.time)
    }
}

/// Returns the operations of clients, ordered by invocation.
pub(super) fn operations(history: &History) -> Vec<Pair<'_>> {
    (history.pairs().into_iter())
        .map(|(invocation, completion)| Pair {
            invocation,
            completion,
        })
        .collect()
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
