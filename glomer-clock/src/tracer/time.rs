//! A program's virtual time.
//!
//! This is a discrete-event simulation. The caller starts a turn at a time of its choice, and the
//! threads run until all of them wait. The tracer holds their timeouts instead of the kernel, and
//! [reports](Tracer::next) the earliest deadline, so the caller can jump straight to it. Deadlines
//! are rounded to [`GRID`], which lets many short sleeps share a turn.
//!
//! Time cannot stand still within a turn, because programs spin until their clock changes. So each
//! clock read advances the time a little, and sleeps that end within one [`GRID`] of the turn's
//! start are skipped. A thread that keeps reading the clock once it is [`LEAD`] ahead must wait for
//! the next turn.
//!
//! Most reads never stop in the tracer: the patched [`vdso`] serves them from a clock page in each
//! process, and counts them there. The tracer adds these reads to its time before it lets another
//! process run, or answers a system call for the time.
//!
//! # Invariants
//!
//! - Time never goes backwards, even from one process to another, or if the program has run ahead
//!   of the next turn. Only the caller can step the wall clock back.
//! - The program's time is never earlier than its turn's.
//! - Time depends on the turns and on what the program does, and not on the machine's clock. It is
//!   therefore deterministic whenever the thread order is.

use std::time::Duration;

use nix::unistd::Pid;

use super::tasks::{For, Process, Task};
use super::{Tracer, memory, vdso};
use crate::GRID;

/// A deadline may be this much after the start of a turn and still belong to it, in nanoseconds.
/// Programs look at the clock a few times before they sleep, so their deadlines are a little after
/// a multiple of [`GRID`].
const SLACK: i64 = GRID.as_nanos() as i64 / 2;
/// How far the program's time may be ahead of the turn, in nanoseconds. A thread that looks at the
/// clock again must wait for the next turn. No input reaches a thread while it runs ahead, so this is short.
const LEAD: i64 = 2_000_000;
/// The time that each further thread may spend on clock reads once the program is that far ahead, in nanoseconds. A
/// thread that does real work beside a loop needs some reads.
const LATE_READS: i64 = 100_000;
/// With a larger lead in nanoseconds, so many threads spin that input reaches them late.
const HARMLESS_LEAD: i64 = 2 * LEAD;
/// The time that a system call for the time takes after many such calls in a turn, in nanoseconds.
const STEP: i64 = 10_000;
/// By how much that time grows with each call.
const GROWTH: i64 = 1_000;
/// A thread that polls waits as long as its program has been silent, up to this time in nanoseconds. Input ends the
/// wait. A node that only polls needs 4,700 turns in place of 60,000.
const LONGEST_DOZE: i64 = 16_000_000;
/// The largest offset of the wall clock, in nanoseconds: 13 years. The size of an absolute time must still show
/// which clock it belongs to.
const MAX_WALL_OFFSET: i64 = vdso::EPOCH / 4;

impl Process {
    /// Returns the time that the clock of a process shows, if it shows any, or an earlier one if both
    /// are in the past. The process must not run.
    fn page_time(&mut self, now: i64) -> Option<i64> {
        let shown = self.shown?;
        if now > shown + vdso::FARTHEST {
            return Some(shown);
        }
        let pid = self.pid;
        let page = self.page;
        let shows = || shown + vdso::advanced(pid, page);
        Some(*self.looked.get_or_insert_with(shows))
    }
}

impl Tracer {
    /// Sets the time of a new turn.
    pub(super) fn set_time(&mut self, now: i64) {
        self.began = self.began.max(now);
        self.now = self.now.max(now);
        self.due = self.began.saturating_add(SLACK);
        self.ahead = self.began;
        for process in &mut self.processes {
            process.asked = 0;
        }
        for task in &mut self.tasks {
            task.wakes = 0;
            task.polling.retries = 0;
        }
    }

    pub(crate) fn poll_at_full_speed(&mut self) {
        self.may_doze = false;
    }

    pub(crate) fn set_wall_clock_offset(&mut self, millis: i64) {
        let offset = millis
            .saturating_mul(1_000_000)
            .clamp(-MAX_WALL_OFFSET, MAX_WALL_OFFSET);
        if offset == self.wall_offset {
            return;
        }
        self.look_at_files();
        self.catch_up(self.ran);
        self.wall_offset = offset;
        // Each process needs a new clock page, even if its time has not moved.
        for process in &mut self.processes {
            process.shown = None;
            process.synced = None;
        }
    }

    /// Returns the value of a clock at a time.
    pub(super) fn clock_value(&self, clock: u64, now: i64) -> i64 {
        vdso::clock_value(clock, now, self.wall_offset)
    }

    /// Learns how far the clock of a process has advanced.
    pub(super) fn catch_up(&mut self, pid: Pid) {
        let now = self.now;
        if let Some(process) = self.process(pid) {
            let shows = process.page_time(now);
            self.now = now.max(shows.unwrap_or(0));
        }
    }

    /// Shows the time to a process that is about to run.
    pub(super) fn write_clock_page(&mut self, pid: Pid) {
        if self.ran != pid {
            self.catch_up(self.ran);
            self.ran = pid;
        }
        let now = self.now;
        let wall_offset = self.wall_offset;
        let end_of_lead = self.began.saturating_add(LEAD);
        let min_span = if self.may_doze { LATE_READS } else { 0 };
        let Some(process) = self.process(pid) else {
            return;
        };
        // Nothing has moved the time since the process last ran.
        if process.synced == Some(now) {
            process.looked = None;
            return;
        }
        let shows = process.page_time(now);
        let now = now.max(shows.unwrap_or(0));
        if shows != Some(now) {
            process.shown = Some(now);
            let page = vdso::page(now, wall_offset, (end_of_lead - now).max(min_span));
            // Writing fails only if the process has ended.
            let _ = memory::write(pid, process.page, &page);
        }
        process.looked = None;
        process.synced = Some(now);
        self.now = now;
    }

    /// Returns the time for a process that asks with a system call.
    pub(super) fn time_for(&mut self, pid: Pid) -> i64 {
        self.catch_up(pid);
        if let Some(process) = self.process(pid) {
            process.asked += 1;
            let step = (process.asked * GROWTH).min(STEP);
            self.now += step;
        }
        self.now
    }

    /// Returns whether the program's time is so far ahead that it must wait.
    pub(super) fn is_ahead(&self) -> bool {
        self.now > self.began.saturating_add(LEAD)
    }

    /// Returns whether a thread that polls sees its input or its deadline late, to save real time.
    pub(super) fn pauses_poller(&self) -> bool {
        self.now > self.began.saturating_add(HARMLESS_LEAD)
            || self.tasks.iter().any(|task| task.dozes)
    }

    /// Returns whether a wait until this time is over.
    pub(super) fn is_over(&self, until: i64) -> bool {
        until <= self.now.max(self.due)
    }

    /// Returns whether the wait of a thread is over, because its time has come.
    pub(super) fn is_due(&self, task: &Task) -> bool {
        let Some((wait, until)) = task.wait().and_then(|wait| Some((wait, wait.until?))) else {
            return false;
        };
        let is_over = match wait.what {
            For::Pause => until <= self.ahead,
            _ => until <= self.now,
        };
        // A thread that sleeps again and again for a moment does so once a turn.
        is_over || wait.turn < self.began && until <= self.due
    }

    /// Ends very short sleeps at once, up to [`GRID`] ahead of time. Go's monitor thread sleeps so
    /// before it lets other threads handle a message.
    pub(super) fn skip_short_sleeps(&mut self) -> bool {
        let end = self.began.saturating_add(GRID.as_nanos() as i64);
        let is_moment = |task: &Task| {
            let wait = task.wait();
            let wait = wait.filter(|wait| matches!(wait.what, For::Time | For::Pause));
            wait.is_some_and(|wait| wait.until.is_some_and(|until| until < end))
        };
        if self.ahead >= end || !self.tasks.iter().any(is_moment) {
            return false;
        }
        self.ahead = end;
        self.now = self.now.max(end);
        self.wake_due()
    }

    /// Returns the time at which the program wants to continue.
    pub(super) fn next(&self) -> Option<Duration> {
        let silence = self.began - self.active_at;
        let waits = self.tasks.iter().filter_map(|task| {
            let wait = task.wait()?;
            // A thread that sleeps again after the turn went ahead has had the next moment already.
            let sleeps_again = matches!(wait.what, For::Time) && wait.turn == self.began;
            let least = if self.may_doze && task.dozes && silence > GRID.as_nanos() as i64 {
                self.began + silence.min(LONGEST_DOZE)
            } else if sleeps_again && self.ahead > self.began {
                self.ahead + SLACK + 1
            } else {
                0
            };
            Some(wait.until?.max(least))
        });
        let alarms = self.processes.iter().filter_map(|process| process.alarm);
        let due = waits.chain(alarms.map(|(due, _)| due));
        let limits = self.tasks.iter().filter_map(|task| Some(task.limit?.0));
        let due = due.chain(self.timers.due()).chain(limits).min();
        let grid = GRID.as_nanos() as i64;
        due.map(|due| {
            let turn = (due - SLACK).max(self.began + 1) as u64;
            Duration::from_nanos(turn.div_ceil(grid as u64) * grid as u64)
        })
    }
}
