//! Compares sent and polled messages.

use std::collections::BTreeSet;
use std::time::Duration;

use rustc_hash::{FxHashMap, FxHashSet};

use crate::checker::grouped::grouped;
use crate::edn::Edn;

use super::facts::Facts;
use super::log::Log;
use super::transaction::{Event, Id, Names, ok_transactions, transactions};

/// The maximum number of unseen messages of each key in results.
const UNSEEN_SHOWN: usize = 32;

/// Returns the successful polls that returned a message whose send failed.
pub(super) fn failed_but_polled(
    events: &[Event<'_>],
    facts: &Facts,
    names: &Names<'_>,
) -> Vec<Edn> {
    let mut found = Vec::new();
    for (event, transaction) in ok_transactions(events) {
        for (key, messages) in &transaction.polls {
            for message in messages {
                let message = (*key, message.value);
                if facts.failed.contains(&message) {
                    let writer = facts.sender.get(&message);
                    found.push(Edn::map([
                        ("key", names.edn(message.0)),
                        ("value", names.edn(message.1)),
                        (
                            "writer",
                            writer.map(|&writer| events[writer].shown()).into(),
                        ),
                        ("reader", event.shown()),
                    ]));
                }
            }
        }
    }
    found
}

/// Returns the transactions that polled their own messages. No transaction may see messages before
/// their commit.
pub(super) fn own_polled(events: &[Event<'_>], names: &Names<'_>) -> Vec<Edn> {
    let mut found = Vec::new();
    for (event, transaction) in transactions(events) {
        let polled: FxHashSet<(Id, Id)> = transaction
            .polls
            .iter()
            .flat_map(|(key, messages)| messages.iter().map(|message| (*key, message.value)))
            .collect();
        let own = transaction
            .sends
            .iter()
            .flat_map(|(key, messages)| messages.iter().map(|message| (*key, message.value)))
            .find(|message| polled.contains(message));
        if let Some((key, value)) = own {
            found.push(Edn::map([
                ("op", event.shown()),
                ("key", names.edn(key)),
                ("value", names.edn(value)),
            ]));
        }
    }
    found
}

/// Returns the polled messages that no client tried to send, each with its first poller.
pub(super) fn never_sent(events: &[Event<'_>], facts: &Facts, names: &Names<'_>) -> Vec<Edn> {
    let mut unsent: Vec<(usize, (Id, Id))> = facts
        .pollers
        .iter()
        .filter(|(message, _)| !facts.sender.contains_key(message))
        .map(|(message, pollers)| (pollers[0], *message))
        .collect();
    unsent.sort();
    unsent
        .into_iter()
        .map(|(reader, (key, value))| {
            Edn::map([
                ("key", names.edn(key)),
                ("value", names.edn(value)),
                ("reader", events[reader].shown()),
            ])
        })
        .collect()
}

/// Returns the messages that no poll returned, although they must be in a log before a polled
/// message.
pub(super) fn lost(
    events: &[Event<'_>],
    facts: &Facts,
    logs: &[(Id, Log)],
    names: &Names<'_>,
) -> Vec<Edn> {
    let mut found = Vec::new();
    for (key, log) in logs {
        // A message at several offsets was certainly polled if the polls reached its first offset.
        // It is lost only if they passed its last one.
        let mut first: FxHashMap<Id, usize> = FxHashMap::default();
        let mut last: FxHashMap<Id, usize> = FxHashMap::default();
        for (index, values) in log.offsets.values().enumerate() {
            for value in values {
                first.entry(*value).or_insert(index);
                last.insert(*value, index);
            }
        }
        let polled = |value: &Id| facts.was_polled((*key, *value));
        let bound = first.iter().filter(|(value, _)| polled(value));
        let Some(bound) = bound.map(|(_, index)| *index).max() else {
            continue;
        };
        let at_bound = log.offsets.values().nth(bound).and_then(|values| {
            let reader = |value: &Id| facts.pollers.get(&(*key, *value))?.first().copied();
            values.iter().find_map(reader)
        });
        let mut expected: Vec<(usize, Id)> = last
            .into_iter()
            .filter(|(value, index)| *index <= bound && !polled(value))
            .map(|(value, index)| (index, value))
            .collect();
        expected.sort();
        for (_, value) in expected {
            let Some(&writer) = facts.sender.get(&(*key, value)) else {
                continue;
            };
            let writer = &events[writer];
            let committed = writer
                .transaction()
                .is_some_and(|transaction| facts.must_have_committed(writer, transaction));
            if committed && !facts.may_be_polled(writer) {
                found.push(Edn::map([
                    ("key", names.edn(*key)),
                    ("value", names.edn(value)),
                    ("index", first[&value].into()),
                    ("max-read-index", bound.into()),
                    ("writer", writer.shown()),
                    (
                        "max-read",
                        at_bound.map(|reader| events[reader].shown()).into(),
                    ),
                ]));
            }
        }
    }
    found
}

/// Returns the acknowledged messages that no poll had returned by the end, or `None` without any.
pub(super) fn unseen(events: &[Event<'_>], facts: &Facts, names: &Names<'_>) -> Option<Edn> {
    let mut sent: Vec<(&Edn, &Edn)> = Vec::new();
    let mut time = Duration::ZERO;
    for (event, transaction) in ok_transactions(events) {
        time = event.at().time;
        for (key, messages) in &transaction.sends {
            for message in messages {
                if !facts.was_polled((*key, message.value)) && !facts.may_be_polled(event) {
                    sent.push((names.value(*key), names.value(message.value)));
                }
            }
        }
    }
    if sent.is_empty() {
        return None;
    }
    let sent = grouped(BTreeSet::from_iter(sent));
    let by_key = |show: fn(&[&Edn]) -> Edn| {
        let entries = sent
            .iter()
            .map(|(key, messages)| ((*key).clone(), show(messages)));
        Edn::Map(entries.collect())
    };
    let some = |messages: &[&Edn]| {
        Edn::list(
            messages
                .iter()
                .take(UNSEEN_SHOWN)
                .map(|message| (*message).clone()),
        )
    };
    Some(Edn::map([
        ("time", (time.as_nanos() as i64).into()),
        ("unseen", by_key(|messages| messages.len().into())),
        ("messages", by_key(some)),
    ]))
}
