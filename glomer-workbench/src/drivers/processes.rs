//! Processes in real time: the event loop between them and the engine.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use glomer_engine::faults::Needs;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::{Run, Timing};
use glomer_engine::internal::engine::problem::{NonReply, Problem, ProblemKind};
use glomer_engine::internal::engine::{Action, Engine, Warn, wire};
use mio::{Events, Poll, Token};
use nix::sys::signal::Signal;

use super::alarm::Alarm;
use super::disks::{Disks, NodeFolders};
use super::lateness::Lateness;
use super::log_follower::LogFollower;
use super::logs::{NodeLogs, WATCH_INTERVAL};
use super::open_files::{OpenFiles, PER_NODE};
use super::process::{self, Launch, NodeProcess, ReadState, describe};
use super::progress::Progress;
use super::spool::Spool;
use super::{backlog, node_names};

/// Maximum number of bytes that wait for a node that does not read.
const UNREAD_LIMIT: usize = 64 << 20;
/// Interval at which the driver looks for processes that ended without closing their output.
const LOOK_INTERVAL: Duration = Duration::from_millis(500);
/// Time in which a process must end after it closed its output.
const CLOSED_LIMIT: Duration = Duration::from_secs(2);
/// Time in which a node may finish the report that began with a stray line.
const STRAY_LIMIT: Duration = Duration::from_millis(100);
/// Token of the alarm. The tokens of nodes count from zero.
const ALARM: Token = Token(usize::MAX);

/// Starts a node with its folders and its log.
type Spawn<'a> = &'a dyn Fn(&NodeFolders, File) -> io::Result<NodeProcess>;

/// Runs a plan with processes in real time. Their standard error goes to files in `logs`, one for
/// each node.
///
/// The nodes need not sync. No fault in real time drops unsynced writes, so syncs would only measure the machine's disk.
///
/// # Errors
/// If the plan does not [fit](super::fits) processes in real time, a log cannot be written or read,
/// or the system provides no events. A failure of a node is a [`Problem`] of the run instead.
pub fn run(
    plan: Plan,
    launch: &Launch,
    logs: &Path,
    log_stderr: bool,
    interrupt: &Arc<AtomicBool>,
    progress: &mut Progress,
) -> io::Result<Run> {
    let spawn = |folders: &NodeFolders, log| NodeProcess::spawn_unsynced(launch, folders, log);
    run_with(plan, &spawn, logs, log_stderr, interrupt, progress)
}

/// Like [`run`], with nodes that `spawn` starts.
pub(crate) fn run_with(
    plan: Plan,
    spawn: Spawn<'_>,
    logs: &Path,
    log_stderr: bool,
    interrupt: &AtomicBool,
    progress: &mut Progress,
) -> io::Result<Run> {
    super::fits(&plan, Needs::Nothing)?;
    let nodes = &node_names(&plan)?;
    let _files = OpenFiles::reserve(nodes.len(), PER_NODE, |text| progress.print_always(text));
    let disks = Disks::new(logs, nodes)?;
    let spool = Spool::new(logs, &plan);
    let logs = NodeLogs::new(logs, nodes)?;
    let poll = Poll::new()?;
    let engine = Engine::new(plan);
    let mut driver = ProcessDriver {
        clock: Instant::now(),
        alarm: Alarm::new(poll.registry(), ALARM)?,
        poll,
        spawn,
        processes: nodes.iter().map(|_| None).collect(),
        unflushed: BTreeSet::new(),
        due_times: Vec::new(),
        lateness: Lateness::new(engine.client_timeout()),
        buffer: Vec::new(),
        engine,
        follower: LogFollower::new(nodes.len(), log_stderr),
        logs,
        disks,
        spool,
        progress,
    };
    driver.engine.warn_of_unread_output(Warn::LateAndEarly);
    driver.engine.start(Duration::ZERO);
    driver.drive(interrupt)?;
    driver.finish()
}

/// Processes, the engine, and the state of the event loop.
struct ProcessDriver<'a> {
    clock: Instant,
    alarm: Alarm,
    poll: Poll,
    engine: Engine,
    spawn: Spawn<'a>,
    processes: Vec<Option<NodeProcess>>,
    /// Nodes with input that waits to be written.
    unflushed: BTreeSet<usize>,
    /// The times at which the messages were due that are about to be written.
    due_times: Vec<Duration>,
    lateness: Lateness,
    buffer: Vec<u8>,
    logs: NodeLogs,
    disks: Disks,
    spool: Spool,
    follower: LogFollower,
    progress: &'a mut Progress,
}

impl ProcessDriver<'_> {
    fn drive(&mut self, interrupt: &AtomicBool) -> io::Result<()> {
        let mut events = Events::with_capacity(1024);
        // Nodes whose output may have more to read.
        let mut readable: BTreeSet<usize> = BTreeSet::new();
        let mut closed: Vec<(usize, Instant)> = Vec::new();
        let mut looked = Instant::now();
        let mut shown = None::<Instant>;
        loop {
            let elapsed = self.clock.elapsed();
            self.lateness.note_iteration(elapsed);
            self.engine.tick(elapsed);
            self.spool.keep_up(&mut self.engine);
            self.perform_actions();
            self.flush();
            if self.engine.is_over() {
                if let Some(node) = self.engine.node_with_stray_line() {
                    std::thread::sleep(STRAY_LIMIT);
                    self.read(node);
                }
                // A node may have died since the last look.
                self.check_processes(&mut closed);
                return Ok(());
            }

            let running = self.processes.iter().enumerate();
            let running = running.filter(|(node, _)| !self.engine.is_paused(*node));
            self.logs.watch(running.flat_map(|(_, process)| process))?;

            let now = Instant::now();
            if shown.is_none_or(|shown| now - shown >= Progress::INTERVAL) {
                shown = Some(now);
                self.follower.begin_pass();
                self.show_status();
                self.progress.follow(&self.engine);
            }
            self.follower.proceed(&mut self.logs, self.progress);
            if now - looked >= LOOK_INTERVAL || !closed.is_empty() {
                looked = now;
                self.check_processes(&mut closed);
            }
            if interrupt.load(Ordering::Relaxed) {
                self.engine.stop(Problem::interrupted());
                continue;
            }

            let timeout = if readable.is_empty() && !self.follower.is_busy() {
                self.timeout(!closed.is_empty())
            } else {
                Duration::ZERO
            };
            self.lateness.note_wait(timeout);
            let timeout = self.alarm.set(timeout)?;
            match self.poll.poll(&mut events, timeout) {
                Err(error) if error.kind() == ErrorKind::Interrupted => continue,
                polled => polled?,
            }
            // The alarm only ends the wait.
            for event in events.iter().filter(|event| event.token() != ALARM) {
                let Token(number) = event.token();
                match number % 2 {
                    0 => readable.insert(number / 2),
                    _ => self.unflushed.insert(number / 2),
                };
            }
            for node in std::mem::take(&mut readable) {
                match self.read(node) {
                    Some(ReadState::More) => {
                        readable.insert(node);
                    }
                    Some(ReadState::Closed) => closed.push((node, Instant::now())),
                    Some(ReadState::TooLong) => {
                        let limit = process::LINE_LIMIT;
                        self.engine.failed(node, ProblemKind::LineTooLong { limit });
                    }
                    Some(ReadState::Waiting) | None => {}
                }
            }
        }
    }

    fn timeout(&self, soon: bool) -> Duration {
        let max_wait = if soon {
            Duration::from_millis(10)
        } else {
            WATCH_INTERVAL
        };
        let due = self.engine.deadline().unwrap_or(Duration::MAX);
        due.saturating_sub(self.clock.elapsed()).min(max_wait)
    }

    fn read(&mut self, node: usize) -> Option<ReadState> {
        let now = self.clock.elapsed();
        let engine = &mut self.engine;
        let process = self.processes[node].as_mut()?;
        let state = process.read_lines(&mut self.buffer, |line| engine.line(now, node, line));
        self.logs.mark(node, now);
        self.check_backlog(node);
        Some(state)
    }

    fn check_backlog(&mut self, node: usize) {
        let backlog_of =
            |process: &Option<NodeProcess>| process.as_ref().map_or(0, NodeProcess::backlog);
        let bytes = backlog_of(&self.processes[node]);
        let all = self.processes.iter().map(backlog_of);
        if let Some(problem) = backlog::check(self.engine.node_name(node), bytes, all) {
            self.engine.failed(node, problem);
        }
    }

    /// Performs the actions of the engine.
    fn perform_actions(&mut self) {
        for action in self.engine.actions() {
            match action {
                Action::Spawn(node) => self.spawn(node),
                Action::Deliver {
                    node,
                    id,
                    src,
                    body,
                    due,
                } => self.deliver(node, id, &src, &body, due),
                Action::Kill(node) => {
                    if let Some(process) = &self.processes[node] {
                        process.signal(Signal::SIGKILL);
                    }
                    // Messages that the node wrote before its death count as sent.
                    while self.read(node) == Some(ReadState::More) {}
                    self.processes[node] = None;
                    self.unflushed.remove(&node);
                }
                Action::Wipe(node) => {
                    if let Err(error) = self.disks.wipe(node) {
                        let error = error.to_string();
                        self.engine.failed(node, ProblemKind::NotStarted { error });
                    }
                }
                Action::Pause(node) => self.signal(node, Signal::SIGSTOP),
                Action::Resume(node) => self.signal(node, Signal::SIGCONT),
                // `fits` refuses such faults before the run.
                Action::Rate(..)
                | Action::Leap(..)
                | Action::SetWallClock(..)
                | Action::CompleteCrash(_)
                | Action::DiskHealth(..)
                | Action::DiskLatency(..) => {}
                Action::Log(line) => self.progress.print_always(&line),
                Action::Warn(text) => self.progress.warn(&text),
            }
        }
    }

    fn spawn(&mut self, node: usize) {
        let began = Instant::now();
        let tokens = [Token(2 * node), Token(2 * node + 1)];
        let process = self.logs.open(node).and_then(|log| {
            let folders = self.disks.prepare(node)?;
            let mut process = (self.spawn)(&folders, log)?;
            process.register(self.poll.registry(), tokens)?;
            Ok(process)
        });
        // Starting a large cluster takes seconds, and delays no operation.
        if self.engine.origin().is_none() {
            self.lateness.note_wait(began.elapsed());
        }
        match process {
            Ok(process) => self.processes[node] = Some(process),
            Err(error) => {
                let error = error.to_string();
                self.engine.failed(node, ProblemKind::NotStarted { error });
            }
        }
    }

    fn signal(&self, node: usize, signal: Signal) {
        if let Some(process) = &self.processes[node] {
            process.signal(signal);
        }
    }

    fn deliver(&mut self, node: usize, id: u64, src: &str, body: &str, due: Duration) {
        let Some(process) = &mut self.processes[node] else {
            return;
        };
        let waiting = process.waiting_input();
        if waiting > UNREAD_LIMIT {
            return self.engine.not_reading(node, waiting);
        }
        wire::write(process.output(), id, src, self.engine.node_name(node), body);
        self.unflushed.insert(node);
        self.due_times.push(due);
    }

    /// Writes the waiting input of the nodes.
    fn flush(&mut self) {
        for node in std::mem::take(&mut self.unflushed) {
            if let Some(process) = &mut self.processes[node] {
                process.flush();
            }
            self.check_backlog(node);
        }
        let now = self.clock.elapsed();
        for due in self.due_times.drain(..) {
            self.lateness.note_delivery(now, due);
        }
    }

    fn show_status(&mut self) {
        if self.progress.is_live() {
            let status = self.engine.status(self.clock.elapsed());
            self.progress.show(&status);
        }
    }

    /// Finds processes that ended by themselves.
    fn check_processes(&mut self, closed: &mut Vec<(usize, Instant)>) {
        for node in 0..self.processes.len() {
            let status = self.processes[node]
                .as_mut()
                .and_then(NodeProcess::exit_status);
            if let Some(status) = status {
                // The last output may have the reason.
                while self.read(node) == Some(ReadState::More) {}
                let crashed = ProblemKind::Crashed {
                    status: describe(status),
                    ready: self.engine.is_ready(node),
                };
                self.engine.failed(node, crashed);
            }
        }
        closed.retain(|(node, since)| {
            let alive = self.processes[*node].is_some();
            if alive && since.elapsed() > CLOSED_LIMIT {
                self.engine.failed(*node, ProblemKind::ClosedOutput);
            }
            alive
        });
    }

    fn finish(mut self) -> io::Result<Run> {
        let processes = self.processes.iter().enumerate();
        let unfinished = processes.filter_map(|(node, process)| {
            let line = NonReply::unfinished(process.as_ref()?.unfinished())?;
            Some((self.engine.node_name(node).to_owned(), line))
        });
        let unfinished = unfinished.collect();

        // Signal all processes before waiting for the first.
        for process in self.processes.iter().flatten() {
            process.signal(Signal::SIGKILL);
        }
        self.processes.clear();
        self.show_status();

        let stall = self.lateness.warning();
        let timing = Timing::Real {
            lateness: self.lateness.into_histogram(),
        };
        let truncation = self.logs.finish(self.engine.origin().unwrap_or_default())?;
        self.follower.finish(&mut self.logs, self.progress)?;
        for warning in truncation.into_iter().chain(stall) {
            self.progress.print_always(&warning);
            self.engine.warn(warning);
        }

        self.spool.finish(&mut self.engine)?;
        let mut run = Run::of(self.engine, self.logs.errors()?, timing);
        self.logs.add_unhandled(&mut run)?;
        if let Some(problem) = &mut run.problem {
            problem.add_unfinished(unfinished);
            self.logs.explain(problem);
        }
        Ok(run)
    }
}
