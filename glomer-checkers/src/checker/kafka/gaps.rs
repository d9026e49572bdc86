//! Compares the order of polls and sends with the logs, and finds skipped messages and steps
//! backwards.

use rustc_hash::FxHashMap;

use crate::edn::Edn;
use crate::history::OpType;

use super::log::Log;
use super::transaction::{Event, EventKind, Id, Message, Names};

/// Two messages of a key that were polled or sent one after the other, but are not neighbors in the
/// log.
pub(super) struct Gap {
    key: Id,
    values: [Option<Id>; 2],
    /// The distance from the first to the second message: more than 1 if messages were skipped,
    /// less than 1 if the order was reversed or a message repeated.
    pub(super) delta: i64,
    skipped: Vec<Id>,
    /// The events of the two messages, by index. One entry if both are the same.
    events: Vec<usize>,
}

#[derive(Default)]
pub(super) struct Gaps {
    pub(super) skips: Vec<Gap>,
    pub(super) nonmonotonic: Vec<Gap>,
}

impl Gaps {
    fn compare(&mut self, log: Option<&Log>, key: Id, values: [Option<Id>; 2], events: &[usize]) {
        let Some(log) = log else { return };
        let delta = log.distance(values[0], values[1]);
        let gaps = match delta {
            1 => return,
            2.. => &mut self.skips,
            _ => &mut self.nonmonotonic,
        };
        gaps.push(Gap {
            key,
            values,
            delta,
            skipped: log.between(values[0], values[1]).to_vec(),
            events: events.to_vec(),
        });
    }
}

impl Gap {
    /// Returns a gap within one transaction, in the form of Jepsen.
    pub(super) fn internal(&self, names: &Names<'_>, events: &[Event<'_>]) -> Edn {
        let mut map = Edn::map([
            ("key", names.edn(self.key)),
            ("values", self.values(names)),
            ("delta", self.delta.into()),
        ]);
        if self.delta > 1 {
            map.insert("skipped", self.skipped(names));
        }
        map.insert("op", events[self.events[0]].shown());
        map
    }

    /// Returns a gap between two transactions, in the form of Jepsen.
    pub(super) fn external(&self, names: &Names<'_>, events: &[Event<'_>]) -> Edn {
        let mut map = Edn::map([("key", names.edn(self.key))]);
        if self.delta > 1 {
            map.insert("delta", self.delta.into());
            map.insert("skipped", self.skipped(names));
        } else {
            map.insert("values", self.values(names));
            map.insert("delta", self.delta.into());
        }
        let ops = self.events.iter().map(|&event| events[event].shown());
        map.insert("ops", Edn::vector(ops));
        map
    }

    fn values(&self, names: &Names<'_>) -> Edn {
        Edn::vector(self.values.map(|value| value.map(|value| names.edn(value))))
    }

    fn skipped(&self, names: &Names<'_>) -> Edn {
        Edn::list(self.skipped.iter().map(|&value| names.edn(value)))
    }
}

/// The side of transactions to check.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Side {
    Polls,
    Sends,
}

impl Side {
    fn of<'e>(self, event: &'e Event<'_>) -> &'e [(Id, Vec<Message>)] {
        match (&event.what, self) {
            (EventKind::Transaction(transaction), Self::Polls) => &transaction.polls,
            (EventKind::Transaction(transaction), Self::Sends) => &transaction.sends,
            (EventKind::Assign(_), _) => &[],
        }
    }
}

type Logs<'l> = FxHashMap<Id, &'l Log>;

/// Compares each message with the previous one in the same transaction. Ignores keys that were
/// reassigned during the poll.
pub(super) fn internal(
    side: Side,
    events: &[Event<'_>],
    logs: &Logs<'_>,
    names: &Names<'_>,
) -> Gaps {
    let mut gaps = Gaps::default();
    for (place, event) in events.iter().enumerate() {
        for (key, messages) in side.of(event) {
            if side == Side::Polls && event.rebalanced.contains(names.value(*key)) {
                continue;
            }
            for pair in messages.windows(2) {
                let values = [Some(pair[0].value), Some(pair[1].value)];
                gaps.compare(logs.get(key).copied(), *key, values, &[place]);
            }
        }
    }
    gaps
}

/// Compares the first message of each key in a transaction with the last message of the previous
/// transaction, of the same process, that contains the key.
///
/// - If the process was assigned other keys in between, the two are not compared.
/// - After a transaction that polled a key without a result, the next one is not checked.
/// - Failed polls are compared with earlier ones, but not with later ones.
/// - Failed sends are ignored.
pub(super) fn external(side: Side, events: &[Event<'_>], logs: &Logs<'_>) -> Gaps {
    let mut processes: Vec<Vec<usize>> = Vec::new();
    let mut numbers = FxHashMap::default();
    for (place, event) in events.iter().enumerate() {
        let number = *numbers.entry(event.process).or_insert_with(|| {
            processes.push(Vec::new());
            processes.len() - 1
        });
        processes[number].push(place);
    }
    let mut gaps = Gaps::default();
    for places in &processes {
        // The last transaction with each key, and its last message of the key.
        let mut last: FxHashMap<Id, (usize, Option<Id>)> = FxHashMap::default();
        for &place in places {
            let event = &events[place];
            let counts = match side {
                Side::Polls => event.end == OpType::Ok,
                Side::Sends => matches!(event.end, OpType::Ok | OpType::Info),
            };
            if let EventKind::Assign(assigned) = &event.what
                && matches!(event.end, OpType::Ok | OpType::Info)
            {
                last.retain(|key, _| assigned.keys.contains(key));
            }
            if side == Side::Sends && !counts {
                continue;
            }
            for (key, messages) in side.of(event) {
                if let Some((before, value)) = last.get(key) {
                    let values = [*value, messages.first().map(|message| message.value)];
                    gaps.compare(logs.get(key).copied(), *key, values, &[*before, place]);
                }
            }
            if counts {
                for (key, messages) in side.of(event) {
                    last.insert(*key, (place, messages.last().map(|message| message.value)));
                }
            }
        }
    }
    gaps
}
