//! The liveness check at the end of a run: the *epilogue*.
//!
//! A silent node violates no safety property, and while faults are active it has an excuse. So
//! after the main phase and its final reads, the engine ends all faults, heals the network, and
//! asks the nodes to work, much like the liveness mode of TigerBeetle's simulator. There are three
//! [steps](Step):
//!
//! 1. Retry the final reads that failed or were incomplete, to tell a late value from a lost one.
//! 2. Perform the workload's probes on each node that has a client.
//! 3. Read until the probes' writes are visible.
//!
//! Gossip never ends, so the engine cannot wait for a quiet network. Instead, each step retries
//! with randomized backoff until a deadline, which progress renews. A node is *stuck* if even an
//! attempt that began after the deadline makes no progress, unless it only lacks writes whose
//! visibility the workload does not guarantee. A stuck node ends the run after the current step.
//!
//! # Invariants
//!
//! - The run's history and figures are closed first. Later operations go to the epilogue's history,
//!   although the checker sees both and may still find a safety violation.
//! - No probe writes before step 1 is over, because a write may repair what the run lost.
//! - A node cannot renew the deadline forever. Progress is a probe that passes, a read that lacks
//!   less than any earlier attempt, or the first reply to a main-phase request that had timed out.

use std::time::Duration;

use glomer_checkers_core::history::OpType;
use glomer_checkers_core::verdict::{Validity, Verdict};
use glomer_runtime::Rng;
use glomer_runtime::sim::{Address, Role};

use super::epilogue::{Late, Stuck};
use super::problem::Problem;
use super::{Engine, Phase, nanos};
use crate::workloads::answer::Answer;
use crate::workloads::{Asks, Unseen};

/// Time from the last success to the deadline, apart from a recovery time that the user set.
const PATIENCE: Duration = Duration::from_secs(30);

/// The range of the mean pause before a retry. The pause doubles with each try.
const PAUSE: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(1));

/// Time between two operations of a client, and before the epilogue. The gap lets an event's time
/// tell whether it belongs to the epilogue, and advances virtual time even without any latency.
const TICK: Duration = Duration::from_millis(1);

/// The steps, in their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// Clients retry the final reads that failed or lack something. This comes first, because a
    /// write may repair what the run lost.
    Reread,
    /// One client of each node performs the probes.
    Probe,
    /// These clients read until they see what the probes wrote.
    ReadBack,
}

pub(super) struct Probing {
    pub(super) step: Step,
    deadline: Duration,
    rng: Rng,
    threads: Vec<Prober>,
    /// Whether an operation of the step has succeeded, or has shown more than the one before it.
    has_advanced: bool,
}

/// A thread during a step.
#[derive(Clone, Default)]
struct Prober {
    /// When the thread starts its next operation; `None` during an operation, and at the end.
    due: Option<Duration>,
    /// Number of its probes that have passed.
    passed: usize,
    /// What it had not seen before its current read.
    unseen: Option<Unseen>,
    /// The least that it has lacked. Reads that go back and forth must not renew the deadline for ever.
    least: Option<u64>,
    /// Its operations since its last success.
    tries: Vec<usize>,
    /// Whether its current operation began after the deadline. A timeout may outlast the deadline, so an
    /// earlier operation is never the last.
    is_last_try: bool,
    has_given_up: bool,
}

impl Probing {
    /// Returns when the next operation starts.
    pub(super) fn next_due(&self) -> Option<Duration> {
        self.threads.iter().filter_map(|prober| prober.due).min()
    }
}

impl Engine {
    /// Returns whether the user's checks of states see the current moment.
    pub fn checks_states(&self) -> bool {
        self.epilogue.cut.is_none() || self.plan.setting.requires_progress
    }

    /// Checks the history, and returns the next phase. The run continues only if there are reads to
    /// retry or nodes to probe.
    pub(super) fn close_history(&mut self, now: Duration) -> Phase {
        if self.plan.setting.asks == Asks::Nothing || self.lacks_a_function() {
            return Phase::Over;
        }
        let verdict = self.workload.check(Vec::new());
        self.journal.judge(verdict);
        let mut threads = 0..self.threads.count();
        if !threads.any(|thread| self.workload.unseen(thread).is_some()) && !self.needs_probes() {
            return Phase::Over;
        }
        for warning in self.unused_changes() {
            self.actions.push(super::Action::Warn(warning));
        }
        self.network.drop_unused_changes();
        let time = nanos(now - self.origin.unwrap_or_default());
        self.epilogue.cut = Some(time);
        self.clients.is_in_epilogue = true;
        self.journal.cut_at(time);
        Phase::BeforeEpilogue(now + TICK)
    }

    /// Returns whether nodes do not know a function. The run is then invalid, and waiting would not help.
    fn lacks_a_function(&self) -> bool {
        self.rejected.iter().any(|f| {
            let mut ops = self.history.client_ops();
            !ops.any(|op| op.kind == OpType::Ok && op.f == *f)
        })
    }

    fn main_validity(&self) -> Option<Validity> {
        self.journal.verdict().map(|verdict| verdict.validity())
    }

    /// Returns whether a safety property is violated. A rejection alone does not prove that,
    /// because a checker may also reject a history in which nothing succeeded.
    fn is_refuted(&self) -> bool {
        let is_rejected = self.main_validity() == Some(Validity::False) && self.status.ok > 0;
        self.epilogue.refuted.is_some() || is_rejected && self.epilogue.accepted.is_none()
    }

    fn needs_probes(&self) -> bool {
        self.plan.has_probes() && !self.is_refuted()
    }

    fn patience(&self) -> Duration {
        PATIENCE + self.plan.given_recovery_time().unwrap_or_default()
    }

    /// Renews the deadline if a message shows that a node is still working through main-phase
    /// requests.
    pub(super) fn wait_for_backlog(&mut self, now: Duration, dest: Address, body: &str) {
        if self.epilogue.cut.is_some()
            && self.network.role(dest) == Role::Client
            && self.clients.shortens_backlog(dest, body)
        {
            let deadline = now + self.patience();
            if let Phase::Probing(probing) = &mut self.phase {
                probing.deadline = probing.deadline.max(deadline);
            }
        }
    }

    /// Returns the phase of a step that begins now.
    pub(super) fn begin_step(&mut self, now: Duration, step: Step) -> Phase {
        let (threads, nodes) = (self.threads.count(), self.nodes.len());
        let (count, wait) = match step {
            Step::Reread => (threads, TICK),
            Step::Probe => (threads.min(nodes), TICK),
            Step::ReadBack => (threads.min(nodes), PAUSE.0),
        };
        let prober = |thread: usize| Prober {
            due: (thread < nodes
                && (step == Step::Probe
                    || (thread..count)
                        .step_by(nodes)
                        .any(|thread| self.workload.unseen(thread).is_some())))
            .then_some(now + wait),
            ..Prober::default()
        };
        let threads: Vec<Prober> = (0..count).map(prober).collect();
        self.epilogue.has_probed |= step == Step::Probe;
        Phase::Probing(Probing {
            step,
            deadline: self.heal_network(now) + self.patience(),
            rng: Rng::named(self.plan.seed, &["probes"]),
            threads,
            has_advanced: false,
        })
    }

    /// Starts the operations that are due, or ends the step. Returns whether anything happened.
    pub(super) fn probe(&mut self, now: Duration) -> bool {
        let Phase::Probing(probing) = &mut self.phase else {
            return false;
        };
        let step = probing.step;
        let is_idle = probing.next_due().is_none() && self.threads.all_free();
        let mut threads = probing.threads.iter_mut().enumerate();
        let next = threads.find(|(thread, prober)| match prober.due {
            Some(due) => due <= now,
            // The read of another thread may have shown a value that this one lacks.
            None if is_idle && step != Step::Probe && !prober.has_given_up => {
                self.workload.unseen(*thread).is_some()
            }
            None => false,
        });
        let Some((thread, prober)) = next else {
            if is_idle {
                let has_advanced = probing.has_advanced;
                self.phase = self.end_step(now, step, has_advanced);
                if self.is_refuted() {
                    // The checker's reason says what these nodes lack.
                    self.epilogue.stuck.retain(|stuck| stuck.lacks.is_none());
                }
            }
            return is_idle;
        };
        prober.due = None;
        prober.is_last_try = now >= probing.deadline;
        let chosen = match step {
            Step::Probe => self.workload.probe(thread, prober.passed),
            Step::Reread | Step::ReadBack => {
                prober.unseen = self.workload.unseen(thread);
                self.workload.read_unseen(thread)
            }
        };
        match chosen {
            Ok(Some(op)) => self.invoke(now, thread, op),
            // The threads of a node take turns, because their retries together could overload it.
            Ok(None) => {
                let next = probing.threads.get_mut(thread + self.nodes.len());
                if let Some(next) = next.filter(|next| !next.has_given_up) {
                    next.due = Some(now);
                }
            }
            Err(error) => self.stop(Problem::of_workload(error)),
        }
        true
    }

    /// Decides how a thread continues after the operation with this index.
    pub(super) fn probe_ended(
        &mut self,
        now: Duration,
        thread: usize,
        index: usize,
        answer: Answer,
    ) {
        let patience = self.patience();
        let Phase::Probing(probing) = &mut self.phase else {
            return;
        };
        let (prober, epilogue) = (&mut probing.threads[thread], &mut self.epilogue);
        if prober.has_given_up {
            return;
        }
        let node = &self.plan.setting.nodes[thread % self.nodes.len()];
        let before = prober.unseen.take();
        let unseen = before.as_ref().and_then(|_| self.workload.unseen(thread));
        let has_advanced = match &before {
            Some(before) => {
                let least = before.count.min(prober.least.unwrap_or(u64::MAX));
                prober.least = unseen.as_ref().map(|_| least);
                unseen.as_ref().is_none_or(|unseen| unseen.count < least)
            }
            None => answer.is_result() || answer == Answer::NotAsked,
        };
        prober.due = Some(now + TICK);
        if has_advanced {
            prober.passed += 1;
            prober.tries.clear();
            probing.has_advanced = true;
            probing.deadline = probing.deadline.max(now + patience);
            if let (Step::Reread, Some(lacked)) =
                (probing.step, before.and_then(|before| before.example))
            {
                let (node, time) = (node.clone(), nanos(now - self.origin.unwrap_or_default()));
                epilogue.late = Some(Late { node, lacked, time });
            }
        } else if answer != Answer::NotAsked {
            prober.tries.push(index);
            let pause = PAUSE.0 * 2_u32.saturating_pow(prober.tries.len() as u32 - 1);
            // With equal pauses, transactions of two nodes could conflict each time.
            prober.due = Some(now + pause.min(PAUSE.1).mul_f64(0.5 + probing.rng.unit()));
            if prober.is_last_try && now >= probing.deadline {
                // One try of the next probe shows whether the node is stuck on other functions, too.
                let tries_next = probing.step == Step::Probe && !self.plan.workload.is_own();
                (prober.due, prober.has_given_up) = (tries_next.then_some(now + TICK), true);
                prober.passed += 1;
                match unseen.filter(|_| answer.is_result()) {
                    Some(unseen) if !unseen.is_guaranteed => epilogue.isolated += 1,
                    _ if epilogue.stuck.iter().any(|stuck| stuck.node == *node) => {}
                    unseen => epilogue.stuck.push(Stuck {
                        node: node.clone(),
                        tries: std::mem::take(&mut prober.tries),
                        lacks: unseen.and_then(|unseen| unseen.example),
                    }),
                }
                if !answer.is_result() {
                    let node_threads = probing.threads[thread..]
                        .iter_mut()
                        .step_by(self.nodes.len());
                    node_threads.for_each(|prober| prober.has_given_up = true);
                }
            }
        }
    }

    /// Checks what a step added to the history, and returns the next phase. A stuck node ends the run, because
    /// the others may depend on it.
    fn end_step(&mut self, now: Duration, step: Step, has_advanced: bool) -> Phase {
        if step == Step::Reread {
            self.check_retried_reads(has_advanced);
        }
        let is_stuck = !self.epilogue.stuck.is_empty();
        match step {
            Step::Reread if is_stuck || !self.needs_probes() => Phase::Over,
            Step::Reread => self.begin_step(now, Step::Probe),
            Step::Probe if !is_stuck => self.begin_step(now, Step::ReadBack),
            Step::Probe | Step::ReadBack => {
                let can_check = if self.workload.has_final_phase() {
                    // Such a checker expects reads of everything after the last write.
                    step == Step::ReadBack && (has_advanced || is_stuck)
                } else {
                    !self.plan.workload.is_own() || self.plan.setting.requires_progress
                };
                if can_check
                    && (self.main_validity() != Some(Validity::False)
                        || self.epilogue.accepted.is_some())
                {
                    let verdict = self.workload.check(Vec::new());
                    // A probe's write that never shows is a lack of progress. The loss of an older one is more.
                    let counts = !is_stuck
                        || !self.workload.has_final_phase()
                        || self.has_lost_old_write(&verdict);
                    self.epilogue.refuted = Some(verdict)
                        .filter(|verdict| counts && verdict.validity() == Validity::False);
                }
                Phase::Over
            }
        }
    }

    /// Returns whether the last reads lack a write from before the epilogue.
    fn has_lost_old_write(&self, verdict: &Verdict) -> bool {
        let mut writes = verdict
            .reasons()
            .iter()
            .filter_map(|reason| reason.operations().first());
        let mut unseen =
            (0..self.threads.count()).filter_map(|thread| self.workload.unseen(thread));
        writes.any(|index| *index < self.history.0.len())
            || unseen.any(|unseen| unseen.has_old_write)
    }

    /// Checks the history again, if the retried reads may change its verdict.
    fn check_retried_reads(&mut self, has_advanced: bool) {
        let main_validity = self.main_validity();
        let still_lacks = self
            .epilogue
            .stuck
            .iter()
            .any(|stuck| stuck.lacks.is_some());
        if has_advanced && main_validity != Some(Validity::True)
            || still_lacks && main_validity != Some(Validity::False)
        {
            let verdict = self.workload.check(Vec::new());
            match verdict.validity() {
                Validity::True => self.epilogue.accepted = Some(verdict.warnings().to_vec()),
                Validity::False => self.epilogue.refuted = Some(verdict),
                Validity::Unknown => {}
            }
        }
        if self.is_refuted() || main_validity != Some(Validity::False) {
            self.epilogue.late = None;
        }
    }
}
