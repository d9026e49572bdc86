//! What a search needs of the nodes: processes for the commands, and values in this process for a `Test`.

use std::io;
use std::path::PathBuf;

use glomer_engine::faults::plan::Plan;

use super::shrink::{Headway, Limits};
use crate::case::Case;
use crate::results::tested::Tested;

/// The purpose of a run. Runs on different threads may take place at the same time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// The run is one that the user asked for, on the thread of the search with this number.
    Search(usize),
    /// Only the verdict counts, on the thread of shrinking with this number.
    Verdict(usize),
    /// The run is a failed one with a change, and needs no logs. One such run takes place at a time.
    Experiment,
    /// The run is a smallest one, and gets a page with the logs and states of its nodes.
    Page,
}

/// The nodes of a search. An error means that a run could not take place.
pub trait Nodes: Sync {
    /// Runs the plan of a case, and judges the run.
    fn run(&self, case: Case, plan: Plan, purpose: Purpose) -> io::Result<Tested>;

    /// Repeats the last run of a thread of the search. Returns the run with what that showed:
    /// whether its seed reproduces it.
    fn repeat(&self, tested: Tested, thread: usize) -> Tested;

    /// Returns the limits of shrinking, or `None` if it is turned off.
    fn limits(&self) -> Option<Limits>;

    /// Returns the case as the user gave it, from which shrinking may draw further runs. Returns `None` if the
    /// user chose the operations and faults, as with a schedule.
    fn given(&self) -> Option<Case>;

    /// Tells the user that a run has failed, before shrinking takes its time.
    fn announce(&self, tested: &Tested);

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
