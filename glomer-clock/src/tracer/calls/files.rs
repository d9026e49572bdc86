//! Files of a process: reads, and waits for a single file.

use std::fs;
use std::io;
use std::os::fd::{AsRawFd, OwnedFd};
use std::time::Duration;

use nix::libc;
use nix::unistd::Pid;
use rustix::fs::{FileType, OFlags, SeekFrom, fcntl_getfl, fstat, major, minor, seek, tell};
use rustix::io::Errno;
use rustix::net::sockopt::{Timeout, socket_timeout};
use rustix::process::{PidfdGetfdFlags, pidfd_getfd};

use super::{Answer, Call, cores};
use crate::tracer::tasks::{Awaited, Files, For};
use crate::tracer::wakes::is_readable;
use crate::tracer::{Tracer, memory};

/// The major device number of `/dev/random` and `/dev/urandom`.
const MEMORY_DEVICES: u32 = 1;
/// The largest size of a memory page, in bytes.
const LARGEST_PAGE: i64 = 64 << 10;

impl Tracer {
    /// Returns a file of a process. If this process may open no more files, the turn fails.
    pub(in crate::tracer) fn file(&mut self, pid: Pid, number: u64) -> Option<OwnedFd> {
        let process = self.process(pid)?;
        let number = Some(number as i32).filter(|number| *number >= 0)?;
        let file = pidfd_getfd(process.handle.as_ref()?, number, PidfdGetfdFlags::empty());
        if let Err(error @ (Errno::MFILE | Errno::NFILE)) = file {
            self.out_of_files = Some(error.into());
        }
        file.ok()
    }

    /// Returns the signals that files report to a process. Only the process itself can see them
    /// there.
    pub(super) fn signals_of(&mut self, pid: Pid, files: &[Awaited]) -> u64 {
        if !self.has_signal_files {
            return 0;
        }
        let mut signals = 0;
        let mut in_groups = Vec::new();
        for waited in files {
            let about =
                fs::read_to_string(format!("/proc/self/fdinfo/{}", waited.file.as_raw_fd()));
            for line in about.unwrap_or_default().lines() {
                signals |= signals_in(line);
                let member = line.strip_prefix("tfd:").map(str::trim_start);
                let member = member.and_then(|line| line.split(' ').next()?.parse::<u64>().ok());
                in_groups.extend(member);
            }
        }
        for number in in_groups {
            let about = fs::read_to_string(format!("/proc/{pid}/fdinfo/{number}"));
            for line in about.unwrap_or_default().lines() {
                signals |= signals_in(line);
            }
        }
        signals
    }

    pub(super) fn receive(&mut self, call: &Call, flags: u64) -> io::Result<Answer> {
        if flags & libc::MSG_DONTWAIT as u64 != 0 {
            return Ok(Answer::Call);
        }
        let Some(file) = self.file(call.pid, call.arguments[0]) else {
            return Ok(Answer::Call);
        };
        self.wait_to_read(call, file, true)
    }

    pub(super) fn read(&mut self, call: &Call) -> io::Result<Answer> {
        let [number, at, count, ..] = call.arguments;
        let Some(file) = self.file(call.pid, number) else {
            return Ok(Answer::Call);
        };
        let about = fstat(&file)?;
        self.note_read(&file, &about);
        let is_read = call.number == libc::SYS_read;
        match FileType::from_raw_mode(about.st_mode) {
            // The files of `/proc` report a size of 0, and most of `/sys` that of a page.
            FileType::RegularFile
                if is_read && about.st_blocks == 0 && about.st_size <= LARGEST_PAGE =>
            {
                self.read_kernel_file(call, &file)
            }
            FileType::RegularFile | FileType::Directory | FileType::BlockDevice => Ok(Answer::Call),
            FileType::CharacterDevice
                if is_read
                    && major(about.st_rdev) == MEMORY_DEVICES
                    && matches!(minor(about.st_rdev), 8 | 9) =>
            {
                self.random(call, at, count)
            }
            FileType::Unknown if is_read && count >= 8 => {
                if let Some(expired) = self.timers.take_expired(&file)? {
                    memory::write(call.pid, at, &expired.to_ne_bytes())?;
                    return Ok(Answer::Done(8));
                }
                self.wait_to_read(call, file, false)
            }
            kind => self.wait_to_read(call, file, kind == FileType::Socket),
        }
    }

    fn wait_to_read(&mut self, call: &Call, file: OwnedFd, is_socket: bool) -> io::Result<Answer> {
        if fcntl_getfl(&file)?.contains(OFlags::NONBLOCK) {
            return Ok(if is_readable(&file)? {
                Answer::Call
            } else {
                Answer::Poll
            });
        }
        let limit = if is_socket {
            socket_timeout(&file, Timeout::Recv).unwrap_or(None)
        } else {
            None
        };
        let until = limit.map(|limit: Duration| {
            self.catch_up(call.pid);
            self.now.saturating_add(limit.as_nanos() as i64)
        });
        let files = vec![Awaited::to_read(file)];
        let signals = self.signals_of(call.pid, &files);
        self.signals_sent |= signals != 0;
        Ok(Answer::Wait(For::Files(Files { files, signals }), until))
    }

    /// Reads a file about time, cores or random bytes for a process. The kernel reads all other
    /// files.
    fn read_kernel_file(&mut self, call: &Call, file: &OwnedFd) -> io::Result<Answer> {
        let path = fs::read_link(format!("/proc/self/fd/{}", file.as_raw_fd()))?;
        let text = match path.to_str() {
            Some("/proc/uptime") => {
                let hundredths = self.clock_value(7, self.now) / 10_000_000;
                let seconds = hundredths / 100;
                let rest = hundredths % 100;
                format!("{seconds}.{rest:02} {seconds}.{rest:02}\n")
            }
            Some("/proc/sys/kernel/random/uuid") if tell(file)? == 0 => self.uuid(),
            path => match path.and_then(cores::file) {
                Some(text) => text.to_owned(),
                None => return Ok(Answer::Call),
            },
        };
        let rest = text.as_bytes().get(tell(file)? as usize..).unwrap_or(b"");
        let [_, at, count, ..] = call.arguments;
        let count = rest.len().min(count as usize);
        memory::write(call.pid, at, &rest[..count])?;
        seek(file, SeekFrom::Current(count as i64))?;
        Ok(Answer::Done(count as i64))
    }
}

/// Returns the signals in a line about a `signalfd`.
fn signals_in(line: &str) -> u64 {
    let signals = line.strip_prefix("sigmask:").map(str::trim);
    signals.map_or(0, |bits| u64::from_str_radix(bits, 16).unwrap_or(0))
}

/// Returns whether the path at this address is in the folder where JVMs share their counters.
///
/// A JVM names its file after its process number, which two programs with one seed have in common.
/// The second JVM would print a warning to standard output. Without the folder, a JVM silently keeps
/// its counters in memory.
pub(super) fn is_jvm_counters(call: &Call, path: u64) -> bool {
    memory::read_exact(call.pid, path).is_ok_and(|start| &start == b"/tmp/hsperfdata_")
}
