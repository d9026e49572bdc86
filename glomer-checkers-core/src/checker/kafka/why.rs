//! Describes the first case of each type of error in logs.

use std::collections::BTreeMap;

use rustc_hash::FxHashMap;

use crate::edn::Edn;
use crate::history::{Excerpt, OpType};
use crate::verdict::Reason;
use crate::verdict::name::Name;
use crate::verdict::phrase::{Form, Part, Phrase, aside, phrase};
use crate::words::entry_index;

use super::transaction::{Event, Id, Message, Names, transactions};
use super::{ALLOWED, EMPTY, UNCOMMITTED, UNDELIVERED, UNSEEN};
use crate::verdict::internal::ReasonExt;

/// The types of errors, the most important first.
const ORDER: [(&str, Name); 18] = [
    ("lost-write", Name::LostValue),
    ("unwritten-read", Name::UnwrittenValue),
    ("G1a", Name::AbortedRead),
    ("precommitted-read", Name::InternalRead),
    ("inconsistent-offsets", Name::InconsistentOffsets),
    ("duplicate", Name::Duplicate),
    ("int-nonmonotonic-poll", Name::Reordered),
    ("nonmonotonic-poll", Name::Reordered),
    ("int-poll-skip", Name::SkippedMessage),
    ("poll-skip", Name::SkippedMessage),
    ("int-nonmonotonic-send", Name::Reordered),
    ("nonmonotonic-send", Name::Reordered),
    ("G1c", Name::CircularFlow),
    ("G1c-realtime", Name::CircularFlow),
    (UNSEEN, Name::LostValue),
    (UNDELIVERED, Name::LostValue),
    (UNCOMMITTED, Name::UncommittedOffset),
    (EMPTY, Name::Inconclusive),
];
/// The errors between two consecutive polls or sends of a key.
const GAPS: [(&str, Side, Jump); 6] = [
    ("int-nonmonotonic-poll", Side::Polls, Jump::Back),
    ("nonmonotonic-poll", Side::Polls, Jump::Back),
    ("int-poll-skip", Side::Polls, Jump::Ahead),
    ("poll-skip", Side::Polls, Jump::Ahead),
    ("int-nonmonotonic-send", Side::Sends, Jump::Back),
    ("nonmonotonic-send", Side::Sends, Jump::Back),
];
/// The maximum number of messages of a kind in a description.
const SHOWN: usize = 4;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Side {
    Polls,
    Sends,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Jump {
    Back,
    Ahead,
}

fn gap_of(kind: &str) -> Option<(Side, Jump)> {
    let (_, side, jump) = GAPS.iter().find(|(name, ..)| *name == kind)?;
    Some((*side, *jump))
}

/// Returns the reasons why logs are invalid. `errors` are in the form of the results. `who` returns
/// the node of a process. `beyond_jepsen` has the types of which Maelstrom's checker finds no error.
pub(super) fn reasons(
    errors: &BTreeMap<&'static str, Edn>,
    events: &[Event<'_>],
    names: &Names<'_>,
    who: &dyn Fn(u64) -> Phrase,
    beyond_jepsen: &[&str],
) -> Vec<Reason> {
    let by_end = events.iter().map(|event| (event.at().index, event));
    let words = Words {
        events,
        by_end: by_end.collect(),
        names,
        who,
    };
    // If messages have no unique position, skips, backward steps and undelivered messages are mere consequences.
    let has_order =
        !errors.contains_key("duplicate") && !errors.contains_key("inconsistent-offsets");
    let is_gap = |kind: &str| gap_of(kind).is_some();
    let mut types = errors.keys();
    let maelstrom_accepts =
        types.all(|kind| beyond_jepsen.contains(kind) || ALLOWED.contains(kind));
    // A message that a node never delivers explains why its clients skip it.
    let mut order = ORDER;
    order.sort_by_key(|(kind, _)| is_gap(kind) && beyond_jepsen.contains(kind));
    let kinds = order
        .iter()
        .filter(|(kind, _)| has_order || !is_gap(kind) && *kind != UNDELIVERED)
        .filter_map(|&(kind, name)| Some((kind, name, errors.get(kind)?)));
    let reasons = kinds.filter_map(|(kind, name, found)| match kind {
        UNSEEN => words.unseen(found),
        // A history with an error does show something.
        EMPTY => (errors
            .keys()
            .all(|kind| *kind == EMPTY || ALLOWED.contains(kind)))
        .then(|| {
            Name::Inconclusive.reason("no operation depends on another (empty-transaction-graph)")
        }),
        _ => {
            let count = found.get("count").and_then(Edn::as_int).unwrap_or(1);
            let cases = found.get("errs")?.as_seq()?;
            // The results show the widest gap last.
            let case = if matches!(gap_of(kind), Some((_, Jump::Ahead))) {
                cases.last()
            } else {
                cases.first()
            };
            let reason = words
                .reason(kind, name, case?)?
                .resting_on(case?.get("key"));
            Some(reason.and_others(usize::try_from(count - 1).unwrap_or(0), "case"))
        }
    });
    let reasons = reasons.map(|reason| {
        if maelstrom_accepts {
            reason.accepted_by_maelstrom()
        } else {
            reason
        }
    });
    reasons.collect()
}

struct Words<'a> {
    events: &'a [Event<'a>],
    by_end: FxHashMap<usize, &'a Event<'a>>,
    names: &'a Names<'a>,
    who: &'a dyn Fn(u64) -> Phrase,
}

impl Words<'_> {
    fn reason(&self, kind: &str, name: Name, case: &Edn) -> Option<Reason> {
        let shown = |key: &str| Excerpt(case.get(key).unwrap_or(&Edn::Nil)).to_string();
        let message = || format!("message {} of key {}", shown("value"), shown("key"));
        let event = |key: &str| self.event(case.get(key));
        let new = |headline: String| name.reason(format!("{headline} ({kind})"));
        Some(match kind {
            "lost-write" => {
                let reason = new(format!("{} is lost", message()));
                let reason = self.sent(reason, event("writer"), case);
                let reader = event("max-read").and_then(|reader| {
                    let (_, polled) = for_key(&reader.transaction()?.polls, self.names, case)?;
                    Some((reader, polled.iter().max_by_key(|message| message.offset)?))
                });
                match reader {
                    Some((reader, last)) => {
                        self.did(reason, reader, &format!("polled {}", self.at_offset(last)))
                    }
                    None => reason,
                }
                .because("No poll ever returned it.", [])
            }
            "unwritten-read" => self.did(
                new(format!("{} was polled, but never sent", message())),
                event("reader")?,
                "polled it",
            ),
            "G1a" => {
                let reason = new(format!("{} was polled, but its send failed", message()));
                let reason = self.sent(reason, event("writer"), case);
                self.did(reason, event("reader")?, "polled it")
            }
            "precommitted-read" => self.did(
                new(format!(
                    "{} was polled by the transaction that sent it",
                    message()
                )),
                event("op")?,
                "did both",
            ),
            "inconsistent-offsets" => {
                let reason = new(format!(
                    "offset {} of key {} has several messages",
                    shown("offset"),
                    shown("key")
                ));
                let values = case.get("values").and_then(Edn::as_seq)?;
                values.iter().take(SHOWN).fold(reason, |reason, value| {
                    self.seen(reason, case.get("key"), value, case.get("offset"))
                })
            }
            "duplicate" => {
                let reason = new(format!("{} is at several offsets", message()));
                let offsets = case.get("offsets").and_then(Edn::as_seq)?;
                offsets.iter().take(SHOWN).fold(reason, |reason, offset| {
                    let value = case.get("value").unwrap_or(&Edn::Nil);
                    self.seen(reason, case.get("key"), value, Some(offset))
                })
            }
            UNDELIVERED => {
                let reader = event("reader")?;
                let who = (self.who)(reader.process);
                let index = reader.invoked.index;
                let reason = new(format!(
                    "{who} never delivered {} to one of its clients",
                    message()
                ));
                let reason = self.sent(reason, event("writer"), case);
                reason.says(phrase!(
                    "A client of {} polled the key from offset {}, up to {} ({}), and never got it.",
                    who,
                    shown("from"),
                    reader.at(),
                    aside(index)
                ))
            }
            UNCOMMITTED => {
                let returned = event("op")?;
                let who = (self.who)(returned.process);
                let reason = new(format!(
                    "{who} returned offset {} as committed for key {}, which no client had committed",
                    shown("offset"),
                    shown("key")
                ));
                let greatest = match case.get("greatest-committed").and_then(Edn::as_int) {
                    Some(offset) => format!("The greatest committed offset was {offset}."),
                    None => "Clients had committed no offset of this key.".to_owned(),
                };
                let reason = self.did(reason, returned, "returned it to a client");
                reason.because(greatest, [])
            }
            "G1c" | "G1c-realtime" => self.cycle(
                new("transactions depend on each other in a cycle".to_owned()),
                case,
            )?,
            _ => self.gap(kind, name, case)?,
        })
    }

    /// Returns the event that a figure refers to.
    fn event(&self, figure: Option<&Edn>) -> Option<&Event<'_>> {
        self.by_end.get(&entry_index(figure?)?).copied()
    }

    /// Adds a sentence on an action by the node of an event.
    fn did(&self, reason: Reason, event: &Event<'_>, what: &str) -> Reason {
        let who = (self.who)(event.process);
        let index = event.invoked.index;
        reason.says(phrase!(
            "{} {} at {} ({}).",
            who,
            what,
            event.at(),
            aside(index)
        ))
    }

    fn at_offset(&self, message: &Message) -> String {
        let value = Excerpt(self.names.value(message.value)).to_string();
        match message.offset {
            Some(offset) => format!("message {value} at offset {offset}"),
            None => format!("message {value}"),
        }
    }

    /// Describes the send of a message.
    fn sent(&self, reason: Reason, sender: Option<&Event<'_>>, case: &Edn) -> Reason {
        let Some(sender) = sender else {
            return reason;
        };
        let sent = sender
            .transaction()
            .and_then(|transaction| for_key(&transaction.sends, self.names, case));
        let offset = sent.and_then(|(_, messages)| {
            let mut messages = messages.iter();
            let is_same_value =
                |message: &&Message| case.get("value") == Some(self.names.value(message.value));
            messages.find(is_same_value)?.offset
        });
        let what = match (sender.end, offset) {
            (OpType::Fail, _) => "refused it".to_owned(),
            (OpType::Ok, Some(offset)) => format!("acknowledged it with offset {offset}"),
            (OpType::Ok, None) => "acknowledged it".to_owned(),
            (OpType::Info | OpType::Invoke, _) => "got it, with an unknown outcome,".to_owned(),
        };
        self.did(reason, sender, &what)
    }

    /// Describes the first event with a message at an offset.
    fn seen(&self, reason: Reason, key: Option<&Edn>, value: &Edn, offset: Option<&Edn>) -> Reason {
        let wanted = offset.and_then(Edn::as_int);
        let has = |by_key: &[(Id, Vec<Message>)]| {
            let for_key = by_key
                .iter()
                .filter(|(other, _)| key == Some(self.names.value(*other)));
            let mut messages = for_key.flat_map(|(_, messages)| messages);
            messages
                .any(|message| message.offset == wanted && self.names.value(message.value) == value)
        };
        let first = transactions(self.events).find_map(|(event, transaction)| {
            if has(&transaction.sends) && event.end == OpType::Ok {
                Some((event, "acknowledged"))
            } else {
                has(&transaction.polls).then_some((event, "returned"))
            }
        });
        let offset = wanted
            .map(|offset| format!(" at offset {offset}"))
            .unwrap_or_default();
        match first {
            Some((event, did)) => {
                let what = format!("{did} message {}{offset}", Excerpt(value));
                self.did(reason, event, &what)
            }
            None => reason,
        }
    }

    /// Describes two consecutive polls or sends of a key.
    fn gap(&self, kind: &str, name: Name, case: &Edn) -> Option<Reason> {
        let (side, jump) = gap_of(kind)?;
        let polls = side == Side::Polls;
        let (did, done) = if polls {
            ("polled", "polls")
        } else {
            ("sent", "sends")
        };
        let key = Excerpt(case.get("key")?).to_string();
        let headline = if jump == Jump::Ahead {
            format!("{done} of key {key} skipped messages ({kind})")
        } else {
            format!("{done} of key {key} went back ({kind})")
        };
        let side = |event: &Event<'_>| -> Option<Vec<Message>> {
            let transaction = event.transaction()?;
            let by_key = if polls {
                &transaction.polls
            } else {
                &transaction.sends
            };
            for_key(by_key, self.names, case).map(|(_, messages)| messages.clone())
        };
        let mut reason = name.reason(headline);
        if let Some(event) = self.event(case.get("op")) {
            let values: Vec<&Edn> = case.get("values")?.as_seq()?.iter().collect();
            let messages = side(event)?;
            let index = messages.windows(2).position(|pair| {
                [0, 1]
                    .iter()
                    .all(|index| values.get(*index) == Some(&self.names.value(pair[*index].value)))
            })?;
            let pair = [&messages[index], &messages[index + 1]];
            let what = format!(
                "{did} {} and then {}",
                self.at_offset(pair[0]),
                self.at_offset(pair[1])
            );
            reason = self.did(reason, event, &what);
        } else {
            let events = case.get("ops")?.as_seq()?;
            let before = self.event(events.first())?;
            let after = self.event(events.last())?;
            let first = side(after)?;
            let last = match side(before) {
                Some(last) => format!("{did} {}", self.at_offset(last.last()?)),
                None => "got a new consumer of the key".to_owned(),
            };
            let first = format!("next {did} {}", self.at_offset(first.first()?));
            reason = self.did(reason, before, &last);
            reason = self.did(reason, after, &first);
        }
        let skipped = case.get("skipped").and_then(Edn::as_seq).unwrap_or(&[]);
        if !skipped.is_empty() {
            let some: Vec<String> = skipped
                .iter()
                .take(SHOWN)
                .map(|value| Excerpt(value).to_string())
                .collect();
            let more = skipped.len() - some.len();
            let more = if more > 0 {
                format!(" and {more} more")
            } else {
                String::new()
            };
            let text = format!("Skipped: {}{more}.", some.join(", "));
            reason = match self.sender(case.get("key")?, &skipped[0]) {
                Some(sender) => reason.says(phrase!(
                    "{} Message {} was sent to {} at {} ({}).",
                    text,
                    some[0].as_str(),
                    (self.who)(sender.process),
                    sender.invoked,
                    aside(sender.invoked.index)
                )),
                None => reason.because(text, []),
            };
        }
        Some(reason)
    }

    /// Describes the order of the transactions in a cycle.
    fn cycle(&self, reason: Reason, case: &Edn) -> Option<Reason> {
        let cycle = case.get("cycle")?.as_seq()?;
        let steps = case.get("steps")?.as_seq()?;
        let events: Vec<&Event<'_>> = cycle
            .iter()
            .filter_map(|event| self.event(Some(event)))
            .collect();
        let names: Vec<Phrase> = events
            .iter()
            .take(steps.len())
            .enumerate()
            .map(|(position, event)| {
                let who = (self.who)(event.process);
                let index = event.invoked.index;
                let operation = Part::Operation(index, Form::Within);
                phrase!(
                    "T{} is {} by {}",
                    (position + 1).to_string(),
                    operation,
                    who
                )
            })
            .collect();
        let reason = reason.says(phrase!("{}.", Phrase::join(names, ", ", " and ")));
        Some(
            steps
                .iter()
                .enumerate()
                .fold(reason, |reason, (position, step)| {
                    let next = (position + 1) % steps.len();
                    let but = if next == 0 { "But " } else { "" };
                    let from = format!("T{}", position + 1);
                    let to = format!("T{}", next + 1);
                    let why = if step.get("type").and_then(Edn::name) == Some("realtime") {
                        let moment = |at: usize| events.get(at);
                        match (moment(position), moment(next)) {
                            (Some(first), Some(then)) => {
                                phrase!(
                                    "{} ended at {}, and {} began at {}",
                                    &*from,
                                    first.at(),
                                    &*to,
                                    then.invoked
                                )
                            }
                            _ => "it ended first".into(),
                        }
                    } else {
                        let shown =
                            |key: &str| Excerpt(step.get(key).unwrap_or(&Edn::Nil)).to_string();
                        format!(
                            "{to} polled message {} of key {}, which {from} sent",
                            shown("value"),
                            shown("key")
                        )
                        .into()
                    };
                    reason.says(phrase!("{}{} came before {}: {}.", but, from, to, why))
                }),
        )
    }

    /// Lists the messages that no poll returned, by key.
    fn unseen(&self, found: &Edn) -> Option<Reason> {
        let by_key = found.get("messages")?.as_map()?;
        let reason = Name::LostValue
            .reason("acknowledged messages were never polled (unseen)")
            .of_convergence();
        Some(
            by_key
                .iter()
                .take(SHOWN)
                .fold(reason, |reason, (key, messages)| {
                    let count = found.get("unseen").and_then(|unseen| {
                        let mut counts = unseen.as_map()?.iter();
                        counts.find_map(|(other, count)| (other == key).then(|| count.as_int()))?
                    });
                    let messages = messages.as_seq().unwrap_or(&[]);
                    let some: Vec<String> = messages
                        .iter()
                        .take(SHOWN)
                        .map(|value| Excerpt(value).to_string())
                        .collect();
                    let more = usize::try_from(count.unwrap_or(0))
                        .unwrap_or(0)
                        .saturating_sub(some.len());
                    let more = if more > 0 {
                        format!(" and {more} more")
                    } else {
                        String::new()
                    };
                    let first = messages.first().map(|value| self.sender(key, value));
                    let text = format!(
                        "No poll of key {} returned {}{more}.",
                        Excerpt(key),
                        some.join(", ")
                    );
                    match first.flatten() {
                        Some(sender) => {
                            let who = (self.who)(sender.process);
                            let index = sender.invoked.index;
                            let acknowledged = phrase!(
                                "{} {} acknowledged the first of them at {} ({}).",
                                text,
                                who,
                                sender.at(),
                                aside(index)
                            );
                            reason.says(acknowledged)
                        }
                        None => reason.because(text, []),
                    }
                }),
        )
    }

    /// Returns the first acknowledged send of a message, or else its first one.
    fn sender(&self, key: &Edn, value: &Edn) -> Option<&Event<'_>> {
        let sends = transactions(self.events).filter(|(_, transaction)| {
            transaction.sends.iter().any(|(other, messages)| {
                self.names.value(*other) == key
                    && messages
                        .iter()
                        .any(|message| self.names.value(message.value) == value)
            })
        });
        sends
            .map(|(event, _)| event)
            .min_by_key(|event| event.end != OpType::Ok)
    }
}

/// Returns the messages of a transaction for the key of a case.
fn for_key<'e>(
    by_key: &'e [(Id, Vec<Message>)],
    names: &Names<'_>,
    case: &Edn,
) -> Option<&'e (Id, Vec<Message>)> {
    by_key
        .iter()
        .find(|(key, _)| case.get("key") == Some(names.value(*key)))
}
