//! The drivers of runs: processes for the commands, and values in this process for a `Test`. A driver only runs.

use std::io;

use glomer_engine::faults::plan::Plan;
use glomer_runtime::internal::Recorded;

use super::limits::Hosting;
use crate::case::Case;
use crate::judge::Trial;
use crate::judge::recording::Recording;

/// The nodes of a search.
pub trait Nodes: Sync {
    /// Runs the plan of a case. A page or an experiment that begins after an interruption runs to its end.
    ///
    /// # Errors
    /// If the run cannot take place.
    fn run(&self, case: &Case, plan: Plan, purpose: Purpose<'_>) -> io::Result<Recording>;

    /// Returns how the nodes of a run were started.
    fn hosting(&self, trial: &Trial) -> Hosting;
}

/// The purpose of a run. Runs on different threads may take place at the same time.
#[derive(Clone, Copy, Debug)]
pub enum Purpose<'a> {
    /// The user asked for the run. It takes place on the thread with this number.
    Seed(usize, Detail),
    /// The run repeats such a one.
    Repetition(&'a Trial, Detail),
    /// Only the verdict counts, on the thread with this number.
    Verdict(usize),
    /// The run is a failed one with a change.
    Experiment,
    /// The run is a smallest one, and gets a page with the logs and states of its nodes.
    Page,
}

impl Purpose<'_> {
    /// Returns what the run must record.
    pub fn detail(self) -> Detail {
        match self {
            Purpose::Seed(_, detail) | Purpose::Repetition(_, detail) => detail,
            Purpose::Verdict(_) | Purpose::Experiment => Detail::Checks,
            Purpose::Page => Detail::States,
        }
    }

    /// Returns the steps that processes report. Only a failure needs all, so it gets them from its repetition.
    pub fn steps(self) -> Recorded {
        match self {
            Purpose::Page => Recorded::All,
            Purpose::Repetition(first, _) if first.has_failed() => Recorded::All,
            _ if self.detail() == Detail::States => Recorded::Timers,
            _ => Recorded::Nothing,
        }
    }
}

/// What a run records. Each includes the one before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detail {
    /// The messages and the history. The user's invariants do not see the run, because they may count their runs.
    Messages,
    /// The results of the invariants.
    Checks,
    /// The states of the nodes, for a page.
    States,
}
