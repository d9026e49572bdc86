//! Maps the times of a schedule to those of its replay.
//!
//! A round ends right after an acknowledgement. With fixed times, a slightly slower or faster node would
//! miss that moment. So the schedule has the write as a *trigger*, and its later times count from the
//! acknowledgement in the replay. If the replay has the timing of the recorded run, no time moves.

use std::collections::VecDeque;
use std::ops::Range;
use std::time::Duration;

use crate::faults::schedule::Schedule;

/// Maximum time for which a replay waits beyond a recorded acknowledgement: the usual timeout of clients. The fault in
/// force may be what blocks the write, and a client that retries would then wait for as long as that fault lasts.
const MAX_WAIT: Duration = Duration::from_secs(5);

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

    /// Returns when a time of the schedule comes. While that depends on a write in flight, returns the latest moment.
    pub(super) fn when(&self, at: Duration) -> Duration {
        let waits = !self.writers.is_empty() && self.triggers[0].end < at;
        self.moved(at) + if waits { MAX_WAIT } else { Duration::ZERO }
    }

    fn moved(&self, at: Duration) -> Duration {
        // What an early acknowledgement skipped comes just after it, so that the times of the replay keep that order.
        self.actual
            + at.checked_sub(self.recorded)
                .unwrap_or(Duration::from_nanos(1))
    }

    pub(super) fn begin_write(&mut self, thread: usize, now: Duration) {
        self.end_long_wait(now);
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
        self.end_long_wait(now);
        let Some(index) = self.writers.iter().position(|writer| *writer == thread) else {
            return false;
        };
        self.writers.swap_remove(index);
        let has_waited_in_vain = self.writers.is_empty() && self.moved(self.triggers[0].end) < now;
        if is_acknowledged || has_waited_in_vain {
            self.pass_trigger(now);
        }
        is_acknowledged
    }

    fn end_long_wait(&mut self, now: Duration) {
        if self.writers.is_empty() {
            return;
        }
        let deadline = self.moved(self.triggers[0].end) + MAX_WAIT;
        if deadline <= now {
            self.pass_trigger(deadline);
        }
    }

    fn pass_trigger(&mut self, now: Duration) {
        self.recorded = self.triggers[0].end;
        self.actual = now;
        self.triggers.pop_front();
        self.writers.clear();
    }
}
