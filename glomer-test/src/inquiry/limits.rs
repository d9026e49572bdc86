//! What the runs that shrink and explain a failure may cost.
//!
//! The limits count [work](Hosting::work) instead of time, so that a seed has the same smallest run and the same
//! explanation on every machine. Real time is only a backstop.

use std::fmt;
use std::time::Duration;

use glomer_checkers_core::internal::counted;

use crate::judge::Trial;

/// The default limit.
pub(crate) const USUAL_LIMIT: Duration = Duration::from_secs(30);
/// Minimum limit of real time for nodes without the tracer. They reach it only if their handlers block or are slow.
/// They get ten times the user's limit if that is more, because an unoptimised node needs far longer for its work.
const MIN_TIME: Duration = Duration::from_secs(300);
/// The experiments on the smallest run get one of this many shares of the limit, and shrinking gets the others. A low
/// limit must not cost the explanation, so they get at least their share of the default.
const SHARES: u32 = 10;

/// How nodes are started, which decides the cost of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Hosting {
    /// As values in the process of a `Test`.
    InProcess,
    /// As processes.
    Processes,
    /// As processes that need `glomer-clock`, for their time or for a fault. One with the clock protocol costs little
    /// more under `--traced`, and counts as a plain process.
    Traced,
}

impl Hosting {
    /// Returns the work that one second of the user's limit allows. Most nodes need more than a second for it.
    pub(super) fn work_per_second(self) -> u64 {
        match self {
            Hosting::InProcess => 1_000_000,
            Hosting::Processes => 100_000,
            Hosting::Traced => 20_000,
        }
    }

    /// Returns the work of a run: one for each turn and message event, and more for starts and for large messages.
    pub(super) fn work(self, trial: &Trial) -> u64 {
        let (work_per_start, bytes_per_work) = match self {
            Hosting::InProcess => (30, 500),
            Hosting::Processes => (100, 2_000),
            Hosting::Traced => (1_000, 2_000),
        };
        let journal = &trial.run.journal;
        let starts = trial.plan.setting.nodes.len() + journal.crashes().len();
        let bytes: usize = journal.events().iter().map(|event| event.body.len()).sum();
        trial.run.timing.turns()
            + journal.total()
            + starts as u64 * work_per_start
            + bytes as u64 / bytes_per_work
    }
}

/// The limits of shrinking, in units of work: about one for each turn and message event.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Limits {
    /// The maximum for the runs of shrinking.
    pub(super) work: u64,
    /// The maximum for the experiments that follow.
    pub(super) experiments: u64,
    /// The maximum without progress.
    pub(super) patience: u64,
    /// The work that a user hardly notices: about half a second. It does not depend on the user's limit.
    pub(super) unit: u64,
    /// Whether shrinking ends as soon as the run is easy to read.
    pub(super) ends_when_readable: bool,
    /// Maximum durations of shrinking and of the experiments, in real time.
    pub(super) time: Duration,
    pub(super) time_of_experiments: Duration,
    /// Number of parallel runs.
    pub(super) threads: usize,
}

impl Limits {
    /// Returns the limits for a time that the user gave.
    pub(crate) fn within(limit: Duration, host: Hosting, threads: usize) -> Limits {
        // The patience is 10 to 20 s.
        let (unit, patience) = match host {
            Hosting::InProcess => (50_000, 1_700_000.0),
            Hosting::Processes => (15_000, 680_000.0),
            Hosting::Traced => (15_000, 200_000.0),
        };
        let work = |time: Duration| (time.as_secs_f64() * host.work_per_second() as f64) as u64;
        // A traced program may be a virtual machine, which takes seconds to start.
        let real_time = |time: Duration| match host {
            Hosting::Traced => time,
            Hosting::InProcess | Hosting::Processes => time.saturating_mul(10).max(MIN_TIME),
        };
        let shrinking = limit - limit / SHARES;
        Limits {
            work: work(shrinking),
            experiments: work(limit.max(USUAL_LIMIT) / SHARES),
            patience: (patience * limit.div_duration_f64(USUAL_LIMIT).max(1.0)) as u64,
            unit,
            ends_when_readable: true,
            time: real_time(shrinking),
            time_of_experiments: real_time(limit.max(USUAL_LIMIT)),
            threads,
        }
    }
}

/// How far shrinking has come.
#[derive(Clone, Copy, Debug)]
pub struct Headway {
    /// Real time since shrinking began.
    pub elapsed: Duration,
    pub(super) runs: u64,
    /// The size of the smallest failing run so far.
    pub(super) operations: usize,
    pub(super) faults: usize,
}

impl fmt::Display for Headway {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "shrinking: {} and {} left after {} in {} s",
            counted(self.operations, "operation"),
            counted(self.faults, "fault"),
            counted(self.runs as usize, "run"),
            self.elapsed.as_secs()
        )
    }
}
