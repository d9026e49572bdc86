//! Warns of nodes that never gave a result, while other nodes did.
//!
//! The verdict does not show them: an operation without a result breaks no promise.

use std::collections::BTreeMap;

use super::outages::Outages;
use super::results::Expectations;
use crate::history::{History, Op, OpType, Process};
use crate::verdict::counted;

/// Minimum number of operations of a silent node.
const LEAST: usize = 2;

/// Operations that clients perform without a node.
const WITHOUT_NODE: &str = "crash";

/// Errors that are exact results: the key does not exist, or has another value.
const RESULTS: [&str; 2] = ["key-does-not-exist", "precondition-failed"];

#[derive(Clone, Copy, Default)]
struct Asked {
    operations: usize,
    with_result: usize,
}

/// Returns a warning for each node that gave no result at all, or none in the final phase.
/// Operations that faults kept from succeeding do not count.
pub(super) fn warnings(history: &History, expected: &Expectations) -> Vec<String> {
    let setting = &expected.setting;
    let outages = Outages::of(history, expected);
    let mut all: BTreeMap<&str, Asked> = BTreeMap::new();
    let mut last: BTreeMap<&str, Asked> = BTreeMap::new();
    let cast = setting.cast();
    for (invoked, completed) in history.pairs() {
        let Process::Client(process) = invoked.process else {
            continue;
        };
        let Some(node) = cast.node(process) else {
            continue;
        };
        // After a result of the node, only its final operations matter.
        let spoke = all.get(node).is_some_and(|asked| asked.with_result > 0);
        let matters = invoked.f != WITHOUT_NODE && (invoked.is_final || !spoke);
        if !matters || outages.hit(invoked, completed) {
            continue;
        }
        let phases = [Some(&mut all), invoked.is_final.then_some(&mut last)];
        for asked in phases.into_iter().flatten() {
            let asked = asked.entry(node).or_default();
            asked.operations += 1;
            asked.with_result += usize::from(completed.is_some_and(has_result));
        }
    }
    let silent = silent(&all, LEAST).map(|(node, asked)| {
        format!(
            "{node} gave no result for any of its {}, while other nodes did; see its log",
            counted(asked.operations, "operation")
        )
    });
    let silent: Vec<String> = silent.collect();
    let unread = silent_in_the_end(&all, &last);
    silent.into_iter().chain(unread).collect()
}

/// Returns the nodes without a result, if others have one.
fn silent<'a>(
    nodes: &BTreeMap<&'a str, Asked>,
    least: usize,
) -> impl Iterator<Item = (&'a str, Asked)> {
    let others = nodes.values().any(|asked| asked.with_result > 0);
    let nodes = nodes.iter().map(|(node, asked)| (*node, *asked));
    nodes.filter(move |(_, asked)| others && asked.with_result == 0 && asked.operations >= least)
}

/// Warns of the nodes that gave results before the final phase only.
fn silent_in_the_end(
    all: &BTreeMap<&str, Asked>,
    last: &BTreeMap<&str, Asked>,
) -> impl Iterator<Item = String> {
    let spoke = |node: &str| all.get(node).is_some_and(|asked| asked.with_result > 0);
    let nodes = silent(last, 1).filter(move |(node, _)| spoke(node));
    nodes.map(|(node, _)| {
        format!(
            "the final read from {node} failed, so the run does not show what {node} holds in the \
             end"
        )
    })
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
