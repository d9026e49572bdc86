//! The engine of a run: clients, network, services and faults, without I/O.
//!
//! The input of the engine is the time, the lines that nodes write, and the ends of processes. The
//! output is the actions for the driver, and the time of the next event. Times are measured from
//! the creation of the engine. The same seed and the same input give the same output.
//!
//! This file has the loop. The folders have the *parts*, which own the state and never see the [`Engine`]. The other
//! files pass events from part to part. ARCHITECTURE.md lists the folders in their layers.

pub mod clients;
mod crash_steps;
mod driver;
mod effects;
mod endless;
pub mod epilogue;
mod faults;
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
mod reports;
mod starts;
mod watch;

pub use effects::LinkState;
pub use faults::crashes::CrashDetails;
pub use net::foreign::{foreign_kind, readable};
pub use net::wire;
pub use output::{Action, Status};
pub use phases::CALM_LATENCY;
pub use record::hits::Hits;
pub use record::values::{bytes, shorten};
pub use record::{impact, journal, problem, shortcuts, sightings, stderr, steps};
pub use reports::Wanted;
pub(crate) use watch::traffic;
pub use watch::unread::Warn;
pub use watch::{limits, loops};

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use glomer_checkers_core::history::History;
use glomer_checkers_core::internal::Cast;
use glomer_checkers_core::verdict::Verdict;
use glomer_runtime::Rng;
use glomer_runtime::sim::{Network, Role};

use self::clients::Clients;
use self::clients::load::Load;
use self::clients::operations::Operations;
use self::clients::replies::Replies;
use self::clients::startup::Startup;
use self::epilogue::{Epilogue, Stuck};
use self::faults::ActiveFaults;
use self::faults::crashes::Crashes;
use self::impact::Impact;
use self::journal::Journal;
use self::limits::Allowance;
use self::net::inboxes::Inboxes;
use self::net::prompt::PromptMessages;
use self::net::services::Services;
use self::phases::Phase;
use self::problem::Problem;
use self::record::step_recorder::StepRecorder;
use self::record::warnings::Warnings;
use self::sightings::Sightings;
use self::stderr::Stderr;
use self::watch::Watch;
use self::watch::phase_length::PhaseLength;
use self::watch::unread::UnreadNodes;
use crate::drivers::run::Run;
use crate::faults::period::FaultPeriod;
use crate::faults::plan::Plan;
use crate::faults::schedule::{FinalCrash, Schedule};
use crate::faults::{Duplicate, Fault, LinkKind, Loss, Nemesis};
use crate::workloads::cast::SettingExt;
use crate::workloads::run::WorkloadRun;
use crate::workloads::threads::Threads;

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
    phase_length: PhaseLength,
    /// Start of the load phase.
    origin: Option<Duration>,
    /// Whether the final phase waits for the driver.
    waits_after_recovery: bool,
    actions: Vec<Action>,
    verdict: Option<Verdict>,
    stderr: Stderr,
    sightings: Sightings,
    step_recorder: Option<Box<StepRecorder>>,

    // The nodes and their messages.
    network: Network<Arc<str>>,
    names: Vec<Arc<str>>,
    nodes: Vec<NodeState>,
    inboxes: Inboxes,
    services: Services,
    uses_services: bool,
    trusts_lines: bool,
    prompt_messages: PromptMessages,
    watch: Watch,
    allowance: Allowance,
    unread_nodes: UnreadNodes,

    // The clients.
    workload: Box<dyn WorkloadRun>,
    threads: Threads,
    cast: Cast,
    clients: Clients,
    startup: Startup,
    load: Load,
    operations: Operations,
    replies: Replies,
    final_rng: Rng,

    // The faults, including those of the epilogue.
    nemesis: Nemesis,
    faults: ActiveFaults,
    crashes: Crashes,
    scheduled_crash: Option<FinalCrash>,
    /// Random numbers for the steps that repeat the probes.
    outage_rng: Rng,
    /// The nodes that were stuck during a failover, while the run checks whether they recover.
    stuck_in_failover: Vec<Stuck>,

    // The record, which becomes the `Run`.
    history: History,
    /// Approximate size of the history's values in bytes.
    history_bytes: usize,
    /// Faults of the run so far. Its operations are in the history.
    schedule: Schedule,
    journal: Journal,
    epilogue: Epilogue,
    warnings: Warnings,
    status: Status,
    hits: Hits,
    impact: Impact,
    problem: Option<Problem>,
    lacks_final_phase: bool,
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
        // The order of the draws from `seeds` decides which run a seed gives.
        let seeds = Rng::seeded(plan.seed);
        let mut network = Network::new(plan.latency, seeds.fork());
        network.set_delivery(plan.delivery);
        if plan.setting.links != LinkKind::Unordered {
            network.use_connections();
        }
        for node in &plan.setting.nodes {
            network.add(node, Role::Server);
        }
        let services = Services::new(&mut network, seeds.next_u64(), &plan);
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

        let followed = plan.schedule.as_deref();
        let schedule = Schedule::start(&plan);
        for change in schedule
            .message_changes
            .iter()
            .chain(&plan.experiment.change)
        {
            network.change(change.clone());
        }
        let scheduled_crash = followed.and_then(|schedule| schedule.final_crash);

        let op_seeds = seeds.fork();
        let pace_rng = seeds.fork();
        let nemesis_rng = seeds.fork();
        let final_rng = seeds.fork();
        let count = plan.setting.nodes.len();
        let concurrency = plan.setting.concurrency;
        Engine {
            is_virtual: false,
            phase: Phase::Starting,
            phase_length: PhaseLength::default(),
            origin: None,
            network,
            names,
            nodes: vec![NodeState::Down; count],
            inboxes: Inboxes::new(count),
            startup: Startup::new(count),
            services,
            uses_services: false,
            trusts_lines: false,
            workload: plan.workload.start(&plan.setting),
            threads: Threads::new(concurrency),
            cast: plan.setting.cast(),
            clients: Clients::default(),
            operations: Operations::new(concurrency),
            load: Load::new(&plan, followed, op_seeds, pace_rng),
            scheduled_crash,
            schedule,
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
            actions: Vec::new(),
            verdict: None,
            stderr: Stderr::default(),
            sightings: Sightings::default(),
            step_recorder: None,
            plan,
        }
    }

    /// Starts the run.
    pub fn start(&mut self, now: Duration) {
        if let Err(error) = self.plan.check_progress() {
            return self.stop(Problem::of_workload(error));
        }
        // In real time, the pipe of a paused process keeps the order of its messages.
        self.schedule.modes.shuffles_links &= self.is_virtual;
        self.schedule.modes.draws_by_count |= !self.is_virtual;
        for node in 0..self.nodes.len() {
            self.start_node(now, node);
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
                self.arrived(now, event);
            }
            while with_timeouts && let Some(request) = self.clients.take_expired(now) {
                self.expired(now, request);
            }
            while with_timeouts && let Some((client, owner)) = self.clients.take_alarm(now) {
                self.wake(now, client, owner);
            }
            let progressed = self.advance(now);
            self.look_for_loop(now);
            self.reconnect(now);
            let arrives = self.network.next_due().is_some_and(|due| due <= now);
            if !progressed && !arrives {
                break;
            }
        }
        // Last, because a node that is killed at this moment handles nothing.
        self.deliver_due(now);
    }

    /// Returns the next actions, in order. The engine has no further ones until the next input.
    pub fn actions(&mut self) -> Vec<Action> {
        std::mem::take(&mut self.actions)
    }

    /// Returns the time of the engine's next event.
    pub fn deadline(&self) -> Option<Duration> {
        let deadlines = [self.next_event(), self.next_timeout()];
        deadlines.into_iter().flatten().min()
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
            Phase::Final(phase) => phase.next_due(&self.threads),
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

    /// Ends the run at once. Only the first problem counts.
    pub fn stop(&mut self, mut problem: Problem) {
        if self.problem.is_none() {
            self.add_set_up(&mut problem);
            if problem.is_of_memory() {
                problem.excess = self
                    .watch
                    .describe_excess(&self.network, self.allowance.is_flood(self.network.sent()));
            }
            self.lacks_final_phase =
                self.workload.has_final_phase() && !self.check_final_phase_ended(&problem);
            self.problem = Some(problem);
            self.phase = Phase::Over;
        }
    }

    /// Returns whether the run is over.
    pub fn is_over(&self) -> bool {
        matches!(self.phase, Phase::Over)
    }

    /// Checks the operations, unless that has happened, and returns what the engine has recorded.
    pub fn finish(mut self) -> Run {
        if !self.uses_services {
            self.journal
                .faults_mut()
                .iter_mut()
                .for_each(FaultPeriod::omit_services);
        }
        if let Some(recorder) = self.step_recorder.take() {
            recorder.finish(&mut self.journal, nanos(self.origin.unwrap_or_default()));
        }
        let left = (0..self.threads.count()).filter_map(|thread| {
            let invoked = self.operations.get(thread)?.invoked();
            Some((thread, self.threads.process(thread), invoked))
        });
        Run {
            verdict: self
                .verdict
                .or_else(|| Some(self.workload.check(left.collect()))),
            problem: self.problem,
            stderr: self.stderr,
            sightings: self.sightings,
            ..Run::recorded(self.history, self.journal)
        }
    }

    /// Adds a warning to the run.
    pub fn warn(&mut self, text: String) {
        self.act(Action::Warn(text.clone()));
        self.warnings.add(text);
    }

    fn act(&mut self, action: Action) {
        self.actions.push(action);
    }

    /// Converts a time to the history's clock, in ns.
    fn history_time(&self, now: Duration) -> i64 {
        nanos(now.saturating_sub(self.origin.unwrap_or_default()))
    }
}

fn nanos(time: Duration) -> i64 {
    i64::try_from(time.as_nanos()).unwrap_or(i64::MAX)
}
