//! The environment variables that change how the tests of a program search, without an edit of these tests.

use std::env::{self, VarError};
use std::num::NonZero;
use std::thread;
use std::time::{Duration, UNIX_EPOCH};

use glomer_engine::internal::limits::MAX_JOBS;
use glomer_runtime::Rng;

use crate::case::forms::{positive_up_to, search_time};
use crate::search::Seeds;

const SEEDS: &str = "GLOMER_SEEDS";
const SEARCH_TIME: &str = "GLOMER_SEARCH_TIME";
const JOBS: &str = "GLOMER_JOBS";
const KEEP_GOING: &str = "GLOMER_KEEP_GOING";
const SHRINK: &str = "GLOMER_SHRINK";

/// A random first seed is below this number, so that people can copy it by hand.
const MAX_RANDOM_SEED: u64 = 1_000_000_000;

pub(super) struct Variables {
    seeds: Option<SeedRange>,
    time: Option<Duration>,
    pub(super) threads: usize,
    pub(super) keeps_going: bool,
}

#[derive(Clone, Copy)]
struct SeedRange {
    first: u64,
    /// `None` leaves the number to the test, or to the search time.
    count: Option<u64>,
}

impl Variables {
    /// # Panics
    /// If a value is wrong.
    #[track_caller]
    pub(super) fn read() -> Variables {
        let cores = || thread::available_parallelism().map_or(1, NonZero::get);
        Variables {
            seeds: read(SEEDS, seed_range),
            time: read(SEARCH_TIME, search_time),
            threads: read(JOBS, |text| positive_up_to(text, MAX_JOBS)).unwrap_or_else(cores),
            keeps_going: read(KEEP_GOING, switch).unwrap_or(false),
        }
    }

    /// Returns the seeds of a search, in place of the test's own.
    pub(super) fn seeds(&self, own: Vec<u64>) -> Seeds {
        let time = self.time;
        if let Some(SeedRange { first, count }) = self.seeds {
            let usual = time.map_or(own.len() as u64, |_| u64::MAX);
            return Seeds {
                listed: Vec::new(),
                first,
                consecutive: count.unwrap_or(usual),
                time,
            };
        }
        Seeds {
            first: own.iter().max().map_or(0, |last| last.wrapping_add(1)),
            listed: own,
            consecutive: time.map_or(0, |_| u64::MAX),
            time,
        }
    }

    /// Returns whether the first seed comes from the environment.
    pub(super) fn has_seeds(&self) -> bool {
        self.seeds.is_some()
    }

    /// Returns the names of those variables that are set, and that choose the seeds of a search.
    pub(super) fn of_seeds(&self) -> impl Iterator<Item = &'static str> {
        let names = [self.seeds.map(|_| SEEDS), self.time.map(|_| SEARCH_TIME)];
        names.into_iter().flatten()
    }
}

/// Returns whether failed runs shrink.
///
/// # Panics
/// If the value is wrong.
pub(super) fn shrinks() -> bool {
    read(SHRINK, switch).unwrap_or(true)
}

/// An empty value counts as none, because that is how a CI job leaves a variable out.
#[track_caller]
fn read<T>(name: &str, parse: fn(&str) -> Result<T, String>) -> Option<T> {
    let text = match env::var(name) {
        Ok(text) if !text.trim().is_empty() => text,
        Ok(_) | Err(VarError::NotPresent) => return None,
        Err(error) => panic!("{name}: {error}"),
    };
    match parse(text.trim()) {
        Ok(value) => Some(value),
        Err(problem) => panic!("{name}={text}: {problem}"),
    }
}

fn switch(text: &str) -> Result<bool, String> {
    match text {
        "1" | "true" | "yes" | "on" => Ok(true),
        "0" | "false" | "no" | "off" => Ok(false),
        _ => Err("must be 1 or 0".to_owned()),
    }
}

fn seed_range(text: &str) -> Result<SeedRange, String> {
    if text == "random" {
        let nanos = UNIX_EPOCH.elapsed().unwrap_or_default().as_nanos();
        let first = Rng::seeded(nanos as u64).below(MAX_RANDOM_SEED);
        return Ok(SeedRange { first, count: None });
    }

    let wrong = "must be `random`, or a range with at least one seed, such as 1000..5000 or 1000..";
    let (first, end) = text.split_once("..").ok_or(wrong)?;
    let first: u64 = first.parse().map_err(|_| wrong)?;
    let count = match end.parse::<u64>() {
        Ok(end) if end > first => Some(end - first),
        Err(_) if end.is_empty() => None,
        _ => return Err(wrong.to_owned()),
    };
    Ok(SeedRange { first, count })
}
