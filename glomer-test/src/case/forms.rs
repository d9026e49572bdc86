//! Reads and writes setting values. The command line and stored files share the parsers,
//! so an untrusted file is held to the same limits as the options.

#![allow(
    missing_docs,
    reason = "the table of settings shows what each form is for"
)]

use std::fmt::Display;
use std::str::FromStr;
use std::time::Duration;

use clap::ValueEnum;
use glomer_checkers_core::checker::{Availability, ConsistencyModel};
use glomer_checkers_core::internal::Name;
use glomer_engine::faults::{self, Faults};
use glomer_engine::internal::Spared;
use glomer_engine::internal::limits::{LONGEST, MAX_KEYS, MAX_NODES, MAX_TXN_LENGTH};
use glomer_runtime::sim::Latency;

use super::LatencyDist;
use super::rules::Denied;

/// How to read and write a value.
#[derive(Debug)]
pub struct Form<T> {
    /// Reads the value of an option.
    pub read: fn(&str) -> Result<T, String>,
    /// Writes the value of an option.
    pub(super) text: fn(&T) -> String,
}

pub const NODE_COUNT: Form<usize> = literal(|text| positive_up_to(text, MAX_NODES));
pub const KEY_COUNT: Form<usize> = literal(|text| positive_up_to(text, MAX_KEYS));
pub const TXN_LENGTH: Form<usize> = literal(|text| positive_up_to(text, MAX_TXN_LENGTH));
pub const POSITIVE: Form<u64> = literal(positive);
pub const RATE: Form<f64> = literal(not_negative);
pub const PROBABILITY: Form<f64> = literal(|text| up_to(text, 1.0));
pub(super) const BOOL: Form<bool> = literal(parse);

pub const SECONDS: Form<Duration> = Form {
    read: |text| not_negative(text).map(duration),
    text: |time| seconds(*time).to_string(),
};

pub const INTERVAL: Form<Duration> = Form {
    read: |text| number(text, |value| value > 0.0, "a number above 0").map(duration),
    // The nemesis waits at least this long.
    text: |time| seconds(*time).max(0.001).to_string(),
};

pub const MILLIS: Form<Duration> = Form {
    read: |text| Ok(duration(not_negative(text)? / 1e3)),
    text: |time| millis(*time).to_string(),
};

pub const LATENCY: Form<Duration> = Form {
    read: |text| Ok(duration(up_to(text, u32::MAX.into())? / 1e3)),
    ..MILLIS
};

pub const SHAPED_LATENCY: Form<Latency> = Form {
    read: |text| {
        let (dist, mean) = text.split_once(':').unwrap_or(("constant", text));
        Ok((listed::<LatencyDist>().read)(dist)?.around((MILLIS.read)(mean)?))
    },
    text: |latency| format!("{}:{}", latency.shape(), millis(latency.mean())),
};

pub(super) const NAMES: Form<Vec<String>> = Form {
    read: |text| text.split(',').map(parse).collect(),
    text: |names| names.join(","),
};

pub(super) const SPARED: Form<Vec<Spared>> = Form {
    read: |text| text.split_terminator(',').map(parse).collect(),
    text: |all| {
        all.iter()
            .map(Spared::to_string)
            .collect::<Vec<_>>()
            .join(",")
    },
};

pub(super) const MODELS: Form<Vec<ConsistencyModel>> = Form {
    read: |text| {
        text.split_terminator(',')
            .map(str::trim)
            .map(parse)
            .collect()
    },
    text: |models| Vec::from_iter(models.iter().map(|model| model.name())).join(","),
};

pub const DENIED: Form<Denied> = Form {
    read: |text| {
        let sets: Result<Vec<_>, String> = text.split(',').map(str::trim).map(caveats).collect();
        Ok(sets?.into_iter().flatten().collect())
    },
    text: |denied| {
        let has_all = Name::caveats().all(|name| denied.contains(&name));
        let named = denied.iter().filter(|name| !has_all || name.is_warning());
        let words = has_all.then_some(ALL_CAVEATS).into_iter();
        let words: Vec<&str> = words.chain(named.map(|name| name.as_str())).collect();
        words.join(",")
    },
};

/// The word that denies each caveat.
const ALL_CAVEATS: &str = "caveats";

fn caveats(word: &str) -> Result<Vec<Name>, String> {
    if word == ALL_CAVEATS {
        return Ok(Name::caveats().collect());
    }
    let problem = match Name::parse(word) {
        Some(name) if Name::deniable().any(|other| other == name) => return Ok(vec![name]),
        Some(_) => "is no caveat, and fails a test anyway",
        None => "is not the name of a caveat",
    };
    let mut names: Vec<&str> = Name::deniable().map(Name::as_str).collect();
    names.sort_unstable();
    let names = names.join(", ");
    Err(format!(
        "`{word}` {problem}; use `{ALL_CAVEATS}` for all, or one of {names}"
    ))
}

pub(super) const FAULTS: Form<Faults> = Form {
    read: |text| {
        let sets: Result<Vec<Faults>, String> = text.split_terminator(',').map(fault_set).collect();
        Ok(sets?.iter().flat_map(Faults::iter).cloned().collect())
    },
    text: |faults| faults.words().join(","),
};

/// Returns the form of a value that `Display` writes.
const fn literal<T: Display>(read: fn(&str) -> Result<T, String>) -> Form<T> {
    Form {
        read,
        text: T::to_string,
    }
}

pub(super) const fn parsed<T: FromStr<Err: Display> + Display>() -> Form<T> {
    Form {
        read: parse,
        text: T::to_string,
    }
}

pub(super) const fn listed<T: ValueEnum>() -> Form<T> {
    Form {
        read: |text| T::from_str(text, false).map_err(|_| "unknown value".to_owned()),
        text: |value| {
            value
                .to_possible_value()
                .unwrap_or_default()
                .get_name()
                .to_owned()
        },
    }
}

fn parse<T: FromStr<Err: Display>>(text: &str) -> Result<T, String> {
    text.parse().map_err(|error: T::Err| error.to_string())
}

pub fn positive<T: FromStr + PartialOrd + From<u8>>(text: &str) -> Result<T, String> {
    let number = text.parse().ok().filter(|number| *number >= T::from(1));
    number.ok_or_else(|| "must be an integer above 0".to_owned())
}

pub fn positive_up_to(text: &str, max: usize) -> Result<usize, String> {
    let number = positive(text).ok().filter(|number| *number <= max);
    number.ok_or_else(|| format!("must be an integer above 0, and at most {max}"))
}

/// Reads a duration such as `10m`. As in the other options, a number alone means seconds.
pub fn search_time(text: &str) -> Result<Duration, String> {
    let time = (SECONDS.read)(text).or_else(|_| humantime::parse_duration(text));
    let time = time.ok().filter(|time| !time.is_zero());
    time.ok_or_else(|| "must be a duration above 0, such as 90s, 10m or 2h".to_owned())
}

pub fn fault_set(name: &str) -> Result<Faults, String> {
    faults::set_or_fault(name.trim())
}

pub fn availability(text: &str) -> Result<Availability, String> {
    let fraction = up_to(text, 1.0).map(Availability::Fraction);
    fraction.or_else(|_| text.parse())
}

/// Maelstrom reads numbers as Clojure does, so `9/10` is one.
fn decimal_or_ratio(text: &str) -> Option<f64> {
    let (numerator, denominator) = text.split_once('/').unwrap_or((text, "1"));
    Some(numerator.parse::<f64>().ok()? / denominator.parse::<u64>().ok()? as f64)
}

fn number(text: &str, fits: impl Fn(f64) -> bool, expected: &str) -> Result<f64, String> {
    let number = decimal_or_ratio(text).filter(|number| number.is_finite() && fits(*number));
    number.ok_or_else(|| format!("must be {expected}"))
}

fn not_negative(text: &str) -> Result<f64, String> {
    number(text, |number| number >= 0.0, "a number from 0 upwards")
}

fn up_to(text: &str, max: f64) -> Result<f64, String> {
    let expected = format!("a number from 0 to {max}");
    number(text, |value| (0.0..=max).contains(&value), &expected)
}

/// Converts seconds to a duration of at most [`LONGEST`].
pub fn duration(seconds: f64) -> Duration {
    Duration::from_secs_f64(seconds.min(LONGEST.as_secs_f64()))
}

/// Converts a duration with a single division, so that 1.14 s prints as 1.14.
pub fn seconds(time: Duration) -> f64 {
    time.as_nanos() as f64 / 1e9
}

/// Converts a duration to milliseconds in the same way.
pub fn millis(time: Duration) -> f64 {
    time.as_nanos() as f64 / 1e6
}
