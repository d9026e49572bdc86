//! Finds the unit of the times of a log, and the values that mean "never ended".

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::Excerpt;

use crate::history::clock::{SECOND, Time};
use crate::history::dates::{Dates, is_date};

/// The seconds since 1970 that count as a date: 2001 to 2096.
const DATES: std::ops::Range<f64> = 1.0e9..4.0e9;
/// The longest log whose numbers count as dates, in seconds. Nanoseconds from 1.2 s to 1.3 s would
/// be three years.
const LONGEST: f64 = 30.0 * 86_400.0;

/// The way out for times that the reader cannot read.
const READABLE_FORM: &str = "Write times as numbers, or as 2026-12-24 10:00:01.250. In a spreadsheet, give the \
                             column the format `yyyy-mm-dd hh:mm:ss.000`, and save the file again";

pub(super) const UNITS: [i64; 4] = [SECOND, 1_000_000, 1_000, 1];

/// The times in a column.
#[derive(Debug, Default)]
pub(super) struct TimeRange {
    /// The number of values that are a time or mean "never".
    pub(super) count: usize,
    pub(super) has_stamps: bool,
    pub(super) has_fractions: bool,
    /// The least and the greatest positive number.
    numbers: Option<(f64, f64)>,
    /// These are not part of `count`.
    pub(super) dates: Dates,
    /// The first string with a digit that is not a time by itself.
    pub(super) example: Option<Edn>,
}

impl TimeRange {
    pub(super) fn add(&mut self, value: &Edn) {
        if is_never(value) {
            self.count += 1;
            return;
        }
        let Some(time) = Time::from_edn(value) else {
            self.dates.add(value);
            let has_digit = |text: &str| text.contains(|c: char| c.is_ascii_digit());
            if self.example.is_none() && value.name().is_some_and(has_digit) {
                self.example = Some(value.clone());
            }
            return;
        };
        self.count += 1;
        self.has_fractions |= time.has_fraction();
        let number = match time {
            Time::Whole(number) => number as f64,
            Time::Decimal(number) => number,
            Time::Stamp(_) => {
                self.dates.has_other_times = true;
                return self.has_stamps = true;
            }
        };
        if number > 0.0 {
            self.dates.has_other_times = true;
            let (least, greatest) = self.numbers.unwrap_or((number, number));
            self.numbers = Some((least.min(number), greatest.max(number)));
        }
    }

    /// Returns the least and the greatest number if they are close dates, but in different units.
    pub(super) fn mixed_dates(&self) -> Option<(f64, f64)> {
        let date = |number: f64| {
            let seconds = UNITS.map(|unit| number * unit as f64 / SECOND as f64);
            seconds.into_iter().find(|seconds| DATES.contains(seconds))
        };
        let (least, greatest) = self.numbers?;
        let are_close = (date(greatest)? - date(least)?).abs() < LONGEST;
        if are_close && greatest > 2.0 * least {
            self.numbers
        } else {
            None
        }
    }

    /// Returns whether the column has timestamps or readable dates.
    pub(super) fn has_dates(&self) -> bool {
        self.has_stamps || self.dates.readable() > 0
    }

    /// Says why a value of the column with this name is not a time, and what to do.
    pub(super) fn refusal(&self, name: &str, value: &Edn) -> String {
        let is_ambiguous = self.dates.is_ambiguous() && is_date(value);
        let value = Excerpt(value);
        if is_ambiguous {
            format!(
                "the dates in `{name}`, such as {value}, fit several orders of day, month and year, or none. {READABLE_FORM}"
            )
        } else {
            format!("`{name}` has {value}, which is not a time. {READABLE_FORM}")
        }
    }

    pub(super) fn has_numbers(&self) -> bool {
        self.numbers.is_some()
    }
}

/// Returns whether a column has one ambiguous day, whose reading matters beside the times of other columns.
pub(super) fn needs_real_day(range: &TimeRange, all: &[&TimeRange]) -> bool {
    let day = range.dates.only_day();
    let mut dated = all
        .iter()
        .filter(|other| other.has_dates() || other.has_numbers());
    day.is_some() && range.dates.is_ambiguous() && dated.any(|other| other.dates.only_day() != day)
}

/// Returns the unit in which the numbers of all these columns are dates close to each other.
pub(super) fn date_unit(ranges: &[&TimeRange]) -> Option<i64> {
    let (least, greatest) = bounds(ranges)?;
    UNITS.into_iter().find(|unit| {
        let [least, greatest] =
            [least, greatest].map(|number| number * *unit as f64 / SECOND as f64);
        DATES.contains(&least) && greatest - least < LONGEST
    })
}

/// Returns a unit that keeps the order of numbers whose real unit is unknown.
pub(super) fn any_unit(ranges: &[&TimeRange]) -> i64 {
    let greatest = bounds(ranges).map_or(0.0, |(_, greatest)| greatest);
    let has_fractions = ranges.iter().any(|range| range.has_fractions);
    let fits = |unit: &i64| has_fractions && greatest * (*unit as f64) < 4.0e18;
    UNITS.into_iter().find(fits).unwrap_or(1)
}

fn bounds(ranges: &[&TimeRange]) -> Option<(f64, f64)> {
    let numbers = ranges.iter().filter_map(|range| range.numbers);
    numbers.reduce(|one, other| (one.0.min(other.0), one.1.max(other.1)))
}

/// Returns whether an end is the greatest value of its type, or the zero time of Go.
pub(super) fn is_never(end: &Edn) -> bool {
    const GREATEST: [i64; 4] = [i64::MAX, (1 << 53) - 1, u32::MAX as i64, i32::MAX as i64];
    match end {
        Edn::Int(number) => GREATEST.contains(number),
        Edn::BigInt(_) => true,
        Edn::Float(number) => !number.is_finite() || *number >= 9.2e18,
        Edn::String(text) => {
            let text = text.trim();
            let is_limit = ["0001-01-01", "0000-", "9999-"]
                .iter()
                .any(|date| text.starts_with(date));
            let is_greatest = match text.parse::<i64>() {
                Ok(number) => GREATEST.contains(&number),
                Err(_) => text
                    .parse()
                    .is_ok_and(|number| is_never(&Edn::Float(number))),
            };
            text.is_empty() || text == "None" || is_limit || is_greatest
        }
        Edn::Tagged(_, end) => is_never(end),
        _ => false,
    }
}

/// Reads a duration that has its unit, such as Go's `1.5ms`, in nanoseconds.
pub(super) fn duration_with_unit(text: &str) -> Option<i64> {
    let duration: jiff::SignedDuration = text.trim().parse().ok()?;
    duration.as_nanos().try_into().ok()
}
