//! Refuses overlong lines while they are read, so that a small compressed file cannot fill the memory
//! with one line.

use std::io::{self, ErrorKind, Read};

/// The maximum length of a line, in bytes. A node's line may have 64 MiB, and grows as EDN.
const MAX_BYTES: usize = 256 << 20;

/// The maximum size of one read. It is below the limit, so a line inside a read needs no check.
const CHUNK_BYTES: usize = 1 << 20;

/// A reader that fails with [`ErrorKind::FileTooLarge`] at a line of more than 256 MiB.
#[derive(Debug)]
pub struct LineLimit<R> {
    input: R,
    /// The number of the current line, from 1.
    line: usize,
    /// The bytes of the current line so far.
    len: usize,
}

impl<R: Read> LineLimit<R> {
    /// Limits the lines of `input`.
    pub fn new(input: R) -> LineLimit<R> {
        LineLimit {
            input,
            line: 1,
            len: 0,
        }
    }
}

impl<R: Read> Read for LineLimit<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let room = buffer.len().min(CHUNK_BYTES);
        let read = self.input.read(&mut buffer[..room])?;
        let chunk = &buffer[..read];
        self.len += memchr::memchr2(b'\n', b'\r', chunk).unwrap_or(read);
        if self.len > MAX_BYTES {
            let text = format!(
                "line {} is longer than {} MiB, which is the limit. If the file is not damaged, put \
                 each entry on a separate line",
                self.line,
                MAX_BYTES >> 20
            );
            return Err(io::Error::new(ErrorKind::FileTooLarge, text));
        }
        if let Some(end) = memchr::memrchr2(b'\n', b'\r', chunk) {
            self.line += memchr::memchr_iter(b'\n', chunk).count();
            self.len = read - end - 1;
        }
        Ok(read)
    }
}
