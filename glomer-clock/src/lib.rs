//! Runs any Linux program in virtual time, without changes to the program.
//!
//! A [`Program`] sees only the time that its caller gives it. Its clocks advance only by about 2 µs
//! each time it looks at them. Its sleeps end as soon as the caller advances the time:
//!
//! ```
//! # if !glomer_clock::is_supported() { return Ok(()); }
//! use std::process::Command;
//! use std::time::Duration;
//!
//! use glomer_clock::Program;
//!
//! let mut command = Command::new("sh");
//! command.args(["-c", "sleep 3600; echo done"]);
//! let mut program = Program::spawn(command, 1)?;
//!
//! let turn = program.turn(Duration::ZERO, b"")?;
//! assert_eq!(turn.output, b"");
//! let hour = turn.next.expect("it sleeps");
//! assert_eq!(hour, Duration::from_secs(3600));
//!
//! let turn = program.turn(hour, b"")?; // some milliseconds later
//! assert_eq!(turn.output, b"done\n");
//! assert!(turn.exit.is_some_and(|status| status.success()));
//! # Ok::<(), glomer_clock::Error>(())
//! ```
//!
//! # What is virtual
//!
//! | a program uses | and gets |
//! | --- | --- |
//! | clocks, even through the vDSO, `rdtsc` and `/proc/uptime` | the time of the current turn |
//! | sleeps, waits with a timeout, timers of all kinds | wake-ups in virtual time, at a multiple of [`GRID`] |
//! | loops that poll without sleeping, and whose iterations change nothing | the next turn, as if they slept |
//! | loops that read the clock | a pause whenever their clock is 2 ms ahead of the turn |
//! | loops without a sleep around `select` or `read` | a pause that doubles up to 16 ms while the program is silent, and that input ends |
//! | `getrandom`, `/dev/urandom`, the random bytes of a new process | bytes from the seed |
//! | the id of its first process (`getpid`) | an id from the seed |
//! | time stamps of the last 1,000 files that it opened for writing | the time of the last change |
//! | the number of cores | two, even in a container with a smaller quota |
//! | the current processor | always the first |
//! | `/tmp/hsperfdata_*`, where JVMs share counters | the error "permission denied", after which a JVM keeps its counters in memory |
//! | `io_uring` | the error "not supported", after which common runtimes use `epoll` |
//!
//! Only one thread runs at a time. Threads switch at system calls, in an order that depends on the
//! seed. So the same seed and the same turns give the same output, even for programs with several
//! threads and processes. Another seed gives another order.
//!
//! [`Program::unrepeatable`] reports nondeterminism that the tracer notices. For example, a thread that
//! computes for long while others could run is preempted after some processor time.
//!
//! # What is real
//!
//! - Input from outside, such as the network, and files that change.
//! - Time stamps of folders, and of files that the program did not open for writing.
//! - Random numbers from the processor itself (`RDRAND`), which `std::random_device` of C++ uses.
//! - The ids of child processes and threads.
//! - The processors that `/proc/cpuinfo` and `/proc/stat` list.
//!
//! A blocking write to a full pipe or socket may write only a part, as after a signal. Writes to standard output
//! are whole. More than 128 MiB of them in a turn are an [error](Error::LongOutput).
//!
//! # Requirements
//!
//! - Linux 5.6 or later on x86-64 or 64-bit Arm, and permission to use `ptrace` and `pidfd_getfd`. On other
//!   systems, the crate builds, and [`Program::spawn`] returns an error.
//! - A real-time signal without a handler ends its process with the status of `SIGKILL`.

mod error;
mod file_use;
mod step;
#[cfg(all(
    target_os = "linux",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]
mod tracer;
mod turn;
#[cfg(not(all(
    target_os = "linux",
    any(target_arch = "x86_64", target_arch = "aarch64")
)))]
mod unsupported;

use std::fmt;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

pub use error::Error;
pub use file_use::{FileId, FileUse};
pub use step::{Step, SyncScope};
use tracer::Tracer;
pub use turn::{GRID, Turn};
#[cfg(not(all(
    target_os = "linux",
    any(target_arch = "x86_64", target_arch = "aarch64")
)))]
use unsupported as tracer;

/// The limit of a turn in processor time, after which [`Program::turn`] returns an error.
pub const TURN_LIMIT: Duration = Duration::from_secs(10);

/// Returns whether this system can run programs in virtual time. It may still forbid `ptrace`.
pub const fn is_supported() -> bool {
    tracer::IS_SUPPORTED
}

/// A program that runs in virtual time, with all its threads and child processes.
///
/// Dropping this value kills the program with everything that it started. So does the end of the
/// thread that started it, or of this process.
pub struct Program(Tracer);

impl Program {
    /// Starts a program, and stops it at time zero before its first instruction. The program
    /// inherits standard error.
    ///
    /// Uses the program, arguments, directory and changes to the environment of `command`.
    ///
    /// # Errors
    /// Returns an error if the program cannot be started, or if the system cannot run it in virtual
    /// time.
    pub fn spawn(command: Command, seed: u64) -> Result<Program, Error> {
        Program::spawn_with(command, seed, Stdio::inherit())
    }

    /// Like [`spawn`](Program::spawn), with another standard error.
    ///
    /// # Errors
    /// Returns an error in the same cases as [`spawn`](Program::spawn).
    pub fn spawn_with(command: Command, seed: u64, stderr: Stdio) -> Result<Program, Error> {
        Tracer::spawn(&command, seed, stderr).map(Program)
    }

    /// Lets the program stop after each [`Step`]: a write to standard output, or a call that changes or syncs
    /// something in a folder. Call this before the first turn, and run turns with
    /// [`proceed`](Program::proceed) and [`take_step`](Program::take_step).
    ///
    /// The system no longer syncs the files in that folder, so a crash of the real machine may lose them. The
    /// order of threads stays the same.
    ///
    /// # Errors
    /// Returns an error if the folder does not exist, or if the program can no longer be controlled.
    pub fn watch(&mut self, folder: &Path) -> Result<(), Error> {
        self.0.watch(folder).map_err(|error| Error::Lost { error })
    }

    /// Takes the step at which [`proceed`](Program::proceed) has stopped, if it has. Dropping the program now kills
    /// it right after that step. The next call of `proceed` continues the turn, or a new one after
    /// [`begin`](Program::begin).
    pub fn take_step(&mut self) -> Option<Step> {
        self.0.take_step()
    }

    /// Returns how much the last step has synced, if it was a [`Step::Sync`] or a write that syncs.
    pub fn sync_scope(&self) -> SyncScope {
        self.0.sync_scope()
    }

    /// Sets the time, adds input, and runs the program until every thread waits.
    ///
    /// Timers that are due expire before the program can read the input. If `now` is earlier than
    /// in the previous turn, the time does not change.
    ///
    /// # Errors
    /// Returns an error if a thread still works after [`TURN_LIMIT`], or if the program writes too much or
    /// can no longer be controlled.
    pub fn turn(&mut self, now: Duration, input: &[u8]) -> Result<Turn, Error> {
        self.begin(now, input);
        let mut output = Vec::new();
        loop {
            if let Some(mut turn) = self.proceed(TURN_LIMIT / 10)? {
                turn.output.splice(0..0, output);
                return Ok(turn);
            }
            if let Some(Step::Output(bytes)) = self.take_step() {
                output.extend(bytes);
            }
            if self.worked() >= TURN_LIMIT {
                return Err(Error::NeverRests { after: TURN_LIMIT });
            }
        }
    }

    /// Begins a turn without running the program. Call [`proceed`](Program::proceed) to run it in
    /// several steps, each with a limit in real time.
    pub fn begin(&mut self, now: Duration, input: &[u8]) {
        self.0.begin(now, input);
    }

    /// Gives a loop that polls a turn at each multiple of [`GRID`], instead of longer pauses. That takes far more
    /// real time, and lets the loop make about 2,000 iterations a second.
    pub fn poll_at_full_speed(&mut self) {
        self.0.poll_at_full_speed();
    }

    /// Sets the wall clock ahead of the turns' time by this many milliseconds, or behind it. Call this between
    /// turns. Monotonic clocks are not affected, and a wait that has begun keeps its duration.
    pub fn set_wall_clock_offset(&mut self, millis: i64) {
        self.0.set_wall_clock_offset(millis);
    }

    /// Runs the program until every thread waits, or for about `limit` in real time. Returns `None`
    /// if a thread still works then, or if a [watched](Program::watch) program has taken a step.
    ///
    /// # Errors
    /// Returns an error if the program writes too much, or can no longer be controlled.
    pub fn proceed(&mut self, limit: Duration) -> Result<Option<Turn>, Error> {
        self.0.proceed(limit)
    }

    /// Stops the thread that still works after [`proceed`](Program::proceed), until the next `proceed`.
    /// The program does not notice that.
    ///
    /// # Errors
    /// Returns an error if the program can no longer be controlled.
    pub fn suspend(&mut self) -> Result<(), Error> {
        self.0.suspend()
    }

    /// Returns how long the program has worked in this turn, in processor time. The time begins with
    /// the first call in the turn.
    ///
    /// Use it to limit a turn: on a busy machine, a good program may need a lot of real time.
    pub fn worked(&mut self) -> Duration {
        self.0.worked()
    }

    /// Returns the number of bytes of input that wait for room in the program's pipe.
    pub fn waiting_input(&self) -> usize {
        self.0.waiting_input()
    }

    /// Closes standard input after the program has read everything.
    pub fn close_input(&mut self) {
        self.0.close_input();
    }

    /// Returns the ids of the threads and child processes that began in this turn. The kernel chooses them, so
    /// they differ between runs with the same seed.
    pub fn new_ids(&self) -> &[u32] {
        self.0.new_ids()
    }

    /// Returns what the program has done with the first 10,000 regular files that it read, or opened for writing,
    /// in that order.
    pub fn file_uses(&mut self) -> Vec<FileUse> {
        self.0.file_uses()
    }

    /// Returns why the same seed may not reproduce this run, or `None` if the run has been
    /// deterministic so far.
    pub fn unrepeatable(&self) -> Option<&str> {
        self.0.unrepeatable()
    }
}

impl fmt::Debug for Program {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Program").finish_non_exhaustive()
    }
}
