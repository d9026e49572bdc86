//! A program's standard input and output.

use std::io::{self, ErrorKind, Read, Write};
use std::os::fd::OwnedFd;
use std::process::{ChildStdin, ChildStdout};

use rustix::fs::fstat;
use rustix::io::ioctl_fionbio;
use rustix::pipe::fcntl_setpipe_size;

/// The size of a pipe in bytes, if the system permits it.
const SIZE: usize = 256 << 10;

pub(super) struct Input {
    pipe: Option<ChildStdin>,
    unwritten: Vec<u8>,
    is_closing: bool,
}

impl Input {
    pub(super) fn new(pipe: ChildStdin) -> io::Result<Input> {
        ioctl_fionbio(&pipe, true)?;
        Ok(Input {
            pipe: Some(pipe),
            unwritten: Vec::new(),
            is_closing: false,
        })
    }

    pub(super) fn add(&mut self, bytes: &[u8]) {
        if self.pipe.is_some() {
            self.unwritten.extend_from_slice(bytes);
        }
    }

    pub(super) fn close(&mut self) {
        self.is_closing = true;
    }

    /// Writes as many bytes as the pipe accepts. Returns whether this was the end of the input.
    pub(super) fn feed(&mut self) -> io::Result<bool> {
        let Some(pipe) = &mut self.pipe else {
            return Ok(false);
        };
        let mut written = 0;
        while written < self.unwritten.len() {
            match pipe.write(&self.unwritten[written..]) {
                Ok(count) => written += count,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                // The program has closed its standard input.
                Err(error) if error.kind() == ErrorKind::BrokenPipe => {
                    written = self.unwritten.len();
                }
                Err(error) => return Err(error),
            }
        }
        self.unwritten.drain(..written);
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
    buffer: Vec<u8>,
}

impl Output {
    pub(super) fn new(pipe: ChildStdout) -> io::Result<Output> {
        ioctl_fionbio(&pipe, true)?;
        // A smaller pipe also works.
        let _ = fcntl_setpipe_size(&pipe, SIZE);
        Ok(Output {
            pipe,
            bytes: Vec::new(),
            buffer: vec![0; SIZE],
        })
    }

    /// Returns whether a file of the program is the other end of this pipe.
    pub(super) fn is_written_by(&self, file: &OwnedFd) -> io::Result<bool> {
        let (ours, theirs) = (fstat(&self.pipe)?, fstat(file)?);
        Ok((ours.st_dev, ours.st_ino) == (theirs.st_dev, theirs.st_ino))
    }

    /// Reads all available bytes. Returns whether there were any.
    pub(super) fn take(&mut self) -> io::Result<bool> {
        let before = self.bytes.len();
        loop {
            match self.pipe.read(&mut self.buffer) {
                Ok(0) => break,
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
