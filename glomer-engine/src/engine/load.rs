//! The load phase, in which clients and the nemesis perform operations. `passed` is the time since its start.

use std::ops::Range;
use std::time::Duration;

use super::Engine;
use super::problem::Problem;
use crate::workloads::run::NextChoice;

impl Engine {
    /// Starts the operations of the nemesis and of clients that are due. Returns whether there were
    /// any, or `None` when the time limit is reached.
    pub(super) fn continue_load(&mut self, now: Duration) -> Option<bool> {
        let passed = now - self.origin?;
        let mut progressed = self.nemesis_ops(now, passed);
        progressed |= self.scheduled_ops(now, passed);
        progressed |= self.read_after_write(now, passed);
        while let Some((at, rng)) = self.load.next_draw(passed) {
            match self.workload.next(&self.threads, at, &rng) {
                Ok(NextChoice::Blocked) => self.load.note_blocked(),
                Ok(chosen) => {
                    self.load.note_drawn(at);
                    if let NextChoice::Op(thread, op) = chosen {
                        self.invoke(now, thread, op);
                    }
                    progressed = true;
                }
                Err(error) => {
                    self.stop(Problem::of_workload(error));
                    return Some(true);
                }
            }
        }

        let Some(end) = self.load.end(passed) else {
            return Some(progressed);
        };
        // In real time, a replay may need longer for the same operations.
        if self.plan.experiment.max_operations.is_none() {
            self.schedule.time_limit = end;
        }
        self.land_waiting_kill(now);
        None
    }

    fn nemesis_ops(&mut self, now: Duration, passed: Duration) -> bool {
        // An operation may have waited until the time limit, at which a replay would not perform it.
        if passed >= self.plan.time_limit && !self.load.is_replay() {
            return false;
        }
        let mut progressed = false;
        while self.next_nemesis_op().is_some_and(|due| due <= passed)
            && let Some(at) = self.nemesis.next()
        {
            let mut op = self.nemesis.strike(&self.plan, at, passed);
            self.crashes.draw_points(&mut op);
            self.faults.note_op(passed);
            self.perform_nemesis_op(now, op);
            progressed = true;
        }
        progressed
    }

    /// Returns when the nemesis acts next, measured from the start of the phase.
    pub(super) fn next_nemesis_op(&self) -> Option<Duration> {
        let planned = self
            .nemesis
            .next()
            .filter(|at| *at < self.plan.time_limit)?;
        self.faults.moment_for(self.load.when(planned))
    }

    fn scheduled_ops(&mut self, now: Duration, passed: Duration) -> bool {
        let mut progressed = false;
        while let Some((thread, notation)) = self.load.take_scheduled(passed, &self.threads) {
            progressed = true;
            match self.workload.scheduled(thread, &notation) {
                Ok(op) => self.invoke(now, thread, op),
                Err(error) => {
                    self.stop(Problem::of_workload(error));
                    break;
                }
            }
        }
        progressed
    }

    /// Reacts to the end of a write. An acknowledgement may end a round, and clients may ask the other nodes for
    /// what was written.
    pub(super) fn end_write(
        &mut self,
        thread: usize,
        times: Range<Duration>,
        is_acknowledged: bool,
    ) {
        let passed = times.end;
        let is_trigger = if self.load.is_replay() {
            self.load.end_write(thread, passed, is_acknowledged)
        } else {
            is_acknowledged && self.nemesis.note_write(&times)
        };
        if is_trigger && self.load.end(passed).is_none() {
            self.schedule.triggers.push(times);
        }
        if is_acknowledged
            && !self.load.is_replay()
            && let Some(read) = self.workload.read_after(thread)
        {
            self.load
                .plan_read(passed, self.cast.node_index(thread), read);
        }
    }

    /// Starts the read that follows an acknowledged write, at each other node that has a free thread.
    fn read_after_write(&mut self, now: Duration, passed: Duration) -> bool {
        let Some((writer, read)) = self.load.take_read(passed) else {
            return false;
        };
        let mut is_asked = vec![false; self.nodes.len()];
        is_asked[writer] = true;
        for thread in 0..self.threads.count() {
            let node = self.cast.node_index(thread);
            if is_asked[node] || !self.threads.is_free(thread) {
                continue;
            }
            is_asked[node] = true;
            match self.workload.scheduled(thread, &read) {
                Ok(op) => self.invoke(now, thread, op),
                Err(error) => self.stop(Problem::of_workload(error)),
            }
            self.load.note_read();
        }
        true
    }
}
