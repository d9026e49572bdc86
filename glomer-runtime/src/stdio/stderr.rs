//! Writes to standard error without ever blocking the node, even if standard error is full, closed
//! or not read.

use std::collections::VecDeque;
use std::fmt::Display;
use std::time::Duration;

use rustix::event::{PollFd, PollFlags};
use rustix::io::Errno;

use super::poll::wait;
use crate::log::{Level, MAX_EXTRA_ERRORS};
use crate::node::AnyNode;

/// The limit of waiting lines, in bytes. A single line may be longer. The node cannot wait for a reader, so this
/// is how far one may fall behind.
const LIMIT: usize = 16 * 1024 * 1024;

/// The number of bytes that a writable pipe accepts without blocking: the minimum that POSIX
/// guarantees.
const PIECE: usize = 512;

/// Writes to standard error as much as possible without blocking.
///
/// It does not make the file non-blocking, since that would affect all processes that have it open.
#[derive(Default)]
pub(super) struct Stderr {
    waiting: VecDeque<String>,
    /// The written part of the first waiting text, in bytes.
    written: usize,
    /// The total length of the waiting lines, in bytes.
    size: usize,
    /// The number of errors that exceeded the limit since no line was last waiting.
    extra_errors: usize,
    /// The number of dropped lines since the last message about them.
    lost: u64,
    /// Whether the last attempt to write failed.
    failed: bool,
}

impl Stderr {
    /// Takes the log of the node, and writes what fits.
    pub(super) fn write_log(&mut self, node: &mut AnyNode) {
        for record in node.take_log() {
            self.log(record.level, record);
        }
        self.write(Duration::ZERO);
    }

    /// Writes a line, as soon as there is room.
    pub(super) fn log(&mut self, level: Level, text: impl Display) {
        let line = format!("{text}\n");
        self.failed = false;
        if self.size + line.len() > LIMIT {
            self.write(Duration::ZERO);
        }

        if self.waiting.is_empty() {
            self.extra_errors = 0;
        } else if self.size + line.len() > LIMIT {
            if level != Level::Error || self.extra_errors == MAX_EXTRA_ERRORS {
                self.lost += 1;
                return;
            }
            self.extra_errors += 1;
        }
        self.size += line.len();
        self.waiting.push_back(line);
    }

    pub(super) fn waits_for_room(&self) -> bool {
        !self.failed && (self.lost > 0 || !self.waiting.is_empty())
    }

    /// Writes what fits. Waits up to `patience` for more room.
    pub(super) fn write(&mut self, patience: Duration) {
        while self.waits_for_room() && has_room(patience) {
            let lost;
            let text = match self.waiting.front() {
                Some(line) => &line[..],
                None => {
                    lost = format!(
                        "glomer {}: {} lines could not be written to standard error\n",
                        Level::Warn,
                        self.lost
                    );
                    &lost
                }
            };
            let rest = &text.as_bytes()[self.written..];
            let is_all = rest.len() <= PIECE;
            match rustix::io::write(rustix::stdio::stderr(), &rest[..rest.len().min(PIECE)]) {
                Ok(written) if is_all && written == rest.len() => self.forget_first(),
                Ok(written) => self.written += written,
                Err(Errno::INTR) => {}
                Err(Errno::AGAIN) => return,
                Err(_) => self.fail(),
            }
        }
    }

    fn forget_first(&mut self) {
        self.written = 0;
        match self.waiting.pop_front() {
            Some(line) => self.size -= line.len(),
            None => self.lost = 0,
        }
    }

    fn fail(&mut self) {
        self.failed = true;
        self.lost += self.waiting.len() as u64;
        self.waiting.clear();
        self.size = 0;
        self.written = 0;
    }
}

fn has_room(patience: Duration) -> bool {
    let stderr = rustix::stdio::stderr();
    let mut fds = [PollFd::new(&stderr, PollFlags::OUT)];
    wait(&mut fds, Some(patience)).is_ok() && !fds[0].revents().is_empty()
}
