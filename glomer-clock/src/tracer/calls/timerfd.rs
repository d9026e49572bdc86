//! Timers that notify a program through a file (`timerfd`).
//!
//! The kernel's own timer of such a file expires only when the virtual one does. Its interval is
//! longer than any program runs, and contains the number of the virtual timer, so that copies of a
//! file descriptor are the same timer.

use std::fs;
use std::io;
use std::os::fd::OwnedFd;

use nix::libc;
use nix::unistd::Pid;
use rustix::time::{Itimerspec, TimerfdTimerFlags, Timespec, timerfd_gettime, timerfd_settime};

use super::alarms::encode_timer;
use super::{Answer, Call, failed};
use crate::tracer::wakes::is_readable;
use crate::tracer::{Tracer, memory, vdso};

/// The interval of the kernel's timers in seconds.
const NEVER: i64 = 1 << 32;

/// A virtual timer.
pub(super) struct FileTimer {
    id: i64,
    /// A process that has the file, and the file's number there.
    holder: (Pid, u64),
    pub(super) due: Option<i64>,
    interval: i64,
    /// The number of expirations that the program has not read.
    expired: u64,
}

impl Tracer {
    pub(super) fn set_timerfd(&mut self, call: &Call) -> io::Result<Answer> {
        let [number, flags, at, old, ..] = call.arguments;
        let interval = memory::read_time(call.pid, at, 1)?;
        let time = memory::read_time(call.pid, at + 16, 1)?;
        if interval < 0 || time < 0 {
            return Ok(failed(libc::EINVAL));
        }
        let Some(file) = self.file(call.pid, number) else {
            return Ok(Answer::Call);
        };
        let id = id_of(&file).unwrap_or_else(|| self.timers.new_id());
        // This also resets a timer that has expired, and fails for other files.
        if run(&file, id, NEVER, 0).is_err() {
            return Ok(Answer::Call);
        }
        self.catch_up(call.pid);
        if old != 0 {
            memory::write(call.pid, old, &self.remaining(Some(id)))?;
        }
        let is_absolute = flags & libc::TFD_TIMER_ABSTIME as u64 != 0;
        let due = (time > 0).then(|| self.deadline(time, is_absolute));
        self.timers.files.retain(|timer| timer.id != id);
        self.timers.files.push(FileTimer {
            id,
            holder: (call.pid, number),
            due,
            interval,
            expired: 0,
        });
        Ok(Answer::Done(0))
    }

    /// Returns the time at which a timer expires. An absolute time belongs to the clock whose
    /// values are of its size.
    pub(super) fn deadline(&self, time: i64, is_absolute: bool) -> i64 {
        if !is_absolute {
            self.now.saturating_add(time)
        } else if time >= vdso::EPOCH / 2 {
            time - self.clock_value(0, 0)
        } else {
            time - vdso::UPTIME
        }
    }

    pub(super) fn timerfd(&mut self, call: &Call) -> io::Result<Answer> {
        let [number, at, ..] = call.arguments;
        let file = self.file(call.pid, number);
        self.catch_up(call.pid);
        let left = self.remaining(file.and_then(|file| id_of(&file)));
        memory::write(call.pid, at, &left)?;
        Ok(Answer::Done(0))
    }

    /// Returns the interval of a timer and the remaining time.
    fn remaining(&self, id: Option<i64>) -> [u8; 32] {
        let mut timers = self.timers.files.iter();
        let timer = timers.find(|timer| Some(timer.id) == id);
        let interval = timer.map_or(0, |timer| timer.interval);
        let left = timer.and_then(|timer| timer.due);
        encode_timer(interval, left.map_or(0, |due| (due - self.now).max(1)), 1)
    }

    /// Expires the timers that are due. Returns whether there were any.
    pub(super) fn expire_files(&mut self) -> bool {
        let mut any = false;
        let mut timers = std::mem::take(&mut self.timers.files);
        timers.retain_mut(|timer| {
            let Some(due) = timer.due.filter(|due| self.is_over(*due)) else {
                return true;
            };
            any = true;
            self.now = self.now.max(due);
            let missed = match timer.interval {
                0 => 0,
                interval => (self.now - due) / interval,
            };
            timer.due = (timer.interval > 0).then(|| due + (missed + 1) * timer.interval);
            timer.expired += 1 + missed as u64;
            // The program may have closed the timer.
            let Some(file) = self.timer_file(timer) else {
                return false;
            };
            let went_off = run(&file, timer.id, 0, 1).is_ok();
            while went_off && is_readable(&file).is_ok_and(|is_readable| !is_readable) {
                std::thread::yield_now();
            }
            went_off
        });
        self.timers.files.append(&mut timers);
        any
    }

    /// Returns the file of a timer. The process may have closed the file and kept a copy.
    fn timer_file(&mut self, timer: &mut FileTimer) -> Option<OwnedFd> {
        let is_it = |file: &OwnedFd| id_of(file) == Some(timer.id);
        let (pid, number) = timer.holder;
        if let Some(file) = self.file(pid, number).filter(is_it) {
            return Some(file);
        }
        let alive = self.processes.iter().filter(|process| !process.is_dead());
        let alive: Vec<Pid> = alive.map(|process| process.pid).collect();
        for pid in alive {
            for entry in fs::read_dir(format!("/proc/{pid}/fd"))
                .into_iter()
                .flatten()
                .flatten()
            {
                let Some(number) = entry
                    .file_name()
                    .to_str()
                    .and_then(|name| name.parse().ok())
                else {
                    continue;
                };
                if let Some(file) = self.file(pid, number).filter(is_it) {
                    timer.holder = (pid, number);
                    return Some(file);
                }
            }
        }
        None
    }
}

impl super::Timers {
    /// Returns how often the timer of a file has expired since the program last asked, and resets
    /// that number. `None` if it is 0, or for other files.
    pub(super) fn take_expired(&mut self, file: &OwnedFd) -> io::Result<Option<u64>> {
        if self.files.is_empty() {
            return Ok(None);
        }
        let Some(id) = id_of(file) else {
            return Ok(None);
        };
        let timer = self.files.iter_mut().find(|timer| timer.id == id);
        let Some(timer) = timer.filter(|timer| timer.expired > 0) else {
            return Ok(None);
        };
        if is_readable(file)? {
            rustix::io::read(file, &mut [0; 8])?;
        }
        Ok(Some(std::mem::take(&mut timer.expired)))
    }
}

/// Returns the number of a virtual timer.
fn id_of(file: &OwnedFd) -> Option<i64> {
    let interval = timerfd_gettime(file).ok()?.it_interval;
    (interval.tv_sec == NEVER).then_some(interval.tv_nsec as i64)
}

/// Lets the kernel's timer of a file expire after this time.
fn run(file: &OwnedFd, id: i64, seconds: i64, nanos: i64) -> io::Result<()> {
    let time = |tv_sec, tv_nsec| Timespec { tv_sec, tv_nsec };
    let new = Itimerspec {
        it_interval: time(NEVER, id),
        it_value: time(seconds, nanos),
    };
    timerfd_settime(file, TimerfdTimerFlags::empty(), &new)?;
    Ok(())
}
