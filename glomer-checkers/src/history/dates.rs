//! Reads the dates of spreadsheets, such as `3/14/2026 10:00:01`. Only a whole column shows which of the
//! numbers is the day.

use std::cell::OnceCell;
use std::collections::BTreeSet;

use glomer_checkers_core::edn::Edn;
use jiff::civil::Date;

use super::clock::{Time, timestamp};

/// The indices of the year, the month and the day among the numbers of a date.
type Order = [usize; 3];

const ORDERS: [Order; 3] = [[2, 0, 1], [2, 1, 0], [0, 1, 2]];

/// The dates in a column that are not timestamps by themselves.
#[derive(Debug, Default)]
pub(super) struct Dates {
    count: usize,
    days: BTreeSet<[i16; 3]>,
    /// Caches [`order`](Self::order) once the column is complete.
    order: OnceCell<Option<Order>>,
}

impl Dates {
    pub(super) fn add(&mut self, value: &Edn) {
        if let Some((numbers, _)) = split(value) {
            self.count += 1;
            self.days.insert(numbers);
        }
    }

    /// Returns the number of dates that [`read`](Self::read) can read.
    pub(super) fn readable(&self) -> usize {
        self.order().map_or(0, |_| self.count)
    }

    pub(super) fn is_ambiguous(&self) -> bool {
        self.readable() < self.count
    }

    /// Reads a date of this column.
    pub(super) fn read(&self, value: &Edn) -> Option<Time> {
        let (numbers, time) = split(value)?;
        let date = date(numbers, self.order()?)?;
        timestamp(&format!("{date} {time}")).map(Time::Stamp)
    }

    /// Returns an order that reads all dates, unless another one reads them differently.
    fn order(&self) -> Option<Order> {
        *self.order.get_or_init(|| {
            let mut readings = ORDERS.into_iter().filter_map(|order| {
                let dates = self.days.iter().map(|numbers| date(*numbers, order));
                Some((order, dates.collect::<Option<Vec<Date>>>()?))
            });
            let (order, dates) = readings.next()?;
            readings.all(|(_, other)| other == dates).then_some(order)
        })
    }
}

/// Returns whether a value has the form of a date with a time of day.
pub(super) fn is_date(value: &Edn) -> bool {
    split(value).is_some()
}

/// Returns the three numbers of a date, and the time of day after them.
fn split(value: &Edn) -> Option<([i16; 3], &str)> {
    let (day, time) = value.name()?.trim().split_once(' ')?;
    let mut numbers = day.trim_end_matches(',').splitn(3, ['/', '.', '-']);
    let mut next = || numbers.next()?.parse().ok();
    Some(([next()?, next()?, next()?], time))
}

fn date(numbers: [i16; 3], order: Order) -> Option<Date> {
    let [year, month, day] = order.map(|index| numbers[index]);
    let year = if year < 100 { 2000 + year } else { year };
    Date::new(year, month.try_into().ok()?, day.try_into().ok()?).ok()
}
