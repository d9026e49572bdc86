//! Finds the crash of a node in a Maelstrom run. Only its log records that: Maelstrom then writes no results.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::path::Path;

use glomer_engine::internal::engine::problem::{Problem, ProblemKind};
use glomer_runtime::driver::NodeName;
use glomer_test::internal::stored::folder;
use glomer_test::internal::stored::save::JEPSEN_LOG;

/// Longer lines are read in pieces, since the log quotes whatever nodes wrote.
const MAX_LINE_BYTES: u64 = 64 << 10;

/// Returns the first crash in the log of the run in `dir`, if it has a log.
///
/// # Errors
/// If the log cannot be read. The error names the file.
pub(in crate::command) fn maelstrom_crash(dir: &Path) -> io::Result<Option<Problem>> {
    if !folder::has_file(dir, JEPSEN_LOG)? {
        return Ok(None);
    }
    let path = dir.join(JEPSEN_LOG);
    File::open(&path)
        .and_then(first_crash)
        .map_err(folder::with_path(&path))
}

fn first_crash(log: File) -> io::Result<Option<Problem>> {
    let mut log = BufReader::new(log);
    let mut line = Vec::new();
    while log
        .by_ref()
        .take(MAX_LINE_BYTES)
        .read_until(b'\n', &mut line)?
        > 0
    {
        if let Some(problem) = crash(&String::from_utf8_lossy(&line)) {
            return Ok(Some(problem));
        }
        line.clear();
    }
    Ok(None)
}

fn crash(line: &str) -> Option<Problem> {
    let (node, rest) = line
        .trim_start_matches("Caused by: ")
        .strip_prefix("clojure.lang.ExceptionInfo: Node ")?
        .split_once(" crashed with exit status ")?;
    NodeName::of_test(&[node]).ok()?;
    let code: i32 = rest.split('.').next()?.trim().parse().ok()?;
    let status = format!("exit status {code}");
    Some(Problem::of(
        node,
        ProblemKind::Crashed {
            status,
            ready: true,
        },
    ))
}
