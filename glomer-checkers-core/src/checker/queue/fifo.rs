//! Checks that a queue is linearizable: first in, first out.
//!
//! With unique elements, this needs no search (Henzinger, Sezgin and Vafeiadis, *Aspect-oriented
//! linearizability proofs*, 2013). If no element is made up or duplicated, only two violations remain:
//!
//! - An element overtakes one that was certainly enqueued before it.
//! - A dequeue finds nothing, although the queue certainly has some element at each of its moments.
//!
//! A drain is a series of dequeues, the last of which finds nothing.

use std::collections::BTreeMap;

use super::{QueueOp, says_empty};
use crate::edn::Edn;
use crate::history::Excerpt;
use crate::history::typed::{Moment, Operation, Outcome, TypedHistory};
use crate::verdict::name::Name;
use crate::verdict::phrase::{Phrase, aside, phrase};
use crate::verdict::{Reason, Validity, Verdict};
use crate::words::{counted, not_proved};

/// The maximum number of elements that a reason names.
const MAX_NAMED: usize = 3;

/// The start or the end of an operation.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Event {
    at: Moment,
    operation: usize,
}

impl From<Event> for Phrase {
    fn from(event: Event) -> Phrase {
        phrase!("at {} ({})", event.at, aside(event.operation))
    }
}

/// The operations on one value.
#[derive(Default)]
struct Events {
    enqueue_starts: Vec<Event>,
    enqueue_ends: Vec<Event>,
    dequeue_starts: Vec<Event>,
    dequeue_ends: Vec<Event>,
}

/// The bounds of an element's time in the queue. `None` is later than any event.
struct Stay<'a> {
    value: &'a Edn,
    /// Its rank among equal elements, if there are any.
    copy: Option<usize>,
    enqueue_start: Event,
    enqueue_end: Option<Event>,
    dequeue_start: Option<Event>,
    dequeue_end: Option<Event>,
}

/// A drain, or a dequeue that found nothing.
struct Emptying {
    start: Event,
    end: Event,
    elements: Vec<Edn>,
    is_ordered: bool,
}

#[derive(Default)]
struct Queue {
    values: BTreeMap<Edn, Events>,
    emptyings: Vec<Emptying>,
    /// The starts of the indeterminate dequeues, in order.
    unknown_dequeues: Vec<Event>,
    /// The start of the first indeterminate drain.
    unknown_drain: Option<Event>,
}

/// Adds the check of the order to `verdict`, which is that of [`queue`](super::queue) for exactly-once delivery.
pub(crate) fn with_order<Op>(
    verdict: Verdict,
    history: &TypedHistory<Op, Edn>,
    what: impl Fn(&Operation<Op, Edn>) -> QueueOp<Edn>,
) -> Verdict {
    if verdict.validity() == Validity::False {
        return verdict;
    }
    let mut queue = Queue::default();
    for operation in history {
        queue.add(operation, what(operation));
    }
    for events in queue.values.values_mut() {
        events.enqueue_ends.sort();
        events.dequeue_ends.sort();
    }
    let stays = queue.stays();
    let violation = overtaking(&stays)
        .or_else(|| queue.reordered_drain())
        .or_else(|| queue.wrongly_empty(&stays));
    match (violation, stays.iter().find(|stay| stay.copy.is_some())) {
        (Some(reason), _) => verdict.refuted(reason),
        (None, Some(repeated)) => verdict.given_up(not_proved(
            "the queue is linearizable",
            &format!(
                "element {} was enqueued more than once, and the proof needs unique elements. Enqueue each element once",
                Excerpt(repeated.value)
            ),
        )),
        (None, None) => verdict,
    }
}

impl Queue {
    fn add<Op>(&mut self, operation: &Operation<Op, Edn>, what: QueueOp<Edn>) {
        let event = |at| Event {
            at,
            operation: operation.invoked.index,
        };
        let start = event(operation.invoked);
        let end = operation.completed.map(event);
        let found_nothing = operation.error.as_ref().is_some_and(says_empty);
        let (elements, empties) = match (what, &operation.outcome) {
            (QueueOp::Dequeue(_), Outcome::Fail) if found_nothing => (Vec::new(), true),
            (_, Outcome::Fail) => return,
            (QueueOp::Enqueue(element), _) => {
                let events = self.values.entry(element).or_default();
                events.enqueue_starts.push(start);
                events.enqueue_ends.extend(operation.output().and(end));
                return;
            }
            (QueueOp::Dequeue(_), Outcome::Info) => return self.unknown_dequeues.push(start),
            (QueueOp::Drain(_), Outcome::Info) => {
                self.unknown_drain.get_or_insert(start);
                return;
            }
            (QueueOp::Dequeue(Some(element)), Outcome::Ok(_)) => (vec![element], false),
            (QueueOp::Dequeue(None), Outcome::Ok(_)) => (Vec::new(), true),
            (QueueOp::Drain(elements), Outcome::Ok(_)) => (elements, true),
        };
        for element in &elements {
            let events = self.values.entry(element.clone()).or_default();
            events.dequeue_starts.push(start);
            events.dequeue_ends.extend(end);
        }
        if empties && let Some(end) = end {
            let is_ordered = !matches!(operation.output(), Some(Edn::Set(_)));
            self.emptyings.push(Emptying {
                start,
                end,
                elements,
                is_ordered,
            });
        }
    }

    /// Returns the stays by the end of their enqueues.
    ///
    /// The nth copy of a value enters between the nth start and the nth end of its enqueues, and leaves
    /// likewise. These bounds always hold, but they are exact only for a unique value.
    fn stays(&self) -> Vec<Stay<'_>> {
        let mut stays = Vec::new();
        for (value, events) in &self.values {
            for (index, start) in events.enqueue_starts.iter().enumerate() {
                stays.push(Stay {
                    value,
                    copy: (events.enqueue_starts.len() > 1).then_some(index + 1),
                    enqueue_start: *start,
                    enqueue_end: events.enqueue_ends.get(index).copied(),
                    dequeue_start: events.dequeue_starts.get(index).copied(),
                    dequeue_end: events.dequeue_ends.get(index).copied(),
                });
            }
        }
        stays.sort_by_cached_key(|stay| time(stay.enqueue_end));
        // The oldest missing element blocks the most, so it gets the first indeterminate dequeue.
        let mut unused = self.unknown_dequeues.iter();
        for stay in &mut stays {
            let unknown = match (stay.copy, stay.dequeue_start) {
                (Some(_), _) => self.unknown_dequeues.first(),
                (None, None) => unused.next(),
                (None, Some(_)) => continue,
            };
            let starts = [stay.dequeue_start, unknown.copied(), self.unknown_drain];
            stay.dequeue_start = starts.into_iter().flatten().min();
        }
        stays
    }

    /// Returns the start and the end of an element's enqueue, if the element is unique.
    fn enqueue(&self, element: &Edn) -> Option<(Event, Option<Event>)> {
        let events = &self.values[element];
        match events.enqueue_starts[..] {
            [start] => Some((start, events.enqueue_ends.first().copied())),
            _ => None,
        }
    }

    fn reordered_drain(&self) -> Option<Reason> {
        for drain in self.emptyings.iter().filter(|drain| drain.is_ordered) {
            let mut newest = None;
            for element in &drain.elements {
                let Some((start, end)) = self.enqueue(element) else {
                    continue;
                };
                if let (Some(end), Some((newer_start, newer))) = (end, newest)
                    && end < newer_start
                {
                    let reason = overtook(&name(newer), newer_start, &name(element), end);
                    return Some(reason.says(phrase!(
                        "A drain returned them in the opposite order {}.",
                        drain.end
                    )));
                }
                newest = newest.max(Some((start, element)));
            }
        }
        None
    }

    fn wrongly_empty(&self, stays: &[Stay<'_>]) -> Option<Reason> {
        let blockers = Blockers::new(stays);
        self.emptyings.iter().find_map(|emptying| {
            // A drain finds nothing only after it took its own elements.
            let own = emptying
                .elements
                .iter()
                .filter_map(|element| self.enqueue(element));
            let start = own.map(|(start, _)| start).fold(emptying.start, Event::max);
            let mut now = start.at.index;
            let mut present = Vec::new();
            while now < emptying.end.at.index {
                let (since, stay) = blockers.last_to_leave(now)?;
                if time(stay.dequeue_start) <= now {
                    return None;
                }
                now = time(stay.dequeue_start);
                present.push((since, stay));
            }
            let mut reason = Name::StaleRead
                .reason("the queue seemed empty while it had an element")
                .says(phrase!("A client found it empty {}.", emptying.end));
            for (since, stay) in present.iter().take(MAX_NAMED) {
                reason = reason.says(phrase!(
                    "The enqueue of {} ended {}. {}",
                    stay.name(),
                    *since,
                    stay.departure()
                ));
            }
            if present.len() > MAX_NAMED {
                let others = counted(present.len() - MAX_NAMED, "other element");
                reason = reason.because(format!("{others} followed without a gap."), []);
            }
            Some(reason)
        })
    }
}

/// The acknowledged elements that leave later than all that were acknowledged before them, each with
/// the end of its enqueue.
struct Blockers<'a>(Vec<(Event, &'a Stay<'a>)>);

impl<'a> Blockers<'a> {
    fn new(stays: &'a [Stay<'a>]) -> Self {
        let acknowledged = stays
            .iter()
            .filter_map(|stay| Some((stay.enqueue_end?, stay)));
        let mut blockers: Vec<_> = acknowledged.collect();
        blockers
            .dedup_by(|(_, next), (_, last)| time(next.dequeue_start) <= time(last.dequeue_start));
        Blockers(blockers)
    }

    /// Returns the element whose dequeue begins last, among those that were acknowledged before `now`.
    fn last_to_leave(&self, now: usize) -> Option<(Event, &'a Stay<'a>)> {
        let count = self.0.partition_point(|(end, _)| end.at.index < now);
        self.0[..count].last().copied()
    }
}

fn overtaking(stays: &[Stay<'_>]) -> Option<Reason> {
    let blockers = Blockers::new(stays);
    stays.iter().find_map(|newer| {
        let (acknowledged, older) = blockers.last_to_leave(newer.enqueue_start.at.index)?;
        let left = newer.dequeue_end?;
        (left.at.index < time(older.dequeue_start)).then(|| {
            overtook(
                &newer.name(),
                newer.enqueue_start,
                &older.name(),
                acknowledged,
            )
            .says(phrase!("A client received {} {}.", newer.name(), left))
            .says(older.departure())
        })
    })
}

fn overtook(newer: &str, newer_start: Event, older: &str, older_end: Event) -> Reason {
    Name::Reordered
        .reason(format!("{newer} overtook {older}"))
        .of_kind("an element overtook another")
        .says(phrase!(
            "The enqueue of {} ended {}, before that of {} began {}.",
            older,
            older_end,
            newer,
            newer_start
        ))
}

impl Stay<'_> {
    fn name(&self) -> String {
        match self.copy {
            Some(copy) => format!("copy {copy} of {}", name(self.value)),
            None => name(self.value),
        }
    }

    fn departure(&self) -> Phrase {
        match self.dequeue_start {
            Some(start) => phrase!(
                "The first dequeue that can have taken {} began {}.",
                self.name(),
                start
            ),
            None => phrase!("No dequeue is left that can have taken {}.", self.name()),
        }
    }
}

fn name(element: &Edn) -> String {
    format!("element {}", Excerpt(element))
}

/// Returns the index of an event in the history. One that never happens comes last.
fn time(event: Option<Event>) -> usize {
    event.map_or(usize::MAX, |event| event.at.index)
}
