//! The node log files, and the files with the times of their lines.

use std::path::Path;
use std::time::Duration;
use std::{fs, io};

use glomer_engine::internal::drivers::node_records::NodeRecords;

/// Extension of a log.
pub const LOG: &str = "log";
/// Extension of the file beside a log that has the times of its lines. Each of its lines has a
/// time, in ns since the first operation was due, and the length of the log at that time.
pub const TIMES: &str = "times";

/// Returns the content of a file with [`TIMES`].
pub fn times_text(marks: &[(Duration, u64)], origin: Duration) -> String {
    let line = |(time, length): &(Duration, u64)| {
        let since = time.as_nanos() as i128 - origin.as_nanos() as i128;
        format!("{since} {length}\n")
    };
    marks.iter().map(line).collect()
}

/// Splits a log into lines. Each gets the first time in `times` at which the log had that line.
pub fn timed_lines<'a>(
    log: &'a [u8],
    times: &str,
) -> impl Iterator<Item = (Option<i64>, &'a [u8])> + use<'a> {
    let marks = times.lines().filter_map(|line| {
        let (time, length) = line.split_once(' ')?;
        Some((time.parse().ok()?, length.parse().ok()?))
    });
    let marks: Vec<(i64, usize)> = marks.collect();
    let mut end = 0;
    log.split_inclusive(|byte| *byte == b'\n').map(move |line| {
        end += line.len();
        let mark = marks.partition_point(|(_, length)| *length < end);
        (
            marks.get(mark).or(marks.last()).map(|(time, _)| *time),
            line,
        )
    })
}

/// Writes the records of nodes in this process as the same files as for nodes that are processes.
/// Times are measured from `origin`.
///
/// # Errors
/// If a file cannot be written.
pub fn write_records(records: &NodeRecords, folder: &Path, origin: Duration) -> io::Result<()> {
    fs::create_dir_all(folder)?;
    for (name, (text, marks)) in records.states.names.iter().zip(records.logs()) {
        fs::write(name.file(folder, LOG), text)?;
        fs::write(name.file(folder, TIMES), times_text(marks, origin))?;
    }
    records.states.write(folder, origin)
}
