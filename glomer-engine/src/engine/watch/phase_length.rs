//! Limits on the phases that follow the load. A custom workload or fault decides when these end, and may never do so.
//!
//! Invariant: a phase ends after a bounded number of steps of the workload, and of turns in virtual time.

use std::time::Duration;

/// The steps that any phase may take. A longer run allows more, since each client may read all that it has written.
const MAX_STEPS: u64 = 100_000;
/// After this time beside the recovery time, a phase is overdue.
const LONG_PHASE: Duration = Duration::from_secs(3_600);
/// The turns that an overdue phase may take. A long wait costs few turns unless the nodes have timers.
const MAX_OVERDUE_TURNS: u64 = 5_000_000;

/// How long the current phase has lasted. Each step of the epilogue is a phase.
#[derive(Default)]
pub(crate) struct PhaseLength {
    start: Duration,
    steps: u64,
    /// The turns of the run before the phase was overdue.
    turns_in_time: Option<u64>,
}

impl PhaseLength {
    pub(crate) fn new(start: Duration) -> PhaseLength {
        PhaseLength {
            start,
            ..PhaseLength::default()
        }
    }

    /// Counts an operation or a wait. Returns whether it exceeds the limit, which is higher by `extra`.
    pub(crate) fn add_step(&mut self, extra: u64) -> bool {
        self.steps += 1;
        self.steps > MAX_STEPS.saturating_add(extra)
    }

    /// Notes the turns of the run so far. Returns whether they exceed the limit.
    pub(crate) fn note_turns(
        &mut self,
        now: Duration,
        recovery_time: Duration,
        turns: u64,
    ) -> bool {
        if self.elapsed(now).saturating_sub(recovery_time) <= LONG_PHASE {
            return false;
        }
        turns - *self.turns_in_time.get_or_insert(turns) > MAX_OVERDUE_TURNS
    }

    pub(crate) fn steps(&self) -> u64 {
        self.steps
    }

    pub(crate) fn elapsed(&self, now: Duration) -> Duration {
        now.saturating_sub(self.start)
    }
}
