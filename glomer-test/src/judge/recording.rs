//! A run that nobody has judged yet.

use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::node_records::NodeRecords;
use glomer_engine::internal::drivers::run::Run;
use glomer_runtime::driver::NodeName;

use crate::log_files::{LOG, TIMES, times_text};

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

impl Logs {
    /// Returns the text of a node's log, and the content of its file with [`TIMES`]. Both are empty without a log.
    pub(crate) fn read(&self, run: &Run, node: usize) -> io::Result<(Vec<u8>, String)> {
        if let Some((log, marks)) = self
            .records
            .as_ref()
            .and_then(|records| records.logs().nth(node))
        {
            return Ok((log.into(), times_text(marks, run.startup)));
        }
        let (Some(folder), Ok(names)) = (&self.folder, NodeName::of_test(&run.schedule.nodes))
        else {
            return Ok(Default::default());
        };
        let name = &names[node];
        match fs::read_to_string(name.file(&folder.path, TIMES)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Default::default()),
            times => Ok((fs::read(name.file(&folder.path, LOG))?, times?)),
        }
    }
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
