//! Decides when the operations of the load phase start. All times are measured from the start of that phase.
//!
//! # Invariants
//!
//! - A run either draws its operations or replays a schedule. A replay draws nothing.
//! - Each drawn operation has its own seed, and keeps it while it waits for a free thread. So a slow node does not
//!   shift the later draws.

use std::collections::VecDeque;
use std::time::Duration;

use glomer_checkers_core::history::typed::Moment;
use glomer_runtime::Rng;

use super::replay_clock::ReplayClock;
use crate::faults::pace::Pace;
use crate::faults::plan::Plan;
use crate::faults::rounds::INSTANT;
use crate::faults::schedule::Schedule;
use crate::workloads::Notation;
use crate::workloads::threads::Threads;

pub(crate) struct Load {
    time_limit: Duration,
    remaining_operations: u64,
    /// `None` if the run draws no operations.
    pace: Option<Pace>,
    seeds: Rng,
    /// Seed of the next operation, if the engine has already tried to start it.
    seed: Option<u64>,
    /// Whether no free thread could perform that operation.
    is_blocked: bool,
    reads: VecDeque<ReadAfterWrite>,
    /// The remaining operations of each thread with their times, in a replay.
    scheduled: Option<Vec<VecDeque<(Duration, Notation)>>>,
    clock: ReplayClock,
    /// Number of entries in the history up to the last invocation of the phase.
    entries: usize,
}

/// The read of what a node has acknowledged.
struct ReadAfterWrite {
    due: Duration,
    /// The node that acknowledged the write.
    node: usize,
    read: Notation,
}

impl Load {
    pub(crate) fn new(plan: &Plan, replayed: Option<&Schedule>, seeds: Rng, pace_rng: Rng) -> Load {
        let pace = match (plan.interval, &replayed) {
            (Some(interval), None) => Some(Pace::new(interval, Duration::ZERO, pace_rng)),
            _ => None,
        };
        Load {
            time_limit: plan.time_limit,
            remaining_operations: plan.experiment.max_operations.unwrap_or(u64::MAX),
            pace,
            seeds,
            seed: None,
            is_blocked: false,
            reads: VecDeque::new(),
            scheduled: replayed.map(Schedule::queues),
            clock: replayed.map(ReplayClock::new).unwrap_or_default(),
            entries: 0,
        }
    }

    pub(crate) fn is_replay(&self) -> bool {
        self.scheduled.is_some()
    }

    /// Returns when a planned time comes. In a replay, the end of a write may make that earlier.
    pub(crate) fn when(&self, at: Duration) -> Duration {
        self.clock.when(at)
    }

    /// Returns the duration of the phase, if it is over. The triggers of a replay may move its end.
    pub(crate) fn end(&self, now: Duration) -> Option<Duration> {
        Some(self.when(self.time_limit)).filter(|end| *end <= now)
    }

    /// Returns when the next operation starts, or the phase ends.
    pub(crate) fn next_due(&self, threads: &Threads) -> Option<Duration> {
        let op = match &self.pace {
            Some(pace) => (!self.is_blocked).then(|| pace.next()),
            None => self.next_scheduled(threads).map(|(at, _)| at),
        };
        let read = self.reads.front().map(|read| read.due);
        let events = [Some(self.when(self.time_limit)), op, read];
        events.into_iter().flatten().min()
    }

    /// Returns the time and the random numbers for the operation that is due. The caller then notes that it is
    /// [drawn](Self::note_drawn) or [blocked](Self::note_blocked).
    pub(crate) fn next_draw(&mut self, now: Duration) -> Option<(Duration, Rng)> {
        let due = self.pace.as_ref()?.next();
        // An operation starts when it is due, unless it has to wait for a free thread.
        let at = if self.seed.is_some() { now } else { due };
        if self.is_blocked || due > now || at >= self.time_limit {
            return None;
        }
        let seed = *self.seed.get_or_insert_with(|| self.seeds.next_u64());
        Some((at, Rng::seeded(seed)))
    }

    pub(crate) fn note_drawn(&mut self, at: Duration) {
        self.seed = None;
        self.remaining_operations = self.remaining_operations.saturating_sub(1);
        if self.remaining_operations == 0 {
            self.time_limit = at;
        }
        if let Some(pace) = &mut self.pace {
            pace.took_place(at);
        }
    }

    pub(crate) fn note_blocked(&mut self) {
        self.is_blocked = true;
    }

    pub(crate) fn note_free_thread(&mut self) {
        self.is_blocked = false;
    }

    /// Takes the next operation of the schedule that is due, with its thread.
    pub(crate) fn take_scheduled(
        &mut self,
        now: Duration,
        threads: &Threads,
    ) -> Option<(usize, Notation)> {
        let (at, thread) = self.next_scheduled(threads)?;
        if at > now || self.end(now).is_some() {
            return None;
        }
        let (_, notation) = self.scheduled.as_mut()?[thread].pop_front()?;
        Some((thread, notation))
    }

    /// Returns the next operation of the schedule that has a free thread: its time and its thread.
    fn next_scheduled(&self, threads: &Threads) -> Option<(Duration, usize)> {
        let queues = self.scheduled.as_ref()?.iter().enumerate();
        let free = queues.filter(|(thread, _)| threads.is_free(*thread));
        free.filter_map(|(thread, queue)| Some((self.when(queue.front()?.0), thread)))
            .min()
    }

    pub(crate) fn note_invocation(&mut self, thread: usize, invoked: Moment, is_write: bool) {
        self.entries = invoked.index + 1;
        if is_write {
            self.clock.begin_write(thread, invoked.time);
        }
    }

    pub(crate) fn entries(&self) -> usize {
        self.entries
    }

    /// Notes the end of a write in a replay. Returns whether the write is a trigger.
    pub(crate) fn end_write(
        &mut self,
        thread: usize,
        now: Duration,
        is_acknowledged: bool,
    ) -> bool {
        self.clock.end_write(thread, now, is_acknowledged)
    }

    /// Plans the read of what this node has just acknowledged.
    pub(crate) fn plan_read(&mut self, now: Duration, node: usize, read: Notation) {
        // A replay orders the operations of one moment by their threads, so each read gets its own.
        let previous = self.reads.back().map(|previous| previous.due);
        let due = now.max(previous.unwrap_or_default()) + INSTANT;
        self.reads.push_back(ReadAfterWrite { due, node, read });
    }

    /// Takes the next such read that is due, with that node.
    pub(crate) fn take_read(&mut self, now: Duration) -> Option<(usize, Notation)> {
        if self.reads.front()?.due > now || now >= self.time_limit {
            return None;
        }
        self.reads.pop_front().map(|next| (next.node, next.read))
    }

    /// Counts one invocation of such a read towards the rate.
    pub(crate) fn note_read(&mut self) {
        if let Some(pace) = &mut self.pace {
            pace.took_place(pace.next());
        }
    }
}
