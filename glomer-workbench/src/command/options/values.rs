//! The values of options, and their parsers.

use std::fmt;
use std::str::FromStr;

use clap::ValueEnum;
use glomer_runtime::driver::{NodeName, NodeNameError};

/// The values of `--clock`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ClockKind {
    /// Real time.
    Real,
    /// Virtual time, which stands still while nodes work. A run takes no longer than its
    /// computations, and the same seed repeats it to the byte. Programs that do not use Glomer need
    /// Linux and the permission to use ptrace.
    Virtual,
}

/// The values of `--latency-dist`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum LatencyDist {
    /// Always the average.
    Constant,
    /// Evenly distributed from zero to twice the average.
    Uniform,
    /// Mostly short, sometimes very long.
    Exponential,
}

/// The values of `--delivery`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum DeliveryOrder {
    /// As under Maelstrom, a node receives one message at a time. Later messages, also from
    /// clients, wait until the latency of the first has passed.
    InTurn,
    /// Each message arrives after its own latency. Requests from clients arrive at once.
    OnTime,
}

/// The values of `--nemesis-targets`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum NemesisTargets {
    /// Any number of nodes.
    Any,
    /// Less than half of the nodes, so that the others can go on.
    Minority,
}

/// The values of `--nemesis-timing`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum NemesisTiming {
    /// As under Maelstrom, each fault begins at once, and is active half of the time.
    Separate,
    /// The run begins calm, and the faults divide that half among them.
    Shared,
}

/// The value of `--concurrency`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Concurrency {
    /// This number of clients.
    Total(usize),
    /// This number of clients for each node.
    PerNode(usize),
}

impl FromStr for Concurrency {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (digits, of): (&str, fn(usize) -> Self) = match text.strip_suffix('n') {
            Some(digits) => (digits, Concurrency::PerNode),
            None => (text, Concurrency::Total),
        };
        match digits.parse() {
            Ok(count) if count > 0 && digits.bytes().all(|byte| byte.is_ascii_digit()) => {
                Ok(of(count))
            }
            _ => Err("must be an integer above 0, optionally followed by n".to_owned()),
        }
    }
}

impl fmt::Display for Concurrency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Concurrency::Total(count) => write!(f, "{count}"),
            Concurrency::PerNode(count) => write!(f, "{count}n"),
        }
    }
}

pub(in crate::command) fn positive<T: FromStr + PartialOrd + From<u8>>(
    text: &str,
) -> Result<T, String> {
    let number = text.parse().ok().filter(|number| *number >= T::from(1));
    number.ok_or_else(|| "must be an integer above 0".to_owned())
}

/// Returns the parser of a number that takes memory or processes.
pub(super) fn positive_up_to(
    most: usize,
) -> impl Fn(&str) -> Result<usize, String> + Clone + Send + Sync {
    move |text| {
        let number = text.parse().ok();
        let number = number.filter(|number| (1..=most).contains(number));
        number.ok_or_else(|| format!("must be an integer above 0, and at most {most}"))
    }
}

pub(super) fn choice(text: &str) -> Result<(String, String), String> {
    let parts = text.split_once('=');
    let (name, value) = parts.ok_or("must be a name and a value, such as pre_vote=true")?;
    Ok((name.to_owned(), value.to_owned()))
}

pub(super) fn node_name(text: &str) -> Result<String, NodeNameError> {
    text.parse::<NodeName>().map(|_| text.to_owned())
}

pub(super) fn up_to<T>(most: T) -> impl Fn(&str) -> Result<T, String> + Clone + Send + Sync
where
    T: FromStr + fmt::Display + Copy + Send + Sync,
{
    move |text| {
        let number = text.parse().ok();
        number.ok_or_else(|| format!("must be an integer from 0 to {most}"))
    }
}

fn number(text: &str, fits: impl Fn(f64) -> bool, expected: &str) -> Result<f64, String> {
    let number = text
        .parse()
        .ok()
        .filter(|number: &f64| number.is_finite() && fits(*number));
    number.ok_or_else(|| format!("must be {expected}"))
}

pub(super) fn not_negative(text: &str) -> Result<f64, String> {
    number(text, |number| number >= 0.0, "a number from 0 upwards")
}

pub(super) fn latency(text: &str) -> Result<f64, String> {
    let fits = |millis| (0.0..=f64::from(u32::MAX)).contains(&millis);
    number(text, fits, &format!("a number from 0 to {}", u32::MAX))
}

pub(super) fn above_zero(text: &str) -> Result<f64, String> {
    number(text, |number| number > 0.0, "a number above 0")
}

pub(super) fn probability(text: &str) -> Result<f64, String> {
    number(
        text,
        |number| (0.0..=1.0).contains(&number),
        "a number from 0 to 1",
    )
}
