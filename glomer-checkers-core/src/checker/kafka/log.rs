//! Reconstructs the log of each key from offsets.

use std::collections::BTreeMap;

use rustc_hash::FxHashMap;

use crate::checker::grouped::grouped;
use crate::edn::Edn;

use super::facts::Facts;
use super::transaction::{Event, Id, Message, Names, transactions};

/// The log of a key.
///
/// Offsets may have gaps. An *index* is a position in the log without gaps.
#[derive(Default)]
pub(super) struct Log {
    /// The messages at each offset: one, unless nodes disagree.
    pub(super) offsets: BTreeMap<i64, Vec<Id>>,
    /// One message for each index.
    pub(super) by_index: Vec<Id>,
    /// The index of each message, the last one if it occurs several times.
    pub(super) by_value: FxHashMap<Id, usize>,
}

/// Returns the logs of all keys, sorted by key.
///
/// Every poll counts, because pollers must never see uncommitted messages. A send counts only if
/// its effect must be visible. A log starts at offset 0. Smaller offsets are ignored.
pub(super) fn logs(events: &[Event<'_>], facts: &Facts, names: &Names<'_>) -> Vec<(Id, Log)> {
    let mut slots: FxHashMap<Id, usize> = FxHashMap::default();
    let mut logs: Vec<(Id, Log)> = Vec::new();
    let mut note = |key: Id, message: &Message| {
        let Some(offset) = message.offset.filter(|offset| *offset >= 0) else {
            return;
        };
        let slot = *slots.entry(key).or_insert_with(|| {
            logs.push((key, Log::default()));
            logs.len() - 1
        });
        let at = logs[slot].1.offsets.entry(offset).or_default();
        if !at.contains(&message.value) {
            at.push(message.value);
        }
    };
    for (event, transaction) in transactions(events) {
        if facts.must_have_committed(event, transaction) {
            for (key, messages) in &transaction.sends {
                messages.iter().for_each(|message| note(*key, message));
            }
        }
        for (key, messages) in &transaction.polls {
            messages.iter().for_each(|message| note(*key, message));
        }
    }
    logs.sort_by_key(|(key, _)| names.value(*key));
    for (_, log) in &mut logs {
        for (index, values) in log.offsets.values().enumerate() {
            log.by_index.push(values[0]);
            log.by_value.insert(values[0], index);
        }
    }
    logs
}

impl Log {
    /// Returns the distance between two messages in the log: 1 if the second follows the first
    /// directly, or if the position of one is unknown.
    pub(super) fn distance(&self, first: Id, second: Id) -> i64 {
        match (self.index(first), self.index(second)) {
            (Some(first), Some(second)) => second as i64 - first as i64,
            _ => 1,
        }
    }

    /// Returns the messages between two others in the log, in order.
    pub(super) fn between(&self, first: Id, second: Id) -> &[Id] {
        match (self.index(first), self.index(second)) {
            (Some(first), Some(second)) if first < second => &self.by_index[first + 1..second],
            _ => &[],
        }
    }

    fn index(&self, value: Id) -> Option<usize> {
        self.by_value.get(&value).copied()
    }
}

/// Returns the offsets with different messages, each with the number of messages.
pub(super) fn inconsistent(logs: &[(Id, Log)], names: &Names<'_>) -> Vec<(usize, Edn)> {
    let mut found = Vec::new();
    for (key, log) in logs {
        for (index, (offset, values)) in log.offsets.iter().enumerate() {
            if values.len() > 1 {
                let mut shown: Vec<Edn> = values.iter().map(|value| names.edn(*value)).collect();
                shown.sort();
                let error = Edn::map([
                    ("key", names.edn(*key)),
                    ("offset", (*offset).into()),
                    ("index", index.into()),
                    ("values", Edn::Set(shown)),
                ]);
                found.push((values.len(), error));
            }
        }
    }
    found
}

/// Returns the messages at several offsets, each with the number of offsets.
pub(super) fn duplicates(logs: &[(Id, Log)], names: &Names<'_>) -> Vec<(usize, Edn)> {
    let mut found = Vec::new();
    for (key, log) in logs {
        // Most logs have each message once.
        let mut all = log.offsets.values();
        if log.by_value.len() == log.offsets.len() && all.all(|values| values.len() == 1) {
            continue;
        }
        let mut offsets: Vec<(Id, i64)> = Vec::new();
        for (offset, values) in &log.offsets {
            for value in values {
                offsets.push((*value, *offset));
            }
        }
        for (value, offsets) in grouped(offsets) {
            if offsets.len() > 1 {
                let error = Edn::map([
                    ("key", names.edn(*key)),
                    ("value", names.edn(value)),
                    ("count", offsets.len().into()),
                    ("offsets", Edn::vector(offsets.iter().copied())),
                ]);
                found.push((offsets.len(), error));
            }
        }
    }
    found
}
