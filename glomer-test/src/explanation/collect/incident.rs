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
use glomer_engine::internal::engine::steps::Step;
use glomer_runtime::internal::{StepEnd, describe_message};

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
    let Some((incident, numbered)) = run.violation.as_ref().zip(violation(run)) else {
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
        .with_evidence(error_in_turn(run, &numbered))
        .with_evidence(circumstances(run, &numbered))
}

/// A handler that fails halfway, such as that of `init`, leaves a state that invariants do not expect.
fn error_in_turn<'a>(run: &'a Run, incident: &Incident) -> Option<Evidence<'a>> {
    let later = run.journal.since(incident.time);
    let mut sent = later.filter(|event| {
        let is_of_step = |step: usize| run.journal.steps.sender_of(event.id) == Some(step);
        event.kind == EventKind::Send
            && *event.src == *incident.node
            && incident.step_number.is_none_or(is_of_step)
    });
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

/// Returns the step after which an invariant did not hold.
pub(crate) fn violation(run: &Run) -> Option<Incident> {
    let mut incident = run.violation.clone()?;
    incident.step_number = run
        .journal
        .steps
        .iter()
        .position(|step| step.breaks_invariant);
    Some(incident)
}

/// Returns the step of the first error.
pub(crate) fn first_error(run: &Run) -> Option<Incident> {
    let steps = &run.journal.steps;
    let Some(number) = steps.iter().position(|step| step.end >= StepEnd::Panicked) else {
        return run.first_error.clone().or_else(|| first_crash_reply(run));
    };
    let states = run
        .first_error
        .iter()
        .flat_map(|first| first.states.clone());
    let mut incident = of_step(run, number);
    incident.states = states.collect();
    Some(incident)
}

/// Returns the step with this number as an incident without states.
pub(crate) fn of_step(run: &Run, number: usize) -> Incident {
    let Step {
        time,
        node,
        function,
        input,
        ..
    } = &run.journal.steps[number];
    let mut delivered = run
        .journal
        .since(*time)
        .take_while(|event| event.time == *time);
    let words = match delivered.find(|event| Some(event.id) == input.message()) {
        Some(event) => Some(describe_message(&event.body, &event.src, function.as_ref())),
        None => input.describe_timer(function.as_ref()),
    };
    let mut incident = Incident::new(*time, node.clone(), words, Vec::new());
    incident.step_number = Some(number);
    incident
}

/// Without steps, the first reply with the error `crash` shows the first error, provided that its node sent one such
/// reply for each error.
fn first_crash_reply(run: &Run) -> Option<Incident> {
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
    // The node may have handled further messages at the same instant.
    let input = (incident.step_number).and_then(|step| run.journal.steps[step].input.message());
    let last = known
        .iter()
        .rposition(|event| event.kind == EventKind::Recv && Some(event.id) == input);
    let last: Vec<&NetEvent> = last
        .map_or(known, |last| &known[..=last])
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
    violation(run)
}
