//! Decides whether some additions sum to the result of a read.
//!
//! At any moment, the counter holds all required additions, and any subset of the others that have begun.
//! That is the subset sum problem, so the search has a limit. It is cheap in practice, because sums are
//! kept as ranges, and those of small numbers merge.

use std::cmp::Reverse;

use crate::history::typed::Moment;

/// The maximum number of ranges of sums. Each large optional addition can double their number.
pub(super) const MAX_RANGES: usize = 1_000_000;

/// The steps that any search may take. A step handles one range.
const BASE_STEPS: usize = 5_000_000;
/// Further steps, so that length alone never makes a history reach the limit.
const STEPS_PER_OPERATION: usize = 300;

/// Inclusive ranges, sorted and separate.
type Ranges = Vec<(i128, i128)>;

/// An addition that took effect, or may have.
pub(super) struct Add {
    pub(super) delta: i128,
    pub(super) start: Moment,
    /// The moment after which reads must include it, if any.
    pub(super) required: Option<Moment>,
}

pub(super) struct Read {
    pub(super) sum: i128,
    pub(super) start: Moment,
    pub(super) end: Moment,
    pub(super) process: u64,
    pub(super) is_final: bool,
}

enum Event<'a> {
    Begun(&'a Add),
    Required(&'a Add),
    ReadStart(usize),
    ReadEnd(usize),
}

/// Returns for each read whether its sum was possible at some moment between its start and its end.
/// `None` means that the search reached its limit.
pub(super) fn are_possible(adds: &[Add], reads: &[Read]) -> Vec<Option<bool>> {
    let mut events = Vec::new();
    for add in adds {
        events.push((add.start, Event::Begun(add)));
        events.extend(add.required.map(|at| (at, Event::Required(add))));
    }
    for (index, read) in reads.iter().enumerate() {
        events.push((read.start, Event::ReadStart(index)));
        events.push((read.end, Event::ReadEnd(index)));
    }
    events.sort_by_cached_key(|(at, _)| *at);

    let mut counter = Counter {
        unit: adds.iter().map(|add| add.delta.abs()).fold(0, gcd).max(1),
        required: 0,
        in_flight: Vec::new(),
        optional: Some(vec![(0, 0)]),
        steps: Steps(BASE_STEPS + STEPS_PER_OPERATION * (adds.len() + reads.len())),
    };
    let mut answers = vec![Some(false); reads.len()];
    let mut unexplained: Vec<usize> = Vec::new();
    for (_, event) in events {
        let mut stays_unexplained = |index: usize| {
            answers[index] = counter.may_hold(reads[index].sum);
            answers[index] == Some(false)
        };
        match event {
            Event::Begun(add) => counter.begin(add),
            // Only this event rules sums out, so the moments between two of them need no test.
            Event::Required(add) => {
                unexplained.retain(|index| stays_unexplained(*index));
                counter.require(add);
            }
            Event::ReadStart(index) => unexplained.push(index),
            Event::ReadEnd(index) => {
                if let Some(position) = unexplained.iter().position(|other| *other == index) {
                    stays_unexplained(unexplained.swap_remove(position));
                }
            }
        }
    }
    answers
}

/// The possible values of a counter at one moment.
struct Counter {
    /// The greatest common divisor of all additions. The other fields count in this unit, because
    /// multiples of 10, for example, would never merge into ranges.
    unit: i128,
    required: i128,
    /// The additions that will become required, the largest first.
    in_flight: Vec<i128>,
    /// The sums of the additions that never become required; `None` after the limit.
    optional: Option<Ranges>,
    steps: Steps,
}

impl Counter {
    fn begin(&mut self, add: &Add) {
        let delta = add.delta / self.unit;
        if add.required.is_some() {
            self.in_flight.insert(self.position(delta), delta);
        } else if let Some(sums) = &self.optional {
            self.optional = self.steps.with_or_without(sums, delta);
        }
    }

    fn require(&mut self, add: &Add) {
        let delta = add.delta / self.unit;
        self.in_flight.remove(self.position(delta));
        self.required += delta;
    }

    fn position(&self, delta: i128) -> usize {
        let rank = |delta: i128| (Reverse(delta.abs()), delta);
        self.in_flight
            .partition_point(|other| rank(*other) < rank(delta))
    }

    fn may_hold(&mut self, sum: i128) -> Option<bool> {
        if sum % self.unit != 0 {
            return Some(false);
        }
        let optional = self.optional.as_ref()?;
        let wanted = (sum / self.unit).saturating_sub(self.required);
        let mut min = optional.first()?.0;
        let mut max = optional.last()?.1;
        for &delta in &self.in_flight {
            min += delta.min(0);
            max += delta.max(0);
        }
        // What the remaining additions must sum to. They can reach `min` to `max`.
        let mut rests = vec![(wanted, wanted)];
        for &delta in &self.in_flight {
            rests.retain(|(lower, upper)| *lower <= max && min <= *upper);
            if rests.is_empty() {
                break;
            }
            rests = self.steps.with_or_without(&rests, -delta)?;
            min -= delta.min(0);
            max -= delta.max(0);
        }
        Some(rests.into_iter().any(|rest| overlaps(optional, rest)))
    }
}

/// The remaining steps of a search.
struct Steps(usize);

impl Steps {
    fn spend(&mut self, steps: usize) -> Option<()> {
        self.0 = self.0.checked_sub(steps)?;
        Some(())
    }

    /// Returns the union of `ranges` and of the same ranges shifted by `delta`.
    fn with_or_without(&mut self, ranges: &[(i128, i128)], delta: i128) -> Option<Ranges> {
        self.spend(ranges.len())?;
        let shifted = ranges
            .iter()
            .map(|(lower, upper)| (lower + delta, upper + delta));
        let all = merged(ranges.iter().copied().chain(shifted).collect());
        (all.len() <= MAX_RANGES).then_some(all)
    }
}

/// Returns all sums that were possible during a read, unless they are too many.
pub(super) fn possible_during(adds: &[Add], read: &Read) -> Option<Ranges> {
    let changes = adds.iter().filter_map(|add| add.required);
    let changes = changes.filter(|at| (read.start..read.end).contains(at));
    let mut all = Vec::new();
    let mut steps = Steps(BASE_STEPS);
    for moment in changes.chain([read.end]) {
        steps.spend(adds.len())?;
        let (required, optional): (Vec<&Add>, Vec<&Add>) = adds
            .iter()
            .filter(|add| add.start < moment)
            .partition(|add| add.required.is_some_and(|at| at < moment));
        let sum = required.iter().map(|add| add.delta).sum();
        let mut sums = vec![(sum, sum)];
        for add in optional {
            sums = steps.with_or_without(&sums, add.delta)?;
        }
        all.extend(sums);
    }
    Some(merged(all))
}

/// Returns the sorted ranges of a sum with or without each indeterminate addition, unless they are too many.
pub fn possible_sums(sum: i128, indeterminate: &[i128]) -> Option<Vec<(i128, i128)>> {
    let mut steps = Steps(usize::MAX);
    let mut deltas = indeterminate.iter();
    deltas.try_fold(vec![(sum, sum)], |sums, delta| {
        steps.with_or_without(&sums, *delta)
    })
}

pub(super) fn contains(ranges: &[(i128, i128)], sum: i128) -> bool {
    overlaps(ranges, (sum, sum))
}

fn overlaps(ranges: &[(i128, i128)], (min, max): (i128, i128)) -> bool {
    let at = ranges.partition_point(|(_, upper)| *upper < min);
    ranges.get(at).is_some_and(|(lower, _)| *lower <= max)
}

fn merged(mut ranges: Vec<(i128, i128)>) -> Ranges {
    ranges.sort();
    ranges.dedup_by(|next, last| {
        let touches = next.0 <= last.1 + 1;
        if touches {
            last.1 = last.1.max(next.1);
        }
        touches
    });
    ranges
}

fn gcd(one: i128, other: i128) -> i128 {
    if other == 0 {
        one
    } else {
        gcd(other, one % other)
    }
}
