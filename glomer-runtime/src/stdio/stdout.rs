//! Standard output, which carries the messages of a node.

use std::fs::File;
use std::io::{self, ErrorKind, Write};
use std::time::Duration;

use rustix::event::{PollFd, PollFlags};

use super::disk::{self, NodeDisk};
use super::poll::wait;
use super::stderr::Stderr;
use crate::core::{Contents, Output};
use crate::disk::crash::CrashCause;
use crate::disk::simulated::{DiskModel, DiskReport, SimulatedDisk};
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
    /// The disk that decides when writes reach the real one, with the time of the run.
    simulated: Option<(SimulatedDisk, Duration)>,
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
            simulated: None,
        })
    }

    /// Writes the log of the node, and does the actions in its output.
    pub(super) fn write(&mut self, node: &mut AnyNode, stderr: &mut Stderr) -> io::Result<()> {
        self.take_output(node, stderr)?;
        write_all(&self.file, self.output.before_writes().lines())?;
        self.keep(node, self.syncs_in_real_time)?;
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
        match &mut self.simulated {
            Some((disk, now)) => {
                let passed = disk.pass(*now, &mut self.output);
                passed.unwrap_or_else(|_| unreachable!("only a `Host` lets a disk fail"));
                self.keep_landed(syncs)?;
            }
            None => self.keep(node, syncs)?,
        }
        lines.extend_from_slice(self.output.before_writes().lines());
        lines.extend_from_slice(self.output.after_writes().lines());
        self.output.clear();
        Ok(())
    }

    /// Lets syncs take virtual time, as in a `Host`.
    pub(super) fn simulate_disk(&mut self, node: &AnyNode, model: DiskModel) {
        let mut disk = SimulatedDisk::new(model, node.disk(Contents::clone).unwrap_or_default());
        disk.landed = Some(Output::default());
        self.simulated = Some((disk, Duration::ZERO));
    }

    pub(super) fn set_disk_time(&mut self, now: Duration) {
        if let Some((_, time)) = &mut self.simulated {
            *time = now;
        }
    }

    /// Describes the simulated disk, if there is one. With `crashes`, first stores the writes that survive a kill.
    pub(super) fn disk_report(&mut self, crashes: bool) -> io::Result<Option<DiskReport>> {
        let Some((disk, _)) = &mut self.simulated else {
            return Ok(None);
        };
        let crash = crashes.then(|| disk.crash(CrashCause::Kill));
        let report = disk.report(crash);
        self.keep_landed(false)?;
        Ok(Some(report))
    }

    fn keep(&mut self, node: &AnyNode, syncs: bool) -> io::Result<()> {
        let kept = node.disk(|contents| self.disk.keep(contents, &self.output, syncs));
        kept.unwrap_or(Ok(()))
    }

    fn keep_landed(&mut self, syncs: bool) -> io::Result<()> {
        let Some((disk, _)) = &mut self.simulated else {
            return Ok(());
        };
        let landed = disk.landed.replace(Output::default()).unwrap_or_default();
        self.disk.keep(disk.contents(), &landed, syncs)
    }

    pub(super) fn write_gathered(&mut self, lines: &mut Vec<u8>) -> io::Result<()> {
        write_all(&self.file, lines)?;
        lines.clear();
        lines.shrink_to(2 * OUTPUT_BATCH);
        Ok(())
    }

    /// Writes the log of the node, and takes its output.
    fn take_output(&mut self, node: &mut AnyNode, stderr: &mut Stderr) -> io::Result<()> {
        stderr.write_log(node);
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
