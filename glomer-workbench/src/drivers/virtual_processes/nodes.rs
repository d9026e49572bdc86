//! The processes of a run, and their turns.

use std::collections::BTreeSet;
use std::io;
use std::os::fd::AsFd;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use glomer_engine::faults::schedule::Modes;
use glomer_engine::internal::drivers::run::Incident;
use glomer_engine::internal::drivers::slowness::Observation;
use glomer_engine::internal::drivers::states::StateRecorder;
use glomer_engine::internal::drivers::virtual_time::{Outlet, VirtualNodes};
use glomer_engine::internal::engine::problem::{FirstTurnFailure, NonReply, Problem, ProblemKind};
use glomer_engine::internal::engine::sightings::Lookout;
use glomer_engine::internal::engine::{CrashDetails, Engine, wire};
use glomer_engine::internal::text::excerpt;
use glomer_runtime::internal::DiskReport;
use glomer_runtime::internal::incarnation_at;
use glomer_runtime::sim::{Chooser, Health, Latency, node_seed};
use memchr::memmem::Finder;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::signal::Signal;

use super::RunControl;
use super::crashes::Crashes;
use super::detect::{ClockSupport, is_clock_reply};
use super::eventually::Eventually;
use super::node::{Greeting, Halt, NodeSlot, TurnLine, TurnReport, VirtualProcess, read};
use super::outside_files::OutsideFiles;
use super::search_notes::{SearchNotes, too_many_notes};
use super::state_checks::{StateChecker, start_of};
use super::state_lines::StateLines;
use super::traced::{Traced, TurnContext, TurnEnd};
use crate::drivers::backlog;
use crate::drivers::disks::Disks;
use crate::drivers::logs::NodeLogs;
use crate::drivers::process::{self, Launch, NodeProcess, ReadState, describe};
use crate::drivers::progress::Progress;
use crate::drivers::spool::Spool;

/// Timeout of a turn, in real time.
const TURN_LIMIT: Duration = Duration::from_secs(10);

/// Timeout for the reply to the first turn, in real time, after a program has read it. After this,
/// the program may not speak the clock protocol, since one that does replies at once.
const SILENCE_LIMIT: Duration = Duration::from_millis(500);

/// Time in which a process must end after it closed its output.
const CLOSED_LIMIT: Duration = Duration::from_secs(2);

/// Interval at which the driver looks for the end of such a process, and for an interruption.
const LOOK_INTERVAL: Duration = Duration::from_millis(10);

/// Number of rounds between two looks at the real time, for the progress line.
const ROUNDS_UNSEEN: u32 = 64;

pub(super) struct ProcessNodes<'a> {
    pub(super) seed: u64,
    pub(super) modes: Modes,
    pub(super) support: ClockSupport,
    pub(super) launch: &'a Launch,
    pub(super) logs: NodeLogs,
    pub(super) disks: Disks,
    pub(super) crashes: Crashes,
    pub(super) outside: OutsideFiles,
    pub(super) notes: SearchNotes,
    pub(super) chooser: Chooser,
    pub(super) is_load_over: bool,
    pub(super) slots: Vec<NodeSlot>,
    /// Nodes by the time at which they are due for a turn, so that a round does not look at all
    /// nodes of a large cluster.
    pub(super) due: BTreeSet<(Duration, usize)>,
    pub(super) buffer: Vec<u8>,
    pub(super) for_clock: Finder<'static>,
    pub(super) control: RunControl<'a>,
    /// Rounds since the last look at the real time.
    pub(super) rounds: u32,
    pub(super) shown: Option<Instant>,
    /// The first line that a node wrote outside of its turns.
    pub(super) stray: Option<String>,
    pub(super) spool: Spool,
    /// States of the nodes, if the run shows them.
    pub(super) states: Option<StateRecorder>,
    /// States that nodes write to their standard error, if anybody needs them.
    pub(super) lines: Option<StateLines>,
    pub(super) checker: Option<StateChecker>,
    pub(super) eventually: Option<Eventually>,
    /// What a node said at the end of its last turn.
    pub(super) report: Option<TurnReport>,
    /// The turn whose state the checker rejected, with its time since the start of the run.
    pub(super) violation: Option<(Duration, Incident)>,
    /// The problem of a node that did not end the turn before its kill.
    pub(super) failed_crash: Option<Box<Problem>>,
    /// The error that has ended the run, and is not the fault of a node.
    pub(super) failure: Option<io::Error>,
}

impl VirtualNodes for ProcessNodes<'_> {
    fn start(&mut self, now: Duration, node: usize) -> Result<(), ProblemKind> {
        // `between_rounds` handles failures of the checker.
        let _ = self.show_state(now, node, String::new());
        let slot = &mut self.slots[node];
        if !self.modes.draws_by_count {
            slot.incarnation = incarnation_at(now, slot.incarnation);
        }
        let seed = node_seed(self.seed, &slot.name, slot.incarnation);
        let spawned = self.logs.open(node).and_then(|log| {
            let launch = self.launch;
            let folders = &self.disks.prepare(node)?;
            self.crashes.start(node, &folders.disk)?;
            self.outside.start(node, &folders.disk)?;
            let may_crash = self.crashes.are_possible;
            Ok(match self.support {
                ClockSupport::ClockProtocol | ClockSupport::Unknown => {
                    VirtualProcess::ClockProtocol(NodeProcess::spawn(launch, folders, log)?)
                }
                ClockSupport::TracedProtocol => VirtualProcess::TracedProtocol(Box::new(
                    Traced::spawn(launch, folders, log, seed, may_crash)?,
                )),
                ClockSupport::None => VirtualProcess::Traced(Box::new(Traced::spawn(
                    launch, folders, log, seed, may_crash,
                )?)),
            })
        });
        let process = spawned.map_err(|error| {
            let error = error.to_string();
            ProblemKind::NotStarted { error }
        })?;
        let slot = &mut self.slots[node];
        slot.process = Some(process);
        slot.incarnation += 1;
        slot.turn = 0;
        slot.is_in_turn = false;
        slot.next = None;
        slot.has_sent = false;
        self.update_due(node);
        Ok(())
    }

    fn kill(&mut self, node: usize) {
        if self.slots[node].begin_crash()
            && let Err(problem) = self.end_protocol_turn(node, &mut |_, _| {})
        {
            self.failed_crash.get_or_insert(problem);
        }
        self.report = None;
        self.drop_process(node);
        let slot = &mut self.slots[node];
        slot.sync_end = None;
        slot.is_paused = false;
        slot.halt = Halt::None;
        slot.inbox.clear();
        slot.messages = 0;
        self.update_due(node);
    }

    fn complete_crash(&mut self, now: Duration, details: CrashDetails) {
        if details.drops_unsynced {
            self.outside.miss_fault(details.node);
            if let Err(error) = self.disks.erase_temporary(details.node) {
                self.failure.get_or_insert(error);
            }
        }
        if let Err(error) = self.crashes.add(now, &self.slots[details.node], details) {
            self.failure.get_or_insert(error);
        }
    }

    fn continue_turn(&mut self, node: usize) {
        if self.slots[node].halt == Halt::Halted {
            self.slots[node].halt = Halt::Released;
            self.update_due(node);
        }
    }

    fn wipe(&mut self, node: usize) -> Result<(), ProblemKind> {
        self.crashes.wipe(node);
        self.outside.miss_fault(node);
        let wiped = self.disks.wipe(node);
        wiped.map_err(|error| ProblemKind::NotStarted {
            error: error.to_string(),
        })
    }

    fn pause(&mut self, node: usize) {
        self.slots[node].is_paused = true;
        self.update_due(node);
    }

    fn resume(&mut self, now: Duration, node: usize) {
        self.slots[node].is_paused = false;
        self.catch_up(now, node);
    }

    fn skew(&mut self, now: Duration, node: usize, rate: f64) {
        self.slots[node].clock.set_rate(now, rate);
        self.catch_up(now, node);
    }

    fn leap(&mut self, now: Duration, node: usize, ahead: Duration) {
        self.slots[node].clock.leap(now, ahead);
        self.catch_up(now, node);
    }

    fn set_wall_clock(&mut self, node: usize, offset: i64) {
        self.slots[node].wall_clock_offset = offset;
    }

    // `fits` refuses such faults before the run.
    fn set_disk_health(&mut self, _: usize, _: Health) {}

    fn set_disk_latency(&mut self, _: usize, _: Latency) {}

    fn stopped(&mut self) -> Vec<usize> {
        Vec::new()
    }

    fn deliver(&mut self, node: usize, mut line: Vec<u8>) {
        let slot = &mut self.slots[node];
        if slot.process.is_some() {
            slot.inbox.append(&mut line);
            slot.messages += 1;
            self.update_due(node);
        }
    }

    fn deadline(&self) -> Option<Duration> {
        self.due.first().map(|(due, _)| *due)
    }

    fn round(
        &mut self,
        now: Duration,
        outlet: &mut Outlet<'_>,
    ) -> Result<Vec<usize>, Box<Problem>> {
        self.crashes.record_simulated(now);
        self.failed_crash.take().map_or(Ok(()), Err)?;

        // All nodes have their turns at the same time, so no node receives in this round what
        // another sends in it.
        let due = self.due.range(..=(now, usize::MAX));
        let mut due: Vec<usize> = due.map(|(_, node)| *node).collect();
        due.sort();
        for node in &due {
            self.take_strays(*node, &mut |node, line| outlet.send(node, line));
            let slot = &mut self.slots[*node];
            let greeting = Greeting {
                seed: node_seed(self.seed, &slot.name, slot.incarnation - 1),
                draws_by_time: !self.modes.draws_by_count,
                shows_state: self.lines.is_some(),
                syncs: self.crashes.drops_unsynced,
                chooser: &self.chooser,
                is_load_over: self.is_load_over,
            };
            slot.begin_turn(now, greeting, outlet.begin_turn(*node));
        }
        // All these nodes have begun their turns, so the record needs their output even after a
        // failed check.
        let mut checked = Ok(());
        for node in &due {
            let ended = self.end_turn(*node, outlet);
            self.update_due(*node);
            let logged = self.logs.mark(*node, now);
            if let Err(problem) = ended {
                return checked.and(Err(problem));
            }
            let state = self.report.take().and_then(|report| {
                outlet.add_timers(*node, &report.timeouts, &report.timers);
                if let Some(record) = report.record {
                    outlet.add_steps(*node, *record);
                }
                report.state
            });
            checked =
                checked.and_then(|()| self.see_state(now, *node, state, logged, outlet.lookout()));
            if logged.is_some() {
                self.logs.limit(*node).map_err(|error| self.fail(error))?;
            }
            let slot = &self.slots[*node];
            let all = self.slots.iter().map(NodeSlot::backlog);
            if let Some(problem) = backlog::check(&slot.name, slot.backlog(), all) {
                return checked.and(Err(Box::new(Problem::of(&slot.name, problem))));
            }
        }
        checked.map(|()| due)
    }

    fn log(&mut self, line: &str) {
        if let Some(progress) = &self.control.progress {
            progress.print_always(line);
        }
    }

    fn warn(&mut self, text: &str) {
        if let Some(progress) = &self.control.progress {
            progress.warn(text);
        }
    }

    fn spinning(&self) -> Vec<usize> {
        let spins = |node: &usize| match &self.slots[*node].process {
            Some(VirtualProcess::Traced(process) | VirtualProcess::TracedProtocol(process)) => {
                process.spins()
            }
            _ => false,
        };
        (0..self.slots.len()).filter(spins).collect()
    }

    fn observe(&mut self, observation: &Observation) {
        if let Some(progress) = &self.control.progress
            && self.failure.is_none()
        {
            let errors = observation
                .is_slow()
                .then(|| self.logs.errors().ok())
                .flatten();
            match errors.and_then(|errors| errors.wasteful.into_iter().next()) {
                Some(warning) => progress.warn_of_blocking(&warning),
                None => {
                    progress.observe(observation, self.control.interrupt.load(Ordering::Relaxed))
                }
            }
        }
    }

    fn between_rounds(&mut self, now: Duration, engine: &mut Engine) {
        self.is_load_over = engine.is_load_over();
        if engine.continue_after_recovery(now)
            && let Some(eventually) = &mut self.eventually
            && let Err(error) = eventually.check(
                now,
                self.lines.as_ref().and_then(StateLines::broken),
                self.control.interrupt,
            )
        {
            self.failure.get_or_insert(error);
        }
        if self.failure.is_some() || self.control.interrupt.load(Ordering::Relaxed) {
            return engine.stop(Problem::interrupted());
        }
        self.spool.keep_up(engine);
        self.rounds += 1;
        if self.rounds < ROUNDS_UNSEEN {
            return;
        }
        self.rounds = 0;
        let seen = self
            .shown
            .is_some_and(|shown| shown.elapsed() < Progress::INTERVAL);
        if !seen && self.control.progress.is_some() {
            self.shown = Some(Instant::now());
            self.show(now, engine);
        }
    }
}

impl ProcessNodes<'_> {
    /// Lets a node run what is due after its pause, or after a change of its clock.
    fn catch_up(&mut self, now: Duration, node: usize) {
        self.slots[node].wakes_first_at = self.modes.wakes_first.then_some(now);
        self.update_due(node);
    }

    /// Updates the entry of a node in `due`, after a change of its state or its clock.
    fn update_due(&mut self, node: usize) {
        let slot = &mut self.slots[node];
        let due = slot.deadline();
        if due == slot.due {
            return;
        }
        if let Some(old) = std::mem::replace(&mut slot.due, due) {
            self.due.remove(&(old, node));
        }
        if let Some(new) = due {
            self.due.insert((new, node));
        }
    }

    /// Reads the lines that a node wrote outside of its turns.
    fn take_strays(&mut self, node: usize, sent: &mut dyn FnMut(usize, &[u8])) {
        let slot = &mut self.slots[node];
        let process = slot
            .process
            .as_mut()
            .and_then(VirtualProcess::clock_protocol);
        let name = &slot.name;
        let Some(process) = process else {
            return;
        };
        let stray = &mut self.stray;
        process.read_lines(&mut self.buffer, |line| {
            note_stray(stray, name, line);
            sent(node, line);
        });
    }

    /// Handles the state that a node has shown in its turn, if any. `logged` is the new end of its log.
    fn see_state(
        &mut self,
        now: Duration,
        node: usize,
        state: Option<String>,
        logged: Option<u64>,
        mut lookout: Option<Lookout<'_>>,
    ) -> Result<(), Box<Problem>> {
        let Some(lines) = &mut self.lines else {
            return Ok(());
        };
        if let Some(state) = state {
            lines.refuse_bare();
            if let Some(lookout) = &mut lookout {
                lookout.add_state(node, &state);
            }
            return self.show_state(now, node, state);
        }
        let Some(end) = logged else {
            return Ok(());
        };
        while let (Some(lines), Some(log)) = (&mut self.lines, self.logs.file(node))
            && let Some(states) = lines
                .read(node, log, end)
                .map_err(|error| self.fail(error))?
        {
            if let Some((lookout, state)) = lookout.as_mut().zip(states.last()) {
                lookout.add_state(node, state);
            }
            for state in states {
                self.show_state(now, node, state)?;
            }
        }
        Ok(())
    }

    /// Records and checks the new state of a node.
    fn show_state(
        &mut self,
        now: Duration,
        node: usize,
        state: String,
    ) -> Result<(), Box<Problem>> {
        let name = &self.slots[node].name;
        let checker = if self.failure.is_none() {
            self.checker.as_mut()
        } else {
            None
        };
        let interrupt = self.control.interrupt;
        let checked = checker.map_or(Ok(None), |checker| {
            checker.check(now, name, &state, interrupt)
        });
        if matches!(checked, Ok(Some(_))) {
            let states = vec![(name.clone(), start_of(&state))];
            let incident = Incident::new(0, name.clone(), None, states);
            self.violation.get_or_insert((now, incident));
        }
        let noted = self
            .eventually
            .as_mut()
            .map_or(Ok(()), |check| check.note(node, &state));
        if let Some(states) = &mut self.states {
            states.record(node, now, state);
        }
        match checked {
            Ok(None) => noted.map_err(|kind| Box::new(Problem::of(name, kind))),
            Ok(Some(message)) => {
                let place = self.checker.as_ref().map(StateChecker::program_name);
                let place = place.unwrap_or_default();
                let kind = ProblemKind::Invariant { message, place };
                Err(Box::new(Problem::of(name, kind)))
            }
            Err(error) => Err(self.fail(error)),
        }
    }

    /// Ends the run with an error that is not the fault of a node.
    fn fail(&mut self, error: io::Error) -> Box<Problem> {
        self.failure.get_or_insert(error);
        Box::new(Problem::interrupted())
    }

    /// Waits until the turn of a node is over, and hands over the lines that it sends.
    fn end_turn(&mut self, node: usize, outlet: &mut Outlet<'_>) -> Result<(), Box<Problem>> {
        match &self.slots[node].process {
            Some(VirtualProcess::ClockProtocol(_)) => {
                self.end_protocol_turn(node, &mut |node, line| outlet.send(node, line))
            }
            Some(_) => self.end_traced_turn(node, outlet),
            None => Ok(()),
        }
    }

    /// Ends the turn of a node that speaks the clock protocol.
    fn end_protocol_turn(
        &mut self,
        node: usize,
        sent: &mut dyn FnMut(usize, &[u8]),
    ) -> Result<(), Box<Problem>> {
        let is_first_turn = self.slots[node].turn == 1;
        let may_lack_protocol = is_first_turn && self.support == ClockSupport::Unknown;
        let mut began = None;
        let mut silent = None;
        loop {
            let running = self.slots.iter().filter_map(NodeSlot::untraced);
            self.logs.watch(running).map_err(|error| self.fail(error))?;
            let slot = &mut self.slots[node];
            let Some(VirtualProcess::ClockProtocol(process)) = &mut slot.process else {
                return Ok(());
            };
            let failed = |kind| Err(Box::new(Problem::of(&slot.name, kind)));
            let mut done = None;
            let mut instead = None;
            let state = process.read_lines(&mut self.buffer, |line| {
                if done.is_some() {
                    note_stray(&mut self.stray, &slot.name, line);
                    return sent(node, line);
                }
                if may_lack_protocol && !is_clock_reply(line) {
                    instead.get_or_insert_with(|| excerpt(line));
                    return;
                }
                match read(line, slot.turn, &self.for_clock) {
                    TurnLine::Done(report, notes) => {
                        done = Some(self.notes.add(&slot.name, notes).map(|()| report));
                    }
                    TurnLine::TooLarge => done = Some(Err(too_many_notes(&slot.name))),
                    TurnLine::Message | TurnLine::NotDone
                        if is_first_turn && wire::read(line, |_| ()).is_some() =>
                    {
                        instead.get_or_insert_with(|| excerpt(line));
                    }
                    TurnLine::Message | TurnLine::NotDone => {
                        slot.has_sent = true;
                        sent(node, line);
                    }
                }
            });
            if let Some(line) = instead {
                let instead = FirstTurnFailure::Wrote { line };
                return failed(ProblemKind::NoVirtualTime { instead });
            }
            if let Some(done) = done {
                let report = self
                    .report
                    .insert(done.map_err(|kind| Problem::of(&slot.name, kind))?);
                slot.is_in_turn = false;
                slot.next = report.next;
                let disk = report.disk.take();
                return self.follow_disk(node, disk);
            }
            match state {
                ReadState::TooLong => {
                    let limit = process::LINE_LIMIT;
                    return failed(ProblemKind::LineTooLong { limit });
                }
                ReadState::Closed => return failed(closed(process, is_first_turn, slot.has_sent)),
                // The limit of a turn also applies to a node that writes without end.
                ReadState::Waiting | ReadState::More => {}
            }
            let began = *began.get_or_insert_with(Instant::now);
            if may_lack_protocol && !process.has_read_all() {
                silent = None;
            }
            let silent = *silent.get_or_insert_with(Instant::now);
            let is_silent = may_lack_protocol && silent.elapsed() > SILENCE_LIMIT;
            if began.elapsed() > TURN_LIMIT || is_silent {
                return failed(if is_first_turn {
                    let after = if is_silent { SILENCE_LIMIT } else { TURN_LIMIT };
                    let instead = FirstTurnFailure::Nothing { after };
                    ProblemKind::NoVirtualTime { instead }
                } else {
                    ProblemKind::Hangs { after: TURN_LIMIT }
                });
            }
            if self.control.interrupt.load(Ordering::Relaxed) {
                return Err(Box::new(Problem::interrupted()));
            }
            wait(process);
        }
    }

    /// Notes what a node has said about its simulated disk. Fails if it should have one, and has none.
    fn follow_disk(
        &mut self,
        node: usize,
        report: Option<Box<DiskReport>>,
    ) -> Result<(), Box<Problem>> {
        let slot = &mut self.slots[node];
        let Some(model) = &mut slot.disk else {
            return Ok(());
        };
        let Some(report) = report else {
            return Err(self.fail(no_disk_latency(
                "is no Glomer node, or must be built again with this version of glomer-runtime",
            )));
        };
        *model = report.model;
        slot.sync_end = report.next;
        if let Some(crash) = report.crash {
            self.crashes.add_simulated(&slot.name, crash);
        }
        Ok(())
    }

    /// Ends the turn of a node under `glomer-clock`. If the node speaks the clock protocol, its reply says
    /// when it needs its next turn, whatever its other threads wait for.
    fn end_traced_turn(
        &mut self,
        node: usize,
        outlet: &mut Outlet<'_>,
    ) -> Result<(), Box<Problem>> {
        let slot = &mut self.slots[node];
        let (process, has_protocol) = match &mut slot.process {
            Some(VirtualProcess::Traced(process)) => (process, false),
            Some(VirtualProcess::TracedProtocol(process)) => (process, true),
            _ => return Ok(()),
        };
        let name = &slot.name;
        let cx = TurnContext {
            node,
            name,
            limit: TURN_LIMIT,
            interrupt: self.control.interrupt,
            logs: &mut self.logs,
            crashes: &mut self.crashes,
            outlet,
        };
        let mut done = None;
        let ended = process.end_turn(cx, |outlet, line| {
            if !has_protocol {
                return outlet.send(node, line);
            }
            match read(line, slot.turn, &self.for_clock) {
                TurnLine::Done(report, notes) => {
                    done = Some(self.notes.add(name, notes).map(|()| report));
                }
                TurnLine::TooLarge => done = Some(Err(too_many_notes(name))),
                TurnLine::Message | TurnLine::NotDone => outlet.send(node, line),
            }
        });
        let end = match ended {
            Ok(end) => end?,
            Err(error) => return Err(self.fail(error)),
        };
        if let Some(why) = process.unrepeatable() {
            self.stray.get_or_insert_with(|| format!("{name}: {why}"));
        }
        let has_reply = done.is_some();
        if let Some(done) = done {
            let report = done.map_err(|kind| Problem::of(name, kind))?;
            slot.next = report.next;
            self.report = Some(report);
            slot.is_in_turn = false;
        }
        match end {
            TurnEnd::Halted => slot.halt = Halt::Halted,
            TurnEnd::Waits(next) if !has_protocol => {
                slot.next = next;
                slot.is_in_turn = false;
            }
            // A node that sleeps inside its turn would never end it, since time stands still.
            TurnEnd::Waits(_) if !has_reply => {
                return Err(Box::new(Problem::of(
                    name,
                    ProblemKind::Hangs { after: TURN_LIMIT },
                )));
            }
            TurnEnd::Waits(_) => {}
        }
        Ok(())
    }

    fn show(&mut self, now: Duration, engine: &Engine) {
        let Some(progress) = &mut self.control.progress else {
            return;
        };
        if self.control.log_stderr {
            for line in (0..self.slots.len()).flat_map(|node| self.logs.follow(node)) {
                progress.print_always(&line);
            }
        }
        if progress.is_live() {
            progress.show(&engine.status(now));
        }
    }

    /// Returns the unfinished lines of the nodes, by name.
    pub(super) fn unfinished(&self) -> Vec<(String, NonReply)> {
        let nodes = self.slots.iter().filter_map(|slot| {
            let written = match slot.process.as_ref()? {
                VirtualProcess::ClockProtocol(process) => process.unfinished(),
                VirtualProcess::Traced(process) | VirtualProcess::TracedProtocol(process) => {
                    process.unfinished()
                }
            };
            Some((slot.name.clone(), NonReply::unfinished(written)?))
        });
        nodes.collect()
    }

    /// Ends all nodes.
    pub(super) fn end(&mut self, engine: &mut Engine) {
        for node in 0..self.slots.len() {
            // A run that ended early did not wait for all turns.
            if !self.slots[node].is_in_turn {
                self.take_strays(node, &mut |_, _| {});
            }
        }
        // Signal all processes before waiting for the first.
        let processes = self
            .slots
            .iter_mut()
            .filter_map(|slot| slot.process.as_mut());
        for process in processes.filter_map(VirtualProcess::clock_protocol) {
            process.signal(Signal::SIGKILL);
        }
        for node in 0..self.slots.len() {
            self.drop_process(node);
        }
        self.show(Duration::ZERO, engine);
    }

    /// Ends the process of a node, if it has one.
    fn drop_process(&mut self, node: usize) {
        if let Some(VirtualProcess::Traced(process) | VirtualProcess::TracedProtocol(process)) =
            &mut self.slots[node].process.take()
        {
            self.outside.add_process(node, process.file_uses());
        }
    }
}

/// Refuses a disk latency. `why` describes the program.
pub(super) fn no_disk_latency(why: &str) -> io::Error {
    io::Error::other(format!(
        "the run has a disk latency, which Glomer cannot simulate for this program: it {why}. `glomer test` with \
         --disk-latency 0 runs without that latency, but a replay is then another run than the recorded one"
    ))
}

fn note_stray(stray: &mut Option<String>, node: &str, line: &[u8]) {
    stray.get_or_insert_with(|| format!("{node} wrote outside of its turn: {}", excerpt(line)));
}

/// Waits a short time until the node has written something, or accepts more input.
fn wait(process: &mut NodeProcess) {
    process.flush();
    let (stdin, stdout) = process.pipes();
    let mut fds = vec![PollFd::new(stdout.as_fd(), PollFlags::POLLIN)];
    if process.is_unflushed() {
        fds.push(PollFd::new(stdin.as_fd(), PollFlags::POLLOUT));
    }
    let timeout = PollTimeout::try_from(LOOK_INTERVAL).unwrap_or(PollTimeout::ZERO);
    // If the wait fails, the timeout of the turn still applies.
    let _ = poll(&mut fds, timeout);
}

/// Returns the problem of a node that closed its output.
fn closed(process: &mut NodeProcess, is_first_turn: bool, ready: bool) -> ProblemKind {
    let since = Instant::now();
    loop {
        if let Some(status) = process.exit_status() {
            let status = describe(status);
            return if is_first_turn {
                let instead = FirstTurnFailure::Ended { status };
                ProblemKind::NoVirtualTime { instead }
            } else {
                ProblemKind::Crashed { status, ready }
            };
        }
        if since.elapsed() > CLOSED_LIMIT {
            return ProblemKind::ClosedOutput;
        }
        std::thread::sleep(LOOK_INTERVAL);
    }
}
