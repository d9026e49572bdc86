//! Explains the turn in which an invariant broke or a node reported an error: its time, its cause, the
//! messages before it, and the states.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::{Prominence, ReasonExt, Subject, counted, shortened};
use glomer_checkers_core::verdict::Reason;
use glomer_engine::internal::drivers::node_errors::Cause;
use glomer_engine::internal::drivers::run::{Incident, Run};
use glomer_engine::internal::engine::journal::{EventKind, NetEvent};
use glomer_engine::internal::engine::problem::{Problem, ProblemKind};
use glomer_runtime::driver::is_client;
use glomer_runtime::sim::Dropped;

use super::facts::tell;
use super::index::Experiments;
use super::journal_body::JournalBody;
use super::states::with_states;
use super::stderr::with_last_words;
use super::{crashes, seconds};

/// The code of Maelstrom's error `crash`.
const CRASH: i64 = 13;
/// Maximum number of causes of errors.
const MAX_CAUSES: usize = 5;
/// Maximum number of messages before the turn.
const MESSAGES: usize = 3;
/// Maximum number of characters of a body.
const BODY: usize = 90;

/// Returns the reason for the problem that ended a run.
pub(crate) fn problem_reason(run: &Run, problem: &Problem) -> Reason {
    let reason = assertion_reason(&problem.headline(), "");
    let Some(incident) = &run.violation else {
        return with_last_words(reason, problem, run);
    };
    if incident.explains_itself {
        let reason = match &problem.kind {
            ProblemKind::Invariant { message, .. } => assertion_reason(message, ""),
            _ => reason,
        };
        return reason.about([Subject::FailedTurn]);
    }
    let time = seconds(incident.time);
    let node = &incident.node;
    let when = match &incident.step {
        Some(step) => format!("At {time}, {node} had just handled {step}."),
        None => format!("That turn of {node} was at {time}."),
    };
    let mut reason = reason.because(when, []).about([Subject::FailedTurn]);
    // A handler that fails halfway, such as that of `init`, leaves a state that invariants do not expect.
    let of_turn = run
        .journal
        .since(incident.time)
        .filter(|event| event.kind == EventKind::Send && *event.src == **node);
    if let Some((id, body)) = of_turn
        .map(|event| (event.id, JournalBody::parse(&event.body)))
        .find(|(_, body)| body.kind == "error")
    {
        let text = shortened(
            &body.field("text").unwrap_or(&Edn::Nil).to_string(),
            2 * BODY,
        );
        reason = reason
            .because(
                format!("In that turn, {node} replied with an error: {text}."),
                [],
            )
            .about([Subject::Sent(id)]);
        reason.mark([id]);
    }
    let crash = crashes::facts(&reason, run);
    with_circumstances(
        tell(reason, crash, run, &Experiments::default()),
        run,
        incident,
    )
}

/// Returns the reason for the message of an assertion. The first paragraph becomes the headline, followed by
/// `origin`. Further paragraphs keep their lines.
pub(crate) fn assertion_reason(message: &str, origin: &str) -> Reason {
    let (first, details) = message.split_once("\n\n").unwrap_or((message, ""));
    let lines: Vec<&str> = first.lines().map(str::trim).collect();
    let details = details.lines().filter(|line| !line.is_empty());
    details.fold(Reason::new(lines.join("; ") + origin), |reason, line| {
        reason.because(line, [])
    })
}

/// Returns the reason for the errors that nodes reported.
pub(crate) fn errors_reason(run: &Run) -> Reason {
    let errors = errors_by_cause(run.node_errors.causes.iter());
    let mut lines = errors.lines();
    let reason = Reason::new(lines.next().unwrap_or_default().trim_end_matches('.'));
    let reason = lines.fold(reason, |reason, line| reason.because(line, []));
    let Some(mut incident) = first_error(run) else {
        return reason;
    };
    let time = seconds(incident.time);
    let node = &incident.node;
    let when = format!("The first error of {node} was at {time}.");
    let reason = reason.because(when, []).about([Subject::FailedTurn]);
    // The name of a state type without fields says nothing.
    let has_data = |(_, state): &(String, String)| !state.chars().all(char::is_alphabetic);
    incident.states.retain(has_data);
    with_circumstances(reason, run, &incident)
}

/// Describes errors with one line for each cause, however many nodes have it. The most frequent cause comes first.
pub(crate) fn errors_by_cause<'a>(causes: impl Iterator<Item = &'a Cause>) -> String {
    let mut groups: Vec<Vec<&Cause>> = Vec::new();
    for cause in causes {
        match groups
            .iter_mut()
            .find(|group| group[0].cause == cause.cause)
        {
            Some(group) => group.push(cause),
            None => groups.push(vec![cause]),
        }
    }
    let total = |group: &[&Cause]| group.iter().map(|cause| cause.count).sum::<u64>();
    groups.sort_by_key(|group| Reverse(total(group)));

    let lines = groups.iter().take(MAX_CAUSES).map(|group| {
        let Cause { node, sample, .. } = group[0];
        let who = match group.len() {
            1 => node.clone(),
            count => format!("{node} and {}", counted(count - 1, "other node")),
        };
        match total(group) {
            1 => format!("{who} reported an error: {sample}"),
            count => format!("{who} reported {count} errors, such as: {sample}"),
        }
    });
    let more = groups.len().saturating_sub(MAX_CAUSES);
    let more = (more > 0).then(|| format!("and {more} more, under `node-errors` in the results"));
    without_backtraces(&Vec::from_iter(lines.chain(more)).join("\n"))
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
    Some(Incident {
        time: reply.time,
        node: reply.src.to_string(),
        step: None,
        states: Vec::new(),
        explains_itself: false,
    })
}

/// Adds the last messages to the node, and the states.
fn with_circumstances(mut reason: Reason, run: &Run, incident: &Incident) -> Reason {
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
    let last: Vec<&NetEvent> = known.iter().rev().filter(to_node).take(MESSAGES).collect();
    if !last.is_empty() {
        reason = reason.because(format!("The last messages to {}:", incident.node), []);
    }
    for event in last.iter().rev() {
        let fate = match event.kind {
            EventKind::Drop(_) if run.journal.is_disconnected(event.id) => {
                ", lost with its connection"
            }
            EventKind::Drop(Dropped::Loss) => ", lost",
            EventKind::Drop(Dropped::Partition) => ", dropped by a partition",
            EventKind::Drop(Dropped::Down) => ", while the node was down",
            EventKind::Send | EventKind::Recv => "",
        };
        let body = shortened(
            &glomer_engine::internal::engine::readable(&event.body),
            BODY,
        );
        let time = seconds(event.time);
        let id = event.id;
        let src = &event.src;
        reason = reason.because(format!("  {time} #{id} from {src}{fate}: {body}"), []);
        reason = reason.about([Subject::Ended(event.id, event.time)]);
    }
    reason.mark(last.iter().map(|event| event.id));
    let senders = last.iter().map(|event| &*event.src);
    reason.name_nodes(
        senders
            .filter(|name| !is_client(name))
            .chain([&*incident.node]),
    );
    with_states(
        reason,
        &incident.states,
        run.schedule.nodes.len(),
        Prominence::Main,
    )
}

/// Removes the backtraces from node errors, since each has hundreds of lines.
pub fn without_backtraces(errors: &str) -> String {
    let is_frame = |line: &&str| {
        let words = line.trim_start();
        let number = words.trim_start_matches(|c: char| c.is_ascii_digit());
        let is_indented = words.len() < line.len();
        is_indented && (words.starts_with("at ") || number != words && number.starts_with(": "))
    };
    let lines = errors
        .lines()
        .filter(|line| !line.is_empty() && !is_frame(line));
    lines.collect::<Vec<_>>().join("\n")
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
