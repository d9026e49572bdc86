//! Reads lines from standard input.

use std::borrow::Cow;
use std::io;
use std::time::Duration;

use memchr::memchr;
use rustix::event::{PollFd, PollFlags};
use rustix::io::Errno;

use super::poll::wait;
use crate::line_limit;
use crate::node::AnyNode;
use crate::watch::{Watch, during};

/// The limit is half of what the workbench waits for a turn. The workbench counts errors on
/// standard error.
const WATCH: Watch = Watch {
    prefix: "glomer error: ",
    limit: Duration::from_secs(5),
    // The workbench does.
    ends_process: false,
    seed: None,
};

/// The number of bytes to read at once.
const BATCH: usize = 64 * 1024;

/// The size of a page in bytes. Reads begin at a page, because some processors (AMD's Zen 3) copy
/// to the first 31 bytes after it at a fifth of their speed.
const PAGE: usize = 4096;

/// The part of a too long line that the error shows, in bytes.
const EXCERPT: usize = 256;

/// Standard input, split into lines.
pub(super) struct Input {
    buffer: Vec<u8>,
    /// The end of the data in the buffer.
    filled: usize,
    /// The end of the lines that were taken.
    taken: usize,
    /// The end of the part that was searched for a line feed.
    searched: usize,
    max_line: usize,
    /// The beginning of a line that is too long. The rest is dropped.
    refused: Option<Vec<u8>>,
    ended: bool,
    /// Whether another process has made the file non-blocking.
    is_nonblocking: bool,
    /// The name of the node, if the watchdog watches its functions.
    watched: Option<String>,
}

pub(super) enum Line<'a> {
    Whole(&'a [u8]),
    /// The beginning of a line that is too long.
    TooLong(Cow<'a, [u8]>),
}

impl Input {
    pub(super) fn new(max_line: usize) -> Self {
        let buffer = Vec::new();
        Self {
            buffer,
            filled: 0,
            taken: 0,
            searched: 0,
            max_line,
            refused: None,
            ended: false,
            is_nonblocking: false,
            watched: None,
        }
    }

    /// Makes the watchdog report functions that take real time. In virtual time, the clock stands
    /// still meanwhile.
    pub(super) fn watch(&mut self, node: &str) {
        self.watched = Some(node.to_owned());
    }

    /// Returns whether [`read`](Self::read) blocks until there is input.
    pub(super) fn waits(&self) -> bool {
        !self.is_nonblocking
    }

    /// Reads the available input, and usually waits for it. Returns false at the end of input.
    pub(super) fn read(&mut self) -> io::Result<bool> {
        self.make_room();
        let room = &mut self.buffer[self.filled..self.filled + BATCH];
        let read = loop {
            match rustix::io::read(rustix::stdio::stdin(), &mut *room) {
                Err(Errno::INTR) => {}
                Err(Errno::AGAIN) => {
                    self.is_nonblocking = true;
                    return Ok(true);
                }
                result => break result?,
            }
        };
        self.filled += read;
        self.ended = read == 0;
        Ok(!self.ended)
    }

    /// Makes room for the next read.
    fn make_room(&mut self) {
        let rest = self.taken..self.filled;
        let length = rest.len() + 2 * PAGE + BATCH;
        if self.buffer.len() < self.filled + BATCH || self.buffer.len() < length {
            self.buffer.resize(length.max(self.filled + BATCH), 0);
        }
        if rest.len() > self.taken {
            // A long line stays in place, so that its parts are not copied again and again.
            return;
        }
        // The free part begins at a page.
        let page = self.buffer.as_ptr().align_offset(PAGE);
        let start = page + rest.len().next_multiple_of(PAGE) - rest.len();
        self.searched = self.searched - self.taken + start;
        self.filled = start + rest.len();
        self.taken = start;
        self.buffer.copy_within(rest, start);
        if length <= 4 * BATCH {
            // Frees the memory of a long line.
            self.buffer.truncate(4 * BATCH);
            self.buffer.shrink_to(4 * BATCH);
        }
    }

    /// Waits for input and reads it. Returns false at the end of input.
    pub(super) fn read_or_wait(&mut self) -> io::Result<bool> {
        if self.is_nonblocking {
            let stdin = rustix::stdio::stdin();
            wait(&mut [PollFd::new(&stdin, PollFlags::IN)], None)?;
        }
        self.read()
    }

    /// Returns the next complete line without taking it.
    pub(super) fn peek(&self) -> Option<&[u8]> {
        let rest = &self.buffer[self.taken..self.filled];
        let end = rest.iter().position(|byte| *byte == b'\n')?;
        Some(&rest[..end])
    }

    /// Passes the next line to the node. Returns false if there is none yet.
    pub(super) fn hand_over(&mut self, node: &mut AnyNode) -> bool {
        let max_line = self.max_line;
        let watched = self.watched.take();
        match self.next_line() {
            Some(Line::Whole(line)) => match &watched {
                Some(name) => during(WATCH, name, line, || node.receive(line)),
                None => node.receive(line),
            },
            Some(Line::TooLong(start)) => node.refuse(&start, line_limit::exceeded(max_line)),
            None => {
                self.watched = watched;
                return false;
            }
        }
        self.watched = watched;
        true
    }

    /// Takes the next line. At the end of input, the last line may lack its line feed.
    pub(super) fn next_line(&mut self) -> Option<Line<'_>> {
        let Some(length) = memchr(b'\n', &self.buffer[self.searched..self.filled]) else {
            return self.unfinished_line();
        };
        let start = self.taken;
        let end = self.searched + length;
        self.taken = end + 1;
        self.searched = self.taken;
        if let Some(start) = self.refused.take() {
            return Some(Line::TooLong(start.into()));
        }
        let line = &self.buffer[start..end];
        Some(if line.len() > self.max_line {
            Line::TooLong(line.into())
        } else {
            Line::Whole(line)
        })
    }

    /// Takes the part after the last line feed, if the input has ended or the part is too long.
    fn unfinished_line(&mut self) -> Option<Line<'_>> {
        let rest = self.taken..self.filled;
        self.searched = rest.end;
        if self.refused.is_none() && rest.len() > self.max_line {
            let excerpt = rest.start..rest.start + EXCERPT.min(rest.len());
            self.refused = Some(self.buffer[excerpt].into());
        }
        if self.refused.is_some() || self.ended {
            self.taken = rest.end;
        }
        if !self.ended {
            return None;
        }
        match self.refused.take() {
            Some(start) => Some(Line::TooLong(start.into())),
            None => (!rest.is_empty()).then(|| Line::Whole(&self.buffer[rest])),
        }
    }
}
