//! Clocks and sleeps.

use std::io;

use nix::libc;

use super::{Answer, Call, failed};
use crate::tracer::tasks::For;
use crate::tracer::{Tracer, memory};

impl Tracer {
    /// Ends a look at the clock. A program that only waits for the clock must not get far ahead of
    /// the others.
    fn look(&mut self, result: i64) -> Answer {
        // It may wait for a thread that sleeps.
        self.wake_due();
        if self.is_ahead() {
            Answer::DoneLater(result)
        } else {
            Answer::Done(result)
        }
    }

    pub(super) fn clock(&mut self, call: &Call, clock: u64, at: u64) -> io::Result<Answer> {
        let now = self.time_for(call.pid);
        let time = self.clock_value(clock, now);
        memory::write(call.pid, at, &memory::time(time, 1))?;
        Ok(self.look(0))
    }

    pub(super) fn time_of_day(&mut self, call: &Call, at: u64) -> io::Result<Answer> {
        let now = self.time_for(call.pid);
        let time = self.clock_value(0, now);
        if at != 0 {
            memory::write(call.pid, at, &memory::time(time, 1_000))?;
        }
        Ok(self.look(0))
    }

    pub(super) fn time(&mut self, call: &Call, at: u64) -> io::Result<Answer> {
        let now = self.time_for(call.pid);
        let time = self.clock_value(0, now) / 1_000_000_000;
        if at != 0 {
            memory::write(call.pid, at, &time.to_ne_bytes())?;
        }
        Ok(self.look(time))
    }

    /// Returns the time since the start in hundredths of a second, and writes the processor times.
    pub(super) fn times(&mut self, call: &Call, at: u64) -> io::Result<Answer> {
        let now = self.time_for(call.pid);
        let ticks = self.clock_value(1, now) / 10_000_000;
        if at != 0 {
            memory::write(call.pid, at, &[0; 32])?;
        }
        Ok(self.look(ticks))
    }

    /// Sleeps for a duration, or until a clock reaches a time.
    pub(super) fn sleep(&mut self, call: &Call, clock: Option<u64>, at: u64) -> io::Result<Answer> {
        let time = memory::read_time(call.pid, at, 1)?;
        self.catch_up(call.pid);
        let until = match clock {
            Some(clock) => time.saturating_sub(self.clock_value(clock, 0)),
            None if time < 0 => return Ok(failed(libc::EINVAL)),
            None => self.now.saturating_add(time),
        };
        if until <= self.now {
            self.last = None;
            return Ok(self.idle(call, Answer::Done(0)));
        }
        Ok(Answer::Wait(For::Time, Some(until)))
    }

    /// Returns the end of a timeout in milliseconds; `None` if it never ends.
    pub(super) fn after_millis(&mut self, call: &Call, timeout: u64) -> Option<i64> {
        let timeout = i64::from(timeout as i32);
        self.catch_up(call.pid);
        (timeout >= 0).then(|| self.now.saturating_add(timeout * 1_000_000))
    }

    /// Returns the end of a timeout that is stored at an address; `None` if it never ends.
    pub(super) fn after(&mut self, call: &Call, at: u64, unit: i64) -> io::Result<Option<i64>> {
        if at == 0 {
            return Ok(None);
        }
        let timeout = memory::read_time(call.pid, at, unit)?;
        self.catch_up(call.pid);
        Ok(Some(self.now.saturating_add(timeout)))
    }
}
