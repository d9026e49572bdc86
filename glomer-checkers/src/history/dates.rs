//! Reads the dates of spreadsheets, such as `3/14/2026 10:00:01`. Only a whole column shows which of the
//! numbers is the day.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use glomer_checkers_core::edn::Edn;
use jiff::civil::Date;

use super::clock::{Time, timestamp};

/// The orders of year, month and day, each with a short and a long year.
const ORDERS: [[&str; 2]; 3] = [
    ["%m/%d/%y", "%m/%d/%Y"],
    ["%d/%m/%y", "%d/%m/%Y"],
    ["%y/%m/%d", "%Y/%m/%d"],
];

/// A date in each of the [`ORDERS`] that it fits.
type Readings = [Option<Date>; 3];

/// The dates in a column that are not timestamps by themselves.
#[derive(Debug, Default)]
pub(super) struct Dates {
    count: usize,
    /// Whether the column also has timestamps or numbers.
    pub(super) has_other_times: bool,
    /// The dates by their separator. A merged log may have `14.03.2026` beside `4/1/2026`, with another order.
    days: BTreeMap<char, BTreeSet<Readings>>,
    /// Caches [`orders`](Self::orders) once the column is complete.
    orders: OnceCell<Option<BTreeMap<char, usize>>>,
}

impl Dates {
    pub(super) fn add(&mut self, value: &Edn) {
        if let Some(cell) = split(value) {
            self.count += 1;
            self.days
                .entry(cell.separator)
                .or_default()
                .insert(cell.readings);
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
    pub(super) fn only_day(&self) -> Option<Readings> {
        let mut days = self.days.values().flatten();
        let first = days.next()?;
        (days.next().is_none() && !self.has_other_times).then_some(*first)
    }

    /// Reads a date of this column.
    pub(super) fn read(&self, value: &Edn) -> Option<Time> {
        let cell = split(value)?;
        let date = cell.readings[*self.orders()?.get(&cell.separator)?]?;
        timestamp(&format!("{date} {}", cell.time)).map(Time::Stamp)
    }

    /// Returns the order for each separator, if each has one.
    fn orders(&self) -> Option<&BTreeMap<char, usize>> {
        let any_order = || self.only_day()?.iter().position(Option::is_some);
        let orders = self
            .days
            .iter()
            .map(|(separator, days)| Some((*separator, order(days).or_else(any_order)?)));
        self.orders.get_or_init(|| orders.collect()).as_ref()
    }
}

/// Returns an order that reads all these dates, unless another one reads them differently.
fn order(days: &BTreeSet<Readings>) -> Option<usize> {
    let mut orders = (0..ORDERS.len()).filter(|&order| days.iter().all(|day| day[order].is_some()));
    let first = orders.next()?;
    let agrees = |other: usize| days.iter().all(|day| day[other] == day[first]);
    orders.all(agrees).then_some(first)
}

/// Returns whether a value has the form of a date with a time of day.
pub(super) fn is_date(value: &Edn) -> bool {
    split(value).is_some()
}

/// A date, and the time of day after it.
struct Cell<'a> {
    readings: Readings,
    separator: char,
    time: &'a str,
}

fn split(value: &Edn) -> Option<Cell<'_>> {
    let (day, time) = value.name()?.trim().split_once(' ')?;
    let separator = day.chars().find(|sign| ['/', '.', '-'].contains(sign))?;
    let day = day.trim_end_matches(',').replace(separator, "/");
    let read = |format: &str| Date::strptime(format, &day).ok();
    let readings = ORDERS.map(|[short, long]| read(short).or_else(|| read(long)));
    (readings != [None; 3]).then_some(Cell {
        readings,
        separator,
        time,
    })
}
