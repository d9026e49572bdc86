//! Computes the lag of polls: the minimum time for which a later message had been in the log when a
//! poll began that did not return it.

use std::collections::BTreeSet;
use std::time::Duration;

use rustc_hash::FxHashMap;

use crate::edn::Edn;
use crate::history::OpType;

use super::transaction::{Event, EventKind, Id, LogFunction, Names};

/// For each key, the offsets that were known to exist, with the times from which on. Both increase.
type Known = FxHashMap<Id, Vec<(i64, Duration)>>;

/// The position of a process in the keys that it follows.
#[derive(Default)]
struct Positions {
    /// For each key, the order in which the process started with it, and the offset that it has
    /// reached.
    offsets: FxHashMap<Id, (usize, i64)>,
    /// The keys with known later messages, and the time since when. The longest lag comes first.
    behind: BTreeSet<(Duration, usize, Id)>,
    first: Option<Id>,
}

impl Positions {
    fn advance(&mut self, key: Id, offset: i64, known: &Known) {
        let next = self.offsets.len();
        let (number, before) = *self.offsets.entry(key).or_insert((next, offset));
        if let Some(since) = superseded(known, key, before) {
            self.behind.remove(&(since, number, key));
        }
        let offset = offset.max(before);
        self.offsets.insert(key, (number, offset));
        if let Some(since) = superseded(known, key, offset) {
            self.behind.insert((since, number, key));
        }
        self.first.get_or_insert(key);
    }

    /// Returns the greatest lag of a poll that began at this time, and its key.
    fn lag(&self, began: Duration) -> Option<(Duration, Id)> {
        match self.behind.first() {
            Some((since, _, key)) if *since < began => Some((began - *since, *key)),
            _ => Some((Duration::ZERO, self.first?)),
        }
    }
}

/// Returns the greatest lag of all polls in the form of Jepsen, with times in seconds.
pub(super) fn worst(events: &[Event<'_>], names: &Names<'_>) -> Edn {
    let known = known(events);
    let mut positions: FxHashMap<u64, Positions> = FxHashMap::default();
    let mut worst: Option<(Duration, Duration, u64, Id)> = None;
    for event in events.iter().filter(|event| event.end == OpType::Ok) {
        let position = positions.entry(event.process).or_default();
        match &event.what {
            EventKind::Assign(_) if event.f == LogFunction::Subscribe => {
                *position = Positions::default()
            }
            EventKind::Assign(assigned) => {
                let before = std::mem::take(position);
                for key in &assigned.keys {
                    let offset = before.offsets.get(key).map_or(-1, |(_, offset)| *offset);
                    position.advance(*key, offset, &known);
                }
            }
            EventKind::Transaction(_) if event.f == LogFunction::Send => {}
            EventKind::Transaction(_) => {
                for (key, offset) in greatest_offsets(event) {
                    position.advance(key, offset, &known);
                }
                let began = event.invoked.time;
                if let Some((lag, key)) = position.lag(began)
                    && worst.is_none_or(|(greatest, ..)| greatest < lag)
                {
                    worst = Some((lag, began, event.process, key));
                }
            }
        }
    }
    let seconds = |time: Duration| Edn::Float(time.as_nanos() as f64 / 1e9);
    match worst {
        None => Edn::map([
            ("time", seconds(Duration::ZERO)),
            ("lag", seconds(Duration::ZERO)),
        ]),
        Some((lag, time, process, key)) => Edn::map([
            ("time", seconds(time)),
            ("process", process.into()),
            ("key", names.edn(key)),
            ("lag", seconds(lag)),
        ]),
    }
}

fn known(events: &[Event<'_>]) -> Known {
    let mut known = Known::default();
    for event in events {
        if !matches!(event.end, OpType::Ok | OpType::Info) {
            continue;
        }
        for (key, offset) in greatest_offsets(event) {
            let steps = known.entry(key).or_default();
            if steps.last().map_or(-1, |(offset, _)| *offset) < offset {
                steps.push((offset, event.at().time));
            }
        }
    }
    known
}

/// Returns the time from which on a message after this offset was known.
fn superseded(known: &Known, key: Id, offset: i64) -> Option<Duration> {
    let steps = known.get(&key)?;
    let step = steps.partition_point(|(up_to, _)| *up_to <= offset);
    steps.get(step).map(|(_, time)| *time)
}

/// Returns the greatest offset of each key that a transaction sent or polled, or -1 for a poll
/// without a result.
fn greatest_offsets(event: &Event<'_>) -> Vec<(Id, i64)> {
    let mut greatest: Vec<(Id, i64)> = Vec::new();
    let Some(transaction) = event.transaction() else {
        return greatest;
    };
    let mut note = |key: Id, offset: i64| match greatest.iter_mut().find(|(other, _)| *other == key)
    {
        Some((_, known)) => *known = offset.max(*known),
        None => greatest.push((key, offset)),
    };
    for (key, messages) in &transaction.polls {
        let offset = messages.iter().filter_map(|message| message.offset).max();
        note(*key, offset.unwrap_or(-1));
    }
    for (key, messages) in &transaction.sends {
        if let Some(offset) = messages.iter().filter_map(|message| message.offset).max() {
            note(*key, offset);
        }
    }
    greatest
}
