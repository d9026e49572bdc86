//! Finds the messages that carried a value, and what happened to them.

mod describe;
pub(super) mod hops;

use std::borrow::Cow;
use std::collections::HashMap;
use std::sync::Arc;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::Subject;
use glomer_checkers_core::verdict::Carried;
use glomer_engine::internal::engine::journal::{EventKind, Journal, NetEvent, involves_client};
use glomer_engine::internal::period::FaultPeriod;
use glomer_runtime::driver::is_client;
use glomer_runtime::sim::Dropped;
use memchr::memmem;

use super::fields::ValueFields;
use super::journal_body::JournalBody;

/// The messages of a run.
pub(crate) struct Messages<'a> {
    journal: &'a Journal,
    fields: &'a ValueFields,
    faults: &'a [FaultPeriod],
    /// The time of the last event in the journal, if later ones are missing.
    journal_end: Option<i64>,
    /// The values to explain, each with the messages that carried it.
    carrying: Vec<(Carried, Vec<ValueMessage<'a>>)>,
}

/// A message that carries a value.
struct ValueMessage<'a> {
    sent: Cow<'a, NetEvent>,
    /// When the message arrived. A duplicate arrives twice.
    received: Vec<i64>,
    dropped: Vec<(i64, Dropped)>,
    /// Whether the message replies to one of another type in which its receiver had sent the value,
    /// such as a confirmation.
    is_reply: bool,
}

impl ValueMessage<'_> {
    fn is_request(&self) -> bool {
        is_request(&self.sent)
    }

    fn sending(&self) -> Subject {
        Subject::Sent(self.sent.id)
    }

    /// Returns the first delivery or, without one, the sending.
    fn arrival(&self) -> Subject {
        let time = self.received.first();
        time.map_or(self.sending(), |time| Subject::Ended(self.sent.id, *time))
    }
}

fn is_request(event: &NetEvent) -> bool {
    is_client(&event.src)
}

/// Returns whether the text of a body may contain a value.
fn mentions(body: &str, value: &Edn) -> bool {
    let is_part = |c: char| c.is_ascii_alphanumeric() || c == '.' || c == '-';
    match value {
        Edn::Int(number) => {
            let text = number.to_string();
            memmem::find_iter(body.as_bytes(), &text).any(|at| {
                !body[..at].ends_with(is_part) && !body[at + text.len()..].starts_with(is_part)
            })
        }
        // Programs may escape other characters.
        Edn::String(text) if text.chars().all(|c| c.is_ascii_alphanumeric()) => {
            memmem::find(body.as_bytes(), text.as_bytes()).is_some()
        }
        _ => true,
    }
}

/// Returns the time until which messages with a value matter, in ns.
fn until(what: &Carried) -> i64 {
    i64::try_from(what.until.as_nanos()).unwrap_or(i64::MAX)
}

impl<'a> Messages<'a> {
    /// Finds the messages that carried these values.
    pub(crate) fn new(
        journal: &'a Journal,
        fields: &'a ValueFields,
        faults: &'a [FaultPeriod],
        wanted: Vec<Carried>,
    ) -> Self {
        let mut messages = Messages {
            journal,
            fields,
            faults,
            journal_end: None,
            carrying: Vec::new(),
        };
        messages.carrying = messages.carrying(wanted);
        if journal.is_truncated() {
            messages.journal_end = Some(journal.last());
        }
        messages
    }

    /// Returns the messages with each value that were sent until its time: client requests, and
    /// messages between nodes and services. The first later one to the node that lacks the value
    /// follows.
    fn carrying(&self, wanted: Vec<Carried>) -> Vec<(Carried, Vec<ValueMessage<'a>>)> {
        let mut found: Vec<_> = wanted
            .into_iter()
            .map(|value| (value, Vec::new()))
            .collect();
        if found.is_empty() {
            return found;
        }
        // The indices of messages among those with the same value.
        let mut indices: HashMap<u64, Vec<(usize, usize)>> = HashMap::new();
        // The last message that each node received, for those that report no steps.
        let mut heard: HashMap<Arc<str>, u64> = HashMap::new();
        for event in self.journal.all() {
            match event.kind {
                EventKind::Send => {
                    let is_reply = involves_client(&event.src, &event.dest) && !is_request(&event);
                    if is_reply {
                        continue;
                    }
                    let steps = &self.journal.steps;
                    let input = match steps.sender_of(event.id) {
                        Some(step) => steps[step].causes.first(),
                        None => heard.get(&event.src),
                    };
                    let question = input.and_then(|id| indices.get(id)).cloned();
                    let question = question.unwrap_or_default();
                    for (value, (what, messages)) in found.iter_mut().enumerate() {
                        let is_in_time = event.time <= until(what);
                        let may_be_next = *event.dest == what.node
                            && !is_request(&event)
                            && messages.last().is_none_or(|message: &ValueMessage<'_>| {
                                message.sent.time <= until(what)
                            });
                        if (is_in_time || may_be_next) && self.has(&event, &what.value) {
                            let question = question.iter().find(|(other, _)| *other == value);
                            let question = question.map(|(_, index)| &messages[*index].sent);
                            let is_reply =
                                question.is_some_and(|question| replies_to(&event, question));
                            if is_reply && !is_in_time {
                                continue;
                            }
                            let indices = indices.entry(event.id).or_default();
                            indices.push((value, messages.len()));
                            messages.push(ValueMessage {
                                sent: event.clone(),
                                received: Vec::new(),
                                dropped: Vec::new(),
                                is_reply,
                            });
                        }
                    }
                }
                kind => {
                    if kind == EventKind::Recv {
                        heard.insert(event.dest.clone(), event.id);
                    }
                    for (value, index) in indices.get(&event.id).into_iter().flatten() {
                        let message = &mut found[*value].1[*index];
                        match kind {
                            EventKind::Drop(why) => message.dropped.push((event.time, why)),
                            _ => message.received.push(event.time),
                        }
                    }
                }
            }
        }
        found
    }

    /// Returns when a node last sent a value between two times, to a node or a client.
    fn last_sent_by(&self, node: &str, wanted: &Edn, from: i64, until: i64) -> Option<i64> {
        let later = self.journal.since(from);
        let during = later.take_while(|event| event.time <= until);
        let sent = during.filter(|event| {
            event.kind == EventKind::Send && &*event.src == node && self.has(event, wanted)
        });
        sent.map(|event| event.time).last()
    }

    fn has(&self, event: &NetEvent, wanted: &Edn) -> bool {
        mentions(&event.body, wanted)
            && (self.fields).hold(&JournalBody::parse(&event.body), wanted)
    }
}

/// Returns whether a message goes back to the sender of another one, and has another type. A node
/// that only repeats what it received sends the same type.
fn replies_to(event: &NetEvent, question: &NetEvent) -> bool {
    let kind = |event: &NetEvent| JournalBody::parse(&event.body).kind;
    event.dest == question.src && kind(event) != kind(question)
}

#[cfg(test)]
mod tests;
