//! The facts of the turn in which an invariant broke or a node reported an error: its time, its cause, the
//! messages before it, and the states.

use std::borrow::Cow;
use std::collections::BTreeMap;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::{ReasonExt, Subject};
use glomer_checkers_core::verdict::Reason;
use glomer_engine::internal::drivers::run::{Incident, Run};
use glomer_engine::internal::engine::journal::{EventKind, NetEvent};
use glomer_engine::internal::engine::problem::{Problem, ProblemKind};
use glomer_engine::internal::engine::stderr::Panic;

use super::last_words::{self, LAST_MESSAGES};
use crate::explanation::draft::Draft;
use crate::explanation::facts::Evidence;
use crate::explanation::index::journal_body::JournalBody;
use crate::explanation::words::errors::assertion_reason;

/// The code of Maelstrom's error `crash`.
const CRASH: i64 = 13;

/// Returns the draft for the problem that ended a run. `panic` is the last one of a process that exited.
pub(in crate::explanation) fn problem<'a>(
    run: &'a Run,
    problem: &'a Problem,
    panic: Option<&'a Panic>,
) -> Draft<'a> {
    let reason = assertion_reason(&problem.headline(), "");
    let Some(incident) = &run.violation else {
        return Draft::new(reason).with_evidence(last_words::evidence(problem, panic, run));
    };
    if incident.explains_itself {
        let reason = match &problem.kind {
            ProblemKind::Invariant { message, .. } => assertion_reason(message, ""),
            _ => reason,
        };
        return Draft::new(reason.with_subjects([Subject::FailedTurn]));
    }

    Draft::new(reason)
        .with_evidence([Evidence::BrokenTurn(incident)])
        .with_evidence(error_in_turn(run, incident))
        .with_evidence(circumstances(run, incident))
}

/// A handler that fails halfway, such as that of `init`, leaves a state that invariants do not expect.
fn error_in_turn<'a>(run: &'a Run, incident: &Incident) -> Option<Evidence<'a>> {
    let later = run.journal.since(incident.time);
    let mut sent =
        later.filter(|event| event.kind == EventKind::Send && *event.src == *incident.node);
    sent.find_map(|event| {
        let body = JournalBody::parse(&event.body);
        let text = body.field("text").cloned().unwrap_or_default();
        (body.kind == "error").then_some(Evidence::ErrorInTurn(event, text))
    })
}

/// Returns the facts of the first error that a node reported.
pub(super) fn first_report(run: &Run) -> Vec<Evidence<'_>> {
    let Some(mut incident) = first_error(run) else {
        return Vec::new();
    };
    // The name of a state type without fields says nothing.
    let has_data = |(_, state): &(String, String)| !state.chars().all(char::is_alphabetic);
    incident.states.retain(has_data);
    let mut facts = vec![Evidence::FirstReport(incident.node.clone(), incident.time)];
    facts.extend(circumstances(run, &incident));
    facts
}

/// Returns the turn of the first error. If the driver does not know it, the first reply with the error
/// `crash` shows it, provided that its node sent one such reply for each error.
pub(crate) fn first_error(run: &Run) -> Option<Incident> {
    if run.first_error.is_some() {
        return run.first_error.clone();
    }
    let causes = || run.node_errors.causes.iter();
    causes().next()?;
    let is_crash = |event: &&NetEvent| {
        event.kind == EventKind::Send
            // This spares most bodies the parser.
            && event.body.contains("code")
            && JournalBody::parse(&event.body).field("code") == Some(&Edn::Int(CRASH))
    };
    let mut crashes: BTreeMap<&str, (&NetEvent, u64)> = BTreeMap::new();
    for event in run.journal.events().iter().filter(is_crash) {
        crashes.entry(&event.src).or_insert((event, 0)).1 += 1;
    }
    let errors = |node: &str| {
        causes()
            .filter(|cause| cause.node == node)
            .map(|cause| cause.count)
            .sum::<u64>()
    };
    crashes.retain(|node, (_, count)| *count == errors(node));
    let (reply, _) = crashes.into_values().min_by_key(|(first, _)| first.id)?;
    Some(Incident::new(
        reply.time,
        reply.src.to_string(),
        None,
        Vec::new(),
    ))
}

/// Returns the last messages to the node, and the states.
fn circumstances<'a>(run: &'a Run, incident: &Incident) -> [Evidence<'a>; 2] {
    let events = run.journal.events();
    // The journal of a long run ends before the incident.
    let is_whole = run.journal.total() == events.len() as u64;
    let before = events.partition_point(|event| event.time <= incident.time);
    let known = if is_whole || before < events.len() {
        &events[..before]
    } else {
        &[]
    };
    let to_node = |event: &&NetEvent| {
        // The messages that set up a node may end just as the load phase begins.
        let is_relevant = event.time > 0 || event.time == 0 && incident.time == 0;
        is_relevant && event.kind != EventKind::Send && *event.dest == incident.node
    };
    let last: Vec<&NetEvent> = known
        .iter()
        .rev()
        .filter(to_node)
        .take(LAST_MESSAGES)
        .collect();
    let last = last.into_iter().rev().map(Cow::Borrowed);
    [
        Evidence::LastMessages(incident.node.clone(), last.collect()),
        Evidence::States(incident.states.clone(), run.schedule.nodes.len()),
    ]
}

/// Returns the turn that the first reason of a run is about, if the reason is about a turn.
pub(crate) fn explained_by(run: &Run, first: &Reason) -> Option<Incident> {
    let mut lines = first.lines_with_subjects().into_iter();
    let is_about_turn = lines.any(|(_, subjects)| subjects.contains(&Subject::FailedTurn));
    if run.violation.is_none() && is_about_turn {
        return first_error(run);
    }
    run.violation.clone()
}
