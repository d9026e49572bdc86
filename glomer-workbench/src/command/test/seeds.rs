//! The seeds of a command.

use std::io;
use std::ops::Range;
use std::path::Path;

use glomer_checkers::input::read_within;
use glomer_engine::internal::limits::MAX_FILE_BYTES;

use crate::command::options::Selection;
use crate::drivers::terminal::is_output_closed;

/// The seeds of a command: first those of a file, then consecutive ones.
pub(super) struct Seeds {
    listed: Vec<u64>,
    /// The first of the consecutive seeds.
    first: u64,
    /// Number of seeds that follow those of the file; `None` for no limit.
    left: Option<u64>,
}

impl Seeds {
    /// Returns the seeds for these options. The consecutive ones start with `--seed`, or else with
    /// the seed of the schedule, or else with a new one.
    ///
    /// # Errors
    /// If the file of seeds cannot be read, or is invalid.
    pub(super) fn new(options: &Selection, scheduled: Option<u64>) -> io::Result<Seeds> {
        let listed = match &options.seeds {
            Some(file) => read(file)?,
            None => Vec::new(),
        };
        let left = match (options.runs, options.until_failure) {
            (Some(runs), _) => Some(runs),
            (None, true) => None,
            (None, false) => Some(u64::from(options.seeds.is_none())),
        };
        let seeds = Seeds {
            listed,
            first: options.seed.or(scheduled).unwrap_or_else(any_seed),
            left,
        };
        match (seeds.total(), &options.seeds) {
            (Some(0), Some(file)) => Err(io::Error::other(format!(
                "--seeds {}: the file has no seeds; write one number per line",
                file.display()
            ))),
            (Some(0), None) => Err(io::Error::other("--runs 0: nothing to run")),
            _ => Ok(seeds),
        }
    }

    /// Returns the number of seeds; `None` without a limit.
    pub(super) fn total(&self) -> Option<u64> {
        self.left
            .map(|left| left.saturating_add(self.listed.len() as u64))
    }

    /// Returns whether a run gets this seed. Without a limit, seeds before the first do not count.
    pub(super) fn contains(&self, seed: u64) -> bool {
        let is_consecutive = match self.left {
            Some(left) => seed.wrapping_sub(self.first) < left,
            None => seed >= self.first,
        };
        is_consecutive || self.listed.contains(&seed)
    }

    pub(super) fn indices(&self) -> Range<u64> {
        0..self.total().unwrap_or(u64::MAX)
    }

    /// Returns the indices to run. Without a limit, they end when standard output is closed. With one,
    /// the exit code still covers all runs.
    pub(super) fn while_wanted(&self) -> impl Iterator<Item = u64> {
        self.indices()
            .take_while(|index| *index == 0 || self.left.is_some() || !is_output_closed())
    }

    pub(super) fn at(&self, index: u64) -> u64 {
        match index.checked_sub(self.listed.len() as u64) {
            Some(offset) => self.first.wrapping_add(offset),
            None => self.listed[index as usize],
        }
    }
}

/// Reads a file with one seed per line. A `#` starts a comment.
fn read(file: &Path) -> io::Result<Vec<u64>> {
    let named = |error: &dyn std::fmt::Display| {
        io::Error::other(format!("--seeds {}: {error}", file.display()))
    };
    let text = read_within(MAX_FILE_BYTES, file).map_err(|error| named(&error))?;
    let lines = text
        .lines()
        .map(|line| line.split('#').next().unwrap_or_default().trim());
    lines
        .filter(|line| !line.is_empty())
        .map(|line| {
            let wrong = |_| {
                named(&format!(
                    "{line:?} is not a seed; write one number per line"
                ))
            };
            line.parse().map_err(wrong)
        })
        .collect()
}

/// Returns a random seed, which is short enough to copy by hand.
pub(crate) fn any_seed() -> u64 {
    getrandom::u64().expect("the system has random numbers") % 1_000_000_000
}
