//! The engine of a run: clients, network, services and faults, without I/O.
//!
//! The input of the engine is the time, the lines that nodes write, and the ends of processes. The
//! output is the actions for the driver, and the time of the next event. Times are measured from
//! the creation of the engine. The same seed and the same input give the same output.

pub mod clients;
mod effects;
pub mod epilogue;
mod faults;
mod healing;
mod kills;
mod lines;
mod load;
mod messages;
mod net;
mod operations;
mod outages;
mod output;
mod phases;
mod probes;
mod record;
mod starts;
mod steps;
mod watch;

pub use effects::LinkState;
#[allow(deprecated, reason = "programs may use the former name")]
#[doc(hidden)]
pub use effects::Links;
pub use faults::crashes::CrashDetails;
pub use healing::CALM_LATENCY;
pub use net::foreign::{foreign_kind, readable};
pub use net::wire;
pub(crate) use output::Work;
pub use output::{Action, Status};
pub use record::hits::Hits;
pub use record::{impact, journal, problem, shortcuts, sightings, stderr};
pub(crate) use watch::traffic;
pub use watch::unread::Warn;
pub use watch::{limits, loops};

use std::collections::VecDeque;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{History, Op};
use glomer_checkers_core::internal::Cast;
use glomer_runtime::Rng;
use glomer_runtime::sim::{Network, Role};

use self::clients::Clients;
use self::clients::load::Load;
use self::clients::operations::Operations;
use self::clients::replies::Replies;
use self::clients::startup::Startup;
use self::epilogue::probing::Probing;
use self::epilogue::step::Step;
use self::epilogue::{Epilogue, Stuck};
use self::faults::ActiveFaults;
use self::faults::crashes::Crashes;
use self::impact::Impact;
use self::journal::{Journal, NetEvent, StoredEvents};
use self::limits::Allowance;
use self::net::inboxes::Inboxes;
use self::net::prompt::PromptMessages;
use self::net::services::Services;
use self::problem::{Problem, ProblemKind};
use self::record::warnings::Warnings;
use self::sightings::{BEFORE_START, Lookout};
use self::traffic::Frequent;
use self::watch::Watch;
use self::watch::unread::UnreadNodes;
use crate::faults::plan::Plan;
use crate::faults::replay::CHECKED;
use crate::faults::schedule::Schedule;
use crate::faults::script::{FinalCrash, Script};
use crate::faults::{Duplicate, Fault, LinkKind, Loss, MessageChange, Nemesis, NemesisOp};
use crate::workloads::FinalContext;
use crate::workloads::cast::SettingExt;
use crate::workloads::experiment::FullSpeed;
use crate::workloads::run::{FinalChoice, WorkloadRun};
use crate::workloads::text::excerpt;
use crate::workloads::threads::Threads;

/// Size of a value from which only its start stays in memory, once the history goes to files.
const EXCERPT_BYTES: usize = 2 << 10;

enum Phase {
    /// Nodes start and reply to `init`.
    Starting,
    /// The workload sets up the nodes.
    SettingUp,
    /// Clients and the nemesis perform operations.
    Load,
    /// The time limit is reached. Operations in flight end.
    Draining,
    /// The nemesis ends all faults.
    Healing(VecDeque<NemesisOp>),
    /// Nodes recover until this time.
    Recovering(Duration),
    /// Threads perform their final operations.
    Final(FinalPhase),
    /// The history and the figures are complete, and the run continues at this time.
    BeforeEpilogue(Duration),
    /// The liveness check: threads find out whether the nodes work on a healed network.
    Probing(Probing),
    /// All checks are over, and the network stays healed until this time, to see whether a message still circles.
    Lingering(Duration),
    /// The run is over.
    Over,
}

struct FinalPhase {
    start: Duration,
    /// For each thread: the number of operations that it has started, and when it may continue;
    /// `None` when it is done.
    threads: Vec<(usize, Option<Duration>)>,
}

/// Returns the approximate size of a value in memory.
pub fn bytes(value: &Edn) -> usize {
    let within = match value {
        Edn::List(items) | Edn::Vector(items) | Edn::Set(items) => items.iter().map(bytes).sum(),
        Edn::Map(entries) => (entries.iter())
            .map(|(key, value)| bytes(key) + bytes(value))
            .sum(),
        Edn::Tagged(_, value) => bytes(value),
        Edn::String(text) => text.len(),
        _ => 0,
    };
    size_of::<Edn>() + within
}

/// Truncates a long result.
pub fn shorten(op: &mut Op) {
    if op.kind != glomer_checkers_core::history::OpType::Invoke && bytes(&op.value) > EXCERPT_BYTES
    {
        let shown = excerpt(op.value.to_string().as_bytes());
        op.value = Edn::Tagged("glomer/cut".to_owned(), Box::new(shown.into()));
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum NodeState {
    Down,
    Up,
    Paused,
}

/// A run, apart from its nodes.
pub struct Engine {
    plan: Plan,
    is_virtual: bool,
    phase: Phase,
    /// Start of the load phase.
    origin: Option<Duration>,

    network: Network<Arc<str>>,
    names: Vec<Arc<str>>,
    nodes: Vec<NodeState>,
    inboxes: Inboxes,
    startup: Startup,
    services: Services,

    workload: Box<dyn WorkloadRun>,
    threads: Threads,
    cast: Cast,
    clients: Clients,
    operations: Operations,
    load: Load,
    scheduled_crash: Option<FinalCrash>,
    /// Faults of the run so far. Its operations are in the history.
    script: Script,
    final_rng: Rng,
    /// Whether the final phase waits for the driver.
    waits_after_recovery: bool,

    nemesis: Nemesis,
    faults: ActiveFaults,
    crashes: Crashes,

    history: History,
    epilogue: Epilogue,
    /// Random numbers for the steps that repeat the probes.
    outage_rng: Rng,
    /// The nodes that were stuck during a failover, while the run checks whether they recover.
    stuck_in_failover: Vec<Stuck>,
    replies: Replies,
    /// Approximate size of the history's values in bytes.
    history_bytes: usize,
    journal: Journal,
    allowance: Allowance,
    watch: Watch,
    warnings: Warnings,
    unread_nodes: UnreadNodes,
    prompt_messages: PromptMessages,
    status: Status,
    hits: Hits,
    impact: Impact,
    problem: Option<Problem>,
    lacks_final_phase: bool,
    work: Vec<Work>,
}

impl fmt::Debug for Engine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Engine")
            .field("plan", &self.plan)
            .finish_non_exhaustive()
    }
}

impl Engine {
    /// Creates an engine; [`start`](Engine::start) starts the run.
    pub fn new(plan: Plan) -> Engine {
        let seeds = Rng::seeded(plan.seed);
        let mut network = Network::new(plan.latency, seeds.fork());
        network.set_delivery(plan.delivery);
        if plan.setting.links != LinkKind::Unordered {
            network.use_connections();
        }
        for node in &plan.setting.nodes {
            network.add(node, Role::Server);
        }
        let has_fresh_reads = plan.setting.experiment.has_fresh_reads;
        let services = Services::new(&mut network, seeds.next_u64(), has_fresh_reads);
        let names = network
            .addresses()
            .map(|address| network.name(address).into())
            .collect();
        if plan.faults.named(Loss.name()).is_none() {
            network.set_loss(plan.p_loss.unwrap_or(0.0));
        }
        if plan.faults.named(Duplicate.name()).is_none() {
            network.set_duplicate(plan.p_duplicate.unwrap_or(0.0));
        }
        let followed = plan
            .schedule
            .as_deref()
            .map(|schedule| Script::decode(schedule).expect(CHECKED));
        let script = Script::start(&plan, followed.as_ref());
        for change in script
            .message_changes
            .iter()
            .chain(&plan.setting.experiment.change)
        {
            network.change(change.clone());
        }
        let scheduled_crash = followed.as_ref().and_then(|script| script.final_crash);
        let op_seeds = seeds.fork();
        let pace_rng = seeds.fork();
        let nemesis_rng = seeds.fork();
        let final_rng = seeds.fork();
        let count = plan.setting.nodes.len();
        let concurrency = plan.setting.concurrency;
        Engine {
            is_virtual: false,
            phase: Phase::Starting,
            origin: None,
            network,
            names,
            nodes: vec![NodeState::Down; count],
            inboxes: Inboxes::new(count),
            startup: Startup::new(count),
            services,
            workload: plan.workload.start(&plan.setting),
            threads: Threads::new(concurrency),
            cast: plan.setting.cast(),
            clients: Clients::default(),
            operations: Operations::new(concurrency),
            load: Load::new(&plan, followed, op_seeds, pace_rng),
            scheduled_crash,
            script,
            final_rng,
            waits_after_recovery: false,
            nemesis: Nemesis::new(&plan, nemesis_rng),
            faults: ActiveFaults::default(),
            crashes: Crashes::default(),
            history: History::default(),
            epilogue: Epilogue::default(),
            outage_rng: Rng::named(plan.seed, &["outages"]),
            stuck_in_failover: Vec::new(),
            replies: Replies::default(),
            history_bytes: 0,
            journal: Journal::default(),
            allowance: Allowance::default(),
            watch: Watch::default(),
            warnings: Warnings::default(),
            unread_nodes: UnreadNodes::default(),
            prompt_messages: PromptMessages::default(),
            status: Status::default(),
            hits: Hits::default(),
            impact: Impact::new(&plan),
            problem: None,
            lacks_final_phase: false,
            work: Vec::new(),
            plan,
        }
    }

    /// Changes the fate of single messages between nodes, before the run starts.
    pub(crate) fn change_messages(&mut self, changes: Vec<MessageChange>) {
        for change in changes {
            self.script.message_changes.push(change.clone());
            self.network.change(change);
        }
    }

    /// Prepares a run in virtual time, in which a node handles each message after a random delay of up
    /// to `turn_latency`.
    pub(crate) fn use_virtual_time(&mut self, turn_latency: Duration) {
        // The network uses the seed itself.
        self.inboxes.use_virtual_time(!self.plan.seed, turn_latency);
        self.crashes.use_virtual_time(&self.plan);
        self.watch.use_virtual_time(self.nodes.len());
        self.is_virtual = true;
    }

    /// Starts the run.
    pub fn start(&mut self, now: Duration) {
        if let Err(error) = self.plan.check_progress() {
            return self.stop(Problem::of_workload(error));
        }
        for node in 0..self.nodes.len() {
            self.start_node(now, node);
        }
    }

    /// Returns the next actions, in order. The engine has no further ones until the next input.
    pub fn actions(&mut self) -> Vec<Action> {
        let actions = self.take_work().into_iter().filter_map(|work| match work {
            Work::Action(action) => Some(action),
            Work::SetWallClock(..) | Work::CompleteCrash(_) => None,
        });
        actions.collect()
    }

    /// Like [`actions`](Engine::actions), including the work that only virtual time has.
    pub(crate) fn take_work(&mut self) -> Vec<Work> {
        std::mem::take(&mut self.work)
    }

    fn act(&mut self, action: Action) {
        self.work.push(Work::Action(action));
    }

    /// Returns whether the run is over.
    pub fn is_over(&self) -> bool {
        matches!(self.phase, Phase::Over)
    }

    /// Returns the start of the load phase.
    pub fn origin(&self) -> Option<Duration> {
        self.origin
    }

    /// Converts a time to the history's clock, in ns.
    fn history_time(&self, now: Duration) -> i64 {
        nanos(now.saturating_sub(self.origin.unwrap_or_default()))
    }

    /// Returns the operations and faults of the run so far.
    pub fn schedule(&self) -> Schedule {
        let mut script = self.script.clone();
        script.add_invoked(&self.history.0[..self.load.entries()]);
        script.into()
    }

    /// Takes the script of a run that is over. It lacks its operations, which are among the first
    /// entries of the history. Also returns the number of these entries.
    pub(crate) fn take_script(&mut self) -> (Script, usize) {
        (std::mem::take(&mut self.script), self.load.entries())
    }

    /// Returns the plan of the run.
    pub fn plan(&self) -> &Plan {
        &self.plan
    }

    /// Returns the history so far.
    pub fn recorded(&self) -> &[Op] {
        &self.history.0
    }

    /// Returns the record of the run so far. The run continues.
    pub fn snapshot(&self) -> (History, Journal) {
        (self.history.clone(), self.journal.copy())
    }

    /// Returns whether the values of the history exceed their maximum size in memory.
    pub fn history_exceeds_memory(&self) -> bool {
        self.history_bytes > self.plan.history_limits.memory
    }

    /// Truncates long results in the history, from this entry on. The schedule needs the values of
    /// invocations.
    pub fn shorten_values(&mut self, from: usize) {
        self.history.0[from..].iter_mut().for_each(shorten);
    }

    /// Says that the driver stores messages if they exceed this size in bytes.
    pub fn store_messages_after(&mut self, bytes: usize) {
        self.journal.store_after(bytes);
    }

    /// Returns the approximate size of the messages that the driver can store, in bytes. Before the
    /// first operation, their times are not known.
    pub fn waiting_messages(&self) -> usize {
        let has_times = self.origin.is_some() || self.is_over();
        if has_times { self.journal.waiting() } else { 0 }
    }

    /// Takes the messages for the driver to store.
    pub fn take_messages(&mut self) -> Vec<NetEvent> {
        self.journal.take_waiting()
    }

    /// Only counts messages from now on. A reason becomes a warning.
    pub fn forget_messages(&mut self, why: Option<String>) {
        self.journal.end();
        if let Some(why) = why {
            self.warn(format!("the report lacks later messages: {why}"));
        }
    }

    /// Adds the messages that the driver stored, after the run.
    pub fn add_stored_messages(&mut self, stored: Box<dyn StoredEvents>) {
        self.journal.add_stored(stored);
    }

    /// Ends the run like an interruption by the user.
    pub fn interrupt(&mut self) {
        self.stop(Problem::interrupted());
    }

    pub(crate) fn is_interrupted(&self) -> bool {
        self.problem.as_ref().is_some_and(Problem::is_interruption)
    }

    /// Returns the history, the journal and the problem of the run.
    pub fn finish(mut self) -> (History, Journal, Option<Problem>) {
        let left = (0..self.threads.count()).filter_map(|thread| {
            let invoked = self.operations.get(thread)?.invoked();
            Some((thread, self.threads.process(thread), invoked))
        });
        if self.journal.verdict().is_none() {
            self.journal.judge(self.workload.check(left.collect()));
        }
        (self.history, self.journal, self.problem)
    }

    /// Takes the epilogue. Call this after the run.
    pub(crate) fn take_epilogue(&mut self) -> Epilogue {
        self.epilogue.unusable = self.replies.unusable();
        self.watch.add_shortcuts(&mut self.epilogue.shortcuts);
        std::mem::take(&mut self.epilogue)
    }

    /// Counts what the faults affected.
    pub fn hits(&self) -> Hits {
        self.hits
    }

    /// Takes what each fault affected. Call this after the run.
    pub(crate) fn take_impact(&mut self) -> Impact {
        self.impact.rounds = self.nemesis.round_counts();
        std::mem::take(&mut self.impact)
    }

    /// Returns the warnings of the run.
    pub fn warnings(&self) -> &[String] {
        self.warnings.texts()
    }

    /// Returns whether a running node has replied to `init` and is set up.
    pub fn is_ready(&self, node: usize) -> bool {
        self.startup.is_ready(node)
    }

    /// Returns whether a fault has paused a node.
    pub fn is_paused(&self, node: usize) -> bool {
        self.nodes[node] == NodeState::Paused
    }

    /// Returns whether the run ended before the final phase of its workload was over.
    pub fn lacks_final_phase(&self) -> bool {
        self.lacks_final_phase
    }

    /// Ends the run at once. Only the first problem counts.
    pub fn stop(&mut self, mut problem: Problem) {
        if self.problem.is_none() {
            self.add_set_up(&mut problem);
            self.lacks_final_phase =
                self.workload.has_final_phase() && !self.check_final_phase_ended(&problem);
            self.problem = Some(problem);
            self.phase = Phase::Over;
        }
    }

    /// Returns whether every thread has completed the final phase.
    fn check_final_phase_ended(&mut self, problem: &Problem) -> bool {
        let phase = match &self.phase {
            Phase::Final(phase) => phase,
            // A value that the final reads lack may only be late, unless a node ends the run.
            Phase::Probing(probing) if probing.step() != Step::Reread => return true,
            Phase::BeforeEpilogue(_) | Phase::Probing(_) | Phase::Lingering(_) => {
                return problem.node.is_some();
            }
            _ => return self.is_over(),
        };
        let last = self.history.0.last().map_or(0, |op| op.time);
        let last = self.origin.unwrap_or_default() + Duration::from_nanos(last.unsigned_abs());
        let elapsed = last.saturating_sub(phase.start);
        self.threads.all_free()
            && phase
                .threads
                .iter()
                .enumerate()
                .all(|(thread, (done, next))| {
                    let cx = FinalContext {
                        thread,
                        done: *done,
                        elapsed,
                        rng: &self.final_rng,
                    };
                    next.is_none() || matches!(self.workload.final_step(cx), Ok(FinalChoice::Done))
                })
    }

    /// Returns the name of a node.
    pub fn node_name(&self, node: usize) -> &str {
        &self.names[node]
    }

    /// Returns a warning for each change to a message that no node sent.
    pub(crate) fn unused_changes(&mut self) -> Vec<String> {
        let unused: Vec<String> = self.network.unused_changes().collect();
        for text in &unused {
            self.warnings.add(text.clone());
        }
        unused
    }

    /// Adds a warning to the run.
    pub fn warn(&mut self, text: String) {
        self.act(Action::Warn(text.clone()));
        self.warnings.add(text);
    }

    /// Notes that the process of a node ended on its own, or did not start.
    pub fn failed(&mut self, node: usize, kind: ProblemKind) {
        self.stop(Problem::of(&self.names[node], kind));
    }

    /// Notes that a node has this number of unread bytes, and that a message was not added to them.
    /// This is a problem unless the node is paused.
    pub fn not_reading(&mut self, node: usize, waiting: usize) {
        if !self.is_paused(node) {
            self.failed(node, ProblemKind::NotReading { waiting });
        }
    }

    /// Performs everything that is due.
    pub fn tick(&mut self, now: Duration) {
        self.perform_due(now, true);
    }

    /// Performs everything that is due. Without timeouts, a later reply at this moment is in time.
    pub(crate) fn perform_due(&mut self, now: Duration, with_timeouts: bool) {
        if !self.is_over() {
            self.perform_due_crashes(now);
        }
        while !self.is_over() {
            while self.problem.is_none()
                && let Some(event) = self.network.poll(now)
            {
                if self.network.was_disconnected() {
                    self.journal.add_disconnected(event.id);
                }
                self.arrived(now, event);
            }
            while with_timeouts && let Some(request) = self.clients.take_expired(now) {
                self.expired(now, request);
            }
            while with_timeouts && let Some((client, owner)) = self.clients.take_alarm(now) {
                self.wake(now, client, owner);
            }
            let progressed = self.advance(now);
            self.look_for_circle(now);
            self.reconnect(now);
            let arrives = self.network.next_due().is_some_and(|due| due <= now);
            if !progressed && !arrives {
                break;
            }
        }
        // Last, because a node that is killed at this moment handles nothing.
        self.deliver_due(now);
    }

    /// Returns the time of the engine's next event.
    pub fn deadline(&self) -> Option<Duration> {
        let deadlines = [self.next_event(), self.next_timeout()];
        deadlines.into_iter().flatten().min()
    }

    /// Returns how long a client waits for a reply, unless the request has a timeout of its own.
    pub fn client_timeout(&self) -> Duration {
        self.workload.timeout()
    }

    /// Returns when the next request times out.
    pub(crate) fn next_timeout(&self) -> Option<Duration> {
        if self.is_over() {
            return None;
        }
        self.clients.next_deadline()
    }

    /// Returns the time of the engine's next event that is not a timeout.
    pub(crate) fn next_event(&self) -> Option<Duration> {
        if self.is_over() {
            return None;
        }
        let origin = self.origin.unwrap_or_default();
        let phase = match &self.phase {
            Phase::Load => {
                let events = [self.load.next_due(&self.threads), self.next_nemesis_op()];
                events.into_iter().flatten().min().map(|at| origin + at)
            }
            Phase::Recovering(until) | Phase::BeforeEpilogue(until) | Phase::Lingering(until) => {
                Some(*until)
            }
            Phase::Probing(probing) => probing.next_due(),
            Phase::Final(phase) => {
                let threads = phase.threads.iter().enumerate();
                threads
                    .filter(|(thread, _)| self.threads.is_free(*thread))
                    .filter_map(|(_, (_, next))| *next)
                    .min()
            }
            _ => None,
        };
        let events = [
            self.network.next_due(),
            self.inboxes.next_due(),
            self.crashes.next_due(),
            phase,
        ];
        events.into_iter().flatten().min()
    }

    /// Returns the state of the run.
    pub fn status(&self, now: Duration) -> Status {
        let since = |origin: Duration| now.saturating_sub(origin);
        let (phase, left) = match &self.phase {
            Phase::Starting => ("starting", None),
            Phase::SettingUp => ("setting up", None),
            Phase::Load => {
                let passed = since(self.origin.unwrap_or(now));
                ("running", Some(self.plan.time_limit.saturating_sub(passed)))
            }
            Phase::Draining => ("finishing", None),
            Phase::Healing(_) => ("healing", None),
            Phase::Recovering(until) => ("recovering", Some(until.saturating_sub(now))),
            Phase::Final(_) => ("final operations", None),
            Phase::BeforeEpilogue(_) | Phase::Lingering(_) => ("probing", None),
            Phase::Probing(probing) => (probing.step().activity(), None),
            Phase::Over => ("over", None),
        };
        Status {
            phase,
            left,
            messages: self.network.sent(),
            faults: self.faults.names().to_vec(),
            ..self.status.clone()
        }
    }

    pub(crate) fn note_paused_poller(&mut self) {
        self.epilogue.shortcuts.paused_poller = true;
    }

    pub(crate) fn takes_shortcuts(&self, now: Duration) -> bool {
        let full_speed = self.plan.setting.experiment.full_speed;
        full_speed.is_none_or(|full_speed| now < full_speed.since)
    }

    /// Ends a run without shortcuts at its bound. Real time is no part of that, so the seed decides.
    pub(crate) fn limit_work(&mut self, turns_and_polls: u64) {
        if let Some(FullSpeed { max_work, .. }) = self.plan.setting.experiment.full_speed
            && turns_and_polls + self.journal.total() > max_work
            && !self.is_over()
        {
            let headline = format!(
                "the run without shortcuts exceeded {max_work} turns, message events and polls"
            );
            self.stop(Problem {
                node: None,
                ..Problem::of("", ProblemKind::past_limit("too-much-work", headline))
            });
        }
    }

    /// Returns `None` unless the run follows markers.
    #[inline]
    pub(crate) fn lookout(&mut self, now: Duration) -> Option<Lookout<'_>> {
        let follow = self.plan.setting.experiment.follow.as_ref()?;
        let time = match self.origin {
            Some(origin) => nanos(now) - nanos(origin),
            None if follow.during.contains(&BEFORE_START) => BEFORE_START,
            None => return None,
        };
        Some(Lookout::new(follow, &mut self.journal.sightings, time))
    }

    /// Returns the most frequent type among the last messages.
    pub(crate) fn most_frequent(&self) -> Option<Frequent> {
        self.watch.most_frequent(&self.network)
    }
}

fn nanos(time: Duration) -> i64 {
    i64::try_from(time.as_nanos()).unwrap_or(i64::MAX)
}
