//! Reads the files with the standard error of nodes.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};

/// Returns the last lines of a file, at most 16 KiB.
pub fn last_lines(path: &Path, count: usize) -> Vec<String> {
    const READ: u64 = 16 << 10;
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
    let mut lines: Vec<String> = text.lines().rev().take(count).map(str::to_owned).collect();
    lines.reverse();
    lines
}

/// Maximum length of an unfinished line. A longer one is shown as it is.
const LINE_LIMIT: usize = 64 << 10;

/// Maximum number of bytes of a log that the terminal shows at once.
pub(super) const FOLLOWED: u64 = 1 << 20;

/// Drains the complete lines from a buffer, and prefixes each with its node's name.
pub(super) fn take_lines(node: &str, text: &mut Vec<u8>) -> Vec<String> {
    let end = memchr::memrchr(b'\n', text).map_or(0, |end| end + 1);
    let end = if text.len() - end > LINE_LIMIT {
        text.len()
    } else {
        end
    };
    let whole: Vec<u8> = text.drain(..end).collect();
    let named = |line: &str| format!("{node}: {}", line.trim_end());
    String::from_utf8_lossy(&whole).lines().map(named).collect()
}

/// Reads the standard error of nodes during the run.
#[derive(Debug)]
pub struct Follower {
    files: Vec<Followed>,
}

#[derive(Debug)]
struct Followed {
    node: String,
    path: PathBuf,
    read: u64,
    /// The text after the last line break.
    unfinished: Vec<u8>,
}

impl Follower {
    /// Creates a follower for the files of these nodes.
    pub fn new(files: impl IntoIterator<Item = (String, PathBuf)>) -> Follower {
        let files = files.into_iter().map(|(node, path)| Followed {
            node,
            path,
            read: 0,
            unfinished: Vec::new(),
        });
        Follower {
            files: files.collect(),
        }
    }

    /// Returns the new lines since the last call, each with the name of its node.
    pub fn new_lines(&mut self) -> Vec<String> {
        let mut lines = Vec::new();
        for file in &mut self.files {
            let read = File::open(&file.path).and_then(|mut log| {
                log.seek(SeekFrom::Start(file.read))?;
                log.take(FOLLOWED).read_to_end(&mut file.unfinished)
            });
            file.read += read.unwrap_or(0) as u64;
            lines.extend(take_lines(&file.node, &mut file.unfinished));
        }
        lines
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write;

    #[test]
    fn follows_a_file_line_by_line_and_shows_its_end() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("n1.log");
        let mut file = File::create(&path).unwrap();
        let mut follower = Follower::new([("n1".to_owned(), path.clone())]);
        assert!(follower.new_lines().is_empty());
        write!(file, "one\ntwo").unwrap();
        assert_eq!(follower.new_lines(), ["n1: one"]);
        writeln!(file, " and a half\nthree").unwrap();
        assert_eq!(follower.new_lines(), ["n1: two and a half", "n1: three"]);
        assert_eq!(last_lines(&path, 2), ["two and a half", "three"]);
        assert!(last_lines(&dir.path().join("n2.log"), 2).is_empty());
    }
}
