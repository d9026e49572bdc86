//! A process in virtual time that does not speak the clock protocol. It runs under `glomer-clock`.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use glomer_clock::{Error, FileUse, Program, Step, Turn};
use glomer_engine::internal::drivers::virtual_time::Outlet;
use glomer_engine::internal::engine::problem::{Limit, Problem, ProblemKind};
use memchr::memrchr;

use super::crashes::Crashes;
use crate::drivers::disks::NodeFolders;
use crate::drivers::logs::{NodeLogs, WATCH_INTERVAL};
use crate::drivers::open_files;
use crate::drivers::process::{LINE_LIMIT, Launch, describe, explained};

/// Minimum length of the path of a disk, in bytes.
const PATH_LENGTH: usize = 256;

/// Number of steps between two looks at the duration of a turn.
const STEPS_PER_LOOK: u32 = 256;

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

/// What a turn of a node works with.
pub(super) struct TurnContext<'a, 'o> {
    pub(super) node: usize,
    pub(super) name: &'a str,
    pub(super) limit: Duration,
    pub(super) interrupt: &'a AtomicBool,
    pub(super) logs: &'a mut NodeLogs,
    pub(super) crashes: &'a mut Crashes,
    pub(super) outlet: &'a mut Outlet<'o>,
}

/// The reason why a node no longer runs.
pub(super) enum TurnEnd {
    /// It waits, and wants its next turn at this time.
    Waits(Option<Duration>),
    /// The engine has halted it.
    Halted,
}

/// A program that gets its time from `glomer-clock`.
pub(super) struct Traced {
    program: Program,
    /// The start of a line that the program has not finished yet.
    unfinished: Vec<u8>,
    has_sent: bool,
    spins: bool,
}

impl Traced {
    /// Starts a node in its disk folder. Its standard error goes to `log`.
    /// With `may_crash`, the node can be halted inside a turn.
    ///
    /// # Errors
    /// If the program cannot be started, or not in virtual time.
    pub(super) fn spawn(
        launch: &Launch,
        folders: &NodeFolders,
        log: File,
        seed: u64,
        may_crash: bool,
    ) -> io::Result<Traced> {
        let command = launch.command(&NodeFolders {
            disk: padded(&folders.disk),
            temporary: folders.temporary.clone(),
        });
        let spawned = Program::spawn_with(command, seed, Stdio::from(log));
        let mut program = spawned.map_err(|error| match error {
            Error::NotStarted { error } => explained(&launch.program, error),
            Error::Lost { error } if open_files::are_exhausted(&error) => {
                explained(&launch.program, error)
            }
            error => error.into(),
        })?;
        if may_crash {
            program.watch(&folders.disk)?;
        }
        Ok(Traced {
            program,
            unfinished: Vec::new(),
            has_sent: false,
            spins: false,
        })
    }

    /// Starts a turn with these lines. The offset of the wall clock is in ms.
    pub(super) fn begin_turn(&mut self, now: Duration, wall_clock_offset: i64, lines: &[u8]) {
        self.program.set_wall_clock_offset(wall_clock_offset);
        self.program.begin(now, lines);
    }

    /// Waits until the turn is over, and hands over the lines that the program wrote. Returns how
    /// the turn ended, or the problem of the node.
    ///
    /// # Errors
    /// If `glomer-clock` runs out of open files, or a file cannot be truncated or copied. Neither is
    /// the fault of the node.
    pub(super) fn end_turn(
        &mut self,
        cx: TurnContext<'_, '_>,
        mut line: impl FnMut(&mut Outlet<'_>, &[u8]),
    ) -> io::Result<Result<TurnEnd, Box<Problem>>> {
        let TurnContext {
            node,
            name,
            limit,
            interrupt,
            logs,
            crashes,
            outlet,
        } = cx;
        if !outlet.takes_shortcuts() {
            self.program.poll_at_full_speed();
        }

        let mut steps = 0;
        let failed = |kind| Ok(Err(Box::new(Problem::of(name, kind))));
        let Turn {
            output,
            next,
            exit,
            spins,
            pauses_poller,
            polls,
            ..
        } = loop {
            logs.watch_traced(&mut self.program)?;
            let proceeded = self.program.proceed(WATCH_INTERVAL);
            if let Some(step) = self.program.take_step() {
                crashes.follow(node, &step, &self.program.sync_scope(), outlet)?;
                if let Step::Output(output) = step
                    && let Err(kind) = self.hand_over(output, |text| line(outlet, text))
                {
                    return failed(kind);
                }
                if outlet.is_halted(node) {
                    logs.ids.extend(self.program.new_ids());
                    return Ok(Ok(TurnEnd::Halted));
                }
                steps += 1;
                if proceeded.is_ok() && steps % STEPS_PER_LOOK != 0 {
                    continue;
                }
            }
            match proceeded {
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
                    return failed(Limit::Turn.exceeded(headline));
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
        self.spins = spins;
        outlet.add_polls(polls);
        if pauses_poller {
            outlet.note_paused_poller();
        }
        logs.ids.extend(self.program.new_ids());
        if let Err(kind) = self.hand_over(output, |text| line(outlet, text)) {
            return failed(kind);
        }
        if let Some(status) = exit {
            let status = describe(status);
            let ready = self.has_sent;
            return failed(ProblemKind::Crashed { status, ready });
        }
        Ok(Ok(TurnEnd::Waits(next)))
    }

    /// Hands over the lines that this output completes.
    fn hand_over(&mut self, output: Vec<u8>, line: impl FnMut(&[u8])) -> Result<(), ProblemKind> {
        let end = memrchr(b'\n', &output).map(|end| self.unfinished.len() + end);
        if self.unfinished.is_empty() {
            self.unfinished = output;
        } else {
            self.unfinished.extend(output);
        }
        if let Some(end) = end {
            self.has_sent = true;
            self.unfinished[..end]
                .split(|byte| *byte == b'\n')
                .for_each(line);
            self.unfinished = self.unfinished.split_off(end + 1);
        }
        if self.unfinished.len() > LINE_LIMIT {
            return Err(ProblemKind::LineTooLong { limit: LINE_LIMIT });
        }
        Ok(())
    }

    /// Returns what the program has done with files so far.
    pub(super) fn file_uses(&mut self) -> Vec<FileUse> {
        self.program.file_uses()
    }

    /// Returns the size of the waiting input and of the unfinished line, in bytes.
    pub(super) fn backlog(&self) -> usize {
        self.program.waiting_input() + self.unfinished.len()
    }

    /// Returns whether a thread waited in a loop at the end of the last turn.
    pub(super) fn spins(&self) -> bool {
        self.spins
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
