//! Reads the history of a run of Glomer, which may be larger than the memory.

use std::io::{self, BufRead, BufReader};

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{History, Op};
use glomer_checkers_core::internal::LineLimit;

use super::collect::Collector;
use super::custom::Named;
use super::origins::Location;

/// Reads a history with one entry of EDN in each line. `each` sees each entry at once, and may shorten it.
///
/// # Errors
/// As [`History::from_edn`], and if the input cannot be read or has a line of more than 256 MiB.
pub fn read_lines(input: impl BufRead, mut each: impl FnMut(&mut Op)) -> io::Result<History> {
    // The lines are not kept, so errors cannot quote them.
    let mut entries = Collector::new("", Named::default());
    for (line, number) in BufReader::new(LineLimit::new(input)).lines().zip(1..) {
        let line = line?;
        if line.trim().is_empty() {
            continue;
        }
        let damaged =
            |error| io::Error::other(format!("line {number} is truncated or damaged: {error}"));
        let entry: Edn = Edn::parse(&line).map_err(damaged)?;
        entries
            .push(Location::Line(number), entry)
            .map_err(io::Error::other)?;
        entries.last_mut().map(&mut each);
    }
    Ok(History(entries.finish().map_err(io::Error::other)?.ops))
}
