//! Collects the senders and pollers of each message.

use rustc_hash::{FxHashMap, FxHashSet};

use crate::history::OpType;
use crate::history::typed::Moment;

use super::transaction::{Event, Id, Transaction};

/// A key and a message.
pub(super) type KeyValue = (Id, Id);

/// Facts about messages. Numbers refer to the list of events.
#[derive(Default)]
pub(super) struct Facts {
    /// The event that tried to send each message: the last one, if there are several.
    pub(super) sender: FxHashMap<KeyValue, usize>,
    /// All events that polled each message, regardless of the outcome, in the order in which they
    /// ended.
    pub(super) pollers: FxHashMap<KeyValue, Vec<usize>>,
    /// The messages that successful polls returned.
    polled: FxHashSet<KeyValue>,
    /// The messages whose send failed.
    pub(super) failed: FxHashSet<KeyValue>,
    /// The end of the last poll whose result the history lacks.
    last_unknown_poll: Option<Moment>,
}

impl Facts {
    pub(super) fn new(events: &[Event<'_>]) -> Self {
        let mut facts = Self::default();
        for (index, event) in events.iter().enumerate() {
            let Some(transaction) = event.transaction() else {
                continue;
            };
            if event.lacks_result() {
                facts.last_unknown_poll = event.completed;
            }
            for (key, messages) in &transaction.sends {
                for message in messages {
                    facts.sender.insert((*key, message.value), index);
                    if event.end == OpType::Fail {
                        facts.failed.insert((*key, message.value));
                    }
                }
            }
            for (key, messages) in &transaction.polls {
                for message in messages {
                    let message = (*key, message.value);
                    facts.pollers.entry(message).or_default().push(index);
                    if event.end == OpType::Ok {
                        facts.polled.insert(message);
                    }
                }
            }
        }
        facts
    }

    pub(super) fn was_polled(&self, message: KeyValue) -> bool {
        self.polled.contains(&message)
    }

    /// Returns whether a poll without a result may have returned the messages of this send.
    pub(super) fn may_be_polled(&self, send: &Event<'_>) -> bool {
        Some(send.invoked) < self.last_unknown_poll
    }

    /// Returns the keys of messages that successful polls returned, unordered and with duplicates.
    pub(super) fn polled_keys(&self) -> impl Iterator<Item = Id> {
        self.polled.iter().map(|(key, _)| *key)
    }

    /// Returns whether the messages that a transaction sent must be in the logs: the transaction
    /// succeeded, or it is indeterminate and a poll returned one of them.
    pub(super) fn must_have_committed(&self, event: &Event<'_>, transaction: &Transaction) -> bool {
        match event.end {
            OpType::Ok => true,
            OpType::Info | OpType::Invoke => transaction.sends.iter().any(|(key, messages)| {
                messages
                    .iter()
                    .any(|message| self.was_polled((*key, message.value)))
            }),
            OpType::Fail => false,
        }
    }
}
