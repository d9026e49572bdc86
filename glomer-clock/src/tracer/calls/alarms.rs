//! Timers that send `SIGALRM`: `setitimer` and `alarm`.

use std::io;

use super::{Answer, Call};
use crate::tracer::{Tracer, memory};

impl Tracer {
    pub(super) fn set_alarm(&mut self, call: &Call, at: u64, old: u64) -> io::Result<Answer> {
        let interval = memory::read_time(call.pid, at, 1_000)?;
        let time = memory::read_time(call.pid, at + 16, 1_000)?;
        if old != 0 {
            self.alarm(call, old)?;
        }
        self.catch_up(call.pid);
        let due = self.now.saturating_add(time);
        if let Some(process) = self.process(call.pid) {
            process.alarm = (time > 0).then_some((due, interval));
        }
        Ok(Answer::Done(0))
    }

    pub(super) fn alarm(&mut self, call: &Call, at: u64) -> io::Result<Answer> {
        self.catch_up(call.pid);
        let now = self.now;
        let alarm = self.process(call.pid).and_then(|process| process.alarm);
        let (left, interval) = alarm.map_or((0, 0), |(due, interval)| (due - now, interval));
        memory::write(call.pid, at, &encode_timer(interval, left, 1_000))?;
        Ok(Answer::Done(0))
    }

    pub(super) fn set_alarm_seconds(&mut self, call: &Call, seconds: u64) -> Answer {
        self.catch_up(call.pid);
        let now = self.now;
        let time = (seconds as u32 as i64).saturating_mul(1_000_000_000);
        let Some(process) = self.process(call.pid) else {
            return Answer::Call;
        };
        let left = process.alarm.map_or(0, |(due, _)| due - now);
        process.alarm = (time > 0).then_some((now + time, 0));
        // Round the remaining time to seconds, but never to 0.
        let left = if left > 0 {
            ((left + 500_000_000) / 1_000_000_000).max(1)
        } else {
            0
        };
        Answer::Done(left)
    }
}

/// Returns an interval and a time as `itimerspec`, or as `itimerval` with `unit` 1,000.
pub(super) fn encode_timer(interval: i64, time: i64, unit: i64) -> [u8; 32] {
    let mut bytes = [0; 32];
    bytes[..16].copy_from_slice(&memory::time(interval, unit));
    bytes[16..].copy_from_slice(&memory::time(time, unit));
    bytes
}
