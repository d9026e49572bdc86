//! POSIX timers (`timer_create`), which send a signal or start a thread.
//!
//! The kernel keeps the timers, so that their signals are as the program expects. They run only
//! when the virtual time comes: then a thread that waits starts its timer for a nanosecond.

use std::io;

use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;

use super::alarms::encode_timer;
use super::timerfd::FileTimer;
use super::{Answer, Call};
use crate::tracer::signals::Signals;
use crate::tracer::stops::{self, Stop};
use crate::tracer::tasks::{For, Resume, State};
use crate::tracer::{Tracer, memory, vdso};

/// The timers of a program.
#[derive(Default)]
pub(in crate::tracer) struct Timers {
    pub(super) files: Vec<FileTimer>,
    timers: Vec<Timer>,
    last_id: i64,
}

/// A POSIX timer.
struct Timer {
    pid: Pid,
    id: u64,
    due: Option<i64>,
    interval: i64,
}

impl Timers {
    pub(super) fn new_id(&mut self) -> i64 {
        self.last_id += 1;
        self.last_id
    }

    /// Returns the times at which timers expire.
    pub(in crate::tracer) fn due(&self) -> impl Iterator<Item = i64> {
        let files = self.files.iter().filter_map(|timer| timer.due);
        files.chain(self.timers.iter().filter_map(|timer| timer.due))
    }

    /// Forgets the timers of a process that ended, or that started another program.
    pub(in crate::tracer) fn end_of(&mut self, pid: Pid) {
        self.timers.retain(|timer| timer.pid != pid);
    }
}

impl Tracer {
    pub(super) fn set_timer(&mut self, call: &Call) -> io::Result<Answer> {
        let [id, flags, at, old, ..] = call.arguments;
        let interval = memory::read_time(call.pid, at, 1)?;
        let time = memory::read_time(call.pid, at + 16, 1)?;
        self.catch_up(call.pid);
        if old != 0 {
            self.timer(call, old)?;
        }
        let is_absolute = flags & libc::TIMER_ABSTIME as u64 != 0;
        let due = (time > 0).then(|| self.deadline(time, is_absolute));
        let is_it = |timer: &Timer| (timer.pid, timer.id) == (call.pid, id);
        self.timers.timers.retain(|timer| !is_it(timer));
        self.timers.timers.push(Timer {
            pid: call.pid,
            id,
            due,
            interval,
        });
        Ok(Answer::Done(0))
    }

    pub(super) fn timer(&mut self, call: &Call, at: u64) -> io::Result<Answer> {
        self.catch_up(call.pid);
        let now = self.now;
        let mut timers = self.timers.timers.iter();
        let timer = timers.find(|timer| (timer.pid, timer.id) == (call.pid, call.arguments[0]));
        let left = timer
            .and_then(|timer| timer.due)
            .map_or(0, |due| (due - now).max(1));
        let interval = timer.map_or(0, |timer| timer.interval);
        memory::write(call.pid, at, &encode_timer(interval, left, 1))?;
        Ok(Answer::Done(0))
    }

    pub(super) fn delete_timer(&mut self, call: &Call) -> Answer {
        let deleted = (call.pid, call.arguments[0]);
        self.timers
            .timers
            .retain(|timer| (timer.pid, timer.id) != deleted);
        Answer::Call
    }

    /// Expires the timers that are due. Returns whether there were any.
    pub(in crate::tracer) fn expire_timers(&mut self) -> bool {
        let mut any = self.expire_files();
        for index in 0..self.timers.timers.len() {
            let timer = &self.timers.timers[index];
            let pid = timer.pid;
            let id = timer.id;
            let interval = timer.interval;
            let Some(due) = timer.due.filter(|due| self.is_over(*due)) else {
                continue;
            };
            self.now = self.now.max(due);
            let missed = if interval > 0 {
                (self.now - due) / interval
            } else {
                0
            };
            self.timers.timers[index].due = (interval > 0).then(|| due + (missed + 1) * interval);
            any = true;
            // This fails only if the process has ended.
            let _ = self.start_timer(pid, id);
            self.signals_sent = true;
        }
        any
    }

    /// Makes a process start its timer for a nanosecond, and waits for the signal.
    fn start_timer(&mut self, pid: Pid, id: u64) -> io::Result<()> {
        let Some(page) = self.process(pid).map(|process| process.page) else {
            return Ok(());
        };
        let at = page + vdso::FREE;
        memory::write(pid, at, &encode_timer(0, 1, 1))?;
        let before = self.pending(pid);
        let arguments = [id, 0, at, 0, 0, 0];
        if self.call_for(pid, libc::SYS_timer_settime, arguments)? {
            // The signal is already pending, or it arrives within microseconds.
            for _ in 0..1_000 {
                if self.pending(pid) != before {
                    break;
                }
                std::thread::yield_now();
            }
        }
        Ok(())
    }

    /// Returns the pending signals of all threads of a process.
    fn pending(&self, pid: Pid) -> Vec<u64> {
        let tasks = self.tasks.iter().filter(|task| task.process == pid);
        let signals = tasks.filter_map(|task| Signals::read(pid, task.tid));
        signals.map(|signals| signals.pending()).collect()
    }

    /// Makes a thread of a process that waits in a system call do another call. To the program, a
    /// signal has interrupted the wait: it continues, unless there is a signal. Returns `false` if
    /// no thread waits.
    fn call_for(&mut self, pid: Pid, number: i64, arguments: [u64; 6]) -> io::Result<bool> {
        let task = self.tasks.iter_mut().find(|task| {
            let wait = task.wait().map(|wait| &wait.what);
            task.process == pid
                && wait.is_some_and(|what| {
                    !matches!(what, For::Pause | For::Loop { .. } | For::VforkChild(_))
                })
        });
        let Some(task) = task else {
            return Ok(false);
        };
        let resume = State::Ready(Resume::default());
        let State::Waits(wait) = std::mem::replace(&mut task.state, resume) else {
            return Ok(false);
        };
        task.interrupted = Some((wait.registers, wait.until));
        let tid = task.tid;
        let mut registers = wait.registers;
        registers.replace_call(number, arguments);
        registers.set(tid)?;
        ptrace::syscall(tid, None)?;
        match stops::wait_for(tid)? {
            Stop::Call => {}
            stop => {
                self.handle_stop(tid, stop)?;
                return Ok(false);
            }
        }
        if let (Some(until), Some((at, unit))) = (
            wait.until,
            Self::remaining_time_argument(wait.registers.call(), wait.registers.arguments()),
        ) {
            memory::write(pid, at, &memory::time((until - self.now).max(0), unit))?;
        }
        let mut registers = wait.registers;
        registers.interrupt();
        registers.set(tid)?;
        task.ended = Some(registers);
        Ok(true)
    }
}
