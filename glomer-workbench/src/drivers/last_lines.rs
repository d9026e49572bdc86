//! Finds the last lines of a log, without repeating those that a node writes for each message.

use std::collections::HashMap;

use glomer_engine::internal::engine::stderr::LogLine;
use glomer_engine::internal::text::excerpt;

/// Number of lines that a run keeps for a node.
const KEPT: usize = 20;
/// Maximum number of bytes that decide the kind of a line.
const KIND_BYTES: usize = 80;

/// Returns what a line has in common with others from the same statement: its letters before any JSON or string.
fn kind(line: &str) -> Vec<u8> {
    let words = line.bytes().take_while(|byte| !b"{\"'".contains(byte));
    let letters = words.filter(|byte| byte.is_ascii_alphabetic() || !byte.is_ascii());
    letters.take(KIND_BYTES).collect()
}

/// Returns the last line of each kind, oldest first. `time` says when the log had reached a length.
pub(super) fn of_each_kind(log: &str, time: impl Fn(u64) -> i64) -> Vec<LogLine> {
    struct Seen<'a> {
        last: &'a str,
        first_end: u64,
        last_end: u64,
    }
    let mut kinds: HashMap<Vec<u8>, Seen<'_>> = HashMap::new();
    let mut end = 0;
    for line in log.split_inclusive('\n') {
        end += line.len() as u64;
        // The explanation has other sources for the lines that nodes write for Glomer.
        if line.trim().is_empty() || line.starts_with("glomer") {
            continue;
        }
        let seen = kinds.entry(kind(line)).or_insert(Seen {
            last: line,
            first_end: end,
            last_end: end,
        });
        seen.last = line;
        seen.last_end = end;
    }
    let mut kinds: Vec<Seen<'_>> = kinds.into_values().collect();
    kinds.sort_by_key(|seen| seen.last_end);
    let last = kinds[kinds.len().saturating_sub(KEPT)..].iter();
    let lines = last.map(|seen| LogLine {
        text: excerpt(seen.last.trim().as_bytes()),
        since: time(seen.first_end),
        recurs: seen.first_end < seen.last_end,
    });
    lines.collect()
}
