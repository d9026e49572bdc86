//! What a search needs of the nodes: processes for the commands, and values in this process for a `Test`.
//!
//! Nodes only run what they are told to. The search decides which runs to repeat.

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::node_records::NodeRecords;
use glomer_engine::internal::drivers::run::{CrashedCheck, Run};

use super::limits::{Headway, Hosting, Limits};
use crate::case::Case;
use crate::results::tested::Tested;

/// The purpose of a run. Runs on different threads may take place at the same time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// The run is one that the user asked for.
    Search {
        /// The number of its thread.
        thread: usize,
        /// Whether to record the states of the nodes for a page.
        with_states: bool,
    },
    /// Only the verdict counts, on the thread of shrinking with this number.
    Verdict(usize),
    /// The run is a failed one with a change, and needs no logs. One such run takes place at a time.
    Experiment,
    /// The run is a smallest one, and gets a page with the logs and states of its nodes.
    Page,
}

/// What a repetition records. Each includes the one before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detail {
    /// The messages and the history. The user's invariants do not see the run, because they may count their runs.
    Messages,
    /// The results of the invariants.
    Checks,
    /// The states of the nodes, for a page.
    States,
}

/// A run that nobody has judged yet.
#[derive(Debug)]
pub struct Recording {
    /// The run.
    pub run: Run,
    /// The logs and states of nodes in this process.
    pub records: Option<NodeRecords>,
    /// For a repetition of processes, the folders with the logs of the first run and of this one.
    pub logs: Option<[PathBuf; 2]>,
    /// The real time that nodes in this process took.
    pub took: Duration,
}

/// The nodes of a search. An error means that a run could not take place.
pub trait Nodes: Sync {
    /// Returns how the nodes of this run were started.
    fn host(&self, tested: &Tested) -> Hosting;

    /// Runs the plan of a case, and judges the run. A page or an experiment that begins after an interruption runs to
    /// its end.
    fn run(&self, case: Case, plan: Plan, purpose: Purpose) -> io::Result<Tested>;

    /// Repeats the last run of a thread with this plan. [`keep_logs`](Nodes::keep_logs) must follow.
    fn repeat(
        &self,
        case: &Case,
        plan: Plan,
        thread: usize,
        detail: Detail,
    ) -> io::Result<Recording>;

    /// Judges a repetition.
    fn judge(&self, case: Case, plan: Plan, recording: Recording) -> Tested;

    /// Gives a thread the logs of its last repetition if that has become this run, and otherwise deletes them.
    fn keep_logs(&self, _thread: usize, _repetition: Option<&Tested>) -> io::Result<()> {
        Ok(())
    }

    /// Returns whether the shortcuts of a run may have decided its result.
    fn needs_confirmation(&self, tested: &Tested) -> bool;

    /// Returns the limits of shrinking, or `None` if it is turned off.
    fn limits(&self, host: Hosting) -> Option<Limits>;

    /// Returns the case as the user gave it, from which shrinking may draw further runs. Returns `None` if the
    /// user chose the operations and faults, as with a schedule.
    fn given(&self) -> Option<Case>;

    /// Tells the user that a run has failed, before shrinking takes its time.
    fn announce(&self, tested: &Tested);

    /// Tells the user that a run is repeated at full speed, before that takes its time.
    fn announce_confirmation(&self, _: &Tested) {}

    /// Shows what is new in a repetition at full speed that replaces its run.
    fn announce_replacement(&self, _first: &Tested, _second: &Tested) {}

    /// Shows how far shrinking has come. The search calls this before each run, on any thread.
    fn show(&self, headway: Headway);

    /// Returns the file that keeps a smallest run for the next search, if any.
    fn cache(&self) -> Option<PathBuf> {
        None
    }

    /// Returns whether the user wants to stop.
    fn is_interrupted(&self) -> bool {
        false
    }
}

/// Repeats a run with a change. Returns `None` if the program that checks states crashes, which may only
/// expect more data.
pub(super) fn run_unless_check_crashes(
    nodes: &dyn Nodes,
    case: Case,
    mut plan: Plan,
    purpose: Purpose,
) -> io::Result<Option<Tested>> {
    plan.log_net_send = false;
    plan.log_net_recv = false;
    match nodes.run(case, plan, purpose) {
        Err(error)
            if error
                .get_ref()
                .is_some_and(|error| error.is::<CrashedCheck>()) =>
        {
            Ok(None)
        }
        tested => tested.map(Some),
    }
}
