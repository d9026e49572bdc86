//! The facts of a stuck node: the request or the write with which the trouble began, and how far it got.

use std::time::Duration;

use glomer_checkers_core::history::Op;
use glomer_checkers_core::internal::listed;
use glomer_checkers_core::verdict::Carried;
use glomer_engine::internal::SettingExt;
use glomer_runtime::driver::is_client;

use super::facts::Fact;
use super::index::Index;
use super::stderr;
use super::traffic::{Message, Traffic};
use crate::checks::{Scope, Symptom};

/// Maximum number of stuck nodes that a headline names.
const NAMED: usize = 5;

/// An operation, with the type and the time of the request that ended it.
pub(crate) struct Request<'a> {
    pub(super) operation: &'a Op,
    pub(super) kind: &'a str,
    pub(super) time: i64,
}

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

/// Says which nodes are stuck like the first one, and on what.
pub(super) fn headline(first: &Symptom, symptoms: &[Symptom]) -> String {
    let alike = symptoms.iter().filter(|other| other.scope == first.scope);
    let names = Vec::from_iter(alike.map(|symptom| &*symptom.node));
    let who = match names.len() {
        1 => format!("{} is", first.node),
        ..=NAMED => format!("{} are", listed(&names)),
        count => format!("{count} nodes are"),
    };
    match first.scope {
        Scope::Write => format!("{who} still missing a write"),
        _ => format!("{who} stuck{}", on(&first.scope)),
    }
}

/// Returns the end of a headline.
pub(super) fn on(scope: &Scope) -> String {
    match scope {
        Scope::Node => String::new(),
        Scope::Function(f) => format!(" on `{f}`"),
        Scope::Key(key) => format!(" on key {key}"),
        Scope::Write => " on a missing write".to_owned(),
    }
}

/// Returns the facts of the node with the `first` symptom.
pub(super) fn facts<'a>(
    first: &'a Symptom,
    symptoms: &'a [Symptom],
    index: &'a Index<'_>,
) -> Vec<Fact<'a>> {
    let traffic = index.traffic();
    let mut facts = match &first.lacks {
        Some(lacks) => lacked_write(first, lacks, index),
        None => failed_request(first, index),
    };
    facts.push(Fact::Tries(
        first,
        Request::new(&first.last, first, traffic),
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
fn lacked_write<'a>(symptom: &'a Symptom, lacks: &'a str, index: &'a Index<'_>) -> Vec<Fact<'a>> {
    let mut writes = index.run.pairs();
    writes.retain(|(begun, _)| symptom.writes.contains(&begun.index));
    let (begun, ended) = match writes[..] {
        [] => return Vec::new(),
        [(begun, Some(ended))] => (begun, ended),
        _ => return vec![Fact::LastWrites(&symptom.writes)],
    };
    let cast = index.plan.setting.cast();
    let mut facts = vec![Fact::LackedWrite {
        lacks,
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
        Some(Fact::Path(value, &index.plan.workload))
    } else {
        last_event(begun, None, until, index.traffic())
    });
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
