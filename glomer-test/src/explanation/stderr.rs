//! Quotes the standard error of nodes: uncaught panics and exceptions, and the last lines of a stuck node.

use glomer_checkers_core::history::OpType;
use glomer_checkers_core::internal::ReasonExt;
use glomer_checkers_core::verdict::Reason;
use glomer_engine::internal::SettingExt;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::problem::Problem;
use glomer_engine::internal::engine::stderr::{LogLine, Panic};

use super::facts::Fact;
use super::index::Index;
use crate::checks::Symptom;

/// Maximum number of further source locations, and of last lines.
const SHOWN: usize = 3;

/// Says what happened, and where: `n0 panicked at src/main.rs:16:59`.
pub(crate) fn panicked(panic: &Panic) -> String {
    let verb = if panic.is_exception {
        "had an uncaught exception"
    } else {
        "panicked"
    };
    match &panic.place {
        Some(place) => format!("{} {verb} at {place}", panic.node),
        None => format!("{} {verb}", panic.node),
    }
}

fn described(panic: &Panic) -> String {
    let text = format!("{}: {}", panicked(panic), panic.message);
    text.trim_end_matches(['.', ':', ' ']).to_owned()
}

/// Returns the reason for a node that ended after a panic.
pub(super) fn fatal_reason(panic: &Panic, problem: &Problem) -> Reason {
    let end = format!(
        "Then {}. See node-logs/{}.log.",
        problem.headline(),
        panic.node
    );
    let mut reason = Reason::new(described(panic)).because(end, []);
    reason.name_nodes([panic.node.as_str()]);
    reason
}

/// Returns the reason for the panics of a run, which begins with `first`.
pub(super) fn panics_reason(first: &Panic, run: &Run) -> Reason {
    let panics = &run.journal.stderr.panics;
    let mut reason = Reason::new(described(first));
    let mut places = vec![&first.place];
    for panic in panics {
        if places.len() <= SHOWN && !places.contains(&&panic.place) {
            places.push(&panic.place);
            reason = reason.because(format!("{}.", described(panic)), []);
        }
    }
    let log = format!("node-logs/{}.log", first.node);
    let end = match panics.iter().map(|panic| panic.count).sum::<usize>() {
        1 => format!("See {log}."),
        count if first.is_exception => format!("The logs have {count} exceptions; see {log}."),
        count => format!("The logs have {count} panics; see {log}."),
    };
    reason.name_nodes([first.node.as_str()]);
    reason.because(end, [])
}

/// Returns the last lines of a stuck node. A line is routine if the node wrote others like it and went on to
/// serve a request, or has written them ever since its start.
pub(super) fn last_lines<'a>(stuck: &'a Symptom, index: &'a Index<'_>) -> Option<Fact<'a>> {
    let node = stuck.node.as_str();
    let stderr = &index.run.journal.stderr;
    // A panic has a reason of its own.
    if stderr.panics.iter().any(|panic| panic.node == node) {
        return None;
    }
    let lines = stderr.last_lines.get(node)?;
    let cast = index.plan.setting.cast();
    let served = index.run.pairs().into_iter().rfind(|(begun, ended)| {
        ended.is_some_and(|op| op.kind == OpType::Ok && op.time <= stuck.since())
            && cast.node_of(begun, *ended) == Some(node)
    });
    let is_routine = |line: &LogLine| match served {
        Some((begun, _)) => line.since < begun.time,
        None => line.since <= 0 && line.recurs,
    };
    let mut unusual = Vec::from_iter(lines.iter().filter(|line| !is_routine(line)));
    unusual.drain(..unusual.len().saturating_sub(SHOWN));
    (!unusual.is_empty()).then_some(Fact::UnusualLines(node, unusual))
}
