//! Maps the times of a schedule to those of its replay.
//!
//! A round ends right after an acknowledgement. With fixed times, a slightly slower or faster node would
//! miss that moment. So the schedule has the write as a *trigger*, and its later times count from the
//! acknowledgement in the replay. If the replay has the timing of the recorded run, no time moves.

use std::collections::VecDeque;
use std::ops::Range;
use std::time::Duration;

use crate::faults::schedule::Schedule;

/// All times are measured from the start of the load phase.
#[derive(Debug, Default)]
pub(super) struct ReplayClock {
    /// The remaining triggers, from invocation to acknowledgement, in the times of the schedule.
    triggers: VecDeque<Range<Duration>>,
    /// The end of the last trigger, in the schedule and in the replay.
    recorded: Duration,
    actual: Duration,
    /// The threads whose writes began during the next trigger, and have not ended.
    writers: Vec<usize>,
}

impl ReplayClock {
    pub(super) fn new(schedule: &Schedule) -> ReplayClock {
        let triggers = schedule
            .triggers
            .iter()
            .filter(|write| write.end < schedule.time_limit);
        ReplayClock {
            triggers: triggers.cloned().collect(),
            ..ReplayClock::default()
        }
    }

    /// Returns when a time of the schedule comes, or `None` while that depends on a write in flight.
    pub(super) fn when(&self, at: Duration) -> Option<Duration> {
        let waits = !self.writers.is_empty() && self.triggers[0].end < at;
        (!waits).then(|| self.moved(at))
    }

    fn moved(&self, at: Duration) -> Duration {
        // What an early acknowledgement skipped comes just after it, so that the times of the replay keep that order.
        self.actual
            + at.checked_sub(self.recorded)
                .unwrap_or(Duration::from_nanos(1))
    }

    pub(super) fn begin_write(&mut self, thread: usize, now: Duration) {
        while let Some(trigger) = self.triggers.front() {
            if self.writers.is_empty() && self.moved(trigger.end) < now {
                self.triggers.pop_front();
                continue;
            }
            if self.moved(trigger.start) <= now {
                self.writers.push(thread);
            }
            return;
        }
    }

    /// Notes the end of a thread's write. Returns whether the write is a trigger.
    pub(super) fn end_write(
        &mut self,
        thread: usize,
        now: Duration,
        is_acknowledged: bool,
    ) -> bool {
        let Some(index) = self.writers.iter().position(|writer| *writer == thread) else {
            return false;
        };
        self.writers.swap_remove(index);
        let end = self.triggers[0].end;
        let has_waited_in_vain = self.writers.is_empty() && self.moved(end) < now;
        if is_acknowledged || has_waited_in_vain {
            self.triggers.pop_front();
            self.writers.clear();
            self.recorded = end;
            self.actual = now;
        }
        is_acknowledged
    }
}
