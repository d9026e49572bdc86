//! Checks node states with a user-supplied program.

use std::collections::BTreeMap;
use std::io::{self, Read, Write};
use std::os::fd::{AsFd, BorrowedFd};
use std::path::{Path, PathBuf, absolute};
use std::process::{Child, ChildStdin, ChildStdout, Command, ExitStatus, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use glomer_engine::internal::drivers::run::CrashedCheck;
use glomer_runtime::internal::Recorded;
use nix::poll::{PollFd, PollFlags, poll};
use serde::Serialize;
use serde_json::value::RawValue;

use crate::drivers::process::{describe, start};

/// Timeout for the reply to a state, in real time.
const REPLY_LIMIT: Duration = Duration::from_secs(10);
/// Interval at which a wait looks for an interruption, in ms.
const LOOK_INTERVAL: u8 = 10;
/// The number of bytes that a pipe with free space takes without blocking, on any system.
const PIPE_BUF: usize = 512;
/// Maximum length of a reply in bytes. A longer one is truncated.
const LONGEST_REPLY: usize = 64 << 10;

const RULE: &str = "reply to each line with a line, which is empty if nothing is wrong";

/// What happens with the states that nodes show.
#[derive(Clone, Copy, Debug, Default)]
pub struct StateUse<'a> {
    /// Whether the page of the run shows them.
    pub recorded: bool,
    /// The steps that Glomer nodes report.
    pub steps: Recorded,
    /// The program that checks each of them.
    pub always: Option<&'a Path>,
    /// The program that checks those of all nodes after the recovery time.
    pub eventually: Option<&'a Path>,
}

impl StateUse<'_> {
    /// Returns whether nodes are asked for their states.
    pub(super) fn is_any(self) -> bool {
        self.recorded || self.are_checked()
    }

    /// Returns whether a program checks the states.
    pub(super) fn are_checked(self) -> bool {
        self.always.is_some() || self.eventually.is_some()
    }
}

/// A program that checks states. It replies to each line with a line, which is empty if nothing is wrong.
pub(super) struct StateChecker {
    /// The option that names the program.
    option: &'static str,
    program: PathBuf,
    child: Child,
    /// `None` after the last line.
    input: Option<ChildStdin>,
    output: ChildStdout,
    /// What the program wrote after its last reply.
    unread: Vec<u8>,
    /// Number of states that the program has checked, without `null`, which nodes have when they start.
    checked: u64,
    /// Whether the program has described a violation.
    has_complained: bool,
}

/// A line for the program of `--always`.
#[derive(Serialize)]
struct NewState<'a> {
    time: f64,
    node: &'a str,
    state: Box<RawValue>,
}

/// The line for the program of `--eventually`.
#[derive(Serialize)]
struct AllStates<'a> {
    time: f64,
    states: BTreeMap<&'a str, Box<RawValue>>,
}

impl StateChecker {
    /// Starts the program.
    ///
    /// # Errors
    /// If it cannot be started.
    pub(super) fn start(option: &'static str, program: &Path) -> io::Result<StateChecker> {
        let named = |error: io::Error| {
            let path = program.display();
            io::Error::other(match error.kind() {
                _ if program.is_dir() => format!("{option} {path}: this is a folder"),
                io::ErrorKind::NotFound => format!(
                    "{option} {path}: {error}. Name an executable file without arguments, such as a \
                     script whose first line names its interpreter"
                ),
                io::ErrorKind::PermissionDenied => {
                    format!("{option} {path}: this is not executable; try chmod +x {path}")
                }
                _ => format!("{option} {path}: {error}"),
            })
        };
        let mut command = Command::new(absolute(program)?);
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = start(&mut command).map_err(named)?;
        let pipes = child.stdin.take().zip(child.stdout.take());
        let (input, output) = pipes.ok_or_else(|| named(io::ErrorKind::BrokenPipe.into()))?;
        Ok(StateChecker {
            option,
            program: program.to_owned(),
            child,
            input: Some(input),
            output,
            unread: Vec::new(),
            checked: 0,
            has_complained: false,
        })
    }

    /// Returns the program, as the user named it.
    pub(super) fn program_name(&self) -> String {
        self.program.display().to_string()
    }

    /// Returns the number of checked states, or why the program checked none. `closest` is a line of a
    /// log that came close to a state.
    pub(super) fn evidence(&self, closest: Option<&str>) -> Result<u64, String> {
        if self.checked > 0 {
            return Ok(self.checked);
        }
        let closest = closest.map(|line| format!(". The first line that came close: {line}"));
        Err(format!(
            "No node showed a state to {} {} since its last start. Write each state to standard \
             error as a line of JSON, such as {{\"state\": {{\"term\": 3}}}}; a node written with \
             Glomer needs a state that is `Debug` or `Serialize`{}",
            self.option,
            self.program_name(),
            closest.unwrap_or_default()
        ))
    }

    /// Checks the new state of a node, which is JSON or other text, and empty when the node starts. Returns
    /// what is wrong. Returns `None` after an interruption.
    ///
    /// # Errors
    /// If the program ended, does not reply, or replies more than once.
    pub(super) fn check(
        &mut self,
        now: Duration,
        node: &str,
        state: &str,
        interrupt: &AtomicBool,
    ) -> io::Result<Option<String>> {
        let line = NewState {
            time: now.as_secs_f64(),
            node,
            state: self.take(state)?,
        };
        let wrong = self.judge(&line, interrupt)?;
        if state.is_empty() && wrong.is_some() {
            // A state that is gone cannot be wrong.
            self.unread.clear();
            return Ok(None);
        }
        // A description may have several lines. After an empty line, a further one would count as the
        // reply to the next state.
        self.has_complained |= wrong.is_some();
        if !self.has_complained && !self.unread.is_empty() {
            return Err(io::Error::other(format!(
                "{} {}: the program wrote several lines for one state. It must {RULE}",
                self.option,
                self.program_name()
            )));
        }
        Ok(wrong)
    }

    /// Checks the states of all nodes, by their names, as [`check`](Self::check) does for one.
    ///
    /// # Errors
    /// If the program ended, or does not reply.
    pub(super) fn check_all(
        &mut self,
        now: Duration,
        nodes: &[(String, String)],
        interrupt: &AtomicBool,
    ) -> io::Result<Option<String>> {
        let mut states = BTreeMap::new();
        for (node, state) in nodes {
            states.insert(node.as_str(), self.take(state)?);
        }
        // Without any state, the program could only blame the nodes for what they do not show.
        if self.checked == 0 {
            return Ok(None);
        }
        let time = now.as_secs_f64();
        let reply = self.judge(&AllStates { time, states }, interrupt)?;
        if reply.is_some() {
            return Ok(reply);
        }
        // A complaint may follow an empty line.
        self.input = None;
        let deadline = Instant::now() + REPLY_LIMIT;
        loop {
            match self.read_line(deadline, interrupt) {
                Ok(line) if !line.is_empty() => return Ok(Some(line)),
                Ok(_) if Instant::now() < deadline => {}
                Ok(_) => return self.failed(&io::ErrorKind::TimedOut.into(), interrupt),
                Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => break,
                Err(error) => return self.failed(&error, interrupt),
            }
        }
        match self.status()? {
            Some(status) if status.success() => Ok(None),
            _ => self.failed(&io::ErrorKind::UnexpectedEof.into(), interrupt),
        }
    }

    /// Counts a state, and returns it as JSON.
    fn take(&mut self, state: &str) -> io::Result<Box<RawValue>> {
        self.checked += u64::from(!matches!(state, "" | "null"));
        let json = match state {
            "" => "null".to_owned(),
            _ if serde_json::from_str::<&RawValue>(state).is_ok() => state.to_owned(),
            _ => serde_json::to_string(state)?,
        };
        Ok(RawValue::from_string(json)?)
    }

    /// Returns what the program finds wrong with a line.
    fn judge(
        &mut self,
        line: &impl Serialize,
        interrupt: &AtomicBool,
    ) -> io::Result<Option<String>> {
        let mut line = serde_json::to_vec(line)?;
        line.push(b'\n');
        match self.ask(&line, interrupt) {
            Ok(reply) => Ok(Some(reply).filter(|reply| !reply.is_empty())),
            Err(error) => self.failed(&error, interrupt),
        }
    }

    /// Explains why the program gave no reply. Returns `None` after an interruption.
    fn failed(&mut self, error: &io::Error, interrupt: &AtomicBool) -> io::Result<Option<String>> {
        // The signal of Ctrl-C may have ended the program, too.
        if interrupt.load(Ordering::Relaxed) {
            return Ok(None);
        }
        let name = format!("{} {}", self.option, self.program_name());
        if error.kind() == io::ErrorKind::TimedOut {
            return Err(io::Error::other(match self.input {
                Some(_) => format!(
                    "{name}: the program did not reply within {REPLY_LIMIT:?}. It must flush its output, as \
                     with print(…, flush=True) in Python, and {RULE}"
                ),
                None => format!("{name}: the program did not end after its input"),
            }));
        }
        let status = self.status()?;
        let status = status.map_or("it closed its input or output".to_owned(), describe);
        let text = format!("{name}: the program ended: {status}. It must {RULE}");
        Err(io::Error::other(CrashedCheck(text)))
    }

    /// Writes a line to the program, and returns its reply.
    fn ask(&mut self, line: &[u8], interrupt: &AtomicBool) -> io::Result<String> {
        let deadline = Instant::now() + REPLY_LIMIT;
        let input = self.input.as_mut().ok_or(io::ErrorKind::BrokenPipe)?;
        for part in line.chunks(PIPE_BUF) {
            wait(input.as_fd(), PollFlags::POLLOUT, deadline, interrupt)?;
            input.write_all(part)?;
        }
        self.read_line(deadline, interrupt)
    }

    fn read_line(&mut self, deadline: Instant, interrupt: &AtomicBool) -> io::Result<String> {
        loop {
            let end = self.unread.iter().position(|byte| *byte == b'\n');
            if let Some(end) = end.or((self.unread.len() > LONGEST_REPLY).then_some(LONGEST_REPLY))
            {
                let reply: Vec<u8> = self.unread.drain(..=end).collect();
                return Ok(String::from_utf8_lossy(&reply).trim().to_owned());
            }
            wait(self.output.as_fd(), PollFlags::POLLIN, deadline, interrupt)?;
            let mut buffer = [0; PIPE_BUF];
            match self.output.read(&mut buffer)? {
                0 if self.unread.is_empty() => return Err(io::ErrorKind::UnexpectedEof.into()),
                0 => self.unread.push(b'\n'),
                length => self.unread.extend_from_slice(&buffer[..length]),
            }
        }
    }

    /// Waits for the end of a program that closed a pipe. Returns `None` if it keeps running.
    fn status(&mut self) -> io::Result<Option<ExitStatus>> {
        let deadline = Instant::now() + REPLY_LIMIT;
        while Instant::now() < deadline {
            if let Some(status) = self.child.try_wait()? {
                return Ok(Some(status));
            }
            std::thread::sleep(Duration::from_millis(1));
        }
        Ok(None)
    }
}

/// Returns the start of a state, for an explanation.
pub(super) fn start_of(state: &str) -> String {
    const LENGTH: usize = 16 << 10;
    match state.char_indices().nth(LENGTH) {
        Some((end, _)) => format!("{}…", &state[..end]),
        None => state.to_owned(),
    }
}

/// Waits until a pipe is ready or closed.
fn wait(
    pipe: BorrowedFd<'_>,
    ready: PollFlags,
    deadline: Instant,
    interrupt: &AtomicBool,
) -> io::Result<()> {
    // If a signal ends the wait, the deadline still applies.
    while !matches!(
        poll(&mut [PollFd::new(pipe, ready)], LOOK_INTERVAL),
        Ok(1..)
    ) {
        if interrupt.load(Ordering::Relaxed) || deadline <= Instant::now() {
            return Err(io::ErrorKind::TimedOut.into());
        }
    }
    Ok(())
}

impl Drop for StateChecker {
    fn drop(&mut self) {
        // It may have ended already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
