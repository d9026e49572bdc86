//! Compares the committed offsets that nodes return with those that clients committed.
//!
//! After each poll, a client commits the greatest offset that it has polled. A new client starts at
//! the committed offset, so an offset that nobody committed makes it skip messages. An offset that
//! is too low only makes it poll messages again. A node may also return the offset at which the next
//! client starts: any offset up to that of the next message.

use std::collections::BTreeMap;

use rustc_hash::FxHashMap;

use crate::edn::Edn;
use crate::history::OpType;

use super::readers::NodeOf;
use super::transaction::{Assignment, Event, EventKind, Id, LogFunction, Names, transactions};

/// The number of times that a node must forget a committed offset before there is a warning.
const FORGOTTEN: usize = 3;

/// Offsets of each key, with the index in the history from which on they were possible.
#[derive(Default)]
struct Offsets(FxHashMap<Id, Vec<(usize, i64)>>);

impl Offsets {
    fn note(&mut self, key: Id, from: usize, offset: i64) {
        self.0.entry(key).or_default().push((from, offset));
    }

    /// Returns the greatest offset before an index in the history.
    fn greatest(&self, key: Id, before: usize) -> Option<i64> {
        let offsets = self.0.get(&key)?.iter();
        let offsets = offsets.filter(|(from, _)| *from < before);
        offsets.map(|(_, offset)| *offset).max()
    }

    /// Returns the least offset above another one, at any time.
    fn next(&self, key: Id, after: i64) -> Option<i64> {
        let offsets = self.0.get(&key)?.iter().map(|(_, offset)| *offset);
        offsets.filter(|offset| *offset > after).min()
    }
}

/// Returns the assignments with a committed offset that no client can have committed.
pub(super) fn made_up(events: &[Event<'_>], names: &Names<'_>) -> Vec<Edn> {
    if assignments(events).next().is_none() {
        return Vec::new();
    }
    let mut committed = Offsets::default();
    let mut existing = Offsets::default();
    // A poll without a result may have committed any offset. So may a later poll of a message whose
    // send had no result.
    let mut open_poll = usize::MAX;
    let mut open_sends: FxHashMap<Id, usize> = FxHashMap::default();
    for (event, transaction) in transactions(events) {
        let from = event.invoked.index;
        if event.poll_outcome() != OpType::Ok && event.f != LogFunction::Send {
            open_poll = open_poll.min(from);
        }
        for (key, messages) in &transaction.polls {
            if let Some(offset) = messages.iter().filter_map(|message| message.offset).max() {
                committed.note(*key, from, offset.max(0));
                existing.note(*key, from, offset);
            }
        }
        for (key, messages) in &transaction.sends {
            for message in messages {
                match message.offset {
                    Some(offset) => existing.note(*key, from, offset),
                    None if event.end == OpType::Fail => {}
                    None => {
                        let first = open_sends.entry(*key).or_insert(from);
                        *first = from.min(*first);
                    }
                }
            }
        }
    }
    let mut found = Vec::new();
    for (event, assigned) in assignments(events) {
        let end = event.at().index;
        for (key, offset) in assigned.committed.iter().flatten() {
            let mut greatest = committed.greatest(*key, end);
            if open_poll < end {
                if open_sends.get(key).is_some_and(|first| *first < end) {
                    continue;
                }
                greatest = greatest.max(existing.greatest(*key, end));
            }
            let next = existing.next(*key, greatest.unwrap_or(-1));
            // A key without messages may begin at any offset.
            let limit = next.or(greatest.map(|greatest| greatest.saturating_add(1)));
            if limit.is_some_and(|limit| *offset > limit) {
                found.push(Edn::map([
                    ("key", names.edn(*key)),
                    ("offset", (*offset).into()),
                    ("greatest-committed", greatest.into()),
                    ("op", event.shown()),
                ]));
            }
        }
    }
    found
}

/// Returns a warning for each node that acknowledged commits, and never returned one.
pub(super) fn forgotten(events: &[Event<'_>], node: NodeOf<'_>) -> Vec<String> {
    // The smallest offset that clients committed to each node, by key.
    let mut committed: FxHashMap<(&str, Id), i64> = FxHashMap::default();
    // How often each node returned a committed offset, and how often it did not.
    let mut counts: FxHashMap<&str, (usize, usize)> = FxHashMap::default();
    for event in events.iter().filter(|event| event.end == OpType::Ok) {
        let Some(node) = node(event.process) else {
            continue;
        };
        match &event.what {
            EventKind::Assign(Assignment {
                committed: Some(returned),
                keys,
                ..
            }) => {
                for key in keys {
                    let Some(least) = committed.get(&(node, *key)) else {
                        continue;
                    };
                    let (remembered, forgotten) = counts.entry(node).or_default();
                    let mut returned = returned.iter();
                    if returned.any(|(other, offset)| other == key && offset >= least) {
                        *remembered += 1
                    } else {
                        *forgotten += 1
                    }
                }
            }
            EventKind::Assign(_) => {}
            EventKind::Transaction(transaction) => {
                for (key, messages) in &transaction.polls {
                    let offsets = messages.iter().filter_map(|message| message.offset);
                    if let Some(offset) = offsets.max() {
                        let least = committed.entry((node, *key)).or_insert(offset);
                        *least = offset.min(*least);
                    }
                }
            }
        }
    }
    let nodes = BTreeMap::from_iter(counts).into_iter();
    let nodes =
        nodes.filter(|(_, (remembered, forgotten))| *remembered == 0 && *forgotten >= FORGOTTEN);
    let warnings = nodes.map(|(node, _)| {
        format!(
            "{node} acknowledged committed offsets, but never returned one, so its new clients \
             poll old messages again"
        )
    });
    warnings.collect()
}

fn assignments<'e, 'a>(
    events: &'e [Event<'a>],
) -> impl Iterator<Item = (&'e Event<'a>, &'e Assignment)> {
    events.iter().filter_map(|event| match &event.what {
        EventKind::Assign(assigned) if assigned.committed.is_some() => Some((event, assigned)),
        EventKind::Assign(_) | EventKind::Transaction(_) => None,
    })
}
