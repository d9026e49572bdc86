//! The seeds of a command.

use std::io;
use std::path::Path;

use glomer_checkers::input::read_within;
use glomer_engine::internal::limits::MAX_FILE_BYTES;
use glomer_test::internal::search::Seeds;

use crate::command::options::Selection;
use crate::drivers::terminal::is_output_closed;

/// Returns the seeds for these options. The consecutive ones start with `--seed`, or else with
/// the seed of the schedule, or else with a new one.
///
/// # Errors
/// If the file of seeds cannot be read, or is invalid.
pub(super) fn selected(options: &Selection, scheduled: Option<u64>) -> io::Result<Seeds> {
    let listed = match &options.seeds {
        Some(file) => read(file)?,
        None => Vec::new(),
    };
    let consecutive = match options.runs {
        Some(runs) => runs,
        None if options.is_open_ended() => u64::MAX,
        None => u64::from(options.seeds.is_none()),
    };
    let seeds = Seeds {
        listed,
        first: options.seed.or(scheduled).unwrap_or_else(any_seed),
        consecutive,
        time: options.search_time,
    };
    match (seeds.total(), &options.seeds) {
        (Some(0), Some(file)) => Err(io::Error::other(format!(
            "--seeds {}: the file has no seeds; write one number per line",
            file.display()
        ))),
        _ => Ok(seeds),
    }
}

/// Returns the indices to run. Without a limit, they end when standard output is closed. With one,
/// the exit code still covers all runs.
pub(super) fn while_wanted(seeds: &Seeds) -> impl Iterator<Item = u64> {
    seeds
        .in_time()
        .take_while(|index| *index == 0 || seeds.has_limit() || !is_output_closed())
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
