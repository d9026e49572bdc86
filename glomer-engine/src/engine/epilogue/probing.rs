//! Decides what each thread tries during one [step](Step) of the epilogue, and when it gives up.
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

use super::step::Step;
use crate::faults::plan::Plan;
use crate::faults::rounds::INSTANT;
use crate::workloads::Unseen;
use crate::workloads::answer::Answer;
use crate::workloads::run::{Invocation, WorkloadRun};

/// Time from the last success to the deadline, apart from a recovery time that the user set.
const PATIENCE: Duration = Duration::from_secs(30);

/// The same in real time, for a read whose miss is only a caveat.
const PATIENCE_FOR_CAVEAT: Duration = Duration::from_secs(5);

/// The range of the mean pause before a retry. The pause doubles with each try.
const PAUSE: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(1));

/// Time between two operations of a client, and before the epilogue. The gap lets an event's time
/// tell whether it belongs to the epilogue, and advances virtual time even without any latency.
pub(crate) const TICK: Duration = Duration::from_millis(1);

/// Duration of the crash of all nodes. It outlasts the messages in flight, which could restore a lost write.
const DOWNTIME: Duration = Duration::from_secs(1);

pub(crate) struct Probing {
    step: Step,
    deadline: Duration,
    patience: Duration,
    /// How long before the deadline a thread gives up, if it only lacks writes that the workload does not guarantee.
    haste: Duration,
    rng: Rng,
    /// Number of the nodes that serve clients. Threads whose numbers differ by this share a node.
    nodes: usize,
    /// Whether a stuck thread tries its next probe once, to show whether its node is stuck on other functions, too.
    tries_next: bool,
    threads: Vec<Prober>,
    /// When an operation of the step first succeeded, or showed more than the one before it.
    first_advance: Option<Duration>,
    /// Whether the other threads of a node give up with the first one. Each would otherwise renew the deadline, which
    /// takes minutes in real time.
    gives_up_together: bool,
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

/// What the end of an operation adds to the record.
pub(crate) enum Outcome {
    /// A retried final read has returned what it lacked.
    Late(String),
    /// The thread has given up after these operations.
    GaveUp {
        tries: Vec<usize>,
        unseen: Option<Unseen>,
    },
}

impl Probing {
    /// Creates a step whose time counts from `healed`. No thread works until it is [started](Self::start).
    pub(crate) fn new(
        step: Step,
        plan: &Plan,
        nodes: usize,
        healed: Duration,
        rereads: bool,
        is_virtual: bool,
    ) -> Probing {
        let patience = PATIENCE + plan.given_recovery_time().unwrap_or_default();
        let duration = match step {
            Step::Settle | Step::Outlast { .. } => plan.recovery_time,
            Step::PowerOff => DOWNTIME,
            _ => patience,
        };
        let threads = match step {
            Step::Reread => plan.setting.concurrency,
            _ => plan.setting.concurrency.min(nodes),
        };
        let prober = Prober {
            // The probes of such a workload only write.
            must_read: matches!(step, Step::Failover { .. } | Step::Control) && rereads,
            ..Prober::default()
        };
        Probing {
            step,
            deadline: healed + duration,
            patience,
            haste: if is_virtual || plan.setting.requires_replication {
                Duration::ZERO
            } else {
                patience - PATIENCE_FOR_CAVEAT
            },
            rng: Rng::named(plan.seed, &["probes"]),
            nodes,
            tries_next: step == Step::Probe && !plan.workload.is_custom(),
            threads: vec![prober; threads],
            first_advance: None,
            gives_up_together: !is_virtual,
        }
    }

    /// Returns this thread, and the later ones of its node that the step uses.
    pub(crate) fn threads_from(&self, thread: usize) -> impl Iterator<Item = usize> + use<> {
        (thread..self.threads.len()).step_by(self.nodes)
    }

    /// Lets the first thread of a node take part.
    pub(crate) fn start(&mut self, now: Duration, thread: usize) {
        let wait = if self.step == Step::ReadBack {
            PAUSE.0
        } else {
            TICK
        };
        self.threads[thread].due = Some(now + wait);
    }

    pub(crate) fn step(&self) -> Step {
        self.step
    }

    pub(crate) fn first_advance(&self) -> Option<Duration> {
        self.first_advance
    }

    pub(crate) fn renew_deadline(&mut self, now: Duration) {
        if !matches!(
            self.step,
            Step::Settle | Step::Outlast { .. } | Step::PowerOff
        ) {
            self.deadline = self.deadline.max(now + self.patience);
        }
    }

    /// Returns when the next operation starts, or when the wait ends.
    pub(crate) fn next_due(&self) -> Option<Duration> {
        if self.step.waits() {
            return Some(self.deadline);
        }
        self.threads.iter().filter_map(|prober| prober.due).min()
    }

    /// Returns a thread that acts now. `is_idle` says that the step would otherwise end.
    pub(crate) fn due_thread(
        &self,
        now: Duration,
        is_idle: bool,
        workload: &dyn WorkloadRun,
    ) -> Option<usize> {
        let mut threads = self.threads.iter().enumerate();
        threads.position(|(thread, prober)| match prober.due {
            Some(due) => due <= now,
            // The read of another thread may have shown a value that this one lacks.
            None if is_idle && self.step.reads() && !prober.has_given_up => {
                workload.unseen(thread).is_some()
            }
            None => false,
        })
    }

    /// Returns the next operation of that thread, or `None` if it is done. An error is the workload's.
    pub(crate) fn next_op(
        &mut self,
        now: Duration,
        thread: usize,
        workload: &mut dyn WorkloadRun,
    ) -> Result<Option<Invocation>, String> {
        let prober = &mut self.threads[thread];
        prober.due = None;
        prober.is_last_try = now >= self.deadline;
        let mut op = if self.step.reads() {
            prober.unseen = workload.unseen(thread);
            workload.read_unseen(thread)?
        } else if self.step == Step::SecondWrite {
            workload.second_write(thread)?
        } else {
            workload.probe(thread, prober.passed)?
        };
        prober.is_reading = prober.must_read && op.is_none();
        if prober.is_reading {
            op = workload.read_unseen(thread)?;
        }

        // The threads of a node take turns, because their retries together could overload it.
        if op.is_none()
            && let Some(next) = self.threads.get_mut(thread + self.nodes)
            && !next.has_given_up
        {
            next.due = Some(now);
        }
        Ok(op)
    }

    /// Decides how a thread continues after the operation with this index.
    pub(crate) fn end_op(
        &mut self,
        now: Duration,
        thread: usize,
        index: usize,
        answer: Answer,
        workload: &dyn WorkloadRun,
    ) -> Option<Outcome> {
        let prober = &mut self.threads[thread];
        if prober.has_given_up {
            return None;
        }
        let before = prober.unseen.take();
        let unseen = before.as_ref().and_then(|_| workload.unseen(thread));
        let has_advanced = match &before {
            Some(before) => {
                let least = before.count.min(prober.least.unwrap_or(u64::MAX));
                prober.least = unseen.as_ref().map(|_| least);
                unseen.as_ref().is_none_or(|unseen| unseen.count < least)
            }
            None => answer.is_result() || answer == Answer::NotAsked && !prober.is_reading,
        };
        prober.due = Some(match self.step {
            Step::LastWrite { .. } => now + INSTANT,
            _ => now + TICK,
        });

        if has_advanced {
            prober.must_read &= !prober.is_reading;
            prober.passed += 1;
            prober.tries.clear();
            self.first_advance.get_or_insert(now);
            self.renew_deadline(now);
            let lacked = before?.example?;
            return (self.step == Step::Reread).then_some(Outcome::Late(lacked));
        }
        if answer == Answer::NotAsked {
            return None;
        }

        prober.tries.push(index);
        let pause = PAUSE.0 * 2_u32.saturating_pow(prober.tries.len() as u32 - 1);
        // With equal pauses, transactions of two nodes could conflict each time.
        prober.due = Some(now + pause.min(PAUSE.1).mul_f64(0.5 + self.rng.unit()));
        let is_caveat =
            answer.is_result() && unseen.as_ref().is_some_and(|unseen| !unseen.is_guaranteed);
        let is_hasty = is_caveat && !self.haste.is_zero() && now + self.haste >= self.deadline;
        if !is_hasty && (!prober.is_last_try || now < self.deadline) {
            return None;
        }

        prober.due = self.tries_next.then_some(now + TICK);
        prober.has_given_up = true;
        prober.passed += 1;
        let tries = std::mem::take(&mut prober.tries);
        if !answer.is_result() || self.gives_up_together {
            for other in self.threads_from(thread).skip(1) {
                let prober = &mut self.threads[other];
                prober.has_given_up = true;
                // Without one more read, the checker would call the values lost that were only late for this thread.
                prober.due = answer.is_result().then_some(now + TICK);
            }
        }
        Some(Outcome::GaveUp { tries, unseen })
    }
}
