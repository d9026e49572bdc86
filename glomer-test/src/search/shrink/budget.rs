//! The limits of shrinking, and the parallel runs that use them up.

use std::sync::Mutex;
use std::time::{Duration, Instant};
use std::{fmt, thread};

use glomer_checkers_core::internal::counted;
use glomer_engine::internal::Script;

use super::race::Race;
use crate::search::locked;

/// Number of turns that processes take within the default limit.
pub const TURNS: u64 = 1_000_000;
/// The same for nodes in this process, which need no pipes.
pub(crate) const TURNS_IN_PROCESS: u64 = 10 * TURNS;
/// Number of turns that a step may take without progress, within the default limit.
const PATIENCE: u64 = 100_000;
/// The default limit.
pub(crate) const USUAL_LIMIT: Duration = Duration::from_secs(30);
/// Minimum limit of real time for nodes whose turns count. Shrinking reaches it only if handlers block or are
/// slow.
const MIN_TIME: Duration = Duration::from_secs(300);

/// The limits of a search.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// Maximum number of node turns. The result depends on this number, not on the speed of the
    /// machine.
    pub turns: u64,
    /// Number of turns that a step may take without progress. A higher limit makes each step try for longer.
    pub patience: u64,
    /// Maximum duration in real time.
    pub time: Duration,
    /// Number of parallel runs.
    pub threads: usize,
    /// Whether the start of a run takes longer than its turns, so that `time` ends the search before `turns` does.
    pub is_slow_to_start: bool,
}

impl Limits {
    /// Returns the limits for a time that the user gave, and for nodes that take `usual_turns` within the default
    /// limit. The real time may be ten times as long.
    pub fn within(limit: Duration, usual_turns: u64, threads: usize) -> Limits {
        let scaled = |turns: u64| (turns as f64 * limit.div_duration_f64(USUAL_LIMIT)) as u64;
        Limits {
            turns: scaled(usual_turns),
            patience: scaled(PATIENCE),
            time: limit.saturating_mul(10).max(MIN_TIME),
            threads,
            is_slow_to_start: false,
        }
    }
}

/// How far shrinking has come.
#[derive(Clone, Copy, Debug)]
pub struct Headway {
    /// Real time since shrinking began.
    pub elapsed: Duration,
    runs: u64,
    /// The size of the smallest failing run so far.
    operations: usize,
    faults: usize,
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

/// The result of a run.
#[derive(Debug)]
pub(super) struct Tried<T> {
    /// Number of turns that its nodes had.
    pub(super) turns: u64,
    /// Result of the run, if it fails in the same way.
    pub(super) outcome: Option<T>,
}

impl<T> Tried<T> {
    /// A run that could not take place.
    pub(super) const SKIPPED: Tried<T> = Tried {
        turns: 0,
        outcome: None,
    };

    pub(super) fn map<U>(self, change: impl FnOnce(T) -> U) -> Tried<U> {
        Tried {
            turns: self.turns,
            outcome: self.outcome.map(change),
        }
    }
}

/// Gets the headway before each run, and returns whether shrinking may continue.
pub(super) type Watch<'a> = &'a (dyn Fn(Headway) -> bool + Sync);

/// What remains of the limits.
pub(super) struct Budget<'a> {
    limits: Limits,
    began: Instant,
    watch: Watch<'a>,
    headway: Headway,
    spent: u64,
    /// The number of spent turns at which the current step ends.
    allowed: u64,
    is_interrupted: bool,
}

impl<'a> Budget<'a> {
    pub(super) fn new(limits: Limits, whole: &Script, watch: Watch<'a>) -> Budget<'a> {
        Budget {
            limits,
            began: Instant::now(),
            watch,
            headway: Headway {
                elapsed: Duration::ZERO,
                runs: 0,
                operations: whole.operations.len(),
                faults: whole.faults.len(),
            },
            spent: 0,
            allowed: limits.turns,
            is_interrupted: false,
        }
    }

    pub(super) fn runs(&self) -> u64 {
        self.headway.runs
    }

    pub(super) fn spent(&self) -> u64 {
        self.spent
    }

    pub(super) fn is_over(&self) -> bool {
        self.is_interrupted || self.spent >= self.allowed
    }

    /// Notes a failing script for the headway.
    pub(super) fn note(&mut self, script: &Script) {
        let Headway {
            operations, faults, ..
        } = &mut self.headway;
        if script.operations.len() + script.faults.len() < *operations + *faults {
            *operations = script.operations.len();
            *faults = script.faults.len();
        }
    }

    pub(super) fn patience(&self) -> u64 {
        self.limits.patience
    }

    pub(super) fn is_slow_to_start(&self) -> bool {
        self.limits.is_slow_to_start
    }

    /// Lets the current step take this number of further turns, as far as the limit allows.
    pub(super) fn allow(&mut self, turns: u64) {
        self.allowed = self.spent.saturating_add(turns).min(self.limits.turns);
    }

    /// Runs candidates, and returns the first that fails, with its index. The runs are parallel, but the result is
    /// the same as for one run after the other.
    ///
    /// `attempt` gets the number of the thread and the index. It returns `None` after the last candidate.
    pub(super) fn race<T: Send>(
        &mut self,
        attempt: impl Fn(usize, usize) -> Option<Tried<T>> + Sync,
    ) -> Option<(usize, T)> {
        if self.is_over() {
            return None;
        }

        let race = Mutex::new(Race::new(self.allowed - self.spent));
        let run = |thread| {
            loop {
                // This line holds the lock only while it takes the next run.
                let Some(index) = locked(&race).next() else {
                    return;
                };
                if !self.may_run(index) {
                    locked(&race).is_interrupted = true;
                    return;
                }
                let Some(Tried { turns, outcome }) = attempt(thread, index) else {
                    return;
                };
                locked(&race).end(index, turns, outcome.map(|outcome| (index, outcome)));
            }
        };
        match self.limits.threads {
            0 | 1 => run(0),
            threads => thread::scope(|scope| {
                let run = &run;
                for thread in 0..threads {
                    scope.spawn(move || run(thread));
                }
            }),
        }

        let mut race = locked(&race);
        let (runs, turns) = race.cost();
        let found = race.winner();
        self.headway.runs += runs;
        self.spent += turns;
        self.is_interrupted = found.is_none() && race.is_interrupted;
        found
    }

    fn may_run(&self, index: usize) -> bool {
        let headway = Headway {
            elapsed: self.began.elapsed(),
            runs: self.headway.runs + index as u64,
            ..self.headway
        };
        headway.elapsed < self.limits.time && (self.watch)(headway)
    }
}
