//! Splits the output of a process into lines.

use bytes::{Bytes, BytesMut};

/// The maximum length of a line in bytes. The nodes have the same limit.
pub(super) const LONGEST: usize = 16 << 20;

/// The number of bytes of a longer line that are kept for the log.
const SHOWN: usize = 256;

/// The approximate number of bytes per read.
const BATCH: usize = 64 * 1024;

/// The output that was read, but not processed.
#[derive(Debug, Default)]
pub(super) struct Lines {
    buffer: BytesMut,
    /// The number of bytes that contain no line feed.
    searched: usize,
    /// The beginning of a line that is too long. The rest is dropped.
    too_long: Option<Bytes>,
}

/// A line without its line feed.
#[derive(Debug)]
pub(super) enum Line {
    Whole(Bytes),
    /// The beginning of a line that is too long.
    TooLong(Bytes),
}

impl Lines {
    /// Returns the buffer to read into.
    pub(super) fn buffer(&mut self) -> &mut BytesMut {
        self.buffer.reserve(BATCH);
        &mut self.buffer
    }

    /// Takes the next complete line.
    pub(super) fn next(&mut self) -> Option<Line> {
        let found = memchr::memchr(b'\n', &self.buffer[self.searched..]);
        let Some(length) = found else {
            self.searched = self.buffer.len();
            if self.buffer.len() > LONGEST {
                self.forget();
            } else if self.too_long.is_some() {
                self.buffer.clear();
                self.searched = 0;
            }
            return None;
        };
        let line = self.buffer.split_to(self.searched + length + 1).freeze();
        self.searched = 0;
        Some(match self.too_long.take() {
            Some(start) => Line::TooLong(start),
            None => Line::Whole(line.slice(..line.len() - 1)),
        })
    }

    /// Keeps only the beginning of the current line.
    fn forget(&mut self) {
        let start = &self.buffer[..SHOWN.min(self.buffer.len())];
        let start = Bytes::copy_from_slice(start);
        self.too_long.get_or_insert(start);
        self.buffer = BytesMut::new();
        self.searched = 0;
    }
}
