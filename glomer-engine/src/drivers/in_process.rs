//! Glomer nodes in this process, in virtual time.

use std::collections::BTreeSet;
use std::time::Duration;

use glomer_runtime::driver::{Action as NodeAction, Output};
use glomer_runtime::internal::{HostExt, HostInvariants, Recorded, StateBudget};
use glomer_runtime::log::Level;
use glomer_runtime::sim::{
    Crash, DiskUse, Health, Host, Invariant, Latency, MessageChange, Program, Violation,
};

use super::node_errors::NodeErrors;
use super::node_records::NodeRecords;
use super::run::{Incident, Run, Timing, Unsettled};
use super::slowness::Observation;
use super::unhandled::UnhandledErrors;
use super::virtual_time::{Outlet, VirtualNodes, drive};
use crate::engine::problem::{Problem, ProblemKind};
use crate::engine::{CrashDetails, Engine};
use crate::faults::plan::Plan;

/// Runs a plan with nodes in this process. Before a node handles a message, it waits for a random
/// time of up to `turn_latency`. `program` returns the program of the node with a given number.
///
/// The same plan gives the same run, as long as nodes take random numbers and the time from their
/// context.
pub fn run(plan: Plan, turn_latency: Duration, program: impl Fn(usize) -> Program) -> Run {
    run_with(plan, turn_latency, &program, Vec::new(), Vec::new(), None)
}

/// Runs a plan like [`run`], with changes to single messages. The run ends when one of these
/// invariants does not hold. `records` gets the logs of the nodes, and their states within a budget.
pub fn run_with(
    plan: Plan,
    turn_latency: Duration,
    program: &dyn Fn(usize) -> Program,
    changes: Vec<MessageChange>,
    invariants: Vec<Invariant>,
    records: Option<(&mut NodeRecords, StateBudget)>,
) -> Run {
    let observe = &|_: &Observation| {};
    run_observed(
        plan,
        turn_latency,
        program,
        changes,
        invariants,
        records,
        observe,
    )
}

/// Runs a plan like [`run_with`], and calls `observe` every few seconds of real time.
pub fn run_observed(
    plan: Plan,
    turn_latency: Duration,
    program: &dyn Fn(usize) -> Program,
    changes: Vec<MessageChange>,
    invariants: Vec<Invariant>,
    records: Option<(&mut NodeRecords, StateBudget)>,
    observe: &dyn Fn(&Observation),
) -> Run {
    let usual_disk = plan.disk_latency.mean();
    let names = plan.setting.nodes.iter().cloned().enumerate();
    // The engine uses the seed itself.
    let known = plan.seed;
    let seed = !plan.seed;
    let mut host = Host::new(seed, names.map(|(number, name)| (name, program(number))));
    if plan.draws_by_time() {
        host.draw_by_time();
    }
    if !plan.modes().wakes_first {
        host.defer_ticks();
    }
    host.set_known_seed(known);
    host.set_log_level(Level::Error);
    host.set_invariants(invariants);
    let chooser = plan.chooser();
    host.set_chooser(chooser.clone());
    for node in 0..plan.setting.nodes.len() {
        host.set_disk_latency(node, plan.disk_latency);
    }
    let (records, budget) = records.unzip();
    if let Some(budget) = budget {
        host.follow_states(budget);
    }
    let mut nodes = InProcess {
        records,
        observe,
        errors: vec![NodeErrors::default(); plan.setting.nodes.len()],
        of_all: NodeErrors::default(),
        host,
        turns: Vec::new(),
        stopped: Vec::new(),
        killed: Vec::new(),
        crashes: Vec::new(),
        output: Output::default(),
        records_steps: false,
        unhandled: UnhandledErrors::default(),
        violation: None,
        first_error: None,
        unsettled: None,
        aims_faults: plan.schedule.is_none() && plan.faults.iter().any(|fault| fault.is_aimed()),
    };
    let mut engine = Engine::new(plan);
    engine.trust_lines();
    engine.record_steps(budget.map_or(Recorded::Nothing, |_| Recorded::All));
    nodes.records_steps = engine.records_steps();
    engine.change_messages(changes);
    engine.wait_after_recovery();
    let turns = drive(&mut engine, turn_latency, &mut nodes);
    let mut node_errors = nodes.of_all;
    for errors in nodes.errors {
        node_errors.causes.extend(errors.causes);
        node_errors.others.extend(errors.others);
    }
    let timing = Timing::Virtual {
        turn_latency,
        turns,
        unrepeatable: None,
    };
    let mut run = Run::of(engine, node_errors, timing);
    for (now, node, crash) in nodes.crashes {
        let name = nodes.host.names()[node].clone();
        run.journal.add_crash(run.time_of(now), name, crash);
    }
    nodes.unhandled.finish(&mut run);
    run.cases = nodes.host.take_cases();
    run.unsettled = nodes.unsettled;
    if run.fails_in_the_end() {
        let stuck = run.stuck_nodes();
        run.last_states = nodes.host.state_excerpts(&stuck);
    }
    run.note_choices(&chooser, nodes.host.choices());
    run.checked_states = nodes.host.checked_states();
    let timed = |(now, incident)| Incident {
        time: run.time_of(now),
        ..incident
    };
    let violation = nodes.violation.map(timed);
    let first_error = nodes.first_error.map(timed);
    run.violation = violation;
    run.first_error = first_error;
    let disks = (0..nodes.host.names().len()).map(|node| nodes.host.disk_use(node));
    let disks: Vec<DiskUse> = disks.collect();
    run.impact.count_disks(&disks, usual_disk);
    run
}

struct InProcess<'a> {
    records: Option<&'a mut NodeRecords>,
    observe: &'a dyn Fn(&Observation),
    host: Host,
    /// The nodes that have a turn in the next round, once for each delivered message or other cause.
    turns: Vec<(usize, Option<Vec<u8>>)>,
    /// The nodes whose disks failed in the last round.
    stopped: Vec<usize>,
    /// The nodes that faults ended just before the next round, which knows the time.
    killed: Vec<(usize, Crash)>,
    /// The ends of nodes, with times since the start of the run.
    crashes: Vec<(Duration, usize, Crash)>,
    /// Errors that each node reported.
    errors: Vec<NodeErrors>,
    /// The panics that handlers caught, the tasks that keep waking themselves, and the nodes that ended after a panic.
    of_all: NodeErrors,
    output: Output,
    records_steps: bool,
    unhandled: UnhandledErrors,
    /// The incidents of the run, with times since its start.
    violation: Option<(Duration, Incident)>,
    first_error: Option<(Duration, Incident)>,
    unsettled: Option<Unsettled>,
    /// Whether faults choose their targets by the states of nodes.
    aims_faults: bool,
}

impl VirtualNodes for InProcess<'_> {
    fn start(&mut self, now: Duration, node: usize) -> Result<(), ProblemKind> {
        self.host.start_at(now, node).map_err(|error| {
            let error = error.to_string();
            ProblemKind::NotStarted { error }
        })?;
        // A process has such a first turn, too, from which its time counts.
        self.host.tick(now, node);
        Ok(())
    }

    fn kill(&mut self, node: usize) {
        self.host.kill(node);
        self.killed
            .extend(self.host.take_crash(node).map(|crash| (node, crash)));
        self.turns.retain(|(other, _)| *other != node);
    }

    // A simulated disk loses unsynced writes at each kill.
    fn complete_crash(&mut self, _: Duration, details: CrashDetails) {
        let mut killed = self.killed.iter_mut();
        if let Some((_, crash)) = killed.find(|(node, _)| *node == details.node) {
            crash.after = details.after;
            crash.unsent.splice(0..0, details.unsent);
        }
    }

    fn wipe(&mut self, node: usize) -> Result<(), ProblemKind> {
        self.host.wipe(node);
        self.killed
            .extend(self.host.take_crash(node).map(|crash| (node, crash)));
        Ok(())
    }

    fn pause(&mut self, node: usize) {
        self.host.pause(node);
    }

    fn resume(&mut self, now: Duration, node: usize) {
        self.host.resume(now, node);
        self.turns.push((node, None));
    }

    fn skew(&mut self, now: Duration, node: usize, rate: f64) {
        self.host.skew(now, node, rate);
        self.turns.push((node, None));
    }

    fn leap(&mut self, now: Duration, node: usize, ahead: Duration) {
        self.host.leap(now, node, ahead);
        self.turns.push((node, None));
    }

    fn set_disk_health(&mut self, node: usize, health: Health) {
        self.host.set_disk_health(node, health);
    }

    fn set_disk_latency(&mut self, node: usize, latency: Latency) {
        self.host.set_disk_latency(node, latency);
    }

    fn stopped(&mut self) -> Vec<usize> {
        std::mem::take(&mut self.stopped)
    }

    fn deliver(&mut self, node: usize, mut line: Vec<u8>) {
        line.pop();
        self.turns.push((node, Some(line)));
    }

    fn deadline(&self) -> Option<Duration> {
        self.host.deadline().map(|(due, _)| due)
    }

    fn round(
        &mut self,
        now: Duration,
        outlet: &mut Outlet<'_>,
    ) -> Result<Vec<usize>, Box<Problem>> {
        for (node, crash) in self.killed.drain(..) {
            self.crashes.push((now, node, crash));
        }
        if self.records_steps {
            self.begin_turns(now, outlet);
        }
        // The same order as in each turn of a `Node`.
        self.turns.sort_by_key(|(node, _)| *node);
        let mut nodes: Vec<usize> = Vec::new();
        for (node, line) in self.turns.drain(..) {
            nodes.push(node);
            if let Some(line) = line {
                self.host.deliver(now, node, &line);
            }
        }
        for node in self.host.due(now) {
            self.host.tick(now, node);
            nodes.push(node);
        }
        nodes.sort_unstable();
        nodes.dedup();
        // All these nodes have had their turns, so the record needs their output also after a failed check.
        let mut checked = Ok(());
        for node in &nodes {
            self.forward_output(now, *node, outlet);
            if checked.is_ok() {
                checked = self.check_invariants(now, *node);
            }
        }
        // The check after the last step of a turn follows the report of that step.
        if let Some((_, incident)) = &self.violation {
            outlet.note_violation(&incident.node);
        }
        checked.map(|()| nodes)
    }

    fn log(&mut self, line: &str) {
        eprintln!("{line}");
    }

    fn warn(&mut self, _: &str) {}

    fn observe(&mut self, observation: &Observation) {
        (self.observe)(observation);
    }

    fn between_rounds(&mut self, now: Duration, engine: &mut Engine) {
        if engine.is_load_over() {
            self.host.end_load();
        }
        if self.aims_faults {
            engine.aim_faults(&self.host);
        }
        if engine.continue_after_recovery(now)
            && let Err(violation) = self.host.check_eventually(now)
        {
            self.unsettled = Some(Unsettled {
                message: violation.message,
                place: violation.place,
                states: violation.states,
            });
        }
    }
}

impl InProcess<'_> {
    /// Tells the nodes of this round what to report.
    fn begin_turns(&mut self, now: Duration, outlet: &mut Outlet<'_>) {
        let receivers = self.turns.iter().map(|(node, _)| *node);
        for node in BTreeSet::from_iter(receivers.chain(self.host.due(now))) {
            // Under `Modes::wakes_first`, a node that a fault has resumed has taken its steps already.
            self.forward_steps(node, outlet);
            let wanted = outlet.begin_turn(node);
            self.host.record_steps(node, wanted.steps, wanted.markers);
        }
    }

    fn forward_steps(&mut self, node: usize, outlet: &mut Outlet<'_>) {
        if let Some(report) = self.host.take_steps(node) {
            outlet.add_steps(node, report);
        }
    }

    /// Checks all invariants after a turn of a node.
    fn check_invariants(&mut self, now: Duration, node: usize) -> Result<(), Box<Problem>> {
        let Err(violation) = self.host.check_invariants(now, node) else {
            return Ok(());
        };
        let Violation {
            message,
            place,
            node,
            step,
            states,
            ..
        } = violation;
        let problem = Problem::of(&node, ProblemKind::Invariant { message, place });
        self.violation = Some((now, Incident::new(0, node, step, states)));
        Err(Box::new(problem))
    }

    /// Hands over the messages and log lines of a node.
    fn forward_output(&mut self, now: Duration, node: usize, outlet: &mut Outlet<'_>) {
        if self.records_steps {
            self.forward_steps(node, outlet);
        }
        let was_running = self.host.is_running(node);
        self.host.swap_output(now, node, &mut self.output);
        if was_running && !self.host.is_running(node) {
            self.stopped.push(node);
            self.crashes
                .extend(self.host.take_crash(node).map(|crash| (now, node, crash)));
            let name = &self.host.names()[node];
            if self.host.ended_after_panic(node) && !self.of_all.ended.contains(name) {
                self.of_all.ended.push(name.clone());
            }
        }
        if let Some(records) = &mut self.records
            && let Some(state) = self.host.changed_state(node)
        {
            records.states.record(node, now, state.to_owned());
        }
        for record in self.host.take_log(node) {
            if let Some(records) = &mut self.records {
                records.log(node, now, &record);
            }
            let name = &self.host.names()[node];
            if let Some(panic) = &record.caught_panic {
                self.of_all.add_caught(name, panic);
            }
            if record.is_self_waking {
                self.of_all.add_wasteful(&record.text);
            }
            if record.level == Level::Error {
                self.errors[node].report(name, &record.text);
                self.first_error.get_or_insert_with(|| {
                    let states = self.host.state_excerpts(&[node]);
                    (now, Incident::new(0, name.clone(), None, states))
                });
            } else {
                self.errors[node].note(name, &record.to_string());
            }
            if let Some(error) = record.unhandled {
                self.unhandled.add(Some(now), name, *error);
            }
        }
        for action in self.output.actions() {
            match action {
                NodeAction::Send(batch) => {
                    for message in batch.messages() {
                        outlet.send(node, message.line);
                    }
                }
                other => panic!("nodes in this process cannot do {other:?}"),
            }
        }
    }
}
