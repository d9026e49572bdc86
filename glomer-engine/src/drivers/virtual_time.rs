//! Virtual time: rounds of turns, for nodes of any kind.

use std::collections::BTreeSet;
use std::mem;
use std::time::Duration;

use glomer_runtime::internal::{StepReport, World};
use glomer_runtime::sim::{Health, Latency, NodeStep};

use super::slowness::{Observation, Window};
use crate::engine::problem::{Problem, ProblemKind};
use crate::engine::sightings::Lookout;
use crate::engine::{Action, CrashDetails, Engine, Wanted, wire};

/// Maximum number of rounds at the same time. After that, nodes are in an endless loop.
const ROUNDS_AT_ONCE: u32 = 10_000;

/// Nodes in virtual time, which a number identifies. Nodes have turns, in rounds. Between rounds,
/// they do nothing.
///
/// In a turn, a node receives the time, runs its due timers, handles the messages that were
/// delivered since its last turn, in order, and sends its own messages.
pub trait VirtualNodes {
    /// Starts a node that does not run.
    ///
    /// # Errors
    /// If the node does not start.
    fn start(&mut self, now: Duration, node: usize) -> Result<(), ProblemKind>;

    /// Kills a node and drops the messages that were delivered to it.
    fn kill(&mut self, node: usize);

    /// Completes the kill of a node that ended inside a turn, or lost power.
    fn complete_crash(&mut self, now: Duration, details: CrashDetails);

    /// Lets a node continue the turn in which the engine [halted](Outlet::is_halted) it.
    fn continue_turn(&mut self, _node: usize) {}

    /// Erases the disk of a node that does not run.
    ///
    /// # Errors
    /// If the disk cannot be erased.
    fn wipe(&mut self, node: usize) -> Result<(), ProblemKind>;

    /// Pauses a node: it has no more turns.
    fn pause(&mut self, node: usize);

    /// Resumes a paused node.
    fn resume(&mut self, now: Duration, node: usize);

    /// Sets the speed of a node's clock, as a multiple of real speed.
    fn skew(&mut self, now: Duration, node: usize, rate: f64);

    /// Moves a node's clock ahead.
    fn leap(&mut self, now: Duration, node: usize, ahead: Duration);

    /// Sets a node's wall clock ahead of the right time by this many milliseconds, or behind it. A driver
    /// whose nodes have no wall clock must refuse such faults before the run.
    fn set_wall_clock(&mut self, _node: usize, _offset: i64) {}

    /// Sets whether a node's disk works, fails or lies.
    fn set_disk_health(&mut self, node: usize, health: Health);

    /// Sets how long a node's disk takes to make writes durable.
    fn set_disk_latency(&mut self, node: usize, latency: Latency);

    /// Returns the nodes that stopped in the last round because their disks failed.
    fn stopped(&mut self) -> Vec<usize>;

    /// Delivers a line, which ends with a line feed, in the next turn of a node.
    fn deliver(&mut self, node: usize, line: Vec<u8>);

    /// Returns when the next node needs a turn, apart from deliveries.
    fn deadline(&self) -> Option<Duration>;

    /// Gives a turn to each node that is due or that has messages. Hands over the lines that the
    /// nodes send, in the order of the nodes, and returns the nodes that had turns.
    ///
    /// # Errors
    /// If a node does not complete its turn.
    fn round(&mut self, now: Duration, outlet: &mut Outlet<'_>)
    -> Result<Vec<usize>, Box<Problem>>;

    /// Prints a line that the user asked for.
    fn log(&mut self, line: &str);

    /// Prints a warning. The run records all warnings.
    fn warn(&mut self, text: &str);

    /// Returns the nodes that have a thread which waits in a loop.
    fn spinning(&self) -> Vec<usize> {
        Vec::new()
    }

    /// Gets what the run does, every few seconds of real time and after an interruption.
    fn observe(&mut self, _: &Observation) {}

    /// Handles events outside of the run, such as an interruption by the user.
    fn between_rounds(&mut self, now: Duration, engine: &mut Engine);
}

/// Takes what nodes do in a round.
#[derive(Debug)]
pub struct Outlet<'a> {
    engine: &'a mut Engine,
    now: Duration,
    has_lines: bool,
    polls: u64,
}

impl Outlet<'_> {
    /// Takes a line that a node wrote, without its line break.
    pub fn send(&mut self, node: usize, line: &[u8]) {
        self.has_lines = true;
        self.engine.line(self.now, node, line);
    }

    /// Notes that a node has changed its files, or is about to sync one.
    pub fn note_change(&mut self, node: usize, step: NodeStep) {
        self.engine.note_file_step(self.now, node, step);
    }

    /// Returns whether the driver may give long pauses to threads that poll.
    pub fn takes_shortcuts(&self) -> bool {
        self.engine.takes_shortcuts(self.now)
    }

    /// Counts the polls of a turn towards the bound of a run at full speed.
    pub fn add_polls(&mut self, polls: u64) {
        if !self.takes_shortcuts() {
            self.polls += polls;
        }
    }

    /// Notes that the driver has paused a thread that polls, to save real time.
    pub fn note_paused_poller(&mut self) {
        self.engine.note_paused_poller();
    }

    /// Returns what a node must report of the turn that it begins.
    pub fn begin_turn(&mut self, node: usize) -> Wanted<'_> {
        self.engine.begin_turn(self.now, node)
    }

    /// Takes the steps of a node's turn.
    pub fn add_steps(&mut self, node: usize, report: StepReport) {
        self.engine.add_steps(self.now, node, report);
    }

    /// Notes that an invariant did not hold after a step of a node in this round.
    pub fn note_violation(&mut self, node: &str) {
        self.engine.note_violation(self.now, node);
    }

    /// Takes the timers of a program that reports no steps: the `msg_id`s of its timeouts, and the others in words.
    pub fn add_timers(&mut self, node: usize, timeouts: &[u64], others: &[String]) {
        self.engine.add_timers(self.now, node, timeouts, others);
    }

    /// Returns what takes the sightings of markers, if the run follows any.
    #[inline]
    pub fn lookout(&mut self) -> Option<Lookout<'_>> {
        self.engine.lookout(self.now)
    }

    /// Returns whether a node must not take another step for now, because a kill may come. The engine withholds
    /// the lines of a node that cannot stop.
    pub fn is_halted(&self, node: usize) -> bool {
        self.engine.halted_node() == Some(node)
    }
}

/// Runs an engine with these nodes from start to end. Before a node handles a message, it waits for a
/// random time of up to `turn_latency`. Returns the number of turns that the nodes had.
pub fn drive(engine: &mut Engine, turn_latency: Duration, nodes: &mut impl VirtualNodes) -> u64 {
    engine.use_virtual_time(turn_latency);
    engine.start(Duration::ZERO);
    let mut run = VirtualRun {
        window: Window::new(Duration::ZERO, engine),
        engine,
        nodes,
        now: Duration::ZERO,
        rounds: 0,
        turns: 0,
        polls: 0,
        busy: BTreeSet::new(),
        are_sending: false,
    };
    run.perform(false);
    while !run.engine.is_over() {
        // Only an interruption leaves a run without a next event.
        if !run.step(Duration::MAX) {
            run.perform(true);
        }
    }
    if run.engine.is_interrupted() {
        run.observe();
    }
    // A run that never began may only have shown which clock the nodes need.
    if run.engine.origin().is_some() {
        for warning in run.engine.unused_changes() {
            run.nodes.warn(&warning);
        }
    }
    run.turns
}

/// A run in virtual time, in rounds of turns.
struct VirtualRun<'a, N> {
    engine: &'a mut Engine,
    nodes: &'a mut N,
    now: Duration,
    /// Number of rounds at this moment.
    rounds: u32,
    /// Number of turns that the nodes had.
    turns: u64,
    /// Number of their polls at full speed.
    polls: u64,
    /// Nodes that still have turns when a moment does not end.
    busy: BTreeSet<usize>,
    /// Whether the busy nodes still send messages.
    are_sending: bool,
    window: Window,
}

impl<N: VirtualNodes> VirtualRun<'_, N> {
    /// Tells the driver what the run has done in this window, and begins the next one.
    fn observe(&mut self) {
        let window = mem::replace(&mut self.window, Window::new(self.now, self.engine));
        if let Some(observation) = window.observe(self.now, self.engine, &self.nodes.spinning()) {
            self.nodes.observe(&observation);
        }
    }
}

impl<N: VirtualNodes> World for VirtualRun<'_, N> {
    fn next_event(&self) -> Option<Duration> {
        let events = [self.engine.next_event(), self.nodes.deadline()];
        // An event may have become due during the last round.
        events
            .into_iter()
            .flatten()
            .min()
            .map(|due| due.max(self.now))
    }

    fn next_timeout(&self) -> Option<Duration> {
        self.engine.next_timeout().map(|due| due.max(self.now))
    }

    fn set_time(&mut self, now: Duration) {
        if now > self.now {
            self.now = now;
            self.rounds = 0;
            self.busy.clear();
            self.are_sending = false;
        }
    }

    fn perform(&mut self, with_timeouts: bool) {
        let VirtualRun {
            engine, nodes, now, ..
        } = self;
        let now = *now;
        let halted = engine.halted_node();
        engine.perform_due(now, with_timeouts);
        let mut has_delivered = false;
        for action in engine.actions() {
            has_delivered |= matches!(action, Action::Deliver { .. });
            perform(engine, *nodes, now, action);
        }
        if let Some(node) = halted
            && engine.halted_node() != halted
        {
            nodes.continue_turn(node);
        }
        let mut outlet = Outlet {
            engine,
            now,
            has_lines: false,
            polls: 0,
        };
        let done = nodes.round(now, &mut outlet);
        let has_sent = outlet.has_lines;
        self.polls += outlet.polls;
        self.rounds += 1;
        match done {
            Ok(nodes) => {
                self.turns += nodes.len() as u64;
                self.window.add_round(&nodes, has_delivered || has_sent);
                if self.rounds > ROUNDS_AT_ONCE / 2 {
                    self.busy.extend(nodes);
                    self.are_sending |= has_sent;
                }
            }
            Err(problem) => engine.stop(*problem),
        }
        for node in nodes.stopped() {
            engine.disk_failed(now, node);
        }
        if self.rounds > ROUNDS_AT_ONCE {
            let names: Vec<_> = self
                .busy
                .iter()
                .map(|node| engine.node_name(*node).to_owned())
                .collect();
            engine.stop(Problem {
                node: if self.are_sending {
                    None
                } else {
                    names.first().cloned()
                },
                ..Problem::stands_still(names)
            });
        }
        engine.limit_work(self.turns + self.polls);
        engine.limit_phase(now, self.turns);
        if !engine.is_over() {
            nodes.between_rounds(now, engine);
        }
        if self.window.is_full() && !engine.is_over() {
            self.observe();
        } else if self.window.is_of_start && engine.origin().is_some() {
            self.window = Window::new(now, engine);
        }
    }
}

/// Performs an action of the engine.
fn perform(engine: &mut Engine, nodes: &mut impl VirtualNodes, now: Duration, action: Action) {
    match action {
        Action::Spawn(node) => {
            engine.note_start(now, node);
            if let Err(problem) = nodes.start(now, node) {
                engine.failed(node, problem);
            }
        }
        Action::Deliver {
            node,
            id,
            src,
            body,
            ..
        } => {
            let mut line = Vec::new();
            wire::write(&mut line, id, &src, engine.node_name(node), &body);
            nodes.deliver(node, line);
        }
        Action::Kill(node) => nodes.kill(node),
        Action::Wipe(node) => {
            if let Err(problem) = nodes.wipe(node) {
                engine.failed(node, problem);
            }
        }
        Action::Pause(node) => nodes.pause(node),
        Action::Resume(node) => nodes.resume(now, node),
        Action::Rate(node, rate) => nodes.skew(now, node, rate),
        Action::Leap(node, ahead) => nodes.leap(now, node, ahead),
        Action::SetWallClock(node, offset) => nodes.set_wall_clock(node, offset),
        Action::CompleteCrash(details) => nodes.complete_crash(now, details),
        Action::DiskHealth(node, health) => nodes.set_disk_health(node, health),
        Action::DiskLatency(node, latency) => nodes.set_disk_latency(node, latency),
        Action::Log(line) => nodes.log(&line),
        Action::Warn(text) => nodes.warn(&text),
    }
}
