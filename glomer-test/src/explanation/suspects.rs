//! Finds the timeouts, copies, overtaken messages and kills that may have caused the failure of a small run.
//! An explanation names only those that an experiment of `search::causes` has confirmed.

use std::collections::{BTreeMap, BTreeSet};

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::{ReasonExt, Sentence, Subject};
use glomer_checkers_core::verdict::Reason;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_runtime::driver::is_service;
use serde::{Deserialize, Serialize};

use super::traffic::{Message, Traffic};
use super::{Explanation, MAX_EVENTS, cited_times, is_small, seconds};

const LOST_MEMORY: &str = "If the killed nodes keep their memory, the run is valid. So they fail to store something \
    on their disks, or to restore it.";

/// Maximum number of suspects of each kind.
const MAX_OF_KIND: usize = 4;

/// An event that an experiment can take out of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Cause {
    /// The message with this number, or its reply, was lost, copied or delayed.
    Message(u64),
    /// Killed nodes lost their memory.
    LostMemory,
}

/// An event that may have caused a failure.
#[derive(Debug)]
pub(crate) struct Suspect {
    pub(crate) kind: SuspectKind,
    pub(crate) cause: Cause,
    sentence: Sentence,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SuspectKind {
    LostMemory,
    Timeout,
    Copy,
    Overtaking,
}

impl Suspect {
    fn of_message(kind: SuspectKind, message: &Message<'_>, sentence: Sentence) -> Suspect {
        Suspect {
            kind,
            cause: Cause::Message(message.sent.id),
            sentence,
        }
    }
}

impl Explanation {
    /// Returns the suspects for the decisive reason of a small run. Within a kind, the most likely one comes
    /// first. In a larger run, almost any experiment would shift what follows, and so hide the failure.
    pub(crate) fn suspects(&self, run: &Run, plan: &Plan) -> Vec<Suspect> {
        let is_wanted =
            is_small(run) && run.journal.count() <= MAX_EVENTS && !run.explains_itself();
        if !is_wanted {
            return Vec::new();
        }
        let Some(reason) = self.reasons.get(self.decisive) else {
            return Vec::new();
        };
        let messages = Suspects::new(reason, run, plan);
        let lost_memory = self.names_kill_of_all.then(|| Suspect {
            kind: SuspectKind::LostMemory,
            cause: Cause::LostMemory,
            sentence: (LOST_MEMORY.to_owned(), Vec::new()),
        });
        (lost_memory.into_iter())
            .chain(messages.timeouts().take(MAX_OF_KIND))
            .chain(messages.copies().take(MAX_OF_KIND))
            .chain(messages.overtaken().take(MAX_OF_KIND))
            .collect()
    }

    /// Adds the confirmed suspects to the decisive reason, at most one of each kind.
    pub(crate) fn name_causes(&mut self, causes: &[Cause], run: &Run, plan: &Plan) {
        if causes.is_empty() {
            return;
        }
        let mut suspects = self.suspects(run, plan);
        suspects.retain(|suspect| causes.contains(&suspect.cause));
        suspects.dedup_by_key(|suspect| suspect.kind);
        for Suspect {
            kind,
            sentence: (text, subjects),
            ..
        } in suspects
        {
            if kind == SuspectKind::Overtaking {
                self.race = subjects.first().copied();
            }
            self.amend(|reason| {
                let mut reason = reason.conclude(&text).about(subjects.clone());
                reason.mark(subjects.iter().filter_map(|subject| subject.message()));
                reason
            });
        }
    }
}

/// The messages that touch a failure.
struct Suspects<'a> {
    traffic: Traffic<'a>,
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
    fn new(reason: &Reason, run: &'a Run, plan: &Plan) -> Suspects<'a> {
        let traffic = Traffic::new(run, plan, |_| true);
        let end = *cited_times(reason, run).end();
        let scheduled = run.pairs().into_iter().take(run.schedule.operations.len());
        let mut operations: Vec<usize> = scheduled.map(|(begun, _)| begun.index).collect();
        operations.extend(reason.operations());
        let mut indices = traffic.with_consequences(&traffic.for_operations(&operations));
        indices.extend(traffic.indices(reason.messages()));
        // A timer may write to a store what an operation left in the state.
        let of_clients =
            traffic.with_consequences(&traffic.select(|message| message.operation.is_some()));
        let writes =
            traffic.select(|message| is_service(&message.sent.dest) && message.kind != "read");
        indices.extend(
            writes
                .into_iter()
                .filter(|index| !of_clients.contains(index)),
        );
        indices.retain(|index| {
            let message = &traffic.messages[*index];
            !message.involves_client() && message.sent.time <= end
        });
        // If a value never reached its node, the order of other messages between nodes does not matter.
        if let Some((missing, _)) = reason.missing() {
            let is_marked = |message: &Message<'_>| reason.messages().contains(&message.sent.id);
            let has_got_it = traffic.messages.iter().any(|message| {
                is_marked(message)
                    && !message.involves_client()
                    && *message.sent.dest == missing.node
                    && message.arrivals().next().is_some()
            });
            indices.retain(|index| {
                let message = &traffic.messages[*index];
                is_service(&message.sent.dest)
                    || has_got_it && *message.sent.dest == missing.node
                    || is_marked(message) && message.timeout.is_some()
            });
        }
        let replies = traffic.messages.iter().enumerate().rev();
        let replies = replies
            .filter_map(|(index, message)| Some((message.request?, index)))
            .collect();
        Suspects {
            cited: traffic.with_consequences(&traffic.for_operations(reason.operations())),
            traffic,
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

    fn all(&self) -> impl Iterator<Item = (usize, &Message<'a>)> {
        self.indices
            .iter()
            .map(|index| (*index, &self.traffic.messages[*index]))
    }

    fn reply(&self, request: usize) -> Option<&Message<'a>> {
        Some(&self.traffic.messages[*self.replies.get(&request)?])
    }

    /// Returns the timeouts, first those of requests that took effect nevertheless, and of cited operations.
    fn timeouts(&self) -> impl Iterator<Item = Suspect> {
        let timed_out = self
            .all()
            .filter(|(_, message)| message.timeout.is_some_and(|time| time <= self.end));
        let mut timed_out: Vec<(usize, &Message<'_>)> = timed_out.collect();
        timed_out.sort_by_key(|(index, message)| {
            let is_harmless = message.kind == "read"
                || self.reply(*index).is_none_or(|reply| reply.kind == "error");
            (is_harmless, !self.cited.contains(index))
        });
        let timed_out = timed_out.into_iter();
        timed_out.filter_map(|(index, request)| self.timeout(request, self.reply(index)))
    }

    fn timeout(&self, request: &Message<'_>, reply: Option<&Message<'a>>) -> Option<Suspect> {
        let dest = &request.sent.dest;
        let fate = match (request.arrivals().next().map(seconds), reply) {
            (None, _) => format!("It {}", undelivered(request)),
            (Some(time), None) => format!("{dest} got it at {time}, and sent no reply"),
            (Some(time), Some(reply)) => {
                let late = reply
                    .arrivals()
                    .next()
                    .map(|time| format!("arrived only at {}", seconds(time)));
                let fate = late.as_deref().unwrap_or(undelivered(reply));
                format!(
                    "But {dest} handled it at {time}, and its {} #{} {fate}",
                    reply.kind, reply.sent.id
                )
            }
        };
        let text = format!(
            "The {} timed out at {}. {fate}.",
            name(request),
            seconds(request.timeout?)
        );
        let subjects = [sending(request)].into_iter().chain(reply.map(sending));
        let sentence = (text, subjects.collect());
        Some(Suspect::of_message(SuspectKind::Timeout, request, sentence))
    }

    /// Returns the messages that a node handled twice. A second reply reaches no handler.
    fn copies(&self) -> impl Iterator<Item = Suspect> {
        let to_handlers = self
            .all()
            .filter(|(_, message)| message.request.is_none() && !is_service(&message.sent.dest));
        to_handlers.filter_map(|(_, message)| {
            let mut times = message
                .arrivals()
                .filter(|time| *time <= self.end)
                .map(seconds);
            let first = times.next()?;
            let second = times.next()?;
            let text = format!(
                "The network delivered the {} twice, at {first} and at {second}.",
                name(message)
            );
            let sentence = (text, vec![sending(message)]);
            Some(Suspect::of_message(SuspectKind::Copy, message, sentence))
        })
    }

    /// Returns the messages that arrived after a later one with the same link, type and key, and another content.
    fn overtaken(&self) -> impl Iterator<Item = Suspect> {
        // A store refuses an outdated `cas`, and a `read` changes nothing.
        let updates = self.all().filter(|(_, message)| {
            message.sent.time < self.finale
                && message.request.is_none()
                && (message.kind == "write" || !is_service(&message.sent.dest))
        });
        updates.filter_map(|(index, old)| {
            let arrived = old.arrivals().next().filter(|time| *time <= self.end)?;
            let later = self.traffic.messages[index + 1..].iter();
            let new = later
                .take_while(|message| message.sent.time <= arrived)
                .find(|new| {
                    (&new.sent.src, &new.sent.dest, &new.kind, key(new))
                        == (&old.sent.src, &old.sent.dest, &old.kind, key(old))
                        && new.arrivals().any(|time| time < arrived)
                        && content(new).ne(content(old))
                })?;
            let text = format!(
                "The {} arrived at {}, after the newer {} #{} had overtaken it.",
                name(old),
                seconds(arrived),
                new.kind,
                new.sent.id
            );
            let sentence = (text, [old, new].map(sending).to_vec());
            Some(Suspect::of_message(SuspectKind::Overtaking, old, sentence))
        })
    }
}

/// Names a message: `cas #5 from n0 to seq-kv`.
pub(super) fn name(Message { kind, sent, .. }: &Message<'_>) -> String {
    format!("{kind} #{} from {} to {}", sent.id, sent.src, sent.dest)
}

fn undelivered(message: &Message<'_>) -> &'static str {
    if message.ends.is_empty() {
        "was still in flight at the end"
    } else {
        "never arrived"
    }
}

fn sending(message: &Message<'_>) -> Subject {
    Subject::Sent(message.sent.id)
}

fn key<'m>(message: &'m Message<'_>) -> Option<&'m Edn> {
    message.body.field("key")
}

fn content<'m>(message: &'m Message<'_>) -> impl Iterator<Item = &'m (String, Edn)> {
    message
        .body
        .fields
        .iter()
        .filter(|(name, _)| name != "msg_id")
}
