//! The process of a node.

use std::fs;
use std::os::unix::process::ExitStatusExt;
use std::path::{self, Path};
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::process::{Child, ChildStderr, ChildStdin, ChildStdout, Command};
use tokio::time::timeout;

use super::lines::{LONGEST, Lines};
use super::program::Program;
use crate::Result;
use crate::carrier::testing::SharedDiagnostics;
use crate::guard::Guarded;

/// The maximum length of a line of standard error in the log, in bytes.
const ERROR_LINE: u64 = 8 * 1024;

/// The time limit for reading the remaining output of a process that has ended.
const LAST_LINES: Duration = Duration::from_millis(500);

/// A running process.
pub(super) struct Process {
    child: Child,
    group: Option<Guarded>,
    stdin: Option<ChildStdin>,
    stdout: Option<ChildStdout>,
    /// Its output.
    pub(super) lines: Lines,
    /// The input that is being written, and the number of bytes written so far.
    writing: Vec<u8>,
    written: usize,
}

pub(super) enum ProcessEvent {
    /// The process may have written lines.
    Wrote,
    /// The process has read some of its input.
    Read,
    Ended(ExitStatus),
}

impl Process {
    /// Starts a program as the node `id`, in its disk folder if it has one.
    pub(super) fn start(
        program: &Program,
        id: &str,
        disk: Option<&Path>,
        max_line: usize,
        diagnostics: SharedDiagnostics,
    ) -> Result<Self> {
        let [name, args @ ..] = &*program.program else {
            return Err("missing program: give it after `--`".into());
        };
        // A relative path starts in the carrier's directory. A bare name comes from the PATH.
        let mut command = if name.as_encoded_bytes().contains(&b'/') {
            Command::new(path::absolute(name)?)
        } else {
            Command::new(name)
        };
        // Besides the carrier's login, these include the server's `NATS_ROUTES`, which has a password, too.
        for (variable, _) in std::env::vars_os() {
            if variable.as_encoded_bytes().starts_with(b"NATS_") {
                command.env_remove(variable);
            }
        }
        if let Some(disk) = disk {
            let disk = &path::absolute(disk)?;
            fs::create_dir_all(disk).map_err(|error| {
                format!(
                    "cannot create the disk {}: {error}; set GLOMER_DISK to a writable folder",
                    disk.display()
                )
            })?;
            command
                .current_dir(disk)
                .env("PWD", disk)
                .env("GLOMER_DISK", disk);
        }
        let mut child = command
            .args(args)
            // NATS accepts messages to all nodes, also to those that do not run yet.
            .env("GLOMER_PEERS", "ready")
            .env("GLOMER_MAX_SEND", max_line.min(LONGEST).to_string())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            // Ctrl-C in the terminal must not end the node before it has replied.
            .process_group(0)
            .kill_on_drop(true)
            .spawn()
            .map_err(|error| {
                format!(
                    "{} cannot be run: {error}. Give a program and its arguments after `--`",
                    name.display()
                )
            })?;
        let id = id.to_owned();
        if let Some(stderr) = child.stderr.take() {
            tokio::spawn(copy_stderr(stderr, id, diagnostics));
        }
        Ok(Self {
            group: child
                .id()
                .and_then(|id| Some(Guarded::new(Pid::from_raw(id.try_into().ok()?)))),
            stdin: child.stdin.take(),
            stdout: child.stdout.take(),
            child,
            lines: Lines::default(),
            writing: Vec::new(),
            written: 0,
        })
    }

    /// Returns the number of bytes of input that are not written yet.
    pub(super) fn unwritten(&self) -> usize {
        self.writing.len() - self.written
    }

    /// Returns whether all input is written.
    pub(super) fn is_idle(&self) -> bool {
        self.written == self.writing.len()
    }

    /// Returns the buffer for new input. Use it only when the process is [idle](Self::is_idle).
    pub(super) fn buffer(&mut self) -> &mut Vec<u8> {
        self.written = 0;
        &mut self.writing
    }

    /// Waits for an event. Reads output only if `reads` is set.
    ///
    /// Dropping the future loses nothing.
    pub(super) async fn progress(&mut self, reads: bool) -> Result<ProcessEvent> {
        let writes = self.written < self.writing.len() && self.stdin.is_some();
        let reads = reads && self.stdout.is_some();
        tokio::select! {
            read = async { self.stdout.as_mut()?.read_buf(self.lines.buffer()).await.ok() }, if reads => {
                if read.is_none_or(|read| read == 0) {
                        // A process may close its output and continue to run.
                    self.stdout = None;
                }
                Ok(ProcessEvent::Wrote)
            }
            written = async { self.stdin.as_mut()?.write(&self.writing[self.written..]).await.ok() }, if writes => {
                match written {
                    Some(written) => self.written += written,
                    None => self.stdin = None,
                }
                Ok(ProcessEvent::Read)
            }
            status = self.child.wait() => Ok(ProcessEvent::Ended(status?)),
        }
    }

    /// Closes the input after all of it is written.
    pub(super) fn end_input(&mut self) {
        if self.is_idle() {
            self.stdin = None;
        }
    }

    pub(super) fn signal(&self, signal: Signal) {
        if let Some(group) = &self.group {
            // Sending a signal fails only if the process has ended.
            let _ = killpg(group.group(), signal);
        }
    }

    /// Kills the process, and waits until it has ended.
    pub(super) async fn kill(&mut self) -> Result<()> {
        self.signal(Signal::SIGKILL);
        self.last_lines().await;
        self.child.wait().await?;
        Ok(())
    }

    /// Reads the remaining output of a process that has ended.
    pub(super) async fn last_lines(&mut self) {
        let Some(stdout) = &mut self.stdout else {
            return;
        };
        let rest = async {
            while stdout
                .read_buf(self.lines.buffer())
                .await
                .is_ok_and(|read| read > 0)
            {}
        };
        // Other processes may keep the output open.
        let _ = timeout(LAST_LINES, rest).await;
    }
}

impl Drop for Process {
    /// Also ends all processes that it started.
    fn drop(&mut self) {
        self.signal(Signal::SIGKILL);
    }
}

/// Describes the crash of a process. Returns `None` for the signals with which a user ends a process on purpose.
pub(super) fn crash(status: ExitStatus) -> Option<String> {
    match (status.code(), status.signal().map(Signal::try_from)) {
        (Some(code), _) => Some(format!("exit code {code}")),
        (_, Some(Ok(Signal::SIGKILL | Signal::SIGTERM | Signal::SIGINT | Signal::SIGHUP))) => None,
        (_, Some(Ok(signal))) => Some(format!("signal {signal}")),
        _ => Some(status.to_string()),
    }
}

/// Copies the standard error of the node to that of the carrier, line by line.
async fn copy_stderr(stderr: ChildStderr, id: String, diagnostics: SharedDiagnostics) {
    let mut stderr = BufReader::new(stderr);
    let mut out = tokio::io::stderr();
    loop {
        let mut line = format!("{id}: ").into_bytes();
        let mut piece = (&mut stderr).take(ERROR_LINE);
        match piece.read_until(b'\n', &mut line).await {
            Ok(0) | Err(_) => return,
            Ok(length) => diagnostics.add_logged(&line[line.len() - length..]),
        }
        if !line.ends_with(b"\n") {
            line.push(b'\n');
        }
        // Standard error may be closed.
        let _ = out.write_all(&line).await;
        let _ = out.flush().await;
    }
}
