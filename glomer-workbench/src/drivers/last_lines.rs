//! Finds the last lines of a log, without repeating those that a node writes for each message.

use std::collections::HashMap;

use glomer_engine::internal::engine::stderr::LogLine;
use glomer_engine::internal::text::excerpt;

/// Number of lines that a run keeps for a node.
const KEPT: usize = 20;
/// Maximum number of bytes that decide the kind of a line.
const KIND_BYTES: usize = 80;

/// What precedes the text in a line of a structured log, in JSON or in logfmt.
const TEXT_KEYS: [&str; 4] = ["\"msg\":", "\"message\":", "\"event\":", "msg="];

/// Returns what a line has in common with others from the same statement: the letters of its text before any JSON
/// or string.
fn kind(line: &str) -> Vec<u8> {
    let structured = TEXT_KEYS.iter().find_map(|key| {
        let (before, after) = line.split_once(key)?;
        // A plain line may quote a message with such a key.
        let is_own_key = line.starts_with('{') || !before.contains('{');
        is_own_key.then_some(after.trim_start().strip_prefix('"')?)
    });
    let (text, ends): (&str, &[u8]) = match (structured, line.strip_prefix('{')) {
        (Some(text), _) => (text, b"{\"'"),
        (None, Some(fields)) => (fields, b"{["),
        (None, None) => (line, b"{\"'"),
    };
    let words = text.bytes().take_while(|byte| !ends.contains(byte));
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
        until: Some(time(seen.last_end)),
        recurs: seen.first_end < seen.last_end,
    });
    lines.collect()
}
