//! Quotes the standard error of nodes: uncaught panics and exceptions, and the last lines of a node that
//! ended or fell silent.

use glomer_checkers_core::internal::ReasonExt;
use glomer_checkers_core::verdict::Reason;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::journal::EventKind;
use glomer_engine::internal::engine::problem::Problem;
use glomer_engine::internal::engine::stderr::{LogLine, Panic};

use super::facts::{Fact, tell};
use super::index::{Experiments, Index};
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
pub(super) fn fatal_reason(panic: &Panic, problem: &Problem, run: &Run) -> Reason {
    let end = format!(
        "Then {}. See node-logs/{}.log.",
        problem.headline(),
        panic.node
    );
    let mut reason = Reason::new(described(panic)).because(end, []);
    reason.name_nodes([panic.node.as_str()]);
    tell(
        reason,
        Vec::from_iter(last_message(&panic.node, run)),
        run,
        &Experiments::default(),
    )
}

/// Adds the last log line and the last message of a process that ended or fell silent.
pub(crate) fn with_last_words(reason: Reason, problem: &Problem, run: &Run) -> Reason {
    if problem.is_violation() || problem.is_refused_start() {
        return reason;
    }
    let Some(node) = &problem.node else {
        return reason;
    };
    let line = problem.stderr.iter().rfind(|line| !line.trim().is_empty());
    let line = line.map(|line| Fact::LastLine(node, line));
    let facts = line.into_iter().chain(last_message(node, run));
    tell(reason, facts.collect(), run, &Experiments::default())
}

fn last_message<'a>(node: &str, run: &'a Run) -> Option<Fact<'a>> {
    let journal = &run.journal;
    if journal.is_truncated() {
        return None;
    }
    let delivered = journal
        .all()
        .filter(|event| event.kind == EventKind::Recv && *event.dest == *node);
    delivered.last().map(Fact::LastMessage)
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
pub(super) fn last_lines<'a>(stuck: &'a Symptom, index: &'a Index<'_>) -> Vec<Fact<'a>> {
    let node = stuck.node.as_str();
    let stderr = &index.run.journal.stderr;
    // A panic has a reason of its own.
    if stderr.panics.iter().any(|panic| panic.node == node) {
        return Vec::new();
    }
    let Some(lines) = stderr.last_lines.get(node) else {
        return Vec::new();
    };
    let served = stuck.last_success(index.run, index.plan);
    let is_routine = |line: &LogLine| match served {
        Some(begun) => line.since < begun.time,
        None => line.since <= 0 && line.recurs,
    };
    let mut unusual = Vec::from_iter(lines.iter().filter(|line| !is_routine(line)));
    unusual.drain(..unusual.len().saturating_sub(SHOWN));
    let unusual = (!unusual.is_empty()).then_some(Fact::UnusualLines(node, unusual));
    let last = lines.last().map(|line| Fact::LastLine(node, &line.text));
    unusual.into_iter().chain(last).collect()
}
