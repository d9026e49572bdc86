//! Standard output, which carries the messages of a node.

use std::fs::File;
use std::io::{self, ErrorKind, Write};
use std::time::Duration;

use rustix::event::{PollFd, PollFlags};

use super::disk::{self, NodeDisk};
use super::poll::wait;
use super::stderr::Stderr;
use crate::core::Output;
use crate::node::{AnyNode, OVER};

/// The amount of output to collect before a write, in bytes. Together with the line that exceeds
/// it, this usually fits an empty pipe on Linux (64 KiB). So the node continues while its reader
/// wakes up.
pub(super) const OUTPUT_BATCH: usize = 64 * 1024 - 512;

/// Any error that ends a node.
pub(super) type BoxError = Box<dyn std::error::Error>;

/// Fails if the node has ended itself.
pub(super) fn ends(node: &AnyNode) -> io::Result<()> {
    if node.is_over() {
        return Err(io::Error::other(OVER));
    }
    Ok(())
}

/// Standard output, reserved for messages.
pub(super) struct Stdout {
    file: File,
    disk: NodeDisk,
    /// In virtual time, the clock's greeting decides instead.
    syncs_in_real_time: bool,
    output: Output,
}

impl Stdout {
    /// Reserves standard output for messages. Other output to it goes to standard error from now
    /// on.
    pub(super) fn take(disk: NodeDisk, syncs_in_real_time: bool) -> io::Result<Self> {
        // Programs that a handler starts must not inherit the file: a reader that waits for the end
        // of the node's output would wait for them, too. The standard streams have the numbers
        // below 3.
        let file = rustix::io::fcntl_dupfd_cloexec(rustix::stdio::stdout(), 3)?;
        let file = File::from(file);
        rustix::stdio::dup2_stdout(rustix::stdio::stderr())?;
        Ok(Self {
            file,
            disk,
            syncs_in_real_time,
            output: Output::default(),
        })
    }

    /// Writes the log of the node, and does the actions in its output.
    pub(super) fn write(&mut self, node: &mut AnyNode, stderr: &mut Stderr) -> io::Result<()> {
        self.take_output(node, stderr)?;
        write_all(&self.file, self.output.before_writes().lines())?;
        self.disk
            .keep(node, &self.output, self.syncs_in_real_time)?;
        write_all(&self.file, self.output.after_writes().lines())?;
        self.output.clear();
        Ok(())
    }

    /// Does the same in virtual time, but adds the messages to `lines`, so that the caller can
    /// write them together with others.
    pub(super) fn gather(
        &mut self,
        node: &mut AnyNode,
        stderr: &mut Stderr,
        syncs: bool,
        lines: &mut Vec<u8>,
    ) -> io::Result<()> {
        self.take_output(node, stderr)?;
        self.disk.keep(node, &self.output, syncs)?;
        lines.extend_from_slice(self.output.before_writes().lines());
        lines.extend_from_slice(self.output.after_writes().lines());
        self.output.clear();
        Ok(())
    }

    pub(super) fn write_gathered(&mut self, lines: &mut Vec<u8>) -> io::Result<()> {
        write_all(&self.file, lines)?;
        lines.clear();
        lines.shrink_to(2 * OUTPUT_BATCH);
        Ok(())
    }

    /// Writes the log of the node, and takes its output.
    fn take_output(&mut self, node: &mut AnyNode, stderr: &mut Stderr) -> io::Result<()> {
        for record in node.take_log() {
            stderr.log(record);
        }
        stderr.write(Duration::ZERO);
        node.swap_output(&mut self.output);
        if node.lacks_disk() {
            return Err(disk::missing());
        }
        Ok(())
    }
}

/// Writes all bytes, even to a file that another process has made non-blocking.
fn write_all(mut file: &File, mut bytes: &[u8]) -> io::Result<()> {
    while !bytes.is_empty() {
        match file.write(bytes) {
            Ok(0) => return Err(ErrorKind::WriteZero.into()),
            Ok(written) => bytes = &bytes[written..],
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) if error.kind() == ErrorKind::WouldBlock => {
                wait(&mut [PollFd::new(file, PollFlags::OUT)], None)?;
            }
            Err(error) => return Err(error),
        }
    }
    Ok(())
}
