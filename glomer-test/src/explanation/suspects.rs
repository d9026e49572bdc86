//! Names the timeouts, copies and overtaken writes of a small run, in which each may be the cause.

use std::collections::{BTreeMap, BTreeSet};

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::{ReasonExt, Sentence, Subject};
use glomer_checkers_core::verdict::Reason;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_runtime::driver::is_service;

use super::traffic::{Message, Traffic};
use super::{Explanation, MAX_EVENTS, cited_times, is_small, seconds};

impl Explanation {
    /// Adds at most one suspect of each kind to the decisive reason.
    pub(crate) fn name_suspects(&mut self, run: &Run, plan: &Plan) {
        let is_wanted =
            is_small(run) && run.journal.count() <= MAX_EVENTS && !run.explains_itself();
        let Some(reason) = self.reasons.get(self.decisive).filter(|_| is_wanted) else {
            return;
        };
        let suspects = Suspects::new(reason, run, plan);
        let race = suspects.overtaken();
        self.race = race.as_ref().map(|(_, subjects)| subjects[0]);
        for (text, subjects) in [suspects.timeout(), suspects.copy(), race]
            .into_iter()
            .flatten()
        {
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

    /// Describes a timeout, preferably of a request that took effect nevertheless, and of a cited operation.
    fn timeout(&self) -> Option<Sentence> {
        let timed_out = self
            .all()
            .filter(|(_, message)| message.timeout.is_some_and(|time| time <= self.end));
        let (index, request) = timed_out.min_by_key(|(index, message)| {
            let is_harmless = message.kind == "read"
                || self.reply(*index).is_none_or(|reply| reply.kind == "error");
            (is_harmless, !self.cited.contains(index))
        })?;
        let (dest, reply) = (&request.sent.dest, self.reply(index));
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
        Some((
            text,
            [request].into_iter().chain(reply).map(sending).collect(),
        ))
    }

    /// Describes a message that a node handled twice. A second reply reaches no handler.
    fn copy(&self) -> Option<Sentence> {
        let mut to_handlers = self
            .all()
            .filter(|(_, message)| message.request.is_none() && !is_service(&message.sent.dest));
        to_handlers.find_map(|(_, message)| {
            let mut times = message
                .arrivals()
                .filter(|time| *time <= self.end)
                .map(seconds);
            let (first, second) = (times.next()?, times.next()?);
            let text = format!(
                "The network delivered the {} twice, at {first} and at {second}.",
                name(message)
            );
            Some((text, vec![sending(message)]))
        })
    }

    /// Describes a message that arrived after a later one with the same link, type and key, and another content.
    fn overtaken(&self) -> Option<Sentence> {
        // A store refuses an outdated `cas`, and a `read` changes nothing.
        let mut updates = self.all().filter(|(_, message)| {
            message.sent.time < self.finale
                && message.request.is_none()
                && (message.kind == "write" || !is_service(&message.sent.dest))
        });
        updates.find_map(|(index, old)| {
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
            Some((text, [old, new].map(sending).to_vec()))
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
