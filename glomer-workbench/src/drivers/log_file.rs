//! A log that loses its middle when it grows too long.
//!
//! The node appends to the file itself. A pipe would block the node at nondeterministic moments.
//!
//! While the node runs, the omitted middle is a hole in the file, so `ls` shows more than the log takes on the disk.
//! On macOS, and on a file system without holes, the file is shortened instead, once the paused node has finished its
//! writes. Lines can then be lost if the machine is overloaded, or if their process has left the node's process group,
//! and so is not paused.
//!
//! Truncation may lag behind on an overloaded machine, or while a pager blocks the command's output.

use std::fs::File;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::time::Duration;
use std::{io, mem, thread};

use glomer_runtime::internal::LogLine;
use memchr::{memchr, memmem, memrchr, memrchr_iter};

use super::panics;

/// The marks of the lines that survive truncation, because verdicts depend on them.
const REPORTS: [&str; 2] = [LogLine::ERROR, LogLine::WARNING];
/// Maximum length of a spared line, and how far truncation may move to reach the end of a line.
const LINE: u64 = 4 << 10;
/// Number of bytes that are read at once.
pub(super) const PIECE: u64 = 256 << 10;
/// How long a queued write may take to begin.
const QUEUED_WRITE_DELAY: Duration = Duration::from_millis(10);
/// Ends the wait for a process that cannot be paused, and keeps writing.
const MAX_WAITS: usize = 16;

/// The first byte of a new log while its node runs. On Linux, `echo … > /dev/stderr` opens the file again, and empties
/// it. The length would not show that, because the log may have grown again by the next look.
const SENTINEL: u8 = 0x1f;

/// A log. Once truncated, it consists of its head, the spared lines, a note, and its tail.
///
/// A *position* counts the bytes that the node wrote, and an *offset* those of the file, without the sentinel.
pub(super) struct LogFile {
    file: File,
    sentinel_length: u64,
    pub(super) limit: u64,
    /// The length of the beginning.
    head: u64,
    /// The position and the offset at which the end begins.
    tail_position: u64,
    tail_offset: u64,
    /// The spared lines of each kind.
    spared: [Vec<u8>; 2],
    /// The lines around the first uncaught panic.
    panic: Vec<u8>,
}

impl LogFile {
    /// Opens an existing log, with a limit of at least 64 KiB.
    pub(super) fn open(path: &Path, limit: u64) -> io::Result<LogFile> {
        Ok(LogFile {
            file: File::options().read(true).write(true).open(path)?,
            sentinel_length: 0,
            limit,
            head: 0,
            tail_position: 0,
            tail_offset: 0,
            spared: Default::default(),
            panic: Vec::new(),
        })
    }

    /// Creates a log that begins with the sentinel.
    pub(super) fn create(path: &Path, limit: u64) -> io::Result<LogFile> {
        File::create_new(path)?.write_all_at(&[SENTINEL], 0)?;
        Ok(LogFile {
            sentinel_length: 1,
            ..LogFile::open(path, limit)?
        })
    }

    /// Removes the sentinel from a log within its limit, once the node has exited. Returns whether the node has
    /// overwritten the log, and so the sentinel was gone.
    pub(super) fn remove_sentinel(&mut self) -> io::Result<bool> {
        if mem::take(&mut self.sentinel_length) == 0 {
            return Ok(false);
        }
        let bytes = self.read(0, u64::MAX)?;
        let Some(lines) = bytes.strip_prefix(&[SENTINEL]) else {
            return Ok(true);
        };
        self.replace_end(0, lines)?;
        Ok(false)
    }

    fn replace_end(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let start = self.sentinel_length + offset;
        self.file.write_all_at(bytes, start)?;
        self.file.set_len(start + bytes.len() as u64)
    }

    /// Returns the length of the file.
    pub(super) fn length(&self) -> io::Result<u64> {
        Ok(self
            .file
            .metadata()?
            .len()
            .saturating_sub(self.sentinel_length))
    }

    /// Returns the length of the head and the tail, which is about what the file takes on the disk.
    pub(super) fn kept(&self) -> io::Result<u64> {
        Ok(self.written()? - self.missing())
    }

    /// Returns the number of bytes that the node has written.
    pub(super) fn written(&self) -> io::Result<u64> {
        Ok(self.tail_position + self.length()?.saturating_sub(self.tail_offset))
    }

    /// Returns the number of bytes that truncation removed.
    fn missing(&self) -> u64 {
        self.tail_position - self.head
    }

    /// Converts a position to an offset. A removed position maps to the end of the note.
    pub(super) fn offset(&self, position: u64) -> u64 {
        if position <= self.head {
            position
        } else {
            self.tail_offset + position.saturating_sub(self.tail_position)
        }
    }

    /// Reads up to `max_bytes` from `position`, and advances it. If the log was truncated after
    /// `position`, skips to the tail and also returns `true`.
    pub(super) fn read_on(
        &self,
        position: &mut u64,
        max_bytes: u64,
    ) -> io::Result<(Vec<u8>, bool)> {
        let has_gap = *position < self.tail_position;
        *position = self.tail_position.max(*position);
        let bytes = self.read(self.offset(*position), max_bytes)?;
        *position += bytes.len() as u64;
        Ok((bytes, has_gap))
    }

    fn read(&self, offset: u64, max_bytes: u64) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; self.length()?.saturating_sub(offset).min(max_bytes) as usize];
        self.file
            .read_exact_at(&mut bytes, self.sentinel_length + offset)?;
        Ok(bytes)
    }

    /// Keeps a quarter of the limit at each end of a log that has exceeded the limit. The result
    /// does not depend on earlier truncations. Bytes that the node writes meanwhile may be lost.
    pub(super) fn truncate(&mut self) -> io::Result<()> {
        self.advance_tail()?;
        if self.missing() == 0 {
            return Ok(());
        }

        let note = format!(
            "\nglomer: {} bytes are omitted here, except for their first errors and warnings, because the \
             log exceeds {} bytes\n",
            self.missing(),
            self.limit
        );
        let mut rest = [&self.spared.concat(), &self.panic, note.as_bytes()].concat();
        let tail = self.read(self.tail_offset, self.limit)?;
        self.tail_offset = self.head + rest.len() as u64;
        rest.extend(tail);
        self.replace_end(self.head, &rest)
    }

    /// Frees the disk space of the middle, after the node was told to pause. A hole leaves the end of the file
    /// in place, so no write is lost. A later [`truncate`](Self::truncate) closes the hole.
    pub(super) fn free_middle(&mut self) -> io::Result<()> {
        self.advance_tail()?;
        // The search for reports needs the line break before the tail.
        let length = (self.tail_offset - self.head).saturating_sub(1);
        punch_hole(&self.file, self.sentinel_length + self.head, length).or_else(|_| {
            // Not every file system has holes.
            self.wait_for_writes()?;
            self.truncate()
        })
    }

    /// Waits for the writes in progress, which `SIGSTOP` does not end. Writes to one file exclude each other,
    /// so rewriting the first byte waits for the current one. Those of other threads may be queued behind it.
    fn wait_for_writes(&self) -> io::Result<()> {
        for _ in 0..MAX_WAITS {
            let length = self.length()?;
            thread::sleep(QUEUED_WRITE_DELAY);
            self.file
                .write_all_at(&self.read(0, 1)?, self.sentinel_length)?;
            if self.length()? == length {
                break;
            }
        }
        Ok(())
    }

    /// Shortens the tail to a quarter of the limit, without changing the file.
    fn advance_tail(&mut self) -> io::Result<()> {
        let length = self.length()?;
        let quarter = self.limit / 4;
        if self.missing() == 0 {
            let last = self.read(quarter - LINE, LINE)?;
            self.head =
                memrchr(b'\n', &last).map_or(quarter, |end| quarter - LINE + end as u64 + 1);
            self.tail_position = self.head;
            self.tail_offset = self.head;
        }
        let start = length.saturating_sub(quarter);
        if start <= self.tail_offset {
            return Ok(());
        }
        let start = start + memchr(b'\n', &self.read(start - 1, LINE)?).unwrap_or(0) as u64;
        self.spare_reports(start)?;
        self.tail_position += start - self.tail_offset;
        self.tail_offset = start;
        Ok(())
    }

    /// Collects the errors and warnings that begin between the last truncation and this offset.
    fn spare_reports(&mut self, end: u64) -> io::Result<()> {
        for from in (self.tail_offset..end).step_by(PIECE as usize) {
            let length = PIECE.min(end - from);
            let piece = self.read(from - 1, length + LINE)?;
            if self.panic.is_empty()
                && let Some(at) = panics::first_offset(&piece).filter(|at| *at as u64 <= length)
            {
                // Python names the thread in the line before.
                let start = memrchr_iter(b'\n', &piece[..at]).nth(2).unwrap_or(0);
                let report = self.read(from - 1 + start as u64, LINE)?;
                self.panic = report[..memrchr(b'\n', &report).unwrap_or(0)].to_vec();
            }
            for (report, spared) in REPORTS.iter().zip(&mut self.spared) {
                for start in memmem::find_iter(&piece[1..], report) {
                    if start as u64 >= length || spared.len() as u64 > self.limit / 16 {
                        break;
                    }
                    // The line has the byte before its mark, too.
                    let line = &piece[start..piece.len().min(start + LINE as usize)];
                    let line = &line[..memchr(b'\n', &line[1..]).map_or(line.len(), |end| end + 1)];
                    let text = String::from_utf8_lossy(line);
                    if line[0] == b'\n' || LogLine::without_lead(&text).len() < text.len() {
                        spared.push(b'\n');
                        spared.extend_from_slice(&line[1..]);
                    }
                }
            }
        }
        Ok(())
    }
}

#[cfg(target_os = "linux")]
fn punch_hole(file: &File, offset: u64, length: u64) -> io::Result<()> {
    use rustix::fs::{FallocateFlags, fallocate};

    let flags = FallocateFlags::PUNCH_HOLE | FallocateFlags::KEEP_SIZE;
    Ok(fallocate(file, flags, offset, length)?)
}

#[cfg(not(target_os = "linux"))]
fn punch_hole(_file: &File, _offset: u64, _length: u64) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    const LIMIT: u64 = 64 << 10;

    /// Returns a log of 100,000 lines that was shortened after each `period` of them, and truncated at its
    /// end.
    fn truncated_log(period: usize, shorten: fn(&mut LogFile) -> io::Result<()>) -> String {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("log");
        let mut log = LogFile::create(&path, LIMIT).unwrap();
        let mut node = File::options().append(true).open(&path).unwrap();
        let line = |number: usize| match number % 1_000 {
            500 => format!("glomer error: {number}\n"),
            _ if number % 30_000 == 29_999 => {
                format!("thread 'a' panicked at a.rs:{number}:\nno\n")
            }
            _ => format!("line {number}\n"),
        };
        let lines: Vec<String> = (0..100_000).map(line).collect();
        for some in lines.chunks(period) {
            node.write_all(some.concat().as_bytes()).unwrap();
            shorten(&mut log).unwrap();
        }
        log.truncate().unwrap();
        assert!(!log.remove_sentinel().unwrap());
        let written = log.written().unwrap();
        assert_eq!(written, lines.concat().len() as u64);
        let last = log.read_on(&mut (written - 6), 9).unwrap();
        assert_eq!(last, (b"99999\n".to_vec(), false));
        assert!(log.read_on(&mut (written / 2), 9).unwrap().1);
        std::fs::read_to_string(path).unwrap()
    }

    #[test]
    fn a_log_keeps_its_ends_and_its_errors_whenever_it_is_truncated() {
        let log = truncated_log(100_000, LogFile::truncate);
        assert!(log.len() as u64 <= LIMIT);
        assert!(log.starts_with("line 0\n") && log.ends_with("line 99999\n"));
        assert_eq!(log.matches("\nglomer error: ").count(), 100);
        let first = &panics::find("n0", &log, panics::Fate::Served, |_| None)[0];
        assert_eq!(
            (first.place.as_deref(), &*first.message),
            (Some("a.rs:29999"), "no")
        );
        assert_eq!(log.matches("bytes are omitted here").count(), 1);
        for period in [7_001, 33_333, 99_999] {
            for shorten in [LogFile::truncate, LogFile::free_middle] {
                assert!(truncated_log(period, shorten) == log, "{period}");
            }
        }
    }
}
