//! Runs a node on standard input and output.

use std::any::TypeId;
use std::env::{self, VarError};
use std::hash::{BuildHasher, RandomState};
use std::io::{self, ErrorKind, IsTerminal};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use rustix::event::{PollFd, PollFlags};

use super::bell::Bell;
use super::clock::{self, Greeting};
use super::disk::NodeDisk;
use super::input::Input;
use super::poll::wait;
use super::stderr::Stderr;
use super::stdout::{BoxError, OUTPUT_BATCH, Stdout, ends};
use crate::line_limit;
use crate::log::Level;
use crate::message::Init;
use crate::node::AnyNode;
use crate::node::program::Program;

/// How long the last log records wait for room on standard error.
const FLUSH_TIMEOUT: Duration = Duration::from_millis(100);

/// Runs the node with the state type `S` on standard input and output, until the input ends.
///
/// To set options, to create the state from `init`, or to give nodes different state types, use [`Stdio`].
///
/// Call it from a plain `fn main`. It blocks its thread, so under `#[tokio::main]`, tokio's locks,
/// channels and timers stall after 128 uses.
///
/// The node replies to all requests before `run` returns. It reads these environment variables:
///
/// | variable | meaning | default |
/// | --- | --- | --- |
/// | `GLOMER_DISK` | The folder for the [disk](crate::Context::disk) of the node. Needs the feature `disk` of this crate. | no disk |
/// | `GLOMER_LOG` | The [log level](crate::log::Level) on standard error. | `warn` |
/// | `GLOMER_MAX_LINE` | The longest line that the node reads, in bytes. It rejects longer lines with an error on standard error. | 16 MiB |
/// | `GLOMER_MAX_SEND` | The longest line that the network carries, in bytes. `glomer-nats` sets it. | no limit |
/// | `GLOMER_PEERS` | `ready` if all nodes can receive messages from the start, as under `glomer test` and `glomer-nats`. | see below |
/// | `GLOMER_UNSYNCED_DISK` | If it equals `GLOMER_DISK`, the node does not sync its writes. Only for tests: `glomer test` sets it in real time. | unset |
///
/// Maelstrom registers its nodes one by one, and stops reading the output of a node that sends to
/// an unregistered one. So without `GLOMER_PEERS`, the node [holds](crate::Node::hold_messages) messages
/// to other nodes until it receives the first message other than `init`.
///
/// Standard output carries only messages. While the node runs, the output of `println!` in handlers
/// goes to standard error.
///
/// The log of the runtime never blocks the node. If standard error is full, up to 16 MiB of log
/// records wait, and then up to 10,000 more errors. The runtime drops further records, and logs their
/// number as soon as it can.
///
/// The output of `println!` and `eprintln!` in handlers waits for a reader, as in any program. If
/// standard error is closed, these macros panic, and the request gets error 13.
///
/// ```no_run
/// # #[derive(Default)]
/// # struct State;
/// fn main() -> std::process::ExitCode {
///     glomer_runtime::run::<State>()
/// }
/// ```
pub fn run<S: Default + 'static>() -> ExitCode {
    Stdio::new().run::<S>()
}

/// Options for running a node on standard input and output.
#[derive(Clone, Copy, Debug, Default)]
#[must_use = "call `run` to run the node"]
pub struct Stdio {
    disk_or_memory: bool,
}

impl Stdio {
    /// Returns the options that [`run`] uses.
    pub fn new() -> Self {
        Self::default()
    }

    /// Lets the node use memory as its [disk](crate::Context::disk) if `GLOMER_DISK` is not set.
    /// The data is lost when the node ends. By default, a node without `GLOMER_DISK` stops with an
    /// error when a handler uses the disk.
    ///
    /// If `GLOMER_DISK` is set and the node is built without the feature `disk`, the node does not
    /// start.
    ///
    /// ```no_run
    /// # #[derive(Default)]
    /// # struct State;
    /// fn main() -> std::process::ExitCode {
    ///     glomer_runtime::Stdio::new().disk_or_memory().run::<State>()
    /// }
    /// ```
    pub fn disk_or_memory(mut self) -> Self {
        self.disk_or_memory = true;
        self
    }

    /// Runs the node, like [`run`](run()).
    pub fn run<S: Default + 'static>(self) -> ExitCode {
        self.run_with(|_| S::default())
    }

    /// Like [`run`](Self::run), but creates the state from the `init` message.
    ///
    /// ```no_run
    /// struct State {
    ///     me: usize,
    /// }
    ///
    /// fn main() -> std::process::ExitCode {
    ///     glomer_runtime::Stdio::new().run_with(|init| State {
    ///         me: init.node_ids.iter().position(|id| *id == init.node_id).unwrap(),
    ///     })
    /// }
    /// ```
    pub fn run_with<S: 'static>(self, make: impl FnMut(&Init) -> S + 'static) -> ExitCode {
        if TypeId::of::<S>() == TypeId::of::<Program>() {
            let text = "`run_with` got a `Program` as the state; to choose a program for each node, call \
                        `run_programs(|index| …)`";
            return self.run_node(Err(text.into()));
        }
        self.run_node(AnyNode::erased(random_seed(), make).map_err(Into::into))
    }

    /// Like [`run`](Self::run), for a cluster with several *roles*: the node's index in the `node_ids` of
    /// `init` chooses its state type. `Test::run_programs` of `glomer-test` takes the same function.
    ///
    /// If the program cannot start, the node logs the reason, and replies to `init` with an error.
    ///
    /// ```no_run
    /// use glomer_runtime::sim::Program;
    ///
    /// # #[derive(Default)]
    /// # struct Controller;
    /// # #[derive(Default)]
    /// # struct Server;
    /// fn program(node: usize) -> Program {
    ///     match node {
    ///         0 => Program::of::<Controller>(),
    ///         _ => Program::of::<Server>(),
    ///     }
    /// }
    ///
    /// fn main() -> std::process::ExitCode {
    ///     glomer_runtime::Stdio::new().run_programs(program)
    /// }
    /// ```
    pub fn run_programs(self, program: impl Fn(usize) -> Program + 'static) -> ExitCode {
        let choose = move |init: &Init| Program::role(&program, init);
        self.run_node(Ok(AnyNode::with_roles(random_seed(), choose)))
    }

    fn run_node(self, node: Result<AnyNode, BoxError>) -> ExitCode {
        let mut stderr = Stderr::default();
        let code = match serve(self, node, &mut stderr) {
            Ok(()) => ExitCode::SUCCESS,
            // The reader of the output has ended, so there is no one to report to.
            Err(error) if is_broken_pipe(&*error) => ExitCode::SUCCESS,
            Err(error) => {
                let level = Level::Error;
                stderr.log(level, format_args!("glomer {level}: {error}"));
                ExitCode::FAILURE
            }
        };
        stderr.write(FLUSH_TIMEOUT);
        code
    }
}

fn random_seed() -> u64 {
    // `RandomState` is the standard library's only source of random numbers.
    RandomState::new().hash_one(0)
}

fn is_broken_pipe(error: &(dyn std::error::Error + 'static)) -> bool {
    error
        .downcast_ref::<io::Error>()
        .is_some_and(|error| error.kind() == ErrorKind::BrokenPipe)
}

/// Reads an environment variable. Returns `None` if it is not set.
fn setting<T>(
    name: &str,
    read: impl FnOnce(&str) -> Result<T, String>,
) -> Result<Option<T>, BoxError> {
    let text = match env::var(name) {
        Ok(text) => text,
        Err(VarError::NotPresent) => return Ok(None),
        Err(error) => return Err(format!("{name}: {error}").into()),
    };
    match read(&text) {
        Ok(value) => Ok(Some(value)),
        Err(error) => Err(format!("{name}: {error}").into()),
    }
}

/// Applies the environment variables, and runs the node until the input ends.
fn serve(how: Stdio, node: Result<AnyNode, BoxError>, stderr: &mut Stderr) -> Result<(), BoxError> {
    let mut node = node?;
    if let Some(level) = setting("GLOMER_LOG", str::parse)? {
        node.set_log_level(level);
    }
    node.core.log.keep_all();
    node.warn_of_other_states();

    if setting("GLOMER_PEERS", peers)?.is_none() {
        node.hold_messages();
    }
    let max_line = line_limit::from_env()?;
    node.set_max_line(max_line.min(line_limit::of_network()?.unwrap_or(max_line)));

    if io::stdin().is_terminal() {
        stderr.log(
            Level::Info,
            "glomer: reading messages from the terminal, one JSON object a line; \
             see `glomer test --help` for a whole cluster",
        );
    }

    let started = Instant::now();
    let folder = env::var_os("GLOMER_DISK");
    // The variable names the folder, so that a node with another disk cannot inherit it by accident.
    let syncs = env::var_os("GLOMER_UNSYNCED_DISK") != folder;
    let disk = NodeDisk::set_up(&mut node, folder, how.disk_or_memory)?;
    let mut stdout = Stdout::take(disk, syncs)?;

    let mut input = Input::new(max_line);
    run_turns(&mut node, &mut input, &mut stdout, stderr, started)
}

/// The event loop. It runs in real time, unless the first line comes from a virtual clock.
fn run_turns(
    node: &mut AnyNode,
    input: &mut Input,
    stdout: &mut Stdout,
    stderr: &mut Stderr,
    started: Instant,
) -> Result<(), BoxError> {
    let bell = Bell::new()?;
    node.set_waker(bell.waker());

    // A new node holds its messages unless `GLOMER_PEERS` is set.
    let has_peers = !node.core.outbox.is_holding();
    let mut is_first = true;
    loop {
        stdout.write(node, stderr)?;
        ends(node)?;

        // If only input can wake the node, a blocking read saves the call of `poll`.
        let deadline = node.deadline();
        let only_input_matters = deadline.is_none() && node.is_idle() && !stderr.waits_for_room();
        let timeout = deadline.map(|due| due.saturating_sub(started.elapsed()));
        let should_read = (only_input_matters && input.waits()) || sleep(timeout, &bell, stderr)?;
        let is_open = if should_read { input.read()? } else { true };
        let now = started.elapsed();

        if is_first && let Some(line) = input.peek() {
            is_first = false;
            if let Some(greeting) = Greeting::read(line) {
                return clock::serve(node, input, stdout, stderr, &greeting);
            }
            if has_peers {
                node.tell_that_it_holds();
            }
        }

        node.begin(now);
        while input.hand_over(node) {
            if node.output_len() >= OUTPUT_BATCH || node.core.log.is_full() {
                stdout.write(node, stderr)?;
            }
        }
        node.end();

        if !is_open {
            node.finish(started.elapsed());
            return Ok(stdout.write(node, stderr)?);
        }
    }
}

/// Reads the value of `GLOMER_PEERS`.
fn peers(text: &str) -> Result<(), String> {
    (text == "ready").ok_or_else(|| {
        format!("`{text}` is not a valid value; write `ready` if all nodes can receive messages")
    })
}

/// Sleeps until there is something to do, or until `timeout` has passed. Returns true if there is
/// input to read.
fn sleep(timeout: Option<Duration>, bell: &Bell, stderr: &Stderr) -> io::Result<bool> {
    let stdin = rustix::stdio::stdin();
    let stderr_fd = rustix::stdio::stderr();
    let mut fds = [
        PollFd::new(&stdin, PollFlags::IN),
        PollFd::new(bell, PollFlags::IN),
        PollFd::new(&stderr_fd, PollFlags::OUT),
    ];
    let watched = 2 + usize::from(stderr.waits_for_room());
    wait(&mut fds[..watched], timeout)?;
    if !fds[1].revents().is_empty() {
        bell.silence()?;
    }
    Ok(!fds[0].revents().is_empty())
}
