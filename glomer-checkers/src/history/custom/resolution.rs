//! Treats the times of whole operations as intervals.
//!
//! A start of `10:00:02` is any moment in that second, so after 80 ms, the operation may have ended in the
//! next one. Only its earliest start and its latest end give an order that is certain.

use std::collections::BTreeMap;

use super::mapping::Mapping;
use super::names::Field;
use super::times::UNITS;
use crate::history::clock::SECOND;
use crate::history::entry::OpType;
use crate::history::order::{Whole, sequential_clients};

/// How finely a log states its times.
#[derive(Default)]
pub(super) struct Resolution {
    /// The finest step of each field so far, in nanoseconds.
    steps: BTreeMap<Field, i64>,
    /// Whether any start is an end minus a duration.
    pub(super) derives_starts: bool,
    /// Whether any end is a start plus a duration.
    pub(super) derives_ends: bool,
}

impl Resolution {
    /// Notes a time or a duration, with its text in the file.
    pub(super) fn observe(&mut self, mapping: &Mapping<'_>, field: Field, time: i64, text: &str) {
        let (unit, number) = match text.split_once(':') {
            Some((_, after_hours)) => (SECOND, after_hours),
            None => (mapping.unit(field), text),
        };
        let fraction = number.split(['.', ',']).nth(1).unwrap_or_default();
        let decimals = fraction
            .bytes()
            .take_while(u8::is_ascii_digit)
            .take(9)
            .count();
        let last_digit = (unit / 10_i64.pow(decimals as u32)).max(1);

        // A coarse clock may be written with more digits than it has, as in `10:00:02.000`.
        let is_clock = field != Field::Duration && mapping.has_unit();
        let clocks = [60 * SECOND].into_iter().chain(UNITS).filter(|_| is_clock);
        let steps = clocks.chain([last_digit]).filter(|step| time % step == 0);
        let step = steps.max().unwrap_or(1);
        let finest = self.steps.entry(field).or_insert(step);
        *finest = step.min(*finest);
    }

    fn step(&self, field: Field) -> i64 {
        self.steps.get(&field).copied().unwrap_or(1)
    }

    /// Returns the step of the clock that gives the starts, in nanoseconds.
    pub(super) fn tick(&self) -> i64 {
        self.step(if self.derives_starts {
            Field::End
        } else {
            Field::Start
        })
    }

    /// Moves each end to its latest moment, if the ends have a coarser unit than the starts. Returns a caveat then.
    pub(super) fn widen_coarse_ends(&self, operations: &mut [Whole]) -> Option<String> {
        let step = self.step(Field::End);
        if self.derives_starts || step / self.tick() < 1_000 {
            return None;
        }
        for operation in operations {
            operation.end = operation.end.saturating_add(step - 1);
        }
        Some("the ends are coarser than the starts, so each counts as its latest moment. Log finer times".to_owned())
    }

    /// Moves each derived start to its earliest tick, and each derived end to its latest one.
    pub(super) fn widen(&self, operations: &mut [Whole], has_clients: bool) {
        if !self.derives_starts && !self.derives_ends {
            return;
        }
        let clients = if has_clients {
            sequential_clients(operations)
        } else {
            Vec::new()
        };

        let tick = self.tick();
        let floor = |time: i64| time.saturating_sub(time.rem_euclid(tick));
        let duration_error = self.step(Field::Duration) - 1;
        for operation in operations.iter_mut() {
            let completion = operation.completion.as_ref();
            if self.derives_starts {
                operation.start = operation.start.saturating_sub(duration_error);
            }
            if self.derives_ends && completion.is_some_and(|end| end.kind != OpType::Info) {
                operation.end = operation.end.saturating_add(tick - 1 + duration_error);
            }
            operation.start = floor(operation.start);
            operation.end = floor(operation.end);
        }

        // A client that waits for each reply keeps its own order.
        for pair in clients.iter().flat_map(|own| own.windows(2)) {
            let end = operations[pair[0]].end;
            let start = operations[pair[1]].start;
            if self.derives_starts {
                operations[pair[1]].start = start.max(end);
            } else {
                operations[pair[0]].end = end.min(start);
            }
        }
    }
}
