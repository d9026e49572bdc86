//! Reacts to the writes of the load phase. An acknowledgement may end a round, and clients may ask the other
//! nodes for what was written.

use std::time::Duration;

use super::problem::Problem;
use super::{Engine, InvokedOp, Phase};
use crate::faults::rounds::INSTANT;
use crate::workloads::Notation;

/// The read of what a node has acknowledged.
pub(super) struct ReadAfterWrite {
    /// The time since the start of the load phase.
    pub(super) due: Duration,
    /// The node that acknowledged the write.
    node: usize,
    read: Notation,
}

impl Engine {
    /// Notes that a thread has invoked an operation.
    pub(super) fn begin_write(&mut self, thread: usize, write: &InvokedOp) {
        if write.op.is_write && matches!(self.phase, Phase::Load) {
            self.replay_clock.begin_write(thread, write.invoked.time);
        }
    }

    /// Notes that the operation of a thread has ended at this time since the start of the load phase.
    pub(super) fn end_write(
        &mut self,
        thread: usize,
        write: &InvokedOp,
        end: Duration,
        is_acknowledged: bool,
    ) {
        if !write.op.is_write || !matches!(self.phase, Phase::Load) {
            return;
        }
        let times = write.invoked.time..end;
        let is_trigger = if self.scheduled.is_some() {
            self.replay_clock.end_write(thread, end, is_acknowledged)
        } else {
            is_acknowledged && self.nemesis.note_write(&times)
        };
        if is_trigger && self.end_of_main_phase(end).is_none() {
            self.script.triggers.push(times);
        }
        if is_acknowledged
            && self.scheduled.is_none()
            && let Some(read) = self.workload.read_after(thread)
        {
            // A replay orders the operations of one moment by their threads, so each read gets its own.
            let previous = self.reads_after_writes.back().map(|previous| previous.due);
            self.reads_after_writes.push_back(ReadAfterWrite {
                due: end.max(previous.unwrap_or_default()) + INSTANT,
                node: self.cast.node_index(thread),
                read,
            });
        }
    }

    /// Starts the reads that follow acknowledged writes, at each other node that has a free thread. Returns
    /// whether any were due.
    pub(super) fn read_after_writes(&mut self, now: Duration, passed: Duration) -> bool {
        let is_due = |next: &ReadAfterWrite| next.due <= passed && passed < self.plan.time_limit;
        if !self.reads_after_writes.front().is_some_and(is_due) {
            return false;
        }
        let Some(ReadAfterWrite { node, read, .. }) = self.reads_after_writes.pop_front() else {
            return false;
        };
        let mut is_asked = vec![false; self.nodes.len()];
        is_asked[node] = true;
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
            // The reads count towards the rate.
            if let Some(pace) = &mut self.pace {
                pace.took_place(pace.next());
            }
        }
        true
    }
}
