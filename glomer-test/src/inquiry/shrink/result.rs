//! The result of shrinking, and how it is printed.

use std::fmt;
use std::time::Duration;

use glomer_checkers_core::internal::counted;
use glomer_engine::faults::schedule::Schedule;

use super::frequency::Frequency;
use super::short_runs::Origin;
use crate::inquiry::budget::EarlyStop;

/// The smallest run (shrunk counterexample) that shrinking found.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Shrunk<T> {
    /// Schedule of the smallest run, with the seed that fails.
    pub schedule: Schedule,
    /// Result of the smallest run.
    pub outcome: T,
    /// Size of the original schedule.
    pub before: String,
    /// Number of runs that the search took.
    pub runs: u64,
    /// Duration of the search in real time.
    pub took: Duration,
    /// Whether no further part can be left out. Otherwise, the search ended early.
    pub is_smallest: bool,
    /// Whether an earlier run of the same test found it.
    pub is_remembered: bool,
    /// Number of nodes in the original schedule.
    pub(super) nodes_before: usize,
    pub(super) stop: Option<EarlyStop>,
    /// How often runs with the schedule failed, if they differ.
    pub(super) frequency: Option<Frequency>,
    /// The short run that shrinking began with, unless it began with the original one.
    pub(crate) origin: Option<Origin>,
}

impl<T> Shrunk<T> {
    /// Returns whether shrinking began with a short run, and not with the original one.
    #[doc(hidden)]
    pub fn is_of_another_run(&self) -> bool {
        self.origin.is_some()
    }

    pub(super) fn new(
        whole: &Schedule,
        schedule: Schedule,
        outcome: T,
        stop: Option<EarlyStop>,
    ) -> Shrunk<T> {
        Shrunk {
            schedule,
            outcome,
            before: whole.size(),
            nodes_before: whole.nodes.len(),
            runs: 0,
            took: Duration::ZERO,
            is_smallest: stop.is_none(),
            is_remembered: false,
            stop,
            frequency: None,
            origin: None,
        }
    }

    /// Returns the same result with another form of its run.
    #[doc(hidden)]
    pub fn map<U>(self, change: impl FnOnce(T) -> U) -> Shrunk<U> {
        Shrunk {
            outcome: change(self.outcome),
            schedule: self.schedule,
            before: self.before,
            runs: self.runs,
            took: self.took,
            is_smallest: self.is_smallest,
            is_remembered: self.is_remembered,
            nodes_before: self.nodes_before,
            stop: self.stop,
            frequency: self.frequency,
            origin: self.origin,
        }
    }

    /// Shows the sizes, and only what is unusual about the search.
    pub(crate) fn brief(&self) -> String {
        let frequency = self.frequency.filter(|frequency| !frequency.is_always());
        self.describe(None, frequency)
    }

    fn describe(&self, cost: Option<String>, frequency: Option<Frequency>) -> String {
        let source = if self.is_remembered {
            Some("found by an earlier run of this test".to_owned())
        } else {
            cost
        };
        let stop = self.stop.map(|stop| stop.to_string());
        let notes: Vec<String> = source.into_iter().chain(stop).collect();

        let mut text = format!("{} → {}", self.before, self.schedule.size());
        let nodes = self.schedule.nodes.len();
        if nodes < self.nodes_before {
            text += &format!(", on {nodes} of {} nodes", self.nodes_before);
        }
        if !notes.is_empty() {
            text += &format!(" ({})", notes.join("; "));
        }
        text.extend(self.origin.map(|origin| format!("\n{origin}")));
        text.extend(frequency.map(|frequency| format!("\n{frequency}")));
        text
    }
}

/// Shows the size before and after: `412 operations, 14 faults → 3 operations, 1 fault`.
impl<T> fmt::Display for Shrunk<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let runs = counted(self.runs as usize, "run");
        let seconds = self.took.as_secs_f64();
        let cost = format!("{runs} in {seconds:.1} s");
        f.write_str(&self.describe(Some(cost), self.frequency))
    }
}

/// The result of shrinking.
pub type Smallest<T> = Result<Shrunk<T>, NotShrunk>;

/// Returns whether shrinking ended by itself, so that a higher limit would find nothing smaller.
pub fn is_complete<T>(smallest: &Smallest<T>) -> bool {
    match smallest {
        Ok(shrunk) => shrunk.is_smallest,
        Err(not_shrunk) => not_shrunk.is_smallest,
    }
}

/// A search that could leave out no part of a run.
#[derive(Clone, Debug)]
pub struct NotShrunk {
    size: String,
    pub(super) stop: Option<EarlyStop>,
    /// Whether no part can be left out. Otherwise, the search ended early.
    pub is_smallest: bool,
}

impl NotShrunk {
    pub(super) fn new(schedule: &Schedule, stop: Option<EarlyStop>) -> NotShrunk {
        NotShrunk {
            size: schedule.size(),
            stop,
            is_smallest: stop.is_none(),
        }
    }
}

impl fmt::Display for NotShrunk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.stop {
            None => write!(f, "Found no smaller run that fails in the same way")?,
            Some(stop) => write!(f, "Not shrunk: {stop} before it could remove anything")?,
        }
        write!(f, " ({}).", self.size)
    }
}
