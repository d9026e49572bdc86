//! The evidence of a process that exited, fell silent or wrote something other than a message.

use std::collections::VecDeque;

use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::journal::EventKind;
use glomer_engine::internal::engine::problem::{Problem, ProblemKind};
use glomer_engine::internal::engine::stderr::Panic;
use glomer_runtime::internal::StepEnd;

use crate::explanation::facts::Evidence;

/// Number of last messages to a node that a reason lists, unless its last turn had more.
pub(super) const LAST_MESSAGES: usize = 3;
/// Maximum number of listed messages of that turn.
const MAX_OF_TURN: usize = 8;

pub(super) fn evidence<'a>(
    problem: &'a Problem,
    panic: Option<&'a Panic>,
    run: &'a Run,
) -> Vec<Evidence<'a>> {
    let Some(node) = &problem.node else {
        return Vec::new();
    };
    let mut strays = &run.stderr.stray_lines[..];
    // The problem quotes the first line itself, unless it was stored.
    if let [first, later @ ..] = strays
        && (first.trim().is_empty() || matches!(problem.kind, ProblemKind::Line { .. }))
    {
        strays = later;
    }

    let mut evidence = Vec::from_iter(panic.map(Evidence::LastPanic));
    if !strays.is_empty() {
        evidence.push(Evidence::StrayLines(strays));
    } else if !problem.is_violation() && !problem.is_refused_start() && !run.journal.is_truncated()
    {
        evidence.push(last_messages(node, run));
    }
    evidence
}

/// Unless a panic ended a Glomer node, the record does not show which message of a turn it was handling.
fn last_messages<'a>(node: &str, run: &'a Run) -> Evidence<'a> {
    let mut last = VecDeque::new();
    let last_step = run.journal.steps.iter().rfind(|step| step.node == node);
    let fatal = last_step.filter(|step| step.end == StepEnd::Fatal);
    let events = run.journal.all();
    for event in events.take_while(|event| fatal.is_none_or(|step| event.time <= step.time)) {
        if event.kind != EventKind::Recv || *event.dest != *node {
            continue;
        }
        let time = event.time;
        let is_fatal = fatal.is_some_and(|step| step.input.message() == Some(event.id));
        last.push_back(event);
        while last.len() > MAX_OF_TURN || last.len() > LAST_MESSAGES && last[0].time < time {
            last.pop_front();
        }
        if is_fatal {
            break;
        }
    }
    Evidence::LastMessages(node.to_owned(), last.into())
}
