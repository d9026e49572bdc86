//! The standard error of nodes, with the times of its lines.

use std::path::Path;
use std::{fs, io};

use glomer_checkers_core::internal::LineLimit;
use glomer_runtime::internal::LogLine;
use glomer_test::internal::log_files::{TIMES, timed_lines};
use serde::Serialize;

use super::super::text::{printable, shorten};
use crate::drivers::stderr::folded;

/// Maximum size of a log whose lines are in the page, in bytes.
const MAX_BYTES: u64 = 1 << 20;
/// Number of lines from the end of a log, and on each side of the decisive moment.
const MAX_LINES: usize = 500;
const AROUND: usize = 50;
/// Maximum length of a line.
const LONGEST: usize = 200;

/// Lines of a node's log, each with its time in ns.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct TimedLog<'a> {
    node: &'a str,
    lines: Vec<(i64, String)>,
    /// Whether the log has more lines.
    is_cut: bool,
}

/// Returns the logs at these paths within `dir` whose times are known. Of a long log, it returns the last
/// lines and those around the time `decisive`.
pub(super) fn timed<'a>(
    dir: &Path,
    logs: &'a [(String, String)],
    decisive: Option<i64>,
) -> io::Result<Vec<TimedLog<'a>>> {
    let mut timed = Vec::new();
    for (node, path) in logs {
        let path = dir.join(path);
        if !path.with_extension(TIMES).exists() {
            continue;
        }
        let all = read(&path)?;
        let is_large = all.is_none();
        let mut lines = folded(&all.unwrap_or_default());
        let count = lines.len();
        let middle = decisive.map(|time| lines.partition_point(|(at, _)| *at <= time));
        let mut kept = (0..count).map(|index| {
            index + MAX_LINES >= count
                || middle.is_some_and(|middle| middle.abs_diff(index) <= AROUND)
        });
        lines.retain(|_| kept.next() == Some(true));
        lines.shrink_to_fit();
        timed.push(TimedLog {
            node,
            is_cut: is_large || lines.len() < count,
            lines,
        });
    }
    Ok(timed)
}

/// Returns the time of the first error in the log of a node, if it is known.
pub(super) fn first_error(
    dir: &Path,
    logs: &[(String, String)],
    node: &str,
) -> io::Result<Option<i64>> {
    let path = logs
        .iter()
        .find(|(name, _)| name == node)
        .map(|(_, path)| dir.join(path));
    let Some(path) = path.filter(|path| path.with_extension(TIMES).exists()) else {
        return Ok(None);
    };
    let mut lines = read(&path)?.into_iter().flatten();
    Ok(lines
        .find_map(|(time, line)| matches!(LogLine::read(&line), LogLine::Error(_)).then_some(time)))
}

/// Returns the lines of a log with their times, unless it is too large.
fn read(path: &Path) -> io::Result<Option<Vec<(i64, String)>>> {
    if fs::metadata(path)?.len() > MAX_BYTES {
        return Ok(None);
    }
    let times = fs::File::open(path.with_extension(TIMES))?;
    let times = io::read_to_string(LineLimit::new(times))?;
    Ok(Some(lines(&fs::read(path)?, &times)))
}

fn lines(log: &[u8], times: &str) -> Vec<(i64, String)> {
    let lines = timed_lines(log, times).map_while(|(time, line)| {
        let text = strip_ansi_escapes::strip(line);
        let text = String::from_utf8_lossy(&text);
        Some((
            time?,
            printable(&shorten(text.trim_end(), LONGEST)).into_owned(),
        ))
    });
    lines.collect()
}
