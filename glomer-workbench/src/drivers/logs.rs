//! The files with the standard error of processes, one for each node.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use glomer_clock::Program;
use glomer_engine::internal::drivers::node_errors::NodeErrors;
use glomer_engine::internal::drivers::run::{Run, Timing};
use glomer_engine::internal::drivers::unhandled::UnhandledErrors;
use glomer_engine::internal::engine::problem::Problem;
use glomer_runtime::driver::NodeName;
use glomer_test::internal::log_files::{LOG, TIMES, times_text};
use glomer_test::internal::stored::folder::with_path;
use nix::sys::signal::Signal;

use super::log_file::LogFile;
use super::panics;
use super::process::NodeProcess;
use super::stderr::{FOLLOWED, last_lines, take_lines, take_self_waking};

/// Number of lines of standard error that an explanation shows.
pub(super) const STDERR_LINES: usize = 20;

/// Maximum size of all logs together, and the bounds for the share of one log, in bytes.
const ALL_BYTES: u64 = 128 << 20;
const LEAST_BYTES: u64 = 64 << 10;
const MAX_BYTES: u64 = 32 << 20;

/// Interval at which drivers look at the logs of running nodes. A node can write some MB in each ms.
pub(super) const WATCH_INTERVAL: Duration = Duration::from_millis(20);
/// The interval grows for each so many nodes, because a look costs a system call for each log.
const NODES_PER_INTERVAL: usize = 100;

/// Maximum number of times that are kept for a log.
const MAX_MARKS: usize = 100_000;

/// The logs of all nodes.
pub(super) struct NodeLogs {
    logs: Vec<NodeLog>,
    /// Maximum size of each log in bytes.
    limit: u64,
    watched: Instant,
    /// The ids of the threads and child processes of traced nodes, which their logs may show.
    pub(super) ids: BTreeSet<u32>,
}

#[derive(Default)]
struct NodeLog {
    node: String,
    path: PathBuf,
    file: Option<LogFile>,
    /// When the node wrote: times of the run, and the number of bytes up to each.
    marks: Vec<(Duration, u64)>,
    /// The position up to which the log was read for the terminal, and the text after its last line break.
    shown: u64,
    unfinished: Vec<u8>,
    is_overwritten: bool,
}

impl NodeLog {
    fn is_long(&self) -> bool {
        let is_long = |file: &LogFile| file.kept().is_ok_and(|kept| kept > 2 * file.limit);
        self.file.as_ref().is_some_and(is_long)
    }

    fn free_middle(&mut self) -> io::Result<()> {
        let result = self.file.as_mut().map_or(Ok(()), LogFile::free_middle);
        result.map_err(with_path(&self.path))
    }

    fn follow(&mut self) -> io::Result<Vec<String>> {
        self.read_on("glomer: lines are left out here, because the log was truncated\n")?;
        Ok(take_lines(&self.node, &mut self.unfinished))
    }

    /// Appends the next bytes to `unfinished`. After a truncation, `gap_note` replaces the unfinished line.
    fn read_on(&mut self, gap_note: &str) -> io::Result<()> {
        if let Some(file) = &self.file {
            let (bytes, has_gap) = file.read_on(&mut self.shown, FOLLOWED)?;
            if has_gap {
                self.unfinished = gap_note.into();
            }
            self.unfinished.extend(bytes);
        }
        Ok(())
    }
}

impl NodeLogs {
    /// Creates the directory for the logs, if it does not exist.
    ///
    /// # Errors
    /// If it cannot be created.
    pub(super) fn new(directory: &Path, nodes: &[NodeName]) -> io::Result<NodeLogs> {
        fs::create_dir_all(directory)?;
        let logs = nodes.iter().map(|node| NodeLog {
            node: node.to_string(),
            path: node.file(directory, LOG),
            ..NodeLog::default()
        });
        Ok(NodeLogs {
            logs: logs.collect(),
            limit: (ALL_BYTES / nodes.len().max(1) as u64).clamp(LEAST_BYTES, MAX_BYTES),
            watched: Instant::now(),
            ids: BTreeSet::new(),
        })
    }

    /// Returns the log of a node that has started.
    pub(super) fn file(&self, node: usize) -> Option<&LogFile> {
        self.logs[node].file.as_ref()
    }

    /// Notes the time if the log of a node has grown. Then returns the position of its end.
    pub(super) fn mark(&mut self, node: usize, now: Duration) -> Option<u64> {
        let NodeLog { file, marks, .. } = &mut self.logs[node];
        let length = file.as_ref()?.written().ok()?;
        let before = marks.last().map_or(0, |(_, length)| *length);
        if length > before && marks.len() < MAX_MARKS {
            marks.push((now, length));
        }
        (length > before).then_some(length)
    }

    /// Truncates the log of a node between its turns, if the log exceeds the limit.
    pub(super) fn limit(&mut self, node: usize) -> io::Result<()> {
        let NodeLog { file, path, .. } = &mut self.logs[node];
        match file {
            Some(file) if file.length()? > self.limit => file.truncate().map_err(with_path(path)),
            _ => Ok(()),
        }
    }

    /// Frees the middle of the logs that exceed twice the limit while their nodes run. Pauses the `running`
    /// processes meanwhile, because together they can write faster than this thread searches for reports.
    pub(super) fn watch<'a>(
        &mut self,
        running: impl IntoIterator<Item = &'a NodeProcess>,
    ) -> io::Result<()> {
        if !self.poll_long_logs() {
            return Ok(());
        }
        let running: Vec<&NodeProcess> = running.into_iter().collect();
        running
            .iter()
            .for_each(|process| process.signal(Signal::SIGSTOP));
        let result = self.free_long_logs();
        running
            .iter()
            .for_each(|process| process.signal(Signal::SIGCONT));
        result
    }

    /// Like [`watch`](Self::watch), during the turn of a traced program.
    pub(super) fn watch_traced(&mut self, program: &mut Program) -> io::Result<()> {
        if !self.poll_long_logs() {
            return Ok(());
        }
        program.suspend()?;
        self.free_long_logs()
    }

    /// Returns whether a log is too long. Between the intervals, it does not look, and returns `false`.
    fn poll_long_logs(&mut self) -> bool {
        let intervals = self.logs.len().div_ceil(NODES_PER_INTERVAL) as u32;
        if self.watched.elapsed() < WATCH_INTERVAL * intervals {
            return false;
        }
        self.watched = Instant::now();
        self.logs.iter().any(NodeLog::is_long)
    }

    fn free_long_logs(&mut self) -> io::Result<()> {
        for log in self.logs.iter_mut().filter(|log| log.is_long()) {
            log.free_middle()?;
        }
        self.watched = Instant::now();
        Ok(())
    }

    /// Truncates long logs once their nodes have exited, and writes the times, measured from
    /// `origin`, to files beside the logs. Returns a warning if a log was truncated.
    ///
    /// # Errors
    /// If a file cannot be written.
    pub(super) fn finish(&mut self, origin: Duration) -> io::Result<Option<String>> {
        let mut truncated: Vec<&str> = Vec::new();
        for NodeLog {
            node,
            path,
            file,
            marks,
            is_overwritten,
            ..
        } in &mut self.logs
        {
            let Some(file) = file else { continue };
            if file.written()? > self.limit {
                file.truncate().map_err(with_path(path))?;
                marks
                    .iter_mut()
                    .for_each(|(_, end)| *end = file.offset(*end));
                truncated.push(node);
            }
            *is_overwritten = file.remove_sentinel().map_err(with_path(path))?;
            if *is_overwritten {
                // The times belong to the lost lines.
                marks.clear();
            }
            if !marks.is_empty() {
                fs::write(path.with_extension(TIMES), times_text(marks, origin))?;
            }
        }
        Ok((!truncated.is_empty()).then(|| {
            format!(
                "{}: the log exceeds its limit of {:.1} MiB, so its middle is omitted",
                truncated.join(", "),
                self.limit as f64 / f64::from(1 << 20)
            )
        }))
    }

    /// Returns a node's next lines, up to [`FOLLOWED`] bytes, each with the node's name.
    pub(super) fn follow(&mut self, node: usize) -> Vec<String> {
        // The next call tries again, and `show_rest` reports a lasting error.
        self.logs[node].follow().unwrap_or_default()
    }

    /// Passes to `show` all that [`follow`](Self::follow) has not returned, once the nodes have exited.
    ///
    /// # Errors
    /// If a log cannot be read.
    pub(super) fn show_rest(&mut self, mut show: impl FnMut(&str)) -> io::Result<()> {
        for log in &mut self.logs {
            let Some(file) = &log.file else { continue };
            // A fixed count ends the loop even if a process has outlived its node, and still writes.
            for _ in 0..file.kept()?.div_ceil(FOLLOWED) {
                for line in log.follow().map_err(with_path(&log.path))? {
                    show(&line);
                }
            }
            if !log.unfinished.is_empty() {
                log.unfinished.push(b'\n');
                show(&take_lines(&log.node, &mut log.unfinished).concat());
            }
        }
        Ok(())
    }

    /// Searches a node's new lines for a warning about a task that keeps waking itself, and returns it
    /// with the node's name. [`follow`](Self::follow) does not see these lines any more.
    pub(super) fn find_self_waking(&mut self, node: usize) -> Option<String> {
        let log = &mut self.logs[node];
        log.read_on("").ok()?;
        let warning = take_self_waking(&mut log.unfinished)?;
        Some(format!("{}: {warning}", log.node))
    }

    /// Opens the file for the standard error of a node that starts.
    ///
    /// # Errors
    /// If the file cannot be opened. The error names the file.
    pub(super) fn open(&mut self, node: usize) -> io::Result<File> {
        let NodeLog { path, file, .. } = &mut self.logs[node];
        if file.is_none() {
            let open = if path.exists() {
                LogFile::open
            } else {
                LogFile::create
            };
            *file = Some(open(path, self.limit).map_err(with_path(path))?);
        }
        let appended = File::options().create(true).append(true).open(&path);
        appended.map_err(with_path(path))
    }

    /// Returns the errors that nodes reported.
    ///
    /// # Errors
    /// If a log cannot be read.
    pub(super) fn errors(&self) -> io::Result<NodeErrors> {
        let mut errors = NodeErrors::default();
        for NodeLog { node, path, .. } in &self.logs {
            errors.read(node, path)?;
        }
        Ok(errors)
    }

    /// Adds to the finished run the errors that no client saw, and the uncaught panics.
    /// Adds a caveat if a node may have erased some of these.
    pub(super) fn add_unhandled(&self, run: &mut Run) -> io::Result<()> {
        let mut errors = UnhandledErrors::default();
        let stuck = run.stuck_nodes();
        for (
            index,
            NodeLog {
                node, path, marks, ..
            },
        ) in self.logs.iter().enumerate()
        {
            let log = match fs::read(path) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                log => log?,
            };
            // In real time, a mark may come long after its line.
            let exact_marks: &[(Duration, u64)] = match run.timing {
                Timing::Virtual { .. } => marks,
                _ => &[],
            };
            errors.read(node, &*log, exact_marks)?;
            let log = String::from_utf8_lossy(&log);
            let problem = run
                .problem
                .as_ref()
                .filter(|problem| problem.node.as_ref() == Some(node));
            let fate = match problem {
                Some(problem) if problem.has_ended_by_itself() => panics::Fate::EndedByItself,
                Some(_) => panics::Fate::Stuck,
                None if stuck.contains(&index) => panics::Fate::Stuck,
                None => panics::Fate::Served,
            };
            let time = |end: u64| {
                let mark = marks.get(marks.partition_point(|(_, length)| *length < end));
                mark.map(|(time, _)| run.time_of(*time))
            };
            let panics = panics::find(node, &log, fate, time);
            run.stderr.panics.extend(panics);
        }
        if let Some(NodeLog { node, .. }) = self.logs.iter().find(|log| log.is_overwritten) {
            run.doubts.push(format!(
                "{node} overwrote its log, which may have erased errors: write to standard error with `>&2`, \
                 or open /dev/stderr for appending"
            ));
        }
        run.stderr.ids = self.ids.clone();
        errors.finish(run);
        Ok(())
    }

    /// Adds the last lines of a node's log to the problem with that node.
    pub(super) fn explain(&self, problem: &mut Problem) {
        let mut logs = self.logs.iter();
        if let Some(NodeLog { path, .. }) =
            logs.find(|log| Some(&log.node) == problem.node.as_ref())
        {
            problem.stderr = last_lines(path, STDERR_LINES);
            problem.log = Some(path.display().to_string());
        }
    }
}
