//! Limits on the phases that follow the load. A custom workload or fault decides when these end, and may never do so.
//!
//! Invariant: the steps of a workload in a phase and the memory of their results are bounded, and so are the turns in
//! virtual time.

use std::time::Duration;

/// The operations and waits that any final phase may take.
pub(crate) const MAX_FINAL_STEPS: u64 = 100_000;
/// The operations that any round of probes may take.
pub(crate) const MAX_PROBES: u64 = 10_000;
/// The operations that each client adds to these limits.
const STEPS_PER_CLIENT: u64 = 100;
/// The memory that the results of any phase may take, in bytes.
const MAX_BYTES: usize = 128 << 20;
/// After this time beside the recovery time, a phase is overdue.
const LONG_PHASE: Duration = Duration::from_secs(3_600);
/// The turns that an overdue phase may take. A long wait costs few turns unless the nodes have timers.
const MAX_OVERDUE_TURNS: u64 = 5_000_000;

/// How long the current phase has lasted. Each step of the epilogue is a phase.
#[derive(Default)]
pub(crate) struct PhaseLength {
    start: Duration,
    steps: u64,
    /// A longer run allows more.
    extra_steps: u64,
    /// The size of the history at which the phase ends.
    max_bytes: usize,
    /// The turns of the run before the phase was overdue.
    turns_in_time: Option<u64>,
}

impl PhaseLength {
    /// Begins a phase that gets this many further `steps`, and in which the history may grow to these further `bytes`.
    pub(crate) fn new(start: Duration, clients: usize, steps: usize, bytes: usize) -> PhaseLength {
        PhaseLength {
            start,
            extra_steps: clients as u64 * STEPS_PER_CLIENT + steps as u64,
            max_bytes: bytes.saturating_add(MAX_BYTES),
            ..PhaseLength::default()
        }
    }

    /// Counts an operation or a wait, when the history takes this many bytes. Returns whether the phase is too long.
    pub(crate) fn add_step(&mut self, max_steps: u64, bytes: usize) -> bool {
        self.steps += 1;
        self.steps > max_steps + self.extra_steps || bytes > self.max_bytes
    }

    /// Notes the turns of the run so far. Returns whether the phase is too long.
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
