//! Runs nodes in virtual time, for any simulation of the rest of the world.

use super::clock::Clock;
use crate::core::{Contents, Output};
use crate::disk::crash::{Crash, CrashCause};
use crate::disk::simulated::{DiskModel, DiskUse, Failed, Health, SimulatedDisk};
use crate::hooks::{
    Cases, Choices, Chooser, Chosen, Recorded, StateBudget, StateChanges, StepReport, Trigger,
};
use crate::latency::{Latency, nanos};
use crate::line_limit;
use crate::log::{Level, Record};
use crate::node::program::Program;
use crate::node::{AnyNode, DueTimers, OVER};
use crate::registry::{StartError, StateType};
use crate::rng::Rng;
use crate::watch::{Watch, during};
use std::any::{Any, type_name};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;
use std::rc::Rc;
use std::time::Duration;

/// The real time after which the watchdog reports a handler and ends the process.
const HANDLER_TIMEOUT: Duration = Duration::from_secs(10);

/// Returns the seed of a node's incarnation. It is the same in a [`Host`] and in a process of its
/// own. It has 53 bits, so that JSON parsers of all languages read it exactly.
pub fn node_seed(seed: u64, node: &str, incarnation: u64) -> u64 {
    Rng::named(seed.wrapping_add(incarnation), &[node]).next_u64() >> 11
}

/// Returns the number of an incarnation in a run that draws by time: the time of its start, unless that is below the
/// `next` unused number. So the removal of an earlier restart leaves its [seed](node_seed) unchanged.
pub fn incarnation_at(now: Duration, next: u64) -> u64 {
    nanos(now).max(next)
}

/// Nodes that run in one thread in virtual time, without a network or clients.
///
/// The user of a host delivers lines to the nodes, calls [`tick`](Host::tick) when it is due, and
/// processes their output. [`Cluster`](super::Cluster) does so with a simulated network, and the
/// workbench with its engine.
///
/// Each node has an index, in the order of [`new`](Host::new), and a disk that survives its
/// crashes. Times count from an arbitrary moment and must not go back.
///
/// The random numbers of a node depend only on the seed of the host, the name of the node and the
/// number of its starts. Those of its disk depend only on the seed and the name.
///
/// ```
/// use glomer_runtime::prelude::*;
/// use glomer_runtime::driver::Output;
/// use glomer_runtime::sim::{Host, Program, ms};
///
/// #[derive(Default)]
/// struct Beats(u64);
///
/// #[every("1s")]
/// fn beat(state: &mut Beats) {
///     state.0 += 1;
/// }
///
/// let mut host = Host::new(42, [("n0".to_owned(), Program::of::<Beats>())]);
/// host.start(0).unwrap();
/// let init = br#"{"src":"c0","dest":"n0","body":{"type":"init","msg_id":1,"node_id":"n0","node_ids":["n0"]}}"#;
/// host.deliver(ms(0), 0, init);
/// let mut output = Output::default();
/// host.swap_output(ms(0), 0, &mut output);
/// assert_eq!(output.messages().next().unwrap().kind, "init_ok");
///
/// assert_eq!(host.deadline(), Some((ms(1000), 0)));
/// host.tick(ms(1000), 0);
/// assert_eq!(host.state(0, |state: &Beats| state.0), Some(1));
///
/// // From now on, its clock is twice as fast as time.
/// host.skew(ms(1000), 0, 2.0);
/// assert_eq!(host.deadline(), Some((ms(1500), 0)));
/// ```
pub struct Host {
    seed: u64,
    draws_by_time: bool,
    /// Whether the driver ticks a node after its pause or a change of its clock, once it has delivered its lines.
    defers_ticks: bool,
    /// Reports handlers that take real time.
    watch: Watch,
    names: Rc<[String]>,
    members: Vec<Member>,
    log_level: Level,
    /// The longest line that a node reads, in bytes.
    max_line: usize,
    /// When which nodes need a tick.
    alarms: BTreeSet<(Duration, usize)>,
    /// The number of running nodes with waiting handlers or tasks.
    waiting: usize,
    /// `None` unless the host follows the states of nodes.
    state_budget: Option<StateBudget>,
    /// `None` unless someone looks at the nodes within their turns.
    observer: Option<Box<dyn Observer>>,
    /// The last trigger of any node, until the observer has seen it.
    unseen: Option<(usize, Trigger)>,
    pub(super) cases: Rc<Cases>,
    choices: Rc<Choices>,
}

/// Looks at the nodes of a host after each trigger: a message or a timer.
pub(super) trait Observer: Any {
    /// Looks at the nodes after a trigger of this one. `trigger` is `None` at the end of a turn whose triggers the
    /// observer has seen, or that had none.
    fn observe(&mut self, host: &Host, now: Duration, node: usize, trigger: Option<&Trigger>);
}

impl fmt::Debug for Host {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Host")
            .field("seed", &self.seed)
            .field("names", &self.names)
            .finish_non_exhaustive()
    }
}

/// A node, running or not.
struct Member {
    program: Program,
    /// `None` while the node is down.
    node: Option<AnyNode>,
    /// The number of the next start, which its seed follows from.
    incarnation: u64,
    paused: bool,
    /// The lines that arrived during the pause.
    inbox: VecDeque<Vec<u8>>,
    clock: Clock,
    /// What the clock showed when this incarnation began; `None` before its first turn.
    origin: Option<Duration>,
    /// Whether the last incarnation ended itself after a panic.
    ended_after_panic: bool,
    /// Its state at that moment.
    state_at_panic: Option<String>,
    /// The node's entry in `Host::alarms`, which is not after its deadline.
    alarm: Option<Duration>,
    waiting: bool,
    disk: SimulatedDisk,
    /// The log records of a node that ended itself.
    final_log: Vec<Record>,
    /// The last end of the node, until the driver takes it.
    crash: Option<Crash>,
    states: Option<StateChanges>,
}

impl Member {
    /// Returns the time that the node sees. As in a process, it starts over with each incarnation.
    fn time_at(&mut self, now: Duration) -> Duration {
        let shown = self.clock.at(now);
        shown.saturating_sub(*self.origin.get_or_insert(shown))
    }

    /// Returns the first moment at which the node sees at least this time.
    fn when(&self, time: Duration) -> Duration {
        let origin = self.origin.unwrap_or_default();
        self.clock.when(origin.saturating_add(time))
    }
}

impl Host {
    /// Creates a host with these nodes. None of them runs yet.
    ///
    /// # Panics
    /// If the environment variable `GLOMER_MAX_LINE` is not a number.
    pub fn new(seed: u64, nodes: impl IntoIterator<Item = (String, Program)>) -> Host {
        let (names, members): (Vec<String>, Vec<Member>) = nodes
            .into_iter()
            .map(|(name, program)| {
                let member = Member {
                    program,
                    node: None,
                    incarnation: 0,
                    paused: false,
                    inbox: VecDeque::new(),
                    clock: Clock::default(),
                    origin: None,
                    ended_after_panic: false,
                    state_at_panic: None,
                    alarm: None,
                    waiting: false,
                    disk: SimulatedDisk::new(
                        DiskModel::new(seed, &name, Latency::default(), false),
                        Contents::default(),
                    ),
                    final_log: Vec::new(),
                    crash: None,
                    states: None,
                };
                (name, member)
            })
            .unzip();

        Host {
            seed,
            draws_by_time: false,
            defers_ticks: false,
            watch: Watch {
                prefix: "\nglomer warning: ",
                limit: HANDLER_TIMEOUT,
                ends_process: true,
                seed: Some(seed),
            },
            names: names.into(),
            members,
            log_level: Level::default(),
            max_line: line_limit::from_env().unwrap_or_else(|error| panic!("{error}")),
            alarms: BTreeSet::new(),
            waiting: 0,
            state_budget: None,
            observer: None,
            unseen: None,
            cases: Rc::default(),
            choices: Rc::default(),
        }
    }

    /// Returns the names of the nodes.
    pub fn names(&self) -> &[String] {
        &self.names
    }

    /// Sets the seed that warnings show, if users know the simulation by another seed than that of
    /// the host.
    pub fn set_known_seed(&mut self, seed: u64) {
        self.watch.seed = Some(seed);
    }

    /// Sets the log level of the nodes, from their next start. Default: [`Level::Warn`].
    pub fn set_log_level(&mut self, level: Level) {
        self.log_level = level;
    }

    /// Sets the source of the [options](crate::Context::choose) of nodes, from their next start.
    /// Default: the first values.
    pub fn set_chooser(&mut self, chooser: Chooser) {
        self.choices = Rc::new(Choices::new(chooser));
    }

    /// Makes each site of [`buggify`](crate::Context::buggify) false from now on.
    pub fn end_load(&self) {
        self.choices.is_load_over.set(true);
    }

    /// Returns the time that a node sees. It is zero until the first turn after a restart.
    pub(super) fn time_of(&self, now: Duration, node: usize) -> Duration {
        let member = &self.members[node];
        let shown = member.clock.at(now);
        shown.saturating_sub(member.origin.unwrap_or(shown))
    }

    /// Returns the options that nodes have asked for.
    pub fn choices(&self) -> BTreeMap<String, Chosen> {
        self.choices.made()
    }

    // Starts and ends.

    /// Starts a node with a new state and its disk, after ending it if it runs. It then needs
    /// `init`, like any node. After a restart, the node's [time](crate::Context::now) begins at zero with
    /// its first turn.
    ///
    /// # Errors
    /// As [`Node::with`](crate::Node::with).
    pub fn start(&mut self, node: usize) -> Result<(), StartError> {
        self.kill(node);
        let member = &mut self.members[node];
        let seed = node_seed(self.seed, &self.names[node], member.incarnation);
        member.origin = (member.incarnation == 0).then_some(Duration::ZERO);
        member.ended_after_panic = false;
        member.state_at_panic = None;
        member.incarnation += 1;
        let mut started = (member.program.make)(seed)?;
        if self.draws_by_time {
            started.core.draw_by_time();
        }
        started.set_log_level(self.log_level);
        started.set_max_line(self.max_line);
        started.share_names(Rc::clone(&self.names));
        started.core.hooks.join_search(&self.cases, &self.choices);
        if member.program.forgets {
            started.use_memory_for_disk();
        } else {
            started.set_disk(member.disk.contents().clone());
        }
        if self.state_budget.is_some() {
            started.record_steps(Recorded::All, &[]);
        }
        member.states = self.state_budget.map(StateChanges::new);
        member.node = Some(started);
        Ok(())
    }

    /// Crashes a node. Its state and its output are lost.
    ///
    /// Durable data on its disk survives. Of the later writes, a random number survives, always the
    /// first ones in order.
    pub fn kill(&mut self, node: usize) {
        self.crash(node, CrashCause::Kill);
    }

    fn crash(&mut self, node: usize, cause: CrashCause) {
        self.set_waiting(node, false);
        self.clear_alarm(node);
        let member = &mut self.members[node];
        member.paused = false;
        member.inbox.clear();
        let mut crash = member.disk.crash(cause);
        if let Some(mut ended) = member.node.take() {
            let mut waiting = Output::default();
            ended.swap_output(&mut waiting);
            crash.lose_writes(&waiting);
            crash.lose_messages(&waiting);
            if cause == CrashCause::Panic {
                crash.lost.extend(ended.core.storage.take_undone());
            }
            member.crash = Some(crash);
        }
    }

    /// Returns whether a node runs. A paused node does.
    pub fn is_running(&self, node: usize) -> bool {
        self.members[node].node.is_some()
    }

    /// Pauses a node: it does nothing, and its lines wait.
    pub fn pause(&mut self, node: usize) {
        self.members[node].paused = true;
        self.set_waiting(node, false);
        self.clear_alarm(node);
    }

    /// Resumes a paused node. Overdue timers run first, and then the node handles the waiting lines
    /// in order. An RPC fails if its timeout passed during the pause, as in a stopped process.
    pub fn resume(&mut self, now: Duration, node: usize) {
        let member = &mut self.members[node];
        member.paused = false;
        for line in std::mem::take(&mut member.inbox) {
            self.receive(now, node, &line);
        }
        self.catch_up(now, node);
    }

    fn catch_up(&mut self, now: Duration, node: usize) {
        if self.defers_ticks {
            self.clear_alarm(node);
            self.update_alarm(now, node);
        } else {
            self.tick(now, node);
        }
    }

    // Turns.

    /// Delivers a line without its line feed. A node that is down never receives it. Like a process
    /// of [`run`](crate::run), a node refuses a line that is longer than `GLOMER_MAX_LINE`. Default: 16 MiB.
    pub fn deliver(&mut self, now: Duration, node: usize, line: &[u8]) {
        let member = &mut self.members[node];
        if member.node.is_none() {
            return;
        }
        if member.paused {
            member.inbox.push_back(line.to_owned());
        } else {
            self.receive(now, node, line);
            self.update_alarm(now, node);
        }
    }

    /// Lets a node handle a line, after its overdue timers.
    fn receive(&mut self, now: Duration, node: usize, line: &[u8]) {
        if line.len() > self.max_line {
            let why = line_limit::exceeded(self.max_line);
            self.run(node, &[], |running| running.refuse(line, why));
            return;
        }
        let shown = self.members[node].time_at(now);
        if self.observer.is_some() {
            let running = self.members[node].node.as_mut();
            if let Some(overdue) = running.and_then(|running| running.overdue_timers(shown)) {
                self.run_timers(now, node, overdue);
            }
            self.show_last_trigger(now);
            self.unseen = Some((node, Trigger::Message(line.to_owned())));
        }
        self.run(node, line, |running| running.handle(shown, line));
    }

    /// Runs the timers of a node. The observer sees the nodes between them.
    fn run_timers(&mut self, now: Duration, node: usize, mut due: DueTimers) {
        while self.observer.is_some() && !due.is_empty() {
            self.show_last_trigger(now);
            let trigger = self.run(node, &[], |running| running.run_next_timer(&mut due));
            self.unseen = trigger.flatten().map(|trigger| (node, trigger));
        }
        self.run(node, &[], |running| running.run_timers(due));
    }

    /// Runs code of a node under the watchdog, unless the node is down.
    fn run<R>(
        &mut self,
        node: usize,
        line: &[u8],
        code: impl FnOnce(&mut AnyNode) -> R,
    ) -> Option<R> {
        let running = self.members[node].node.as_mut()?;
        let name = &self.names[node];
        Some(during(self.watch, name, line, || match self.state_budget {
            Some(_) => running.receiving_log(code),
            None => code(running),
        }))
    }

    /// Lets a node do what is due.
    pub fn tick(&mut self, now: Duration, node: usize) {
        self.clear_alarm(node);
        let member = &mut self.members[node];
        if member.paused {
            return;
        }
        member.disk.note_end(now);
        let shown = member.time_at(now);
        if let Some(running) = &mut member.node
            && running.deadline().is_some_and(|due| due <= shown)
            && let Some(due) = running.due_timers(shown)
        {
            self.run_timers(now, node, due);
        }
        self.update_alarm(now, node);
    }

    /// Returns when the next [`tick`](Host::tick) is due, and for which node. The node may have
    /// nothing to do then.
    pub fn deadline(&self) -> Option<(Duration, usize)> {
        self.alarms.first().copied()
    }

    /// Returns all nodes for which a [`tick`](Host::tick) is due.
    pub fn due(&self, now: Duration) -> Vec<usize> {
        let due = self.alarms.range(..=(now, usize::MAX));
        due.map(|(_, node)| *node).collect()
    }

    /// Takes the output of a node, like [`Node::swap_output`](crate::Node::swap_output), but without the messages that wait
    /// for its disk. They follow after the next [`tick`](Host::tick).
    ///
    /// If the disk has failed, the node is down after this call, and its log has the error. The
    /// same applies to a node that [ends after a panic](crate::Context::end_on_panic).
    pub fn swap_output(&mut self, now: Duration, node: usize, output: &mut Output) {
        let member = &mut self.members[node];
        // The output of a paused node waits, too.
        if member.paused {
            return output.clear();
        }
        let Some(running) = member.node.as_mut() else {
            return output.clear();
        };
        running.swap_output(output);
        let is_over = running.is_over();
        let before = (member.disk.due(), member.disk.is_busy());
        match member.disk.pass(now, output) {
            Ok(()) if before == (member.disk.due(), member.disk.is_busy()) => {}
            Ok(()) => self.update_alarm(now, node),
            Err(Failed) => {
                let text = "cannot write to the disk, which has failed; \
                            the node stops and does not send the messages that depend on the write";
                return self.end(node, CrashCause::FailedDisk, text);
            }
        }
        if is_over {
            self.members[node].ended_after_panic = true;
            self.members[node].state_at_panic = self.long_state_text(node);
            self.end(node, CrashCause::Panic, OVER);
        }
    }

    /// Ends a node that cannot continue.
    fn end(&mut self, node: usize, cause: CrashCause, why: &str) {
        let member = &mut self.members[node];
        let log = member.node.as_mut().map(|running| running.take_log());
        member.final_log.extend(log.unwrap_or_default());
        member.final_log.push(Record::new(Level::Warn, why));
        self.crash(node, cause);
    }

    /// Takes the new log records of a node.
    pub fn take_log(&mut self, node: usize) -> Vec<Record> {
        let member = &mut self.members[node];
        let mut records = std::mem::take(&mut member.final_log);
        records.extend(
            member
                .node
                .as_mut()
                .map(|node| node.take_log())
                .unwrap_or_default(),
        );
        records
    }

    // Disks.

    /// Sets how long a sync of a node's disk takes, from the next sync on. Default: no time.
    pub fn set_disk_latency(&mut self, node: usize, latency: Latency) {
        self.members[node].disk.model.latency = latency;
    }

    /// Breaks or repairs a node's disk, from now on.
    pub fn set_disk_health(&mut self, node: usize, health: Health) {
        self.members[node].disk.health = health;
    }

    /// Crashes a node if it runs, and erases its disk.
    pub fn wipe(&mut self, node: usize) {
        self.kill(node);
        let member = &mut self.members[node];
        let erased = member.disk.wipe();
        let crash = member.crash.get_or_insert(Crash::new(CrashCause::Wipe));
        crash.cause = CrashCause::Wipe;
        crash
            .lost
            .extend(erased.writes().map(|write| write.name().to_owned()));
    }

    /// Returns the durable contents of a node's disk.
    pub fn disk(&self, node: usize) -> &Contents {
        self.members[node].disk.contents()
    }

    /// Returns the writes that a node's disk has met.
    pub fn disk_use(&self, node: usize) -> DiskUse {
        self.members[node].disk.model.used
    }

    // Clocks.

    /// Sets the rate of a node's clock, from now on. At rate 2, the clock is twice as fast as time.
    /// The rate survives a crash of the node.
    ///
    /// # Panics
    /// As [`Clock::set_rate`].
    #[track_caller]
    pub fn skew(&mut self, now: Duration, node: usize, rate: f64) {
        self.members[node].clock.set_rate(now, rate);
        self.catch_up(now, node);
    }

    /// Makes a node's clock jump forward. The node does what is due by the new time.
    pub fn leap(&mut self, now: Duration, node: usize, ahead: Duration) {
        self.members[node].clock.leap(now, ahead);
        self.catch_up(now, node);
    }

    // Observation.

    /// Takes the [cases](crate::Context::sometimes) that nodes and invariants have named, each with
    /// whether it was reached.
    pub fn take_cases(&mut self) -> BTreeMap<String, bool> {
        let cases = self.cases.take().into_iter();
        cases
            .map(|(name, is_reached)| (name.to_owned(), is_reached))
            .collect()
    }

    /// Returns whether no running node has a waiting handler, a task, a pending
    /// [`after`](crate::Context::after) or a write that is not durable. Ignores paused nodes.
    pub fn is_idle(&self) -> bool {
        self.waiting == 0
    }

    /// Returns the time in which each running node runs all its periodic functions. Ignores paused
    /// nodes.
    pub fn longest_period(&self) -> Duration {
        let running = self.members.iter().filter(|member| !member.paused);
        let periods = running.filter_map(|member| {
            let period = member.node.as_ref()?.longest_period();
            Some(member.clock.takes(period))
        });
        periods.max().unwrap_or_default()
    }

    /// Passes the state of a node to `look`. Returns `None` if the node is down or has not received
    /// `init`.
    ///
    /// # Panics
    /// If the node has another state type.
    #[track_caller]
    pub fn state<S: 'static, R>(&self, node: usize, look: impl FnOnce(&S) -> R) -> Option<R> {
        let mut look = Some(look);
        let mut seen = None;
        let mut other = false;
        self.members[node]
            .node
            .as_ref()?
            .any_state(&mut |state| match state.downcast_ref() {
                Some(state) => seen = look.take().map(|look| look(state)),
                None => other = true,
            });
        assert!(
            !other,
            "the state of {} is not a `{}`",
            self.names[node],
            type_name::<S>()
        );
        seen
    }

    /// Returns the running nodes whose states have the type `S` and meet a condition.
    pub fn nodes_where<S: 'static>(&self, condition: impl Fn(&S) -> bool) -> Vec<usize> {
        let mut nodes = Vec::new();
        for node in 0..self.members.len() {
            self.look_at(node, &mut |state| {
                nodes.extend(state.downcast_ref().is_some_and(&condition).then_some(node));
            });
        }
        nodes
    }

    /// Passes the state of a node to `look`, unless the node is down or has not received `init`.
    pub(super) fn look_at(&self, node: usize, look: &mut dyn FnMut(&dyn Any)) {
        if let Some(running) = &self.members[node].node {
            running.any_state(look);
        }
    }

    /// Returns whether the disk of a node has made all writes durable.
    pub(super) fn is_durable(&self, node: usize) -> bool {
        let member = &self.members[node];
        !member.disk.is_busy() && !member.node.as_ref().is_some_and(AnyNode::has_writes)
    }

    /// Returns the state type of a node, unless the node is down.
    pub(super) fn state_type(&self, node: usize) -> Option<StateType> {
        self.members[node].node.as_ref().map(AnyNode::state_type)
    }

    /// Describes a trigger of a node, unless the node is down.
    pub(super) fn describe(&self, node: usize, trigger: &Trigger) -> Option<String> {
        self.members[node].node.as_ref()?.describe(trigger)
    }

    fn long_state_text(&self, node: usize) -> Option<String> {
        Some(self.members[node].node.as_ref()?.long_state()?.text)
    }

    pub(super) fn note_violation(&self, node: usize) {
        if let Some(running) = &self.members[node].node {
            running.core.hooks.note_violation();
        }
    }

    pub(super) fn set_observer(&mut self, observer: impl Observer) {
        self.observer = Some(Box::new(observer));
    }

    pub(super) fn observer<O: Observer>(&mut self) -> Option<&mut O> {
        let observer: &mut dyn Any = self.observer.as_deref_mut()?;
        observer.downcast_mut()
    }

    /// Shows the nodes to the observer at the end of a turn, after the output of the node was taken.
    pub(super) fn show_turn(&mut self, now: Duration, node: usize) {
        let is_last = self.unseen.as_ref().is_some_and(|(last, _)| *last == node);
        self.show_last_trigger(now);
        if !is_last {
            self.show(now, node, None);
        }
    }

    /// Shows the last trigger to the observer. That waits until the next trigger or the end of the turn, so that
    /// a turn with a single trigger is shown only once.
    fn show_last_trigger(&mut self, now: Duration) {
        if let Some((node, trigger)) = self.unseen.take() {
            self.show(now, node, Some(&trigger));
        }
    }

    fn show(&mut self, now: Duration, node: usize, trigger: Option<&Trigger>) {
        if let Some(mut observer) = self.observer.take() {
            let member = &mut self.members[node];
            member
                .disk
                .note_seen(member.node.as_ref().is_some_and(AnyNode::has_writes));
            observer.observe(self, now, node, trigger);
            self.observer = Some(observer);
        }
    }

    /// Returns the state of a node as text, like
    /// [`Node::state_text`](crate::Node::state_text). Returns `None` if the node is down.
    pub fn state_text(&self, node: usize) -> Option<String> {
        self.members[node].node.as_ref()?.state_text()
    }

    /// Sets the alarm of a node after a tick or a line.
    fn update_alarm(&mut self, now: Duration, node: usize) {
        let member = &mut self.members[node];
        if member.paused {
            return;
        }
        let Some(running) = member.node.as_ref() else {
            return;
        };
        let waiting = !running.is_idle() || member.disk.is_busy();
        let turn = running.deadline().map(|due| member.when(due));
        if let Some(due) = turn.into_iter().chain(member.disk.due()).min() {
            let due = due.max(now);
            // If the deadline is later now, the next tick finds that.
            if member.alarm.is_none_or(|alarm| due < alarm) {
                self.clear_alarm(node);
                self.members[node].alarm = Some(due);
                self.alarms.insert((due, node));
            }
        }
        self.set_waiting(node, waiting);
    }

    fn clear_alarm(&mut self, node: usize) {
        if let Some(alarm) = self.members[node].alarm.take() {
            self.alarms.remove(&(alarm, node));
        }
    }

    fn set_waiting(&mut self, node: usize, waiting: bool) {
        let before = std::mem::replace(&mut self.members[node].waiting, waiting);
        self.waiting += usize::from(waiting);
        self.waiting -= usize::from(before);
    }
}

/// The methods of [`Host`] that are not part of the API.
pub trait HostExt {
    /// Keys the random numbers of nodes and their disks by time. Call this before the first start.
    fn draw_by_time(&mut self);

    /// Lets [`resume`](Host::resume), [`skew`](Host::skew) and [`leap`](Host::leap) only make a tick due, so that the
    /// lines of that instant come first.
    fn defer_ticks(&mut self);

    /// Like [`start`](Host::start). If the host draws by time, the node's seed follows from `now`.
    ///
    /// # Errors
    /// As `start`.
    fn start_at(&mut self, now: Duration, node: usize) -> Result<(), StartError>;

    /// Follows the states of nodes from their next start, for [`changed_state`](Host::changed_state).
    fn follow_states(&mut self, budget: StateBudget);

    /// Returns the state of a node as text, if the host follows it and it has changed since the last call.
    fn changed_state(&mut self, node: usize) -> Option<&str>;

    /// Returns whether a node is down because it [ended after a panic](crate::Context::end_on_panic).
    fn ended_after_panic(&self, node: usize) -> bool;

    /// Takes the last end of a node.
    fn take_crash(&mut self, node: usize) -> Option<Crash>;

    /// Sets which of its next steps a running node records, and which markers it follows in them. If the host follows
    /// states, a node records from its start.
    fn record_steps(&mut self, node: usize, recorded: Recorded, markers: &[u64]);

    /// Takes the new steps of a node that records them.
    fn take_steps(&mut self, node: usize) -> Option<StepReport>;

    /// Returns the states of up to five nodes as text, each truncated to 1 MiB, with their names. The
    /// states of the `first` nodes come first. Of more nodes, those with different states take precedence.
    fn state_excerpts(&self, first: &[usize]) -> Vec<(String, String)>;
}

impl HostExt for Host {
    fn draw_by_time(&mut self) {
        self.draws_by_time = true;
        for member in &self.members {
            member.disk.model.random.draw_by_time();
        }
    }

    fn defer_ticks(&mut self) {
        self.defers_ticks = true;
    }

    fn start_at(&mut self, now: Duration, node: usize) -> Result<(), StartError> {
        if self.draws_by_time {
            let member = &mut self.members[node];
            member.incarnation = incarnation_at(now, member.incarnation);
        }
        self.start(node)
    }

    fn follow_states(&mut self, budget: StateBudget) {
        self.state_budget = Some(budget);
    }

    fn changed_state(&mut self, node: usize) -> Option<&str> {
        let member = &mut self.members[node];
        member.states.as_mut()?.change(member.node.as_ref()?)
    }

    fn ended_after_panic(&self, node: usize) -> bool {
        self.members[node].ended_after_panic
    }

    fn take_crash(&mut self, node: usize) -> Option<Crash> {
        self.members[node].crash.take()
    }

    fn record_steps(&mut self, node: usize, recorded: Recorded, markers: &[u64]) {
        if let Some(running) = &self.members[node].node {
            running.record_steps(recorded, markers);
        }
    }

    #[inline]
    fn take_steps(&mut self, node: usize) -> Option<StepReport> {
        self.members[node].node.as_ref()?.take_steps()
    }

    fn state_excerpts(&self, first: &[usize]) -> Vec<(String, String)> {
        const NODES: usize = 5;
        let others = (0..self.members.len()).filter(|other| !first.contains(other));
        let excerpt = |node: usize| {
            let at_panic = || self.members[node].state_at_panic.clone();
            let state = self.long_state_text(node).or_else(at_panic)?;
            Some((self.names[node].clone(), state))
        };
        let nodes = first.iter().copied().chain(others);
        let mut states: Vec<(String, String)> = Vec::new();
        for (node, state) in nodes.filter_map(excerpt) {
            states.push((node, state));
            if states.len() > NODES {
                let is_repeated = |index: &usize| {
                    states[..*index]
                        .iter()
                        .any(|earlier| earlier.1 == states[*index].1)
                };
                states.remove((0..=NODES).rfind(is_repeated).unwrap_or(NODES));
            }
        }
        states
    }
}
