//! Reads the files with the standard error of nodes.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::Path;

use glomer_runtime::internal::LogLine;

/// Returns the last lines of a file, at most 16 KiB, without the middle of a backtrace.
pub fn last_lines(path: &Path, count: usize) -> Vec<String> {
    const READ: u64 = 64 << 10;
    const KEPT: usize = 16 << 10;
    let read = || -> io::Result<Vec<u8>> {
        let mut file = File::open(path)?;
        let length = file.metadata()?.len();
        file.seek(SeekFrom::Start(length.saturating_sub(READ)))?;
        let mut bytes = Vec::new();
        file.take(READ).read_to_end(&mut bytes)?;
        Ok(bytes)
    };
    let bytes = read().unwrap_or_default();
    let text = String::from_utf8_lossy(&bytes);
    let lines: Vec<_> = text.lines().map(|line| ((), line.to_owned())).collect();
    let text: String = folded(&lines)
        .into_iter()
        .map(|((), line)| line + "\n")
        .collect();
    let end = &text[text.ceil_char_boundary(text.len().saturating_sub(KEPT))..];
    let mut lines: Vec<String> = end.lines().rev().take(count).map(str::to_owned).collect();
    lines.reverse();
    lines
}

/// Leaves out the middle of each long block of indented lines, such as a backtrace, which would push its
/// message out of sight. Each line comes with data such as its time.
pub(crate) fn folded<T: Copy>(lines: &[(T, String)]) -> Vec<(T, String)> {
    const LONG_BLOCK: usize = 30;
    const KEPT: usize = 2;

    let is_indented = |(_, line): &(T, String)| line.starts_with([' ', '\t']);
    let mut shown = Vec::new();
    for block in lines.chunk_by(|one, next| is_indented(one) && is_indented(next)) {
        if block.len() < LONG_BLOCK {
            shown.extend_from_slice(block);
            continue;
        }
        let gap = format!("  … {} lines are only in the file", block.len() - 2 * KEPT);
        shown.extend_from_slice(&block[..KEPT]);
        shown.push((block[KEPT].0, gap));
        shown.extend_from_slice(&block[block.len() - KEPT..]);
    }
    shown
}

/// Maximum length of an unfinished line. A longer one is shown as it is.
const LINE_LIMIT: usize = 64 << 10;

/// Maximum number of bytes of a log that the terminal shows at once.
pub(super) const FOLLOWED: u64 = 1 << 20;

fn drain_complete_lines(text: &mut Vec<u8>) -> Vec<u8> {
    let end = memchr::memrchr(b'\n', text).map_or(0, |end| end + 1);
    let end = if text.len() - end > LINE_LIMIT {
        text.len()
    } else {
        end
    };
    // Without optimisation, `drain` and `collect` copy byte by byte, while nodes fill the disk.
    let rest = text.split_off(end);
    std::mem::replace(text, rest)
}

/// Drains the complete lines from a buffer, and returns their first warning about a task that keeps
/// waking itself.
pub(super) fn take_self_waking(text: &mut Vec<u8>) -> Option<String> {
    let whole = drain_complete_lines(text);
    // Splitting a busy log into lines would delay messages in real time.
    memchr::memmem::find_iter(&whole, LogLine::WARNING).find_map(|start| {
        let rest = &whole[start..];
        match LogLine::read(&String::from_utf8_lossy(
            &rest[..memchr::memchr(b'\n', rest)?],
        )) {
            LogLine::SelfWaking(warning) => Some(warning.to_owned()),
            _ => None,
        }
    })
}

/// Drains the complete lines from a buffer, and prefixes each with its node's name.
pub(super) fn take_lines(node: &str, text: &mut Vec<u8>) -> Vec<String> {
    let whole = drain_complete_lines(text);
    let named = |line: &str| format!("{node}: {}", line.trim_end());
    String::from_utf8_lossy(&whole).lines().map(named).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn follows_a_file_line_by_line_and_shows_its_end() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("n1.log");
        let mut buffer = Vec::new();
        assert!(take_lines("n1", &mut buffer).is_empty());
        buffer.extend(b"one\ntwo");
        assert_eq!(take_lines("n1", &mut buffer), ["n1: one"]);
        buffer.extend(b" and a half\nthree\n");
        assert_eq!(
            take_lines("n1", &mut buffer),
            ["n1: two and a half", "n1: three"]
        );
        std::fs::write(&path, "one\ntwo and a half\nthree\n").unwrap();
        assert_eq!(last_lines(&path, 2), ["two and a half", "three"]);
        assert!(last_lines(&dir.path().join("n2.log"), 2).is_empty());
    }
}
