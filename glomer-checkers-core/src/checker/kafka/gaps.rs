//! Compares the order of polls and sends with the logs, and finds skipped messages and steps
//! backwards.

use rustc_hash::FxHashMap;

use crate::edn::Edn;
use crate::history::OpType;

use super::log::Log;
use super::transaction::{Event, EventKind, Id, LogFunction, Message, Names};

/// Two messages of a key that were polled or sent one after the other, but are not neighbors in the
/// log.
pub(super) struct Gap {
    key: Id,
    values: [Id; 2],
    /// The distance from the first to the second message: more than 1 if messages were skipped,
    /// less than 1 if the order was reversed or a message repeated.
    pub(super) delta: i64,
    skipped: Vec<Id>,
    /// The events of the two messages, by index. One entry if both are the same.
    events: Vec<usize>,
    /// Whether Jepsen misses the gap: it follows an assignment, or a poll without messages.
    pub(super) is_beyond_jepsen: bool,
}

#[derive(Default)]
pub(super) struct Gaps {
    pub(super) skips: Vec<Gap>,
    pub(super) nonmonotonic: Vec<Gap>,
}

impl Gaps {
    fn compare(
        &mut self,
        log: Option<&Log>,
        key: Id,
        values: [Id; 2],
        events: &[usize],
        is_beyond_jepsen: bool,
    ) {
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
            is_beyond_jepsen,
        });
    }

    /// Keeps only the gaps that Jepsen finds, for each kind of which it finds any. Then the results are
    /// those of Maelstrom.
    pub(super) fn prefer_jepsens(mut self) -> Gaps {
        for gaps in [&mut self.skips, &mut self.nonmonotonic] {
            if !gaps.iter().all(|gap| gap.is_beyond_jepsen) {
                gaps.retain(|gap| !gap.is_beyond_jepsen);
            }
        }
        self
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
        Edn::vector(self.values.map(|value| names.edn(value)))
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
    fn messages<'e>(self, event: &'e Event<'_>) -> &'e [(Id, Vec<Message>)] {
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
    for (index, event) in events.iter().enumerate() {
        for (key, messages) in side.messages(event) {
            if side == Side::Polls && event.rebalanced.contains(names.value(*key)) {
                continue;
            }
            for pair in messages.windows(2) {
                let values = [pair[0].value, pair[1].value];
                gaps.compare(logs.get(key).copied(), *key, values, &[index], false);
            }
        }
    }
    gaps
}

/// The last message of a key that a process polled or sent.
struct Position {
    event: usize,
    value: Id,
    had_empty_poll: bool,
    had_failed_poll: bool,
    /// Whether a poll timed out since. It may have moved the position forward.
    had_timeout: bool,
}

/// Compares the first message of each key in a transaction with the last message of the previous
/// transaction, of the same process, that contains the key.
///
/// - If the process was assigned other keys or offsets in between, the two are not compared.
/// - A poll without messages of a key leaves the position in that key as it is.
/// - Failed polls are compared with earlier ones, but not with later ones.
/// - After a poll that timed out, the process may skip messages, but not go back.
/// - Failed sends are ignored. A send that timed out may take effect after later ones.
pub(super) fn external(side: Side, events: &[Event<'_>], logs: &Logs<'_>) -> Gaps {
    let mut processes: Vec<Vec<usize>> = Vec::new();
    let mut numbers = FxHashMap::default();
    for (index, event) in events.iter().enumerate() {
        let number = *numbers.entry(event.process).or_insert_with(|| {
            processes.push(Vec::new());
            processes.len() - 1
        });
        processes[number].push(index);
    }
    let is_later = |key: Id, [before, next]: [Id; 2]| {
        logs.get(&key)
            .is_some_and(|log| log.distance(before, next) > 0)
    };
    let mut gaps = Gaps::default();
    for indices in &processes {
        let mut last: FxHashMap<Id, Position> = FxHashMap::default();
        for &index in indices {
            let event = &events[index];
            let counts = event.end == OpType::Ok;
            if let EventKind::Assign(assigned) = &event.what
                && matches!(event.end, OpType::Ok | OpType::Info)
            {
                let moves = side == Side::Polls && assigned.starts.is_some();
                last.retain(|key, _| !moves && assigned.keys.contains(key));
            }
            if side == Side::Sends && !matches!(event.end, OpType::Ok | OpType::Info) {
                continue;
            }
            if !counts && event.f == LogFunction::Poll {
                last.values_mut()
                    .for_each(|position| position.had_failed_poll = true);
            }
            for (key, messages) in side.messages(event) {
                let Some(before) = last.get_mut(key) else {
                    continue;
                };
                match messages.first() {
                    None => before.had_empty_poll |= counts,
                    // Maelstrom's clients move on even if the commit of a poll fails.
                    Some(_) if before.had_empty_poll && before.had_failed_poll => {}
                    Some(first)
                        if before.had_timeout && is_later(*key, [before.value, first.value]) => {}
                    Some(first) => gaps.compare(
                        logs.get(key).copied(),
                        *key,
                        [before.value, first.value],
                        &[before.event, index],
                        before.had_empty_poll,
                    ),
                }
            }
            if side == Side::Polls
                && event.poll_outcome() == OpType::Info
                && event.f != LogFunction::Send
            {
                last.values_mut()
                    .for_each(|position| position.had_timeout = true);
            }
            if counts {
                for (key, messages) in side.messages(event).iter() {
                    if let Some(message) = messages.last() {
                        let position = Position {
                            event: index,
                            value: message.value,
                            had_empty_poll: false,
                            had_failed_poll: false,
                            had_timeout: false,
                        };
                        last.insert(*key, position);
                    }
                }
            }
        }
    }
    gaps
}

/// Returns the messages that a process skipped between the committed offset at which it began to
/// follow a key, and the first message that it polled.
pub(super) fn after_assignments(events: &[Event<'_>], logs: &Logs<'_>) -> Vec<Gap> {
    // The keys of each process. Until their first message, each has the event of its assignment and
    // the committed offset, if these are known.
    let mut followed: FxHashMap<u64, FxHashMap<Id, Option<(usize, i64)>>> = FxHashMap::default();
    let mut gaps = Vec::new();
    for (index, event) in events.iter().enumerate() {
        let keys = followed.entry(event.process).or_default();
        match (&event.what, event.poll_outcome()) {
            (EventKind::Assign(assigned), OpType::Ok) => {
                let start = |key: &Id| {
                    let mut committed = assigned.committed.as_ref()?.iter();
                    let offset =
                        committed.find_map(|(other, offset)| (other == key).then_some(*offset));
                    match keys.get(key) {
                        Some(known) => *known,
                        None => Some((index, offset.unwrap_or(-1))),
                    }
                };
                *keys = assigned.keys.iter().map(|key| (*key, start(key))).collect();
            }
            (EventKind::Transaction(transaction), OpType::Ok) => {
                for (key, messages) in &transaction.polls {
                    let start = keys.entry(*key).or_default();
                    let (Some(first), Some(log)) = (messages.first(), logs.get(key)) else {
                        continue;
                    };
                    let Some((assignment, committed)) = start.take() else {
                        continue;
                    };
                    let later = log.offsets.range(committed.saturating_add(1)..);
                    let skipped = later.take_while(|(offset, _)| Some(**offset) < first.offset);
                    let skipped: Vec<Id> = skipped.map(|(_, values)| values[0]).collect();
                    if !skipped.is_empty() {
                        gaps.push(Gap {
                            key: *key,
                            values: [first.value; 2],
                            delta: skipped.len() as i64 + 1,
                            skipped,
                            events: vec![assignment, index],
                            is_beyond_jepsen: true,
                        });
                    }
                }
            }
            // Maelstrom's clients move on even if the commit of a poll fails.
            _ if event.f == LogFunction::Poll || event.lacks_result() => {
                keys.values_mut().for_each(|start| *start = None)
            }
            _ => {}
        }
    }
    gaps
}
