//! Shows a program virtual time stamps for the files that it writes. The files keep their real ones.
//!
//! Most programs write no file. They never stop at `stat`, which interpreters call often.

use std::collections::VecDeque;
use std::fs::{File, Metadata};
use std::io;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::time::UNIX_EPOCH;

use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;
use rustix::fs::{OFlags, fcntl_getfl, makedev};

use super::{Answer, Call, FileUses};
use crate::FileId;
use crate::tracer::arch::{Registers, old};
use crate::tracer::borrowed::Borrowed;
use crate::tracer::stops::{self, Stop};
use crate::tracer::tasks::State;
use crate::tracer::{Tracer, filter, ignore_killed, memory, vdso};

/// The system calls that return time stamps.
pub(super) const STATS: &[i64] = &[
    libc::SYS_fstat,
    old::SYS_lstat,
    libc::SYS_newfstatat,
    old::SYS_stat,
    libc::SYS_statx,
];

/// The number of files with virtual time stamps. Older ones show real time stamps again.
const MAX_FILES: usize = 1_000;
/// The number of files that the tracer looks at after each turn. A change of an older file gets the
/// time at which the program asks.
const WATCHED: usize = 8;
/// The number of calls in a row after which a thread pauses. It probably waits for a file.
const MAX_CONSECUTIVE_STATS: u32 = 1_000;

/// The files that a program has opened for writing, the latest first.
#[derive(Default)]
pub(in crate::tracer) struct WrittenFiles(VecDeque<Written>);

struct Written {
    /// A handle that does not keep the locks of the program alive.
    handle: Option<File>,
    state: FileState,
    /// The virtual time of the last change.
    changed: i64,
}

/// What `stat` returns about a file.
#[derive(Clone, Copy, PartialEq)]
struct FileState {
    id: FileId,
    size: u64,
    /// The real time of the last change, as seconds and nanoseconds.
    modified: (u64, u64),
}

impl FileState {
    fn from_metadata(about: &Metadata) -> FileState {
        FileState {
            id: (about.dev(), about.ino()),
            size: about.size(),
            modified: (about.mtime() as u64, about.mtime_nsec() as u64),
        }
    }
}

impl Written {
    fn update(&mut self, state: FileState, now: i64, uses: &mut FileUses) {
        if self.state != state {
            uses.note_change(state.id);
            self.state = state;
            self.changed = now;
        }
    }
}

impl WrittenFiles {
    fn look(&mut self, now: i64, uses: &mut FileUses) {
        for file in self.0.iter_mut().take(WATCHED) {
            if let Some(Ok(about)) = file.handle.as_ref().map(File::metadata) {
                file.update(FileState::from_metadata(&about), now, uses);
            }
        }
    }

    fn add(&mut self, path: &str, now: i64, uses: &mut FileUses) -> io::Result<()> {
        let handle = File::options()
            .read(true)
            .custom_flags(libc::O_PATH)
            .open(path)?;
        let about = handle.metadata()?;
        if !about.is_file() {
            return Ok(());
        }
        self.look(now, uses);
        let state = FileState::from_metadata(&about);
        let index = self.0.iter().position(|file| file.state.id == state.id);
        let known = index
            .and_then(|index| self.0.remove(index))
            .filter(|file| file.state == state);
        let changed = known.map_or(now, |file| file.changed);
        self.0.push_front(Written {
            handle: Some(handle),
            state,
            changed,
        });
        self.0.truncate(MAX_FILES);
        if let Some(file) = self.0.get_mut(WATCHED) {
            file.handle = None;
        }
        Ok(())
    }

    /// Replaces the time stamps in the result of a call. Their offsets are the same on all processors.
    fn show(
        &mut self,
        pid: Pid,
        begun: &Registers,
        now: i64,
        uses: &mut FileUses,
    ) -> io::Result<()> {
        let at = match begun.call() {
            libc::SYS_statx => begun.arguments()[4],
            libc::SYS_newfstatat => begun.arguments()[2],
            _ => begun.arguments()[1],
        };
        let word = |offset: u64| memory::read_u64(pid, at + offset);
        let (id, size, modified, stamps) = if begun.call() == libc::SYS_statx {
            let device = word(136)?;
            (
                (makedev(device as u32, (device >> 32) as u32), word(32)?),
                40,
                112,
                64..128,
            )
        } else {
            ((word(0)?, word(8)?), 48, 88, 72..120)
        };
        let Some(file) = self.0.iter_mut().find(|file| file.state.id == id) else {
            return Ok(());
        };
        let modified = (word(modified)?, word(modified + 8)?);
        file.update(
            FileState {
                id,
                size: word(size)?,
                modified,
            },
            now,
            uses,
        );
        let time = memory::time(vdso::EPOCH + file.changed, 1);
        let today = ((vdso::EPOCH + now) / 1_000_000_000) as u64;
        // The real time is years ahead. The program itself has set a time stamp that is nearer to its own
        // time, or in the real future.
        let real = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
        let kernel_times = today.midpoint(real)..=real;
        for stamp in stamps.step_by(time.len()) {
            if kernel_times.contains(&word(stamp)?) {
                memory::write(pid, at + stamp, &time)?;
            }
        }
        Ok(())
    }
}

impl Tracer {
    /// Gives the current time to the files that have changed.
    pub(in crate::tracer) fn look_at_files(&mut self) {
        self.written
            .look(self.now + self.wall_offset, &mut self.file_uses);
    }

    pub(super) fn open(&mut self, call: &Call, base: u64, path: u64, flags: u64) -> Answer {
        let writes = flags as i32 & libc::O_ACCMODE != libc::O_RDONLY;
        let is_step = self.begin_open(call.tid, base, path, flags);
        if writes || is_step || self.needs_filter(call.pid) {
            Answer::CallToExit
        } else {
            Answer::Call
        }
    }

    fn needs_filter(&mut self, pid: Pid) -> bool {
        !self.written.0.is_empty()
            && self
                .process(pid)
                .is_some_and(|process| !process.stops_at_stat)
    }

    /// Handles a thread at the end of `open`.
    pub(in crate::tracer) fn handle_open_exit(&mut self, tid: Pid, result: i64) -> io::Result<()> {
        let Some(pid) = self.task(tid).map(|task| task.process) else {
            return Ok(());
        };
        if let Some(file) = self.file(pid, result as u64)
            && let Ok(flags) = fcntl_getfl(&file)
            && flags.intersects(OFlags::WRONLY | OFlags::RDWR)
        {
            self.note_open(tid, pid, &file, flags)?;
            let path = format!("/proc/{tid}/fd/{result}");
            if let Err(error) = self.written.add(&path, self.now, &mut self.file_uses) {
                self.mark_unrepeatable(&format!("a file shows its real time stamps: {error}"));
            }
        }
        if self.needs_filter(pid)
            && let Some(process) = self.process(pid)
        {
            process.stops_at_stat = true;
            let mut thread = Borrowed::new(tid)?;
            filter::extend(&mut thread, STATS, process.page)?;
            thread.restore()?;
        }
        Ok(())
    }

    /// Executes one of [`STATS`]. The thread runs on, as it does in a program that writes no file.
    pub(super) fn stat(&mut self, tid: Pid, pid: Pid, begun: &Registers) -> io::Result<()> {
        ignore_killed(ptrace::syscall(tid, None))?;
        match stops::wait_for(tid)? {
            Stop::Call => {}
            stop => return self.handle_stop(tid, stop),
        }
        let end = Registers::read(tid)?;
        if end.result() == 0 {
            self.written
                .show(pid, begun, self.now + self.wall_offset, &mut self.file_uses)?;
        }
        let pause = self.pause(end);
        if let Some(task) = self.task(tid) {
            task.stats += 1;
            if task.stats == MAX_CONSECUTIVE_STATS {
                task.state = State::Waits(Box::new(pause));
                return Ok(());
            }
        }
        ignore_killed(ptrace::cont(tid, None))
    }
}
