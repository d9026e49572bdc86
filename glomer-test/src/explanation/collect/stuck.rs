//! The evidence of a stuck node: the request or the write with which the trouble began, and how far it got.

use std::time::Duration;

use glomer_checkers_core::history::Op;
use glomer_checkers_core::verdict::{Carried, Reason};
use glomer_engine::internal::SettingExt;
use glomer_engine::internal::engine::epilogue::Failover;
use glomer_runtime::driver::is_client;

use super::{cited, replies};
use crate::checks::Symptom;
use crate::explanation::facts::{Evidence, Request};
use crate::explanation::index::Index;
use crate::trace::{Message, Trace};

/// Maximum number of writes that a fact cites.
const MAX_WRITES: usize = 5;

impl<'a> Request<'a> {
    /// Takes the function of the operation if the messages lack its request.
    fn new(operation: &'a Op, symptom: &Symptom, trace: &'a Trace) -> Request<'a> {
        let request = telling_request(operation, Some(symptom), trace);
        let request = request.map(|index| &trace.messages[index]);
        Request {
            operation,
            kind: request.map_or(&operation.f, |request| &request.kind),
            time: request.map_or(operation.time, |request| request.sent.time),
        }
    }
}

/// Returns the evidence of the node with the `first` symptom.
pub(super) fn evidence<'a>(
    first: &'a Symptom,
    symptoms: &'a [Symptom],
    index: &'a Index<'_>,
) -> Vec<Evidence<'a>> {
    let mut facts = if first.lacks.is_some() {
        lacked_write(first, index)
    } else {
        failed_request(first, index)
    };
    let last_try = Request::new(&first.last, first, index.trace());
    facts.push(Evidence::Tries(first, last_try, &index.run.epilogue));
    facts.extend(undefined_code(first, index));

    let others: Vec<&Symptom> = symptoms
        .iter()
        .filter(|other| other.scope != first.scope)
        .collect();
    facts.extend((!others.is_empty()).then_some(Evidence::AlsoStuck(others)));
    facts
}

/// Returns the reason for the first request that a node rejected or answered in the wrong form, if that is all that
/// keeps the nodes from serving.
pub(super) fn rejection(
    first: &Symptom,
    symptoms: &[Symptom],
    index: &Index<'_>,
) -> Option<Reason> {
    if symptoms.iter().any(|symptom| symptom.rejection.is_none()) {
        return None;
    }
    let failed = first_failure(first, index.trace()).index;
    let mut pairs = index.run.pairs().into_iter();
    let (invoked, completed) = pairs.find(|(invoked, _)| invoked.index == failed)?;
    replies::rejection(invoked, completed?, index)
}

/// Returns whether the remaining nodes could have a majority, and whether the stuck one served again in the end.
pub(super) fn after_failover<'a>(
    failover: &Failover,
    stuck: &'a Symptom,
    index: &Index<'_>,
) -> impl Iterator<Item = Evidence<'a>> {
    let no_majority = (index.plan.setting.nodes.len() == 2).then_some(Evidence::NoMajority);
    let recovered = failover.healed.map(|healed| Evidence::Recovered {
        node: &stuck.node,
        healed,
        has_states: !index.run.last_states.is_empty(),
    });
    no_majority.into_iter().chain(recovered)
}

/// Returns the last states of the nodes, beginning with that of the stuck one.
pub(super) fn states<'a>(first: &Symptom, index: &Index<'_>) -> Evidence<'a> {
    let mut states = index.run.last_states.clone();
    states.sort_by_key(|(node, _)| *node != first.node);
    Evidence::States(states, index.plan.setting.nodes.len())
}

fn failed_request<'a>(symptom: &'a Symptom, index: &'a Index<'_>) -> Vec<Evidence<'a>> {
    let trace = index.trace();
    let first = first_failure(symptom, trace);
    let request = Request::new(first, symptom, trace);
    let mut facts = vec![Evidence::FirstFailure(&symptom.node, request)];

    let mut pairs = index.run.pairs().into_iter();
    let pair = pairs.find(|(begun, _)| begun.index == first.index);
    let until = pair
        .and_then(|(_, ended)| ended)
        .unwrap_or(&symptom.last)
        .time;
    // The last event of a loop says nothing.
    let mut loops = index.run.epilogue.loops.iter();
    facts.extend(match loops.find(|found| found.node == symptom.node) {
        Some(found) => Some(Evidence::Loop(found)),
        None => last_event(first, Some(symptom), until, trace),
    });
    facts
}

/// Returns the first operation that reached the node after its last success, and ended as the probes did.
fn first_failure<'a>(symptom: &'a Symptom, trace: &Trace) -> &'a Op {
    let has_arrived = |op: &&Op| {
        telling_request(op, Some(symptom), trace)
            .is_some_and(|index| !trace.messages[index].is_dropped())
    };
    let first = symptom.alike.iter().find(has_arrived);
    first.or(symptom.alike.first()).unwrap_or(&symptom.last)
}

/// The history has no code that is not a number, so this reads the reply.
fn undefined_code<'a>(symptom: &Symptom, index: &Index<'_>) -> Option<Evidence<'a>> {
    symptom
        .refusal
        .as_ref()
        .filter(|refusal| !refusal.is_defined)?;
    let trace = index.trace();
    let request = telling_request(&symptom.last, Some(symptom), trace)?;
    let reply = trace
        .messages
        .iter()
        .rfind(|reply| reply.request == Some(request))?;
    Some(Evidence::UndefinedCode {
        sent: reply.body.field("code").cloned().unwrap_or_default(),
        examined: index.plan.workload.examined_codes(&symptom.last),
    })
}

/// Returns the request that ended an operation. A `poll` of kafka also commits, for example.
///
/// With a symptom, only requests to its node count. If its client retried for ever, the first one that arrived counts.
pub(crate) fn telling_request(op: &Op, symptom: Option<&Symptom>, trace: &Trace) -> Option<usize> {
    let is_meant = |message: &Message| {
        message.operation == Some(op.index)
            && is_client(&message.sent.src)
            && symptom.is_none_or(|symptom| *message.sent.dest == symptom.node)
    };
    let messages = || trace.messages.iter();
    let last = messages().rposition(is_meant)?;
    if symptom.is_none_or(|symptom| symptom.given_up.is_none()) {
        return Some(last);
    }
    let kind = &trace.messages[last].kind;
    let first = messages()
        .position(|message| is_meant(message) && message.kind == *kind && !message.is_dropped());
    first.or(Some(last))
}

/// Returns who acknowledged the write that a node lacks, and how far the write got.
fn lacked_write<'a>(symptom: &'a Symptom, index: &'a Index<'_>) -> Vec<Evidence<'a>> {
    let mut writes = index.run.pairs();
    writes.retain(|(begun, _)| symptom.writes.contains(&begun.index));
    let (begun, ended) = match writes[..] {
        [] => return Vec::new(),
        [(begun, Some(ended))] => (begun, ended),
        _ => {
            return vec![Evidence::LastWrites(
                &symptom.writes[..symptom.writes.len().min(MAX_WRITES)],
            )];
        }
    };
    let cast = index.plan.setting.cast();
    let mut facts = vec![Evidence::LackedWrite {
        write: (begun, ended),
        writer: cast.node_of(begun, Some(ended)).map(str::to_owned),
    }];

    let until = symptom.last.time;
    facts.extend(if symptom.has_unique_value {
        let value = Carried {
            value: begun.value.clone(),
            node: symptom.node.clone(),
            until: Duration::from_nanos(until.unsigned_abs()),
        };
        cited::paths(vec![value], index).pop().map(Evidence::Path)
    } else {
        last_event(begun, None, until, index.trace())
    });
    facts
}

/// Returns the last thing that happened on behalf of an operation until this time, and the last RPC without a reply.
fn last_event<'a>(
    op: &Op,
    symptom: Option<&Symptom>,
    until: i64,
    trace: &'a Trace,
) -> Option<Evidence<'a>> {
    let count = trace
        .messages
        .partition_point(|message| message.sent.time <= until);
    let messages = &trace.messages[..count];
    let mut own = trace.with_consequences(&[telling_request(op, symptom, trace)?]);
    own.retain(|index| *index < count && !is_client(&messages[*index].sent.dest));
    // What followed the request may only have been a heartbeat.
    if own.len() > 1 && !trace.has_exact_causes {
        return None;
    }

    let unanswered = own.iter().copied().rfind(|index| {
        let is_reply = |reply: &Message| reply.request == Some(*index) && !reply.is_dropped();
        let message = &messages[*index];
        let is_call = message.request.is_none() && message.body.field("msg_id").is_some();
        is_call && !message.involves_client() && !messages[*index..].iter().any(is_reply)
    });
    let own = own.iter().map(|index| &messages[*index]);
    let message = own.max_by_key(|message| message.last_time())?;

    // A node that had all its replies, and then answered with an error, was not waiting for this message.
    let has_refused = symptom.is_some_and(|symptom| symptom.error.is_some());
    if has_refused && message.request.is_some() && unanswered.is_none() && !message.is_ignored {
        return None;
    }
    Some(Evidence::LastEvent {
        message,
        unanswered: unanswered.map(|index| &messages[index]),
        until,
    })
}
