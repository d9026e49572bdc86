//! The process of a node, and its pipes.

use std::fs::File;
use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::OnceLock;
use std::time::Duration;
use std::{fmt, thread};

use memchr::{memchr, memchr_iter};
use mio::unix::pipe::{Receiver, Sender};
use mio::{Interest, Registry, Token};
use nix::errno::Errno;
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use rustix::io::ioctl_fionread;

use super::disks::NodeFolders;
use super::{open_files, reaper};
#[cfg(target_os = "linux")]
use nix::sched::{CpuSet, sched_getaffinity, sched_setaffinity};
#[cfg(target_os = "linux")]
use std::sync::atomic::{AtomicUsize, Ordering};

/// Number of tries to start a program that is busy, 10 ms apart.
const BUSY_TRIES: u32 = 50;

/// The command that starts a node.
#[derive(Clone, Debug)]
pub struct Launch {
    /// The program.
    pub program: PathBuf,
    /// Its arguments.
    pub args: Vec<String>,
}

impl Launch {
    /// Returns the command that starts a node in its disk folder. Faults then also affect the files that it
    /// opens by relative paths, and no other node sees them.
    pub(crate) fn command(&self, NodeFolders { disk, temporary }: &NodeFolders) -> Command {
        let mut command = Command::new(&self.program);
        command.args(&self.args).current_dir(disk);
        command
            .env("GLOMER_DISK", disk)
            .env("PWD", disk)
            .env("TMPDIR", temporary)
            // All nodes are on the network from the start.
            .env("GLOMER_PEERS", "ready");
        command
    }
}

/// The state of a node's output after a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadState {
    /// The node has not written more yet.
    Waiting,
    /// The node may have written more.
    More,
    /// The node closed its standard output.
    Closed,
    /// The node writes a line that exceeds [`LINE_LIMIT`].
    TooLong,
}

/// Maximum length of a node's line in bytes.
pub const LINE_LIMIT: usize = 64 << 20;
/// Number of bytes to read from one node before the next node is read.
const READ_AT_ONCE: usize = 256 << 10;

/// The process of a node, in a process group of its own. Pauses and the end of the run also affect
/// the processes that the node starts, unless they leave the group, for example by `setsid`.
/// On Linux, those end with this process.
pub struct NodeProcess {
    child: Child,
    stdin: Sender,
    stdout: Receiver,
    /// Input, and the number of its bytes that the pipe has accepted.
    input: Vec<u8>,
    written: usize,
    /// The start of a line that the node has not finished yet.
    unfinished: Vec<u8>,
}

impl fmt::Debug for NodeProcess {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("NodeProcess")
            .field("id", &self.child.id())
            .finish_non_exhaustive()
    }
}

/// Starts a program. One that has just been written may be busy for a moment, while another process
/// still has the file.
pub(super) fn start(command: &mut Command) -> io::Result<Child> {
    for _ in 0..BUSY_TRIES {
        match command.spawn() {
            Err(error) if error.kind() == ErrorKind::ExecutableFileBusy => {
                thread::sleep(Duration::from_millis(10));
            }
            started => return started,
        }
    }
    command.spawn()
}

impl NodeProcess {
    /// Starts a node with these folders. Its standard error goes to `log`.
    ///
    /// # Errors
    /// If the program cannot be started.
    pub(crate) fn spawn(
        launch: &Launch,
        folders: &NodeFolders,
        log: File,
    ) -> io::Result<NodeProcess> {
        NodeProcess::spawn_command(launch, launch.command(folders), log)
    }

    /// Starts a node like [`spawn`](NodeProcess::spawn), and tells it that its disk needs no syncs.
    pub(super) fn spawn_unsynced(
        launch: &Launch,
        folders: &NodeFolders,
        log: File,
    ) -> io::Result<NodeProcess> {
        let mut command = launch.command(folders);
        command.env("GLOMER_UNSYNCED_DISK", &folders.disk);
        NodeProcess::spawn_command(launch, command, log)
    }

    fn spawn_command(launch: &Launch, mut command: Command, log: File) -> io::Result<NodeProcess> {
        reaper::tag(&mut command);
        let command = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(log)
            .process_group(0);
        let mut child = start(command).map_err(|error| explained(&launch.program, error))?;
        let pipes = child.stdin.take().zip(child.stdout.take());
        let (stdin, stdout) = pipes.ok_or_else(|| io::Error::other("the process has no pipes"))?;
        let stdin = Sender::from(stdin);
        let stdout = Receiver::from(stdout);
        stdin.set_nonblocking(true)?;
        stdout.set_nonblocking(true)?;
        reaper::register(child.id());
        Ok(NodeProcess {
            child,
            stdin,
            stdout,
            input: Vec::new(),
            written: 0,
            unfinished: Vec::new(),
        })
    }

    /// Registers the pipes of the process for events.
    ///
    /// # Errors
    /// If the system refuses.
    pub fn register(&mut self, registry: &Registry, tokens: [Token; 2]) -> io::Result<()> {
        let [token_out, token_in] = tokens;
        registry.register(&mut self.stdout, token_out, Interest::READABLE)?;
        registry.register(&mut self.stdin, token_in, Interest::WRITABLE)
    }

    /// Returns the buffer for the node's input. [`flush`](NodeProcess::flush) sends it.
    pub fn output(&mut self) -> &mut Vec<u8> {
        &mut self.input
    }

    /// Writes as much input as the pipe accepts. If the node has closed its input, the rest is
    /// dropped, since the end of the process will show soon.
    pub fn flush(&mut self) {
        while self.written < self.input.len() {
            match self.stdin.write(&self.input[self.written..]) {
                Ok(0) => break,
                Ok(count) => self.written += count,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                Err(_) => self.written = self.input.len(),
            }
        }
        // Moving the rest after each write would take seconds for a burst.
        if 4 * self.written >= self.input.len() {
            self.input.drain(..std::mem::take(&mut self.written));
        }
        if self.input.is_empty() && self.input.capacity() > READ_AT_ONCE {
            self.input = Vec::new();
        }
    }

    /// Returns the number of bytes that the pipe has not accepted yet.
    pub(super) fn waiting_input(&self) -> usize {
        self.input.len() - self.written
    }

    /// Returns the size of the waiting input and of the unfinished line, in bytes.
    pub(super) fn backlog(&self) -> usize {
        self.waiting_input() + self.unfinished.len()
    }

    /// Returns whether the pipe has not accepted all input yet.
    pub fn is_unflushed(&self) -> bool {
        !self.input.is_empty()
    }

    /// Returns whether the node has read all its input. macOS does not report the content of a pipe
    /// at its writing end, so there it returns whether the pipe has accepted all input.
    pub fn has_read_all(&self) -> bool {
        !self.is_unflushed() && ioctl_fionread(&self.stdin).is_ok_and(|count| count == 0)
    }

    /// Returns the standard input and output, to wait for.
    pub fn pipes(&self) -> (&Sender, &Receiver) {
        (&self.stdin, &self.stdout)
    }

    /// Returns the text after the last line break, as far as it was read.
    pub fn unfinished(&self) -> &[u8] {
        &self.unfinished
    }

    /// Reads some of the node's output, and hands over its lines without line breaks.
    pub fn read_lines(&mut self, buffer: &mut Vec<u8>, mut line: impl FnMut(&[u8])) -> ReadState {
        if buffer.len() < READ_AT_ONCE {
            // The system provides zeroed memory only when it is used.
            *buffer = vec![0; READ_AT_ONCE];
        }
        let mut total = 0;
        while total < READ_AT_ONCE {
            let count = match self.stdout.read(buffer) {
                Ok(0) => return ReadState::Closed,
                Ok(count) => count,
                Err(error) if error.kind() == ErrorKind::Interrupted => continue,
                Err(error) if error.kind() == ErrorKind::WouldBlock => return ReadState::Waiting,
                Err(_) => return ReadState::Closed,
            };
            total += count;
            let mut rest = &buffer[..count];
            if !self.unfinished.is_empty() {
                let Some(end) = memchr(b'\n', rest) else {
                    self.unfinished.extend_from_slice(rest);
                    if self.unfinished.len() > LINE_LIMIT {
                        return ReadState::TooLong;
                    }
                    continue;
                };
                self.unfinished.extend_from_slice(&rest[..end]);
                line(&std::mem::take(&mut self.unfinished));
                rest = &rest[end + 1..];
            }
            let mut start = 0;
            for end in memchr_iter(b'\n', rest) {
                line(&rest[start..end]);
                start = end + 1;
            }
            self.unfinished.extend_from_slice(&rest[start..]);
            // A read that does not fill the buffer has emptied the pipe.
            if count < buffer.len() {
                return ReadState::Waiting;
            }
        }
        ReadState::More
    }

    /// Returns the exit status if the process has ended.
    pub fn exit_status(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().ok().flatten()
    }

    /// Sends a signal to the process and to the processes that it started.
    pub fn signal(&self, signal: Signal) {
        let Ok(pid) = i32::try_from(self.child.id()) else {
            return;
        };
        // This fails if the process group has ended, which is fine.
        let _ = killpg(Pid::from_raw(pid), signal);
    }

    /// Waits for the end of a killed process.
    pub fn wait(&mut self) {
        let _ = self.child.wait();
    }
}

impl Drop for NodeProcess {
    /// Kills the process, so that no node outlives its run.
    fn drop(&mut self) {
        self.signal(Signal::SIGKILL);
        reaper::unregister(self.child.id());
        self.wait();
    }
}

/// Binds this thread and the processes that it starts to one of the allowed cores; `number` selects
/// the core, modulo their count. Processes that take turns then wait less for each other, since
/// waking a process on another core takes longer than most turns.
#[cfg(target_os = "linux")]
pub fn stay_on_one_core(number: usize) {
    // A bound thread would count only its own core.
    cores();
    let cores = allowed_cores();
    // Another command may bind its threads at the same time.
    let index = number.wrapping_add(std::process::id() as usize) % cores.len().max(1);
    let mut one = CpuSet::new();
    if cores.get(index).is_some_and(|core| one.set(*core).is_ok()) {
        // This only saves time, so a failure does not matter.
        let _ = sched_setaffinity(Pid::from_raw(0), &one);
    }
}

/// On other systems, the system chooses the core.
#[cfg(not(target_os = "linux"))]
pub fn stay_on_one_core(_: usize) {}

/// Binds this thread to one core until the value is dropped, unless it is already bound.
///
/// Runtimes such as that of Go start as many threads as there are cores for them. So a node that
/// speaks the clock protocol must always find the same number of cores. For other programs,
/// `glomer-clock` sets that number.
#[cfg(target_os = "linux")]
pub(super) struct OneCore {
    /// The cores to return to.
    before: Option<CpuSet>,
}

#[cfg(target_os = "linux")]
impl OneCore {
    pub(super) fn bind() -> OneCore {
        static BOUND: AtomicUsize = AtomicUsize::new(0);

        let before = sched_getaffinity(Pid::from_raw(0)).ok().filter(|cores| {
            let allowed = (0..CpuSet::count()).filter(|core| cores.is_set(*core).unwrap_or(false));
            allowed.count() > 1
        });
        if before.is_some() {
            stay_on_one_core(BOUND.fetch_add(1, Ordering::Relaxed));
        }
        OneCore { before }
    }
}

#[cfg(target_os = "linux")]
impl Drop for OneCore {
    fn drop(&mut self) {
        if let Some(before) = &self.before {
            // This only saves time, so a failure does not matter.
            let _ = sched_setaffinity(Pid::from_raw(0), before);
        }
    }
}

/// On other systems, programs without the clock protocol do not run in virtual time.
#[cfg(not(target_os = "linux"))]
pub(super) struct OneCore;

#[cfg(not(target_os = "linux"))]
impl OneCore {
    pub(super) fn bind() -> OneCore {
        OneCore
    }
}

/// Returns the cores that this process could use before its threads were bound.
#[cfg(target_os = "linux")]
fn allowed_cores() -> &'static [usize] {
    static ALLOWED: OnceLock<Vec<usize>> = OnceLock::new();
    ALLOWED.get_or_init(|| {
        let allowed = sched_getaffinity(Pid::from_raw(0)).unwrap_or_default();
        let cores = 0..CpuSet::count();
        cores
            .filter(|core| allowed.is_set(*core).unwrap_or(false))
            .collect()
    })
}

/// Returns the number of cores that this process can use, within the quota of its container.
pub fn cores() -> usize {
    static CORES: OnceLock<usize> = OnceLock::new();
    *CORES.get_or_init(|| thread::available_parallelism().map_or(1, std::num::NonZero::get))
}

/// Explains why an existing, executable program does not start, and what to do.
pub(super) fn explained(program: &Path, error: io::Error) -> io::Error {
    let program = program.display();
    let text = match error.raw_os_error().map(Errno::from_raw) {
        Some(Errno::ENOEXEC) => format!(
            "the system cannot run {program} ({error}); if it is a script, its first line must \
             name its interpreter, as in #!/usr/bin/env python3"
        ),
        Some(Errno::ENOENT) => format!(
            "the interpreter of {program} does not exist; the first line of a script names it, as in \
             #!/usr/bin/env python3, and must not end with the carriage return of Windows"
        ),
        _ if open_files::are_exhausted(&error) => {
            format!("{program}: {error}; {}", open_files::ADVICE)
        }
        _ => format!("{program}: {error}"),
    };
    io::Error::new(error.kind(), text)
}

/// Describes an exit status.
pub fn describe(status: ExitStatus) -> String {
    match (status.code(), status.signal()) {
        (Some(code), _) => format!("exit code {code}"),
        (None, Some(number)) => match Signal::try_from(number) {
            Ok(signal) => format!("signal {signal}"),
            Err(_) => format!("signal {number}"),
        },
        (None, None) => "no exit code".to_owned(),
    }
}
