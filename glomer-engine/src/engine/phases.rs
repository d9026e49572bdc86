//! Moves a run from phase to phase, performs the final operations, and heals the network.

use std::collections::VecDeque;
use std::time::Duration;

use glomer_runtime::sim::Latency;

use super::epilogue::probing::Probing;
use super::epilogue::step::Step;
use super::problem::Problem;
use super::traffic::LOOP_ADVICE;
use super::watch::Event;
use super::watch::phase_length::PhaseLength;
use super::{Engine, nanos};
use crate::faults::NemesisOp;
use crate::workloads::run::FinalChoice;
use crate::workloads::threads::Threads;

/// Maximum latency of a healed network.
pub const CALM_LATENCY: Duration = Duration::from_millis(5);

/// The time after the last slow message in which a chain of timers ends.
const LINGER: Duration = Duration::from_millis(60);

pub(super) enum Phase {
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
    /// All checks are over, and the network stays healed until this time, to see whether a message loop continues.
    Lingering(Duration),
    /// The run is over.
    Over,
}

pub(super) struct FinalPhase {
    start: Duration,
    /// For each thread: the number of operations that it has started, and when it may continue;
    /// `None` when it is done.
    threads: Vec<(usize, Option<Duration>)>,
}

impl FinalPhase {
    pub(super) fn next_due(&self, threads: &Threads) -> Option<Duration> {
        let all = self.threads.iter().enumerate();
        let free = all.filter(|(thread, _)| threads.is_free(*thread));
        free.filter_map(|(_, (_, next))| *next).min()
    }
}

impl Engine {
    /// Continues the current phase, or starts the next one. Returns whether anything happened.
    pub(super) fn advance(&mut self, now: Duration) -> bool {
        if self.complete_nemesis_op(now) {
            return true;
        }
        if matches!(self.phase, Phase::Healing(_)) {
            self.watch.observe(now, &self.network, Event::Healing);
        }
        let next = match &mut self.phase {
            Phase::Starting if self.startup.are_all_ready() => {
                for text in self.unread_nodes.early_warnings(&self.plan.setting.nodes) {
                    self.warn(text);
                }
                self.phase = Phase::SettingUp;
                for node in 0..self.nodes.len() {
                    self.set_up_node(now, node);
                }
                return true;
            }
            Phase::SettingUp if self.startup.are_all_ready() => {
                self.origin = Some(now);
                self.journal.rebase(nanos(now));
                Phase::Load
            }
            Phase::Load => match self.continue_load(now) {
                Some(progressed) => return progressed,
                None => Phase::Draining,
            },
            // A client that retries may wait for the end of a fault.
            Phase::Draining
                if (self.threads.all_free() || self.workload.clients_retry())
                    && !self.faults.has_pending_op() =>
            {
                if self.heals_before_epilogue() {
                    Phase::Healing(self.nemesis.heal(&self.plan).into())
                } else {
                    self.close_history(now)
                }
            }
            Phase::Healing(ops) if !self.faults.has_pending_op() => match ops.pop_front() {
                Some(op) => {
                    self.perform_nemesis_op(now, op);
                    return true;
                }
                None if self.epilogue.cut.is_some() => self.begin_step(now, Step::Reread),
                None if !self.threads.all_free() => return false,
                None if !self.recovers() => self.close_history(now),
                None if self.plan.experiment.max_catch_up.is_some() => Phase::Recovering(now),
                None if self.plan.setting.calms_down => {
                    Phase::Recovering(self.heal_network(now) + self.plan.recovery_time)
                }
                None => Phase::Recovering(now + self.plan.recovery_time),
            },
            Phase::Recovering(_) if self.waits_after_recovery => return false,
            Phase::Recovering(until) if *until <= now => Phase::Final(FinalPhase {
                start: now,
                threads: vec![(0, Some(now)); self.threads.count()],
            }),
            Phase::Final(_) => return self.final_ops(now),
            Phase::BeforeEpilogue(until) if *until <= now => {
                if self.heals_before_epilogue() {
                    self.begin_step(now, Step::Reread)
                } else {
                    Phase::Healing(self.nemesis.heal(&self.plan).into())
                }
            }
            Phase::Probing(_) => return self.probe(now),
            _ => return false,
        };
        self.enter(now, next);
        true
    }

    pub(super) fn enter(&mut self, now: Duration, phase: Phase) {
        self.phase = phase;
        let clients = self.threads.count();
        // Only in a built-in final phase does each client read all that the run has written.
        let readers = if self.workload.rereads() { clients } else { 1 };
        let (entries, bytes) = (self.load.entries(), self.history_bytes);
        self.phase_length = PhaseLength::new(
            now,
            clients,
            entries * readers,
            bytes.saturating_mul(readers + 1),
        );
    }

    fn heals_before_epilogue(&self) -> bool {
        self.recovers() || self.workload.clients_retry()
    }

    /// Returns whether the nodes get their recovery time before the epilogue.
    pub(super) fn recovers(&self) -> bool {
        self.workload.has_final_phase() || self.plan.setting.calms_down
    }

    /// Starts the final operations that are due. Returns whether there were any.
    fn final_ops(&mut self, now: Duration) -> bool {
        let mut progressed = false;
        for thread in 0..self.threads.count() {
            let Phase::Final(phase) = &mut self.phase else {
                return progressed;
            };
            let start = phase.start;
            let (done, next) = &mut phase.threads[thread];
            if !self.threads.is_free(thread) || next.is_none_or(|next| next > now) {
                continue;
            }
            progressed = true;
            let elapsed = now - start;
            let step =
                self.workload
                    .final_step(&self.threads, thread, *done, elapsed, &self.final_rng);
            match step {
                Ok(FinalChoice::Op(op)) => {
                    *done += 1;
                    if self.admit_step(now) {
                        self.invoke(now, thread, op);
                    }
                }
                Ok(FinalChoice::Wait(until)) => {
                    *next = Some(start + until);
                    self.admit_step(now);
                }
                Ok(FinalChoice::Done) => *next = None,
                Err(error) => self.stop(Problem::of_workload(error)),
            }
        }
        if let Phase::Final(phase) = &self.phase
            && phase.threads.iter().all(|(_, next)| next.is_none())
            && self.threads.all_free()
        {
            let is_empty = phase.threads.iter().all(|(done, _)| *done == 0);
            let next = self.end_final_phase(now, is_empty);
            self.enter(now, next);
        }
        progressed
    }

    /// Returns whether every thread has completed the final phase.
    pub(super) fn check_final_phase_ended(&mut self, problem: &Problem) -> bool {
        let phase = match &self.phase {
            Phase::Recovering(_) | Phase::Final(_) if self.epilogue.cut.is_some() => return true,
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
        let threads = &self.threads;
        let rng = &self.final_rng;
        let mut progress = phase.threads.iter().enumerate();
        threads.all_free()
            && progress.all(|(thread, (done, next))| {
                next.is_none()
                    || matches!(
                        self.workload
                            .final_step(threads, thread, *done, elapsed, rng),
                        Ok(FinalChoice::Done)
                    )
            })
    }

    /// Ends the loss, duplication and long latencies that otherwise last the whole run. Returns the
    /// time at which the network is healed, which is after its last slow message.
    pub(super) fn heal_network(&mut self, now: Duration) -> Duration {
        let latency = self.plan.latency.mean().min(CALM_LATENCY);
        self.network.set_latency(Latency::constant(latency));
        self.network.set_loss(0.0);
        self.network.set_duplicate(0.0);
        if self.workload.clients_retry() {
            self.network.shelter_clients();
        }
        let last = self.network.last_due();
        last.filter(|due| *due > now + CALM_LATENCY).unwrap_or(now)
    }

    pub(super) fn is_network_healed(&self) -> bool {
        let network = &self.network;
        network.latency().mean() <= CALM_LATENCY
            && network.loss() == 0.0
            && network.duplicate() == 0.0
    }

    /// Warns if the run ends while a message loop continues.
    ///
    /// Periodic gossip looks like that if its period equals the latency. So such a run first lingers on the healed
    /// network, where timers no longer follow the messages.
    pub(super) fn look_for_loop(&mut self, now: Duration) {
        match self.phase {
            Phase::Lingering(until) if until <= now => self.phase = Phase::Over,
            Phase::Over if self.problem.is_none() && self.watch.has_unreported_loop(now) => {
                if self.plan.latency.mean() > CALM_LATENCY && self.epilogue.cut.is_some() {
                    self.phase = Phase::Lingering(self.heal_network(now) + LINGER);
                    return;
                }
            }
            _ => return,
        }

        if self.watch.has_unreported_loop(now)
            && let Some(message) = self.watch.most_frequent_in_loops(&self.network)
        {
            let mut text = format!(
                "the run ended during a message loop, each copy causing the next: {message}. {LOOP_ADVICE}"
            );
            if !self.is_virtual {
                text += ". In real time, a timer of a few milliseconds looks the same; `--clock virtual` can tell";
            }
            self.warn(text);
            self.epilogue.unfinished_loop = Some(message.kind);
        }
    }
}
