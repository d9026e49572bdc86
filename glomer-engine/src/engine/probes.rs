//! Performs one [step](Step) of the epilogue.
//!
//! Gossip never ends, so the engine cannot wait for a quiet network. Instead, each step retries
//! with randomized backoff until a deadline, which progress renews. A node is *stuck* if even an
//! attempt that began after the deadline makes no progress, unless it only lacks writes whose
//! visibility the workload does not guarantee.
//!
//! Invariant: a node cannot renew the deadline forever. Progress is a probe that passes, a read that
//! lacks less than any earlier attempt, or the first reply to a main-phase request that had timed out.

use std::time::Duration;

use glomer_runtime::Rng;

use super::epilogue::{Late, Stuck};
use super::problem::Problem;
use super::steps::Step;
use super::{Engine, Phase};
use crate::faults::rounds::INSTANT;
use crate::workloads::Unseen;
use crate::workloads::answer::Answer;

/// Time from the last success to the deadline, apart from a recovery time that the user set.
const PATIENCE: Duration = Duration::from_secs(30);

/// The range of the mean pause before a retry. The pause doubles with each try.
const PAUSE: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(1));

/// Time between two operations of a client, and before the epilogue. The gap lets an event's time
/// tell whether it belongs to the epilogue, and advances virtual time even without any latency.
pub(super) const TICK: Duration = Duration::from_millis(1);

/// Duration of the crash of all nodes. It outlasts the messages in flight, which could restore a lost write.
const DOWNTIME: Duration = Duration::from_secs(1);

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
    /// Whether it must get a result for one read after its probes, whatever that read shows.
    must_read: bool,
    /// Whether its current operation is that read.
    is_reading: bool,
}

impl Probing {
    /// Returns when the next operation starts, or when the wait ends.
    pub(super) fn next_due(&self) -> Option<Duration> {
        if self.step.waits() {
            return Some(self.deadline);
        }
        self.threads.iter().filter_map(|prober| prober.due).min()
    }
}

impl Engine {
    fn patience(&self) -> Duration {
        PATIENCE + self.plan.given_recovery_time().unwrap_or_default()
    }

    /// Gives a node more time, because it is still working through main-phase requests.
    pub(super) fn renew_deadline(&mut self, now: Duration) {
        let deadline = now + self.patience();
        if let Phase::Probing(probing) = &mut self.phase
            && !matches!(probing.step, Step::Settle | Step::PowerOff)
        {
            probing.deadline = probing.deadline.max(deadline);
        }
    }

    /// Returns the phase of a step that begins now.
    pub(super) fn begin_step(&mut self, now: Duration, step: Step) -> Phase {
        self.prepare_step(now, step);
        let threads = self.threads.count();
        let nodes = self.cast.client_nodes().len();
        let (count, wait) = match step {
            Step::Reread => (threads, TICK),
            Step::ReadBack => (threads.min(nodes), PAUSE.0),
            _ => (threads.min(nodes), TICK),
        };
        let takes_part = |node: usize| match step {
            Step::Reread | Step::ReadBack => (node..count)
                .step_by(nodes)
                .any(|thread| self.workload.unseen(thread).is_some()),
            Step::Probe => {
                let name = &self.plan.setting.nodes[self.cast.node_index(node)];
                self.epilogue.stuck.iter().all(|stuck| stuck.node != *name)
            }
            Step::SecondWrite | Step::Control | Step::ProbeAgain => true,
            Step::Failover { lost, .. } => self.cast.node_index(node) != lost,
            Step::LastWrite { writer, .. } => self.cast.node_index(node) == writer,
            Step::AwaitReplies | Step::Settle | Step::PowerOff | Step::PowerOn => false,
        };
        let prober = |thread: usize| Prober {
            due: (thread < nodes && takes_part(thread)).then_some(now + wait),
            // The probes of such a workload only write.
            must_read: matches!(step, Step::Failover { .. } | Step::Control)
                && self.workload.has_final_phase(),
            ..Prober::default()
        };
        let threads = (0..count).map(prober).collect();
        let duration = match step {
            Step::Settle => self.plan.recovery_time,
            Step::PowerOff => DOWNTIME,
            _ => self.patience(),
        };
        Phase::Probing(Probing {
            step,
            deadline: self.heal_network(now) + duration,
            rng: Rng::named(self.plan.seed, &["probes"]),
            threads,
            has_advanced: false,
        })
    }

    /// Starts the operations that are due, or ends the step. Returns whether anything happened.
    pub(super) fn probe(&mut self, now: Duration) -> bool {
        let awaits_replies = self.replies.has_overdue();
        let Phase::Probing(probing) = &mut self.phase else {
            return false;
        };
        let step = probing.step;
        let is_idle = match step {
            Step::AwaitReplies if !awaits_replies => true,
            Step::PowerOn => !self.faults.has_pending_op(),
            _ if step.waits() => now >= probing.deadline,
            _ => probing.next_due().is_none() && self.threads.all_free(),
        };
        let mut threads = probing.threads.iter_mut().enumerate();
        let next = threads.find(|(thread, prober)| match prober.due {
            Some(due) => due <= now,
            // The read of another thread may have shown a value that this one lacks.
            None if is_idle && step.reads() && !prober.has_given_up => {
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
        let mut chosen = if step.reads() {
            prober.unseen = self.workload.unseen(thread);
            self.workload.read_unseen(thread)
        } else if step == Step::SecondWrite {
            self.workload.second_write(thread)
        } else {
            self.workload.probe(thread, prober.passed)
        };
        prober.is_reading = prober.must_read && matches!(chosen, Ok(None));
        if prober.is_reading {
            chosen = self.workload.read_unseen(thread);
        }
        match chosen {
            Ok(Some(op)) => self.invoke(now, thread, op),
            // The threads of a node take turns, because their retries together could overload it.
            Ok(None) => {
                let next = probing
                    .threads
                    .get_mut(thread + self.cast.client_nodes().len());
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
        let time = self.history_time(now);
        let had_fault = !self.journal.faults().is_empty() || self.plan.p_loss.is_some();
        let node_index = self.cast.node_index(thread);
        let node = &self.plan.setting.nodes[node_index];
        let Phase::Probing(probing) = &mut self.phase else {
            return;
        };
        let prober = &mut probing.threads[thread];
        let epilogue = &mut self.epilogue;
        if prober.has_given_up {
            return;
        }
        let before = prober.unseen.take();
        let unseen = before.as_ref().and_then(|_| self.workload.unseen(thread));
        let has_advanced = match &before {
            Some(before) => {
                let least = before.count.min(prober.least.unwrap_or(u64::MAX));
                prober.least = unseen.as_ref().map(|_| least);
                unseen.as_ref().is_none_or(|unseen| unseen.count < least)
            }
            None => answer.is_result() || answer == Answer::NotAsked && !prober.is_reading,
        };
        prober.due = Some(match probing.step {
            Step::LastWrite { .. } => now + INSTANT,
            _ => now + TICK,
        });
        if has_advanced {
            prober.must_read &= !prober.is_reading;
            prober.passed += 1;
            prober.tries.clear();
            probing.has_advanced = true;
            probing.deadline = probing.deadline.max(now + patience);
            if let (Step::Reread, Some(lacked)) =
                (probing.step, before.and_then(|before| before.example))
            {
                let node = node.clone();
                epilogue.late = Some(Late { node, lacked, time });
            }
        } else if answer != Answer::NotAsked {
            prober.tries.push(index);
            let pause = PAUSE.0 * 2_u32.saturating_pow(prober.tries.len() as u32 - 1);
            // With equal pauses, transactions of two nodes could conflict each time.
            prober.due = Some(now + pause.min(PAUSE.1).mul_f64(0.5 + probing.rng.unit()));
            if prober.is_last_try && now >= probing.deadline {
                // One try of the next probe shows whether the node is stuck on other functions, too.
                let tries_next = probing.step == Step::Probe && !self.plan.workload.is_custom();
                prober.due = tries_next.then_some(now + TICK);
                prober.has_given_up = true;
                prober.passed += 1;
                let is_edge_case = unseen.as_ref().is_some_and(|unseen| unseen.is_edge_case);
                let unseen = if answer.is_result() || is_edge_case {
                    unseen
                } else {
                    None
                };
                let is_old = unseen
                    .as_ref()
                    .is_some_and(|unseen| unseen.is_of_main_phase);
                let is_allowed = is_old && had_fault
                    || is_edge_case && !answer.is_result()
                    || unseen.as_ref().is_some_and(|unseen| !unseen.is_guaranteed);
                let stuck = Stuck {
                    node: node.clone(),
                    tries: std::mem::take(&mut prober.tries),
                    writes: unseen
                        .iter()
                        .flat_map(|unseen| unseen.writes.clone())
                        .collect(),
                    has_unique_value: unseen
                        .as_ref()
                        .is_some_and(|unseen| unseen.has_unique_value),
                    is_edge_case,
                    lacks: unseen.and_then(|unseen| unseen.example),
                };
                if is_allowed {
                    epilogue.isolated += usize::from(!is_old && !is_edge_case);
                    epilogue.first_isolated.get_or_insert(stuck);
                } else if epilogue.stuck.iter().all(|other| other.node != *node) {
                    epilogue.stuck.push(stuck);
                    epilogue.loops.extend(self.watch.loop_at(node_index, node));
                }
                if !answer.is_result() {
                    let node_threads = probing.threads[thread..]
                        .iter_mut()
                        .step_by(self.cast.client_nodes().len());
                    node_threads.for_each(|prober| prober.has_given_up = true);
                }
            }
        }
    }
}
