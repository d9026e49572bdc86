//! A program's standard input and output.

use std::collections::VecDeque;
use std::io::{self, ErrorKind, Read, Write};
use std::os::fd::OwnedFd;
use std::process::{ChildStdin, ChildStdout};

use rustix::fs::fstat;
use rustix::io::ioctl_fionbio;
use rustix::pipe::fcntl_setpipe_size;

use crate::FileId;

/// The size of a pipe in bytes, if the system permits it.
const SIZE: usize = 256 << 10;

pub(super) struct Input {
    /// The id of the pipe, which both its ends have.
    pub(super) id: FileId,
    pipe: Option<ChildStdin>,
    unwritten: VecDeque<u8>,
    is_closing: bool,
}

impl Input {
    pub(super) fn new(pipe: ChildStdin) -> io::Result<Input> {
        ioctl_fionbio(&pipe, true)?;
        let about = fstat(&pipe)?;
        Ok(Input {
            id: (about.st_dev, about.st_ino),
            pipe: Some(pipe),
            unwritten: VecDeque::new(),
            is_closing: false,
        })
    }

    pub(super) fn add(&mut self, bytes: &[u8]) {
        if self.pipe.is_some() {
            self.unwritten.extend(bytes);
        }
    }

    pub(super) fn waiting(&self) -> usize {
        self.unwritten.len()
    }

    pub(super) fn close(&mut self) {
        self.is_closing = true;
    }

    /// Writes as many bytes as the pipe accepts. Returns whether this was the end of the input.
    pub(super) fn feed(&mut self) -> io::Result<bool> {
        let Some(pipe) = &mut self.pipe else {
            return Ok(false);
        };
        while !self.unwritten.is_empty() {
            match pipe.write(self.unwritten.as_slices().0) {
                Ok(count) => drop(self.unwritten.drain(..count)),
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                // The program has closed its standard input.
                Err(error) if error.kind() == ErrorKind::BrokenPipe => self.unwritten.clear(),
                Err(error) => return Err(error),
            }
        }
        if self.unwritten.is_empty() {
            // Release the memory of a burst.
            self.unwritten = VecDeque::new();
        }
        let is_end = self.is_closing && self.unwritten.is_empty();
        if is_end {
            self.pipe = None;
        }
        Ok(is_end)
    }
}

pub(super) struct Output {
    pipe: ChildStdout,
    /// The bytes read so far.
    pub(super) bytes: Vec<u8>,
    /// The number of earlier bytes of this turn that steps have handed over.
    pub(super) handed_over: usize,
    buffer: Vec<u8>,
    /// Whether the program has exceeded the limit.
    pub(super) is_too_long: bool,
}

impl Output {
    /// Maximum output of a turn in bytes.
    pub(super) const LIMIT: usize = 128 << 20;

    pub(super) fn new(pipe: ChildStdout) -> io::Result<Output> {
        ioctl_fionbio(&pipe, true)?;
        // A smaller pipe also works.
        let _ = fcntl_setpipe_size(&pipe, SIZE);
        Ok(Output {
            pipe,
            bytes: Vec::new(),
            handed_over: 0,
            buffer: vec![0; SIZE],
            is_too_long: false,
        })
    }

    /// Returns whether a file of the program is the other end of this pipe.
    pub(super) fn is_written_by(&self, file: &OwnedFd) -> io::Result<bool> {
        let ours = fstat(&self.pipe)?;
        let theirs = fstat(file)?;
        Ok((ours.st_dev, ours.st_ino) == (theirs.st_dev, theirs.st_ino))
    }

    /// Returns whether so many further bytes are within the limit. If not, the turn fails.
    pub(super) fn admits(&mut self, count: u64) -> bool {
        self.is_too_long |= count > (Output::LIMIT - self.handed_over - self.bytes.len()) as u64;
        !self.is_too_long
    }

    /// Reads all available bytes. Returns whether there were any.
    pub(super) fn take(&mut self) -> io::Result<bool> {
        let before = self.bytes.len();
        loop {
            match self.pipe.read(&mut self.buffer) {
                Ok(0) => break,
                Ok(count) if !self.admits(count as u64) => break,
                Ok(count) => {
                    self.bytes.extend_from_slice(&self.buffer[..count]);
                    if count < self.buffer.len() {
                        break;
                    }
                }
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                Err(error) => return Err(error),
            }
        }
        Ok(self.bytes.len() > before)
    }
}
