//! Explains a stuck node: the request or the write with which the trouble began, and how far it got.

use std::time::Duration;

use glomer_checkers_core::history::{Op, OpType};
use glomer_checkers_core::internal::{ReasonExt, Subject, error_in_words, listed};
use glomer_checkers_core::verdict::{Carried, Reason};
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::SettingExt;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::journal::involves_client;
use glomer_runtime::driver::is_client;

use super::suspects::name;
use super::traffic::{Message, Traffic};
use super::{MAX_EVENTS, follow_values, outages, seconds, stderr};
use crate::checks::{Scope, Symptom};

/// Maximum number of stuck nodes that a headline names, and of writes that a sentence cites.
const NAMED: usize = 5;

/// Returns the node that stopped first. The others may only wait for it.
pub(super) fn earliest(symptoms: &[Symptom]) -> &Symptom {
    let earliest = symptoms.iter().min_by_key(|symptom| symptom.start());
    earliest.expect("a node is stuck")
}

/// Returns the last states of the nodes, beginning with that of the [`earliest`].
pub(super) fn states(symptoms: &[Symptom], run: &Run) -> Vec<(String, String)> {
    let first = &earliest(symptoms).node;
    let mut states = run.last_states.clone();
    states.sort_by_key(|(node, _)| node != first);
    states
}

/// `begin` turns "n1 is stuck" into the start of the reason.
pub(super) fn stuck(
    symptoms: &[Symptom],
    run: &Run,
    plan: &Plan,
    begin: impl FnOnce(String) -> Reason,
) -> Reason {
    let symptom @ Symptom {
        node, last, tries, ..
    } = earliest(symptoms);
    let (alike, others): (Vec<&Symptom>, Vec<&Symptom>) = symptoms
        .iter()
        .partition(|other| other.scope == symptom.scope);
    let names: Vec<&str> = alike.iter().map(|symptom| &*symptom.node).collect();
    let who = match names.len() {
        1 => format!("{node} is"),
        ..=NAMED => format!("{} are", listed(&names)),
        count => format!("{count} nodes are"),
    };
    let reason = begin(match symptom.scope {
        Scope::Write => format!("{who} still missing a write"),
        _ => format!("{who} stuck{}", on(&symptom.scope)),
    });
    let since = symptom
        .earlier
        .iter()
        .chain(&symptom.alike)
        .next()
        .unwrap_or(last)
        .time;
    let requests = Traffic::new(run, plan, |event| {
        // Reads that lack a write have no failed request.
        symptom.lacks.is_none()
            && event.time >= since
            && involves_client(&event.src, &event.dest)
            && [&*event.src, &*event.dest].contains(&&**node)
    });
    let reason = match &symptom.lacks {
        Some(lacks) => with_write(reason, symptom, lacks, run, plan),
        None => {
            let first = first_failure(symptom, &requests);
            let text = format!(
                "The first such failure at {node} was the {}.",
                cited(first, symptom, &requests)
            );
            let mut pairs = run.pairs().into_iter();
            let pair = pairs.find(|(begun, _)| begun.index == first.index);
            let ended = pair.and_then(|(_, ended)| ended);
            let reason = reason.because(text, [first.index]);
            // The last event of a loop says nothing.
            match run.epilogue.loops.iter().find(|found| found.node == *node) {
                Some(found) => reason.because(found.explanation(), []),
                None => {
                    let until = ended.unwrap_or(last).time;
                    with_last_event(reason, first, Some(symptom), until, run, plan)
                }
            }
        }
    };
    let end = match (&symptom.lacks, &symptom.error) {
        (Some(lacks), _) => format!("still lacks {lacks}"),
        (None, Some(error)) => format!("ended with {}", error_in_words(error)),
        (None, None) => "got no reply in time".to_owned(),
    };
    let client = if symptom.home == *node {
        format!("{node}'s client")
    } else {
        "a client".to_owned()
    };
    let tried = format!(
        "{}, {client} tried {tries} times in {:.0} s. The {} {end}.",
        outages::conditions(&run.epilogue),
        (symptom.given_up.unwrap_or(last.time) - symptom.first_try) as f64 / 1e9,
        cited(last, symptom, &requests)
    );
    let mut reason = reason
        .of_kind(Symptom::name_of_all(symptoms))
        .because(tried, [last.index]);
    reason = stderr::with_last_lines(reason, node, since, run, plan);
    if !others.is_empty() {
        let others: Vec<String> = others
            .iter()
            .map(|other| other.node.clone() + &on(&other.scope))
            .collect();
        reason = reason.because(format!("Also stuck: {}.", others.join(", ")), []);
    }
    reason.name_nodes([node.as_str()]);
    reason
}

/// Returns the end of a headline.
fn on(scope: &Scope) -> String {
    match scope {
        Scope::Node => String::new(),
        Scope::Function(f) => format!(" on `{f}`"),
        Scope::Key(key) => format!(" on key {key}"),
        Scope::Write => " on a missing write".to_owned(),
    }
}

/// Returns the first operation that reached the node, and ended as the probes did.
fn first_failure<'a>(symptom: &'a Symptom, requests: &Traffic<'_>) -> &'a Op {
    let messages = &requests.messages;
    let hanging = symptom.earlier.iter().filter(|op| {
        let request = telling_request(op, Some(symptom), requests);
        messages.iter().all(|reply| reply.request != request)
    });
    let has_arrived = |op: &&Op| {
        telling_request(op, Some(symptom), requests)
            .is_some_and(|index| !messages[index].is_dropped())
    };
    let first = hanging.chain(&symptom.alike).find(has_arrived);
    first.or(symptom.alike.first()).unwrap_or(&symptom.last)
}

/// Returns the request that ended an operation. A `poll` of kafka also commits, for example.
///
/// With a symptom, only requests to its node count. If its client retried for ever, the first one that arrived counts.
fn telling_request(op: &Op, symptom: Option<&Symptom>, traffic: &Traffic<'_>) -> Option<usize> {
    let is_meant = |message: &Message<'_>| {
        message.operation == Some(op.index)
            && is_client(&message.sent.src)
            && symptom.is_none_or(|symptom| *message.sent.dest == symptom.node)
    };
    let messages = || traffic.messages.iter();
    let last = messages().rposition(is_meant)?;
    if symptom.is_none_or(|symptom| symptom.given_up.is_none()) {
        return Some(last);
    }
    let kind = &traffic.messages[last].kind;
    let first = messages()
        .position(|message| is_meant(message) && message.kind == *kind && !message.is_dropped());
    first.or(Some(last))
}

/// Names an operation by its request, or by its function if the messages lack that.
fn cited(op: &Op, symptom: &Symptom, requests: &Traffic<'_>) -> String {
    let request =
        telling_request(op, Some(symptom), requests).map(|index| &requests.messages[index]);
    let (kind, time) = request.map_or((&op.f, op.time), |request| {
        (&request.kind, request.sent.time)
    });
    format!("`{kind}` of {} (operation {})", seconds(time), op.index)
}

/// Adds who acknowledged the write that a node lacks, and how far the write got.
fn with_write(reason: Reason, symptom: &Symptom, lacks: &str, run: &Run, plan: &Plan) -> Reason {
    let mut writes = run.pairs();
    writes.retain(|(begun, _)| symptom.writes.contains(&begun.index));
    let (write, ended) = match writes[..] {
        [] => return reason,
        [(write, Some(ended))] => (write, ended),
        _ => {
            return reason.because(
                "The reads do not show which write is missing; these were the last ones.",
                symptom.writes.iter().copied().take(NAMED),
            );
        }
    };
    let cast = plan.setting.cast();
    let writer = cast.node_of(write, Some(ended));
    let (verb, time) = match ended.kind {
        OpType::Ok => ("acknowledged", ended.time),
        _ => ("was sent", write.time),
    };
    let text = format!(
        "{} {verb} {lacks} at {}.",
        writer.unwrap_or("A node"),
        seconds(time)
    );
    let mut reason = reason.because(text, [write.index]);
    reason.name_nodes(writer);
    if !symptom.has_unique_value {
        return with_last_event(reason, write, None, symptom.last.time, run, plan);
    }
    reason = reason.carried(Carried {
        value: write.value.clone(),
        node: symptom.node.clone(),
        until: Duration::from_nanos(symptom.last.time.unsigned_abs()),
    });
    follow_values(std::slice::from_mut(&mut reason), run, &plan.workload);
    reason
}

/// Adds the last thing that happened on behalf of an operation until this time, and the last RPC without a reply.
fn with_last_event(
    reason: Reason,
    op: &Op,
    symptom: Option<&Symptom>,
    mut until: i64,
    run: &Run,
    plan: &Plan,
) -> Reason {
    if let Some(event) = run.journal.since(op.time).nth(MAX_EVENTS) {
        until = until.min(event.time);
    }
    let traffic = Traffic::new(run, plan, |event| (op.time..=until).contains(&event.time));
    let messages = &traffic.messages;
    let mut own = traffic.with_consequences(telling_request(op, symptom, &traffic).as_slice());
    own.retain(|index| !is_client(&messages[*index].sent.dest));
    let Some(last) = own
        .iter()
        .copied()
        .max_by_key(|index| messages[*index].last_time())
    else {
        return reason;
    };
    let unanswered = own.iter().copied().rfind(|index| {
        let is_reply = |reply: &Message<'_>| reply.request == Some(*index) && !reply.is_dropped();
        let message = &messages[*index];
        let is_call = message.request.is_none() && message.body.field("msg_id").is_some();
        is_call && !message.involves_client() && !messages[*index..].iter().any(is_reply)
    });
    let message = &messages[last];
    let dest = &messages[last].sent.dest;
    let fate = match message.ends[..] {
        [] => "left",
        _ if message.is_dropped() => "was dropped",
        _ if message.is_ignored => "arrived, with no RPC waiting for it,",
        _ => "arrived",
    };
    let time = seconds(message.last_time());
    let mut text = if message.involves_client() {
        format!(
            "The request {fate} at {time}, and caused no message from {dest} to a peer or a service."
        )
    } else {
        format!(
            "The last event that it caused until {}: the {} {fate} at {time}.",
            seconds(until.max(message.last_time())),
            name(message)
        )
    };
    // A reply may still follow after the operation has ended.
    let lack = format!("had no reply by {}", seconds(until));
    match unanswered {
        Some(index) if index != last => text += &format!(" The {} {lack}.", name(&messages[index])),
        Some(_) if !message.is_dropped() => text += &format!(" It {lack}."),
        _ => {}
    }
    let named = [last].into_iter().chain(unanswered);
    reason
        .because(text, [])
        .about(named.map(|index| Subject::Sent(messages[index].sent.id)))
}
