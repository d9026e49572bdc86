//! A process in virtual time that does not speak the clock protocol. It runs under `glomer-clock`.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use glomer_clock::{Error, Program, Turn};
use glomer_engine::internal::engine::problem::{Problem, ProblemKind};
use memchr::memrchr;

use crate::drivers::logs::{NodeLogs, WATCH_INTERVAL};
use crate::drivers::open_files;
use crate::drivers::process::{LINE_LIMIT, Launch, describe, explained};

/// Minimum length of the path of a disk, in bytes.
const PATH_LENGTH: usize = 256;

/// Pads a path with separators, so that a seed reproduces its run in any directory. Some runtimes
/// order data by memory address, and addresses depend on the size of the environment.
fn padded(path: &Path) -> PathBuf {
    let (Some(folder), Some(name)) = (path.parent(), path.file_name()) else {
        return path.to_owned();
    };
    let missing = PATH_LENGTH.saturating_sub(path.as_os_str().len());
    let mut path = folder.as_os_str().to_owned();
    path.push("/".repeat(1 + missing));
    path.push(name);
    path.into()
}

/// A program that gets its time from `glomer-clock`.
pub(super) struct Traced {
    program: Program,
    /// The start of a line that the program has not finished yet.
    unfinished: Vec<u8>,
    has_sent: bool,
}

impl Traced {
    /// Starts a node in a directory, with a folder as its disk. Its standard error goes to `log`.
    ///
    /// # Errors
    /// If the program cannot be started, or not in virtual time.
    pub(super) fn spawn(
        launch: &Launch,
        directory: &Path,
        disk: &Path,
        log: File,
        seed: u64,
    ) -> io::Result<Traced> {
        let command = launch.command(directory, &padded(disk));
        let spawned = Program::spawn_with(command, seed, Stdio::from(log));
        let program = spawned.map_err(|error| match error {
            Error::NotStarted { error } => explained(&launch.program, error),
            Error::Lost { error } if open_files::are_exhausted(&error) => {
                explained(&launch.program, error)
            }
            error => error.into(),
        })?;
        Ok(Traced {
            program,
            unfinished: Vec::new(),
            has_sent: false,
        })
    }

    /// Starts a turn with these lines. The offset of the wall clock is in ms.
    pub(super) fn begin_turn(&mut self, now: Duration, wall_clock_offset: i64, lines: &[u8]) {
        self.program.set_wall_clock_offset(wall_clock_offset);
        self.program.begin(now, lines);
    }

    /// Waits until the turn is over, and hands over the lines that the program wrote. Returns when
    /// the program wants its next turn, or the problem of the node.
    ///
    /// # Errors
    /// If `glomer-clock` runs out of open files, or a log cannot be truncated. Neither is the fault
    /// of the node.
    pub(super) fn end_turn(
        &mut self,
        name: &str,
        limit: Duration,
        interrupt: &AtomicBool,
        logs: &mut NodeLogs,
        mut line: impl FnMut(&[u8]),
    ) -> io::Result<Result<Option<Duration>, Box<Problem>>> {
        let failed = |kind| Ok(Err(Box::new(Problem::of(name, kind))));
        let Turn {
            output, next, exit, ..
        } = loop {
            logs.watch([])?;
            match self.program.proceed(WATCH_INTERVAL) {
                Ok(Some(turn)) => break turn,
                Ok(None) if interrupt.load(Ordering::Relaxed) => {
                    return Ok(Err(Box::new(Problem::interrupted())));
                }
                Ok(None) if self.program.worked() < limit => {}
                Ok(None) | Err(Error::NeverRests { .. }) => {
                    return failed(ProblemKind::Hangs { after: limit });
                }
                Err(Error::LongOutput { limit }) => {
                    let headline = format!(
                        "{name} wrote more than the limit of {} MiB in one turn; send large data in \
                         pieces, each after the reply to the one before",
                        limit >> 20
                    );
                    return failed(ProblemKind::past_limit("large-turn", headline));
                }
                Err(Error::Lost { error }) if open_files::are_exhausted(&error) => {
                    let advice = open_files::ADVICE;
                    let text = format!("cannot keep {name} in virtual time: {error}; {advice}");
                    return Err(io::Error::new(error.kind(), text));
                }
                Err(error) => {
                    let status = error.to_string();
                    let ready = self.has_sent;
                    return failed(ProblemKind::Crashed { status, ready });
                }
            }
        };
        logs.ids.extend(self.program.new_ids());
        if self.unfinished.is_empty() {
            self.unfinished = output;
        } else {
            self.unfinished.extend(output);
        }
        if let Some(end) = memrchr(b'\n', &self.unfinished) {
            self.has_sent = true;
            let lines = self.unfinished[..end].split(|byte| *byte == b'\n');
            lines.for_each(&mut line);
            self.unfinished = self.unfinished.split_off(end + 1);
        }
        if self.unfinished.len() > LINE_LIMIT {
            return failed(ProblemKind::LineTooLong { limit: LINE_LIMIT });
        }
        if let Some(status) = exit {
            let (status, ready) = (describe(status), self.has_sent);
            return failed(ProblemKind::Crashed { status, ready });
        }
        Ok(Ok(next))
    }

    /// Returns the size of the waiting input and of the unfinished line, in bytes.
    pub(super) fn backlog(&self) -> usize {
        self.program.waiting_input() + self.unfinished.len()
    }

    /// Returns the text after the last line break.
    pub(super) fn unfinished(&self) -> &[u8] {
        &self.unfinished
    }

    /// Returns why the program may be nondeterministic.
    pub(super) fn unrepeatable(&self) -> Option<&str> {
        self.program.unrepeatable()
    }
}
