//! Warns of nodes that gave no results, or stopped to give them.
//!
//! The verdict does not show them: an operation without a result breaks no promise.

use std::collections::BTreeMap;

use super::expectations::Expectations;
use super::outages::Outages;
use crate::history::{History, Op, OpType, Process};
use crate::internal::{SettingExt, counted};

/// Minimum number of operations of a node that never gave a result.
const LEAST: usize = 2;

/// Minimum number of operations of a node that stopped to give results, and their minimum span in ns.
/// A correct node may take a few seconds to recover from a fault.
const STALL: (usize, i64) = (3, 5_000_000_000);

/// Minimum number of operations of a function that always fails at a node.
const LEAST_OF_FUNCTION: usize = 5;

/// Operations that clients perform without a node.
const WITHOUT_NODE: &str = "crash";

/// Errors that are exact results: the key does not exist, or has another value.
const RESULTS: [&str; 2] = ["key-does-not-exist", "precondition-failed"];

/// The operations of a node, or of one function at a node.
#[derive(Clone, Copy, Default)]
struct Asked {
    /// Time of the last result.
    last_result: Option<i64>,
    /// Number of operations since then that faults do not excuse.
    failed: usize,
    /// Start of the first of these operations, and end of the last.
    span: (i64, i64),
}

impl Asked {
    fn succeed(&mut self, time: i64) {
        *self = Asked {
            last_result: self.last_result.max(Some(time)),
            ..Asked::default()
        };
    }

    fn fail(&mut self, invoked: &Op, completed: Option<&Op>) {
        let end = completed.unwrap_or(invoked).time;
        self.span = match self.failed {
            0 => (invoked.time, end),
            _ => (self.span.0, self.span.1.max(end)),
        };
        self.failed += 1;
    }
}

/// Returns a warning for each node that gave no result at all, none after some time, or none for a
/// function that works elsewhere.
pub(super) fn stalls(history: &History, expected: &Expectations) -> Vec<String> {
    if history
        .client_ops()
        .all(|op| op.kind == OpType::Invoke || has_result(op))
    {
        return Vec::new();
    }
    let outages = Outages::of(history, expected);
    let mut nodes: BTreeMap<&str, Asked> = BTreeMap::new();
    let mut functions: BTreeMap<(&str, &str), Asked> = BTreeMap::new();
    let cast = expected.setting.cast();
    for (invoked, completed) in history.pairs() {
        let Process::Client(process) = invoked.process else {
            continue;
        };
        let Some(node) = cast.node(process).filter(|_| invoked.f != WITHOUT_NODE) else {
            continue;
        };
        let of_node = nodes.entry(node).or_default();
        let of_function = functions.entry((node, &invoked.f)).or_default();
        if let Some(result) = completed.filter(|op| has_result(op)) {
            of_node.succeed(result.time);
            of_function.succeed(result.time);
        } else if !outages.overlap(invoked, completed) {
            of_node.fail(invoked, completed);
            of_function.fail(invoked, completed);
        } else if of_node.last_result.is_none() && !outages.hit(invoked, completed) {
            of_node.fail(invoked, completed);
        }
    }
    let others = nodes.values().any(|asked| asked.last_result.is_some());
    let of_nodes = nodes.iter().filter_map(|(node, asked)| {
        let operations = counted(asked.failed, "operation");
        match asked.last_result {
            None => (others && asked.failed >= LEAST).then(|| {
                format!("{node} gave no result for any of its {operations}, while other nodes did; see its log")
            }),
            Some(time) => (asked.failed >= STALL.0 && asked.span.1 - asked.span.0 >= STALL.1).then(|| {
                let time = time as f64 / 1e9;
                format!("{node} completed nothing after {time:.1} s; it failed {operations} while no fault was active")
            }),
        }
    });
    let works = |f: &str| {
        functions
            .iter()
            .any(|((_, it), asked)| *it == f && asked.last_result.is_some())
    };
    let of_functions = functions.iter().filter(|((node, f), asked)| {
        asked.last_result.is_none()
            && asked.failed >= LEAST_OF_FUNCTION
            && nodes[node].last_result.is_some()
            && works(f)
    });
    let of_functions = of_functions.map(|((node, f), asked)| {
        let count = asked.failed;
        format!("{node} completed no `{f}`, while other nodes did; it failed {count} while no fault was active")
    });
    of_nodes.chain(of_functions).collect()
}

/// Returns a warning for each node that gave results before the final phase only, while other nodes gave
/// them in it.
pub(super) fn unread(history: &History, expected: &Expectations) -> Vec<String> {
    if !history.0.iter().rev().any(|op| op.is_final) {
        return Vec::new();
    }
    let (outages, cast) = (Outages::of(history, expected), expected.setting.cast());
    let node_of = |op: &Op| match op.process {
        Process::Client(process) if op.f != WITHOUT_NODE => cast.node(process),
        _ => None,
    };
    let mut is_read: BTreeMap<&str, bool> = BTreeMap::new();
    for (invoked, completed) in history.pairs() {
        if invoked.is_final
            && let Some(node) = node_of(invoked)
            && !outages.hit(invoked, completed)
        {
            *is_read.entry(node).or_default() |= completed.is_some_and(has_result);
        }
    }
    let others = is_read.values().any(|is_read| *is_read);
    let spoke = |node| {
        history
            .client_ops()
            .any(|op| has_result(op) && node_of(op) == Some(node))
    };
    let unread = is_read
        .into_iter()
        .filter(|(node, is_read)| others && !is_read && spoke(*node));
    let warning = |(node, _)| {
        format!(
            "the final read from {node} failed, so the run does not show what {node} holds in the end"
        )
    };
    unread.map(warning).collect()
}

fn has_result(completed: &Op) -> bool {
    let error = completed.error.as_ref();
    let code = error.and_then(|error| error.as_seq()?.first()?.name());
    match completed.kind {
        OpType::Ok => true,
        OpType::Fail => code.is_some_and(|code| RESULTS.contains(&code)),
        OpType::Info | OpType::Invoke => false,
    }
}
