//! The files with the standard error of processes, one for each node.

use std::fs::{self, File};
use std::io::{self, BufReader};
use std::path::{Path, PathBuf};
use std::time::Duration;

use glomer_engine::internal::drivers::unhandled::UnhandledErrors;
use glomer_runtime::driver::NodeName;
use glomer_test::internal::stored::logs::times_text;
pub use glomer_test::internal::stored::logs::{LOG, TIMES, write_records};

use super::node_errors::NodeErrors;
use super::run::{Run, Timing};
use super::stderr::{Follower, last_lines};
use crate::engine::problem::Problem;

/// Number of lines of standard error that an explanation shows.
pub(super) const STDERR_LINES: usize = 20;

/// The logs of all nodes.
pub(super) struct NodeLogs {
    nodes: Vec<(String, PathBuf)>,
    times: Vec<LogTimes>,
}

/// When a node wrote to its log: times of the run, and the length of the file at each.
#[derive(Default)]
struct LogTimes {
    file: Option<File>,
    marks: Vec<(Duration, u64)>,
}

/// Maximum number of times that are kept for a log.
const MOST_MARKS: usize = 100_000;

impl NodeLogs {
    /// Creates the directory for the logs, if it does not exist.
    ///
    /// # Errors
    /// If it cannot be created.
    pub(super) fn new(directory: &Path, nodes: &[NodeName]) -> io::Result<NodeLogs> {
        fs::create_dir_all(directory)?;
        let paths = nodes
            .iter()
            .map(|node| (node.to_string(), node.file(directory, LOG)));
        Ok(NodeLogs {
            nodes: paths.collect(),
            times: nodes.iter().map(|_| LogTimes::default()).collect(),
        })
    }

    /// Notes the time if the log of a node has grown. Returns whether it has.
    pub(super) fn mark(&mut self, node: usize, now: Duration) -> bool {
        let LogTimes { file, marks } = &mut self.times[node];
        let length = file.as_ref().and_then(|file| file.metadata().ok());
        let Some(length) = length.map(|metadata| metadata.len()) else {
            return false;
        };
        let before = marks.last().map_or(0, |(_, length)| *length);
        if length > before && marks.len() < MOST_MARKS {
            marks.push((now, length));
        }
        length > before
    }

    /// Writes the times to files beside the logs, measured from `origin`.
    ///
    /// # Errors
    /// If a file cannot be written.
    pub(super) fn write_times(&self, origin: Duration) -> io::Result<()> {
        for ((_, path), times) in self.nodes.iter().zip(&self.times) {
            if times.marks.is_empty() {
                continue;
            }
            fs::write(path.with_extension(TIMES), times_text(&times.marks, origin))?;
        }
        Ok(())
    }

    /// Returns a follower for everything that nodes write from now on.
    pub(super) fn follow(&self) -> Follower {
        Follower::new(self.nodes.iter().cloned())
    }

    /// Opens the file for the standard error of a node that starts.
    ///
    /// # Errors
    /// If the file cannot be opened. The error names the file.
    pub(super) fn open(&mut self, node: usize) -> io::Result<File> {
        let (_, path) = &self.nodes[node];
        let file = File::options().create(true).append(true).open(path);
        let named =
            |error: io::Error| io::Error::new(error.kind(), format!("{}: {error}", path.display()));
        let file = file.map_err(named)?;
        self.times[node].file = Some(file.try_clone().map_err(named)?);
        Ok(file)
    }

    /// Returns the errors that nodes reported.
    ///
    /// # Errors
    /// If a log cannot be read.
    pub(super) fn errors(&self) -> io::Result<NodeErrors> {
        let mut errors = NodeErrors::default();
        for (node, path) in &self.nodes {
            errors.read(node, path)?;
        }
        Ok(errors)
    }

    /// Adds the errors that no client saw to the finished run.
    pub(super) fn add_unhandled(&self, run: &mut Run) -> io::Result<()> {
        let mut errors = UnhandledErrors::default();
        for ((node, path), times) in self.nodes.iter().zip(&self.times) {
            // In real time, a mark may come long after its line.
            let marks: &[(Duration, u64)] = match run.timing {
                Timing::Virtual { .. } => &times.marks,
                Timing::Real { .. } | Timing::Elsewhere => &[],
            };
            match File::open(path) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                log => errors.read(node, BufReader::new(log?), marks)?,
            }
        }
        errors.finish(run);
        Ok(())
    }

    /// Adds the last lines of a node's log to the problem with that node.
    pub(super) fn explain(&self, problem: &mut Problem) {
        let mut nodes = self.nodes.iter();
        if let Some((_, path)) = nodes.find(|(node, _)| Some(node) == problem.node.as_ref()) {
            problem.stderr = last_lines(path, STDERR_LINES);
            problem.log = Some(path.display().to_string());
        }
    }
}
