//! Reads the times of entries: numbers in any unit, and timestamps.

use std::borrow::Cow;

use glomer_checkers_core::edn::Edn;
use jiff::Timestamp;
use jiff::civil::Date;
use jiff::fmt::strtime::BrokenDownTime;

/// The nanoseconds of a second.
pub(super) const SECOND: i64 = 1_000_000_000;

/// The forms of dates that have only one reading.
#[rustfmt::skip]
const DAYS: [&str; 12] = [
    "%Y-%m-%d", "%Y/%m/%d", "%d-%b-%y", "%d-%b-%Y", "%d/%b/%Y", "%d %b %Y", "%d %B %Y",
    "%b %d, %Y", "%B %d, %Y", "%b %d %Y", "%a, %d %b %Y", "%a %b %d %Y",
];

/// A time as a file has it.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Time {
    Whole(i64),
    Decimal(f64),
    /// A timestamp, in nanoseconds since 1970.
    Stamp(i64),
}

impl Time {
    /// Returns `None` if the value is not a time.
    pub(super) fn from_edn(value: &Edn) -> Option<Time> {
        match value {
            Edn::Int(number) => Some(Time::Whole(*number)),
            Edn::Float(number) => number.is_finite().then_some(Time::Decimal(*number)),
            Edn::String(text) => {
                let text = text.trim();
                let is_number = text.starts_with(|c: char| c.is_ascii_digit() || "+-.".contains(c));
                if !is_number && !text.contains(':') {
                    return None;
                }
                let decimal = || Time::from_edn(&Edn::Float(text.replace(',', ".").parse().ok()?));
                let whole = text.parse().ok().map(Time::Whole);
                whole
                    .or_else(decimal)
                    .or_else(|| timestamp(text).map(Time::Stamp))
            }
            Edn::Tagged(_, value) => Time::from_edn(value),
            _ => None,
        }
    }

    pub(super) fn has_fraction(self) -> bool {
        matches!(self, Time::Decimal(number) if number.fract() != 0.0)
    }

    /// Returns the nanoseconds, or `None` if they overflow. A number counts in `unit` nanoseconds.
    pub(super) fn nanoseconds(self, unit: i64) -> Option<i64> {
        match self {
            Time::Stamp(nanoseconds) => Some(nanoseconds),
            Time::Whole(number) => number.checked_mul(unit),
            Time::Decimal(number) => {
                // In two parts, because a date in nanoseconds has more digits than a float. A date
                // in seconds is exact to a microsecond.
                let exact = if number.abs() > 1.0e9 {
                    unit.min(1_000)
                } else {
                    1
                };
                let fraction = (number.fract() * (unit / exact) as f64).round() as i64 * exact;
                (number.trunc() as i64)
                    .checked_mul(unit)?
                    .checked_add(fraction)
            }
        }
    }
}

/// Returns a time in the words of its file.
pub(super) fn time_text(value: &Edn) -> Cow<'_, str> {
    match value {
        Edn::String(text) => text.trim().into(),
        Edn::Tagged(_, value) => time_text(value),
        value => value.to_string().into(),
    }
}

/// The unit of the times in the notation of Jepsen: nanoseconds, until a fraction shows seconds.
#[derive(Debug)]
pub(super) struct Clock {
    /// The number of nanoseconds in a unit.
    unit: i64,
    /// The factor by which all earlier times are too small.
    late_factor: i64,
}

impl Clock {
    pub(super) fn new() -> Clock {
        Clock {
            unit: 1,
            late_factor: 1,
        }
    }

    pub(super) fn unit(&self) -> i64 {
        self.unit
    }

    /// Returns a time in nanoseconds, or `None` if the value is not a time.
    pub(super) fn read(&mut self, value: &Edn) -> Option<i64> {
        let time = Time::from_edn(value)?;
        if time.has_fraction() && self.unit == 1 {
            self.unit = SECOND;
            self.late_factor = SECOND;
        }
        time.nanoseconds(self.unit)
    }

    /// Returns the factor for all earlier times if their unit is known only now.
    pub(super) fn correction(&mut self) -> Option<i64> {
        let factor = std::mem::replace(&mut self.late_factor, 1);
        (factor != 1).then_some(factor)
    }
}

/// Reads a timestamp such as `2026-12-23T02:11:44.123Z`, and returns the nanoseconds since 1970.
pub(super) fn timestamp(text: &str) -> Option<i64> {
    let stamp = text.parse().ok().or_else(|| loose_timestamp(text))?;
    Timestamp::as_nanosecond(stamp).try_into().ok()
}

/// Reads the timestamps of loggers and spreadsheets, which bend RFC 3339. Default zone: UTC.
fn loose_timestamp(text: &str) -> Option<Timestamp> {
    // JavaScript and Java write a narrow space before AM and PM.
    let text = text.replace('\u{202f}', " ");
    DAYS.into_iter().find_map(|format| {
        let (day, length) = BrokenDownTime::parse_prefix(format, &text).ok()?;
        let time = text[length..].strip_prefix(['T', 't', ' ', ',', ':'])?;
        on_day(day.to_date().ok()?, &time.trim().replace(',', "."))
    })
}

fn on_day(day: Date, text: &str) -> Option<Timestamp> {
    let formats = ["%I:%M:%S%.f %p", "%I:%M %p", "%H:%M:%S%.f", "%H:%M"];
    let (time, length) = formats
        .into_iter()
        .find_map(|format| BrokenDownTime::parse_prefix(format, text).ok())?;
    // Digits beyond nanoseconds may come first.
    let rest = text[length..].trim_start_matches(|c: char| c.is_ascii_digit());
    format!(
        "{}{}",
        day.to_datetime(time.to_time().ok()?),
        offset(rest.trim())?
    )
    .parse()
    .ok()
}

/// Rewrites a zone such as `GMT +2` or `+0200 CEST` as an offset of ISO 8601.
fn offset(zone: &str) -> Option<String> {
    let after_name = ["UTC", "GMT", "Z", "z"]
        .iter()
        .find_map(|name| zone.strip_prefix(name));
    let offset = after_name
        .unwrap_or(zone)
        .trim_start()
        .replace('\u{2212}', "-");
    if offset.is_empty()
        || after_name.is_some() && offset.starts_with(['(', '[']) && !offset.contains(['+', '-'])
    {
        return Some("Z".to_owned());
    }
    let (sign, rest) = offset.split_at_checked(1)?;
    // Go and JavaScript write the name of the zone after its offset.
    let amount = rest.split_whitespace().next()?;
    let digits = amount.bytes().take_while(u8::is_ascii_digit).count();
    let padding = if digits % 2 == 1 { "0" } else { "" };
    matches!(sign, "+" | "-").then(|| format!("{sign}{padding}{amount}"))
}
