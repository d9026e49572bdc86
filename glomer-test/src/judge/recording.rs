//! A run that nobody has judged yet.

use std::path::{Path, PathBuf};
use std::time::Duration;

use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::node_records::NodeRecords;
use glomer_engine::internal::drivers::run::Run;

/// What a driver returns for a plan.
#[derive(Debug)]
pub struct Recording {
    /// The plan that ran.
    pub plan: Plan,
    /// The run.
    pub run: Run,
    /// What its nodes wrote.
    pub logs: Logs,
    /// The real time that nodes in this process took.
    pub took: Duration,
    /// The same run without the changes of `--what-if`.
    pub original: Option<Box<Recording>>,
}

/// The logs and the states of a run's nodes.
#[derive(Debug, Default)]
pub struct Logs {
    /// Whether the run has recorded the states for a page.
    pub has_states: bool,
    /// Those of nodes in this process, if the run gets a page.
    pub records: Option<NodeRecords>,
    /// Those of processes, with their disks.
    pub folder: Option<LogFolder>,
}

/// The folder with the files of a run's processes.
#[derive(Debug)]
pub struct LogFolder {
    /// Where the folder is now.
    pub path: PathBuf,
    /// Where it was during the run. Nodes may use or print that path, so a repetition gets the same one.
    pub seen_by_nodes: PathBuf,
    /// Gets the path when the run is dropped.
    pub discard: fn(&Path),
}

impl Drop for LogFolder {
    fn drop(&mut self) {
        (self.discard)(&self.path);
    }
}
