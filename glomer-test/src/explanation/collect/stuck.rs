//! The facts of a stuck node: the request or the write with which the trouble began, and how far it got.

use std::time::Duration;

use glomer_checkers_core::history::Op;
use glomer_checkers_core::verdict::Carried;
use glomer_engine::internal::SettingExt;
use glomer_engine::internal::engine::journal::EventKind;
use glomer_runtime::driver::{is_client, is_service};

use super::{cited, repeats, stderr};
use crate::checks::Symptom;
use crate::explanation::experiments::Stall;
use crate::explanation::facts::{Fact, Overwrite, Request};
use crate::explanation::index::traffic::{Message, Traffic};
use crate::explanation::index::{Index, is_small};

/// Maximum number of writes that a fact cites.
const MAX_WRITES: usize = 5;

impl<'a> Request<'a> {
    /// Takes the function of the operation if the messages lack its request.
    fn new(operation: &'a Op, symptom: &Symptom, traffic: &'a Traffic<'_>) -> Request<'a> {
        let request = telling_request(operation, Some(symptom), traffic);
        let request = request.map(|index| &traffic.messages[index]);
        Request {
            operation,
            kind: request.map_or(&operation.f, |request| &request.kind),
            time: request.map_or(operation.time, |request| request.sent.time),
        }
    }
}

/// Returns the facts of the node with the `first` symptom.
pub(super) fn facts<'a>(
    first: &'a Symptom,
    symptoms: &'a [Symptom],
    index: &'a Index<'_>,
    stall: &'a Stall,
) -> Vec<Fact<'a>> {
    let traffic = index.traffic();
    let mut facts = Vec::new();
    match &first.lacks {
        Some(_) => {
            facts.extend(lacked_write(first, index));
            let overwrite = Overwrite::find(first.last.index, index);
            facts.extend(overwrite.map(Box::new).map(Fact::Overwrite));
        }
        None => {
            facts.extend(passed_on(first, traffic).unwrap_or_default());
            if first.error.is_none() {
                facts.extend(silenced_by(first, index));
            }
            facts.extend(repeats::exchanges(first, index));
            facts.extend(repeats::sent_in_vain(first, symptoms, index));
            facts.extend(failed_request(first, index));
        }
    }
    facts.extend(stall.restart.as_ref().map(Fact::RestartChanges));
    // A long run has many harmless restarts, but a smallest one needs each.
    if is_small(index.run) {
        facts.extend(stall.peer_restarts.iter().map(Fact::RestartChanges));
    }
    facts.push(Fact::Tries(
        first,
        Request::new(&first.last, first, traffic),
        &index.run.epilogue,
    ));
    facts.extend(stderr::last_lines(first, index));
    let others = Vec::from_iter(symptoms.iter().filter(|other| other.scope != first.scope));
    facts.extend((!others.is_empty()).then_some(Fact::AlsoStuck(others)));
    facts
}

/// Returns the last states of the nodes, beginning with that of the stuck one.
pub(super) fn states<'a>(first: &Symptom, index: &Index<'_>) -> Fact<'a> {
    let mut states = index.run.last_states.clone();
    states.sort_by_key(|(node, _)| *node != first.node);
    Fact::States(states, index.plan.setting.nodes.len())
}

/// Returns the errors that the node may have passed on to its client in the last try: those with the same code that
/// followed from the request. The errors of peers count only if no service gave one.
fn passed_on<'a>(symptom: &Symptom, traffic: &'a Traffic<'_>) -> Option<Vec<Fact<'a>>> {
    let messages = &traffic.messages;
    let request = telling_request(&symptom.last, Some(symptom), traffic)?;
    let reply = messages
        .iter()
        .position(|reply| reply.request == Some(request))?;
    let code = messages[reply].body.field("code")?;

    let mut earlier = traffic.with_consequences(&[request]);
    earlier.extend(&messages[reply].causes);
    let errors = earlier.range(..reply).rev().map(|index| &messages[*index]);
    let errors =
        errors.filter(|error| error.kind == "error" && error.body.field("code") == Some(code));
    let mut errors = Vec::from_iter(errors);
    if errors.iter().any(|error| is_service(&error.sent.src)) {
        errors.retain(|error| is_service(&error.sent.src));
    }
    let facts = errors.into_iter().filter_map(|error| {
        let call = &messages[error.request?];
        Some(Fact::PassedOn { call, error })
    });
    Some(facts.collect())
}

/// Returns the message of a peer after which the node has sent nothing.
fn silenced_by<'a>(stuck: &Symptom, index: &'a Index<'_>) -> Option<Fact<'a>> {
    let node = &*stuck.node;
    let journal = &index.run.journal;
    if journal.is_truncated() {
        return None;
    }
    let mut first = None;
    for event in journal.all() {
        match event.kind {
            EventKind::Send if *event.src == *node => first = None,
            EventKind::Recv if *event.dest == *node => first = first.or(Some(event)),
            _ => {}
        }
    }
    // After a later message, the run may simply have ended.
    let of_peer = first.filter(|event| !is_client(&event.src) && event.time <= stuck.last.time);
    of_peer.map(Fact::SilentSince)
}

fn failed_request<'a>(symptom: &'a Symptom, index: &'a Index<'_>) -> Vec<Fact<'a>> {
    let traffic = index.traffic();
    let first = first_failure(symptom, traffic);
    let request = Request::new(first, symptom, traffic);
    let mut facts = vec![Fact::FirstFailure(&symptom.node, request)];

    let mut pairs = index.run.pairs().into_iter();
    let pair = pairs.find(|(begun, _)| begun.index == first.index);
    let until = pair
        .and_then(|(_, ended)| ended)
        .unwrap_or(&symptom.last)
        .time;
    // The last event of a loop says nothing.
    let mut loops = index.run.epilogue.loops.iter();
    facts.extend(match loops.find(|found| found.node == symptom.node) {
        Some(found) => Some(Fact::Loop(found)),
        None => last_event(first, Some(symptom), until, traffic),
    });
    facts
}

/// Returns the first operation that reached the node, and ended as the probes did.
fn first_failure<'a>(symptom: &'a Symptom, traffic: &Traffic<'_>) -> &'a Op {
    let messages = &traffic.messages;
    let hanging = symptom.earlier.iter().filter(|op| {
        let request = telling_request(op, Some(symptom), traffic);
        messages.iter().all(|reply| reply.request != request)
    });
    let has_arrived = |op: &&Op| {
        telling_request(op, Some(symptom), traffic)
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

/// Returns who acknowledged the write that a node lacks, and how far the write got.
fn lacked_write<'a>(symptom: &'a Symptom, index: &'a Index<'_>) -> Vec<Fact<'a>> {
    let mut writes = index.run.pairs();
    writes.retain(|(begun, _)| symptom.writes.contains(&begun.index));
    let (begun, ended) = match writes[..] {
        [] => return Vec::new(),
        [(begun, Some(ended))] => (begun, ended),
        _ => {
            return vec![Fact::LastWrites(
                &symptom.writes[..symptom.writes.len().min(MAX_WRITES)],
            )];
        }
    };
    let cast = index.plan.setting.cast();
    let mut facts = vec![Fact::LackedWrite {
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
        cited::paths(vec![value], index).pop().map(Fact::Path)
    } else if index.has_silent_nodes() && index.plan.setting.nodes.len() > 1 {
        Some(Fact::NoPeerMessage)
    } else {
        last_event(begun, None, until, index.traffic())
    });
    facts.extend(stderr::after_write(begun, Some(ended), index));
    facts
}

/// Returns the last thing that happened on behalf of an operation until this time, and the last RPC without a reply.
fn last_event<'a>(
    op: &Op,
    symptom: Option<&Symptom>,
    until: i64,
    traffic: &'a Traffic<'_>,
) -> Option<Fact<'a>> {
    let count = traffic
        .messages
        .partition_point(|message| message.sent.time <= until);
    let messages = &traffic.messages[..count];
    let mut own = traffic.with_consequences(&[telling_request(op, symptom, traffic)?]);
    own.retain(|index| *index < count && !is_client(&messages[*index].sent.dest));

    let unanswered = own.iter().copied().rfind(|index| {
        let is_reply = |reply: &Message<'_>| reply.request == Some(*index) && !reply.is_dropped();
        let message = &messages[*index];
        let is_call = message.request.is_none() && message.body.field("msg_id").is_some();
        is_call && !message.involves_client() && !messages[*index..].iter().any(is_reply)
    });
    let own = own.iter().map(|index| &messages[*index]);
    Some(Fact::LastEvent {
        message: own.max_by_key(|message| message.last_time())?,
        unanswered: unanswered.map(|index| &messages[index]),
        until,
    })
}
