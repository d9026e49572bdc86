//! Reads the dates of spreadsheets, such as `3/14/2026 10:00:01`. Only a whole column shows which of the
//! numbers is the day.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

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
    /// Whether the column also has timestamps or numbers.
    pub(super) has_other_times: bool,
    /// The dates by their separator. A merged log may have `14.03.2026` beside `4/1/2026`, with another order.
    days: BTreeMap<char, BTreeSet<[i16; 3]>>,
    /// Caches [`orders`](Self::orders) once the column is complete.
    orders: OnceCell<Option<BTreeMap<char, Order>>>,
}

impl Dates {
    pub(super) fn add(&mut self, value: &Edn) {
        if let Some(cell) = split(value) {
            self.count += 1;
            self.days
                .entry(cell.separator)
                .or_default()
                .insert(cell.numbers);
        }
    }

    /// Returns the number of dates that [`read`](Self::read) can read.
    pub(super) fn readable(&self) -> usize {
        self.orders().map_or(0, |_| self.count)
    }

    pub(super) fn is_ambiguous(&self) -> bool {
        self.days.values().any(|days| order(days).is_none())
    }

    /// Returns the day of a column that has no other. Each reading then puts its times in the same order.
    pub(super) fn only_day(&self) -> Option<[i16; 3]> {
        let mut days = self.days.values().flatten();
        let first = days.next()?;
        (days.next().is_none() && !self.has_other_times).then_some(*first)
    }

    /// Reads a date of this column.
    pub(super) fn read(&self, value: &Edn) -> Option<Time> {
        let cell = split(value)?;
        let date = date(cell.numbers, *self.orders()?.get(&cell.separator)?)?;
        timestamp(&format!("{date} {}", cell.time)).map(Time::Stamp)
    }

    /// Returns the order for each separator, if each has one.
    fn orders(&self) -> Option<&BTreeMap<char, Order>> {
        let any_order = || {
            let day = self.only_day()?;
            ORDERS.into_iter().find(|order| date(day, *order).is_some())
        };
        let orders = self
            .days
            .iter()
            .map(|(separator, days)| Some((*separator, order(days).or_else(any_order)?)));
        self.orders.get_or_init(|| orders.collect()).as_ref()
    }
}

/// Returns an order that reads all these dates, unless another one reads them differently.
fn order(days: &BTreeSet<[i16; 3]>) -> Option<Order> {
    let mut readings = ORDERS.into_iter().filter_map(|order| {
        let dates = days.iter().map(|numbers| date(*numbers, order));
        Some((order, dates.collect::<Option<Vec<Date>>>()?))
    });
    let (order, dates) = readings.next()?;
    readings.all(|(_, other)| other == dates).then_some(order)
}

/// Returns whether a value has the form of a date with a time of day.
pub(super) fn is_date(value: &Edn) -> bool {
    split(value).is_some()
}

/// The three numbers of a date, and the time of day after them.
struct Cell<'a> {
    numbers: [i16; 3],
    separator: char,
    time: &'a str,
}

fn split(value: &Edn) -> Option<Cell<'_>> {
    let (day, time) = value.name()?.trim().split_once(' ')?;
    let separator = day.chars().find(|sign| ['/', '.', '-'].contains(sign))?;
    let mut numbers = day.trim_end_matches(',').splitn(3, separator);
    let mut next = || numbers.next()?.parse().ok();
    Some(Cell {
        numbers: [next()?, next()?, next()?],
        separator,
        time,
    })
}

fn date(numbers: [i16; 3], order: Order) -> Option<Date> {
    let [year, month, day] = order.map(|index| numbers[index]);
    let year = if year < 100 { 2000 + year } else { year };
    Date::new(year, month.try_into().ok()?, day.try_into().ok()?).ok()
}
