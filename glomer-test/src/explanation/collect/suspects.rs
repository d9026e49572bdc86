//! Finds the stale reads, timeouts, copies, overtaken messages and kills that may have caused a failure.
//! An explanation names only those that an experiment of `inquiry::experiments::causes` has confirmed.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use glomer_checkers_core::edn::Edn;
use glomer_runtime::driver::is_service;

use super::{cited, stale_reads};
use crate::explanation::draft::Focus;
use crate::explanation::facts::{CopiedRequest, Suspect};
use crate::explanation::index::{Index, MAX_EVENTS, is_small};
use crate::trace::topics::Relevance;
use crate::trace::{Message, Trace};

/// Maximum number of suspects of each kind.
const MAX_OF_KIND: usize = 4;

/// Returns the suspects for the decisive reason. Within a kind, the most likely one comes first.
pub(crate) fn suspects<'a>(
    focus: &Focus,
    kills_all: bool,
    index: &'a Index<'_>,
) -> Vec<Suspect<'a>> {
    let run = index.run;
    if run.explains_itself() {
        return Vec::new();
    }
    let mut suspects = Vec::from_iter(stale_reads::suspect(focus, index));
    // In a larger run, a change to almost any message would shift what follows, and so hide the failure.
    if !is_small(run) || run.journal.count() > MAX_EVENTS {
        return suspects;
    }

    suspects.extend(kills_all.then_some(Suspect::LostMemory));
    let copied = CopiedRequest::find(index).into_iter().flatten();
    suspects.extend(
        copied
            .take(MAX_OF_KIND)
            .map(|copy| Suspect::CopiedRequest(Box::new(copy))),
    );
    let messages = Suspects::new(focus, index);
    suspects.extend(messages.timeouts());
    suspects.extend(messages.copies().take(MAX_OF_KIND));
    suspects.extend(messages.overtaken().take(MAX_OF_KIND));
    suspects
}

/// The messages that touch a failure.
struct Suspects<'a> {
    trace: &'a Trace,
    indices: BTreeSet<usize>,
    /// The indices of the messages that follow from the operations of the reason.
    cited: BTreeSet<usize>,
    /// The index of the first reply to each request.
    replies: BTreeMap<usize, usize>,
    /// The time at which the failure showed.
    end: i64,
    /// The time at which the final operations began. They only read, so their order does not matter.
    finale: i64,
}

impl<'a> Suspects<'a> {
    fn new(focus: &Focus, index: &'a Index<'_>) -> Suspects<'a> {
        let run = index.run;
        let trace = index.trace();
        let end = *cited::times(focus, run).end();

        let scheduled = run.pairs().into_iter().take(run.schedule.operations.len());
        let mut operations: Vec<usize> = scheduled.map(|(begun, _)| begun.index).collect();
        operations.extend(&focus.operations);
        let mut indices = trace.with_consequences(&trace.for_operations(&operations));
        indices.extend(trace.indices(&focus.marked));

        // A timer may send what an operation left in the state.
        let of_clients =
            trace.with_consequences(&trace.select(|message| message.operation.is_some()));
        let updates = trace.select(|message| message.request.is_none() && message.kind != "read");
        indices.extend(
            updates
                .into_iter()
                .filter(|index| !of_clients.contains(index)),
        );
        // The fate of a message about another thing only shifts the timing.
        indices.retain(|index| {
            let message = &trace.messages[*index];
            !message.involves_client()
                && message.sent.time <= end
                && message.relevance != Relevance::OffTopic
        });

        // If a value never reached its node, the order of other messages between nodes does not matter.
        if let Some(lacking) = &focus.missing_at {
            let is_marked = |message: &Message| focus.marked.contains(&message.sent.id);
            let has_got_it = trace.messages.iter().any(|message| {
                is_marked(message)
                    && !message.involves_client()
                    && *message.sent.dest == **lacking
                    && message.arrivals().next().is_some()
            });
            indices.retain(|index| {
                let message = &trace.messages[*index];
                is_service(&message.sent.dest)
                    || has_got_it && *message.sent.dest == **lacking
                    || is_marked(message) && message.timeout.is_some()
            });
        }

        let replies = trace.messages.iter().enumerate().rev();
        let replies = replies
            .filter_map(|(index, message)| Some((message.request?, index)))
            .collect();
        Suspects {
            cited: trace.with_consequences(&trace.for_operations(&focus.operations)),
            trace,
            indices,
            replies,
            end,
            finale: run
                .history
                .client_ops()
                .find(|op| op.is_final)
                .map_or(end, |op| op.time),
        }
    }

    fn all(&self) -> impl Iterator<Item = (usize, &'a Message)> {
        self.indices
            .iter()
            .map(|index| (*index, &self.trace.messages[*index]))
    }

    fn reply(&self, request: usize) -> Option<&'a Message> {
        Some(&self.trace.messages[*self.replies.get(&request)?])
    }

    /// Returns some timeouts, preferably of requests that took effect nevertheless, and of cited operations.
    ///
    /// The latest comes first. Without an earlier one, all that follows would happen at other times, and so might the
    /// timeout that did the harm.
    fn timeouts(&self) -> impl Iterator<Item = Suspect<'a>> {
        let timed_out = self
            .all()
            .filter(|(_, message)| message.timeout.is_some_and(|time| time <= self.end))
            .filter(|(index, _)| !self.is_made_up_for(*index));
        let mut timed_out: Vec<(usize, &Message)> = timed_out.collect();
        timed_out.sort_by_key(|(index, message)| {
            (
                message.kind == "read",
                self.reply(*index).is_none(),
                !self.cited.contains(index),
            )
        });
        timed_out.truncate(MAX_OF_KIND);
        timed_out.sort_by_key(|(_, message)| Reverse(message.timeout));

        let timed_out = timed_out.into_iter();
        timed_out.filter_map(|(index, request)| {
            Some(Suspect::Timeout {
                request,
                reply: self.reply(index),
                time: request.timeout?,
            })
        })
    }

    /// Returns whether a request was lost, and a retry arrived in its place. Such a loss only shifts the timing.
    fn is_made_up_for(&self, request: usize) -> bool {
        let lost = &self.trace.messages[request];
        lost.is_dropped()
            && self.trace.messages[request + 1..].iter().any(|retry| {
                (&retry.sent.src, &retry.sent.dest, &retry.kind)
                    == (&lost.sent.src, &lost.sent.dest, &lost.kind)
                    && content(retry).eq(content(lost))
                    && retry.arrivals().any(|time| time <= self.end)
            })
    }

    /// Returns the messages that a node handled twice. A second reply reaches no handler.
    fn copies(&self) -> impl Iterator<Item = Suspect<'a>> {
        let to_handlers = self
            .all()
            .filter(|(_, message)| message.request.is_none() && !is_service(&message.sent.dest));
        to_handlers.filter_map(|(_, message)| {
            let mut times = message.arrivals().filter(|time| *time <= self.end);
            let times = [times.next()?, times.next()?];
            Some(Suspect::Copy { message, times })
        })
    }

    /// Returns the messages that arrived after a later one on their link, with another content. Both have the same type
    /// and key, or are about the topics.
    fn overtaken(&self) -> impl Iterator<Item = Suspect<'a>> {
        // A store refuses an outdated `cas`, and a `read` changes nothing.
        let updates = self.all().filter(|(_, message)| {
            message.sent.time < self.finale
                && message.request.is_none()
                && (message.kind == "write" || !is_service(&message.sent.dest))
        });
        updates.filter_map(|(index, old)| {
            let arrived = old.arrivals().next().filter(|time| *time <= self.end)?;
            let later = self.trace.messages[index + 1..].iter();
            let new = later
                .take_while(|message| message.sent.time <= arrived)
                .find(|new| {
                    let is_rival = if new.kind == old.kind {
                        key(new) == key(old) && content(new).ne(content(old))
                    } else {
                        old.relevance.min(new.relevance) == Relevance::OnTopic
                    };
                    is_rival
                        && (&new.sent.src, &new.sent.dest) == (&old.sent.src, &old.sent.dest)
                        && new.arrivals().any(|time| time < arrived)
                })?;
            Some(Suspect::Overtaken {
                old,
                new,
                time: arrived,
            })
        })
    }
}

fn key(message: &Message) -> Option<&Edn> {
    message.body.field("key")
}

fn content(message: &Message) -> impl Iterator<Item = &(String, Edn)> {
    message
        .body
        .fields
        .iter()
        .filter(|(name, _)| name != "msg_id")
}
