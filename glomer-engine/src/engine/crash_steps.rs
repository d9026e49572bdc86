//! The order of the experiments at the end of a run: the *epilogue*.
//!
//! A silent node violates no safety property, and while faults are active it has an excuse. So
//! after the main phase, the engine ends all faults, heals the network, and
//! asks the nodes to work, much like the liveness mode of TigerBeetle's simulator:
//!
//! 1. Retry the final reads that failed or were incomplete, to tell a late value from a lost one.
//! 2. Perform the workload's probes on each node, and read until their writes are visible. If the workload's
//!    checker allows stale reads, write one of the keys again, and read again.
//! 3. Wait for the replies to requests that timed out without a fault.
//! 4. If failover is required, cut off each node in turn, and probe the others, at once and after the recovery
//!    time. If they fail, heal the network and probe again, to learn whether the lost node was the cause.
//! 5. If the faults may kill all nodes at once, write, kill all nodes, restart them, and read.
//! 6. If the workload has a final phase of its own, let the nodes recover, and repeat that phase.
//!
//! Step 5 exists because a node that forgets to store a write can survive hundreds of random kills: its next write
//! usually stores everything. In a custom workload, the probes are that write and those reads.
//!
//! # Invariants
//!
//! - The run's history and figures are closed first. Later operations go to the epilogue's history,
//!   although the checker sees both and may still find a safety violation.
//! - No probe writes before step 1 is over, because a write may repair what the run lost.
//! - A stuck node ends the run after the current step, because the others may depend on it. But if a
//!   function has never succeeded, the others still perform their probes, which show whether it works.

use std::collections::BTreeSet;
use std::time::Duration;

use glomer_checkers_core::history::OpType;
use glomer_checkers_core::verdict::{Validity, Verdict};

use super::epilogue::probing::TICK;
use super::epilogue::step::Step;
use super::{Engine, Phase};
use crate::workloads::Asks;

/// Minimum number of times that the probes run in each half of a failover, counted over all serving nodes. Each time has a
/// new key, so that a sharded store does not pass because the probes missed the lost node's keys. A cluster that fails
/// only for one key can still pass.
const FAILOVER_SAMPLES: usize = 4;

impl Engine {
    /// Checks the history, and returns the next phase. The run continues only if there are reads to
    /// retry, nodes to probe or replies to wait for.
    pub(super) fn close_history(&mut self, now: Duration) -> Phase {
        if self.plan.asks == Asks::Nothing {
            // The run does not wait, so a reply that has not come by now counts as missing.
            if self.lacks_replies() {
                self.epilogue.unanswered = self.replies.unanswered();
            }
            return Phase::Over;
        }
        if self.lacks_a_function() {
            return Phase::Over;
        }
        let verdict = self.workload.check(Vec::new());
        self.verdict = Some(verdict);
        let mut threads = 0..self.threads.count();
        if !threads.any(|thread| self.workload.unseen(thread).is_some())
            && !self.needs_probes()
            && !self.needs_replies()
        {
            return Phase::Over;
        }
        for warning in self.unused_changes() {
            self.act(super::Action::Warn(warning));
        }
        self.network.drop_unused_changes();
        let time = self.history_time(now);
        self.epilogue.cut = Some(time);
        self.journal.cut_at(time);
        Phase::BeforeEpilogue(now + TICK)
    }

    /// Returns whether nodes do not know a function. The run is then invalid, and waiting would not help.
    fn lacks_a_function(&self) -> bool {
        self.replies.rejected_functions().iter().any(|f| {
            let mut ops = self.history.client_ops();
            !ops.any(|op| op.kind == OpType::Ok && op.f == *f)
        })
    }

    fn main_validity(&self) -> Option<Validity> {
        self.verdict.as_ref().map(Verdict::validity)
    }

    /// Returns whether a safety property is violated. A rejection alone does not prove that,
    /// because a checker may also reject a history in which nothing succeeded.
    pub(super) fn is_refuted(&self) -> bool {
        let is_rejected = self.main_validity() == Some(Validity::False) && self.status.ok > 0;
        self.epilogue.refuted.is_some() || is_rejected && self.epilogue.accepted.is_none()
    }

    fn needs_probes(&self) -> bool {
        let is_hurried = self.plan.experiment.max_catch_up.is_some() && !self.replies.has_overdue();
        self.plan.has_probes() && !self.is_refuted() && !is_hurried
    }

    /// Returns whether a function has never succeeded, and some node that is not stuck can still try it.
    fn can_probe_unserved_function(&self) -> bool {
        let ops = || {
            let later = self.epilogue.history.client_ops();
            self.history.client_ops().chain(later)
        };
        let served = ops().filter(|op| op.kind == OpType::Ok);
        let served: BTreeSet<&str> = served.map(|op| &*op.f).collect();
        self.needs_probes()
            && self.epilogue.stuck.len() < self.nodes_with_clients()
            && ops().any(|op| !served.contains(&*op.f))
    }

    pub(super) fn nodes_with_clients(&self) -> usize {
        self.threads.count().min(self.cast.client_nodes().len())
    }

    fn needs_second_write(&self) -> bool {
        (0..self.threads.count()).any(|thread| self.workload.has_second_write(thread))
    }

    fn needs_replies(&self) -> bool {
        self.plan.asks == Asks::Probes && !self.is_refuted() && self.lacks_replies()
    }

    fn lacks_replies(&self) -> bool {
        self.status.ok > 0 && self.replies.has_overdue() && !self.epilogue.has_outside_loss
    }

    /// Injects or ends the failure that a step needs.
    pub(super) fn prepare_step(&mut self, now: Duration, step: Step) {
        match step {
            Step::Probe => self.epilogue.has_probed = true,
            Step::Failover { lost, round: 0 } => self.cut_off(now, lost),
            Step::ProbeAgain if self.has_cut_off_node() => {
                self.epilogue.failovers += 1;
                self.end_cut_off(now);
            }
            Step::Control => {
                self.stuck_in_failover = std::mem::take(&mut self.epilogue.stuck);
                self.end_cut_off(now);
            }
            Step::LastWrite { crash, .. } => self.schedule.final_crash = Some(crash),
            Step::PowerOff => self.kill_all(now),
            Step::PowerOn => self.restart_all(now),
            _ => {}
        }
        if matches!(
            step,
            Step::Failover { .. } | Step::Control | Step::ProbeAgain | Step::LastWrite { .. }
        ) {
            self.workload.repeat_probes(&self.outage_rng);
        }
    }

    /// Checks what a step added to the history, and returns the next phase.
    pub(super) fn end_step(&mut self, now: Duration, step: Step, has_advanced: bool) -> Phase {
        let is_stuck = !self.epilogue.stuck.is_empty();
        // The checker of a final phase expects reads of everything after the last write. Any other
        // checker needs to run only once, at the end.
        let has_final_phase = self.workload.has_final_phase();
        match step {
            Step::Reread => self.check_retried_reads(has_advanced),
            Step::ReadBack if has_final_phase && (has_advanced || is_stuck) => self.check_probes(),
            Step::AwaitReplies => self.epilogue.unanswered = self.replies.unanswered(),
            Step::Failover { .. } if is_stuck => return self.begin_step(now, Step::Control),
            Step::Control => self.blame_lost_node(),
            _ => {}
        }
        if is_stuck && step == Step::Reread && self.can_probe_unserved_function() {
            return self.begin_step(now, Step::Probe);
        }
        if !is_stuck
            && !self.is_refuted()
            && let Some(next) = self.step_after(step)
        {
            return self.begin_step(now, next);
        }
        match (self.epilogue.has_probed, has_final_phase) {
            (true, false) => self.check_probes(),
            (true, true) if !is_stuck && !self.workload.rereads() => {
                return Phase::Recovering(now + self.plan.recovery_time);
            }
            _ => {}
        }
        Phase::Over
    }

    /// Checks the history after a final phase, which may have had no operation. Returns the next phase.
    pub(super) fn end_final_phase(&mut self, now: Duration, is_empty: bool) -> Phase {
        if self.epilogue.cut.is_none() {
            return self.close_history(now);
        }
        if !is_empty {
            let verdict = self.workload.check_second_end();
            self.epilogue.refuted = self.refutation(verdict);
            return Phase::Over;
        }
        self.check_probes();
        if self.epilogue.refuted.is_some() {
            let advice = "`final_step` returned only `Done` after the probes; if `check` needs that phase to \
                          follow all writes, let it begin again when `cx.done` is 0";
            self.warn(advice.to_owned());
        }
        Phase::Over
    }

    fn step_after(&self, step: Step) -> Option<Step> {
        let reads_back = self.workload.rereads();
        let failover = self.next_failover();
        let failover = failover.map(|lost| Step::Failover { lost, round: 0 });
        match step {
            Step::Reread if self.needs_probes() => Some(Step::Probe),
            Step::Probe | Step::SecondWrite => Some(Step::ReadBack),
            Step::ReadBack if self.needs_second_write() => Some(Step::SecondWrite),
            Step::Failover { lost, round } => Some(self.step_in_failover(lost, round + 1)),
            Step::Outlast { lost, round } => Some(Step::Failover { lost, round }),
            Step::Control => None,
            Step::LastWrite { .. } => Some(Step::PowerOff),
            Step::PowerOff => Some(Step::PowerOn),
            Step::PowerOn if reads_back => Some(Step::ReadBack),
            Step::PowerOn => Some(Step::ProbeAgain),
            _ if self.epilogue.power_loss.is_some() => None,
            Step::Settle | Step::ProbeAgain if failover.is_some() => failover,
            Step::ProbeAgain if reads_back => Some(Step::ReadBack),
            _ if self.needs_replies() && self.epilogue.unanswered.is_empty() => {
                Some(Step::AwaitReplies)
            }
            _ if !self.epilogue.has_probed => None,
            _ if failover.is_some() && !self.recovers() => Some(Step::Settle),
            _ => failover.or_else(|| self.last_write()),
        }
    }

    /// Returns what follows so many rounds of probes in a failover. Its second half comes after the recovery time.
    fn step_in_failover(&self, lost: usize, round: usize) -> Step {
        let half = FAILOVER_SAMPLES.div_ceil(self.serving_without(lost));
        if round == half {
            Step::Outlast { lost, round }
        } else if round < 2 * half {
            Step::Failover { lost, round }
        } else {
            Step::ProbeAgain
        }
    }

    /// Returns the first step of the crash of all nodes, if the run has one.
    fn last_write(&self) -> Option<Step> {
        let nodes_with_clients = self.nodes_with_clients();
        let crash = self.final_crash()?;
        Some(Step::LastWrite {
            crash,
            writer: self
                .cast
                .node_index(self.outage_rng.below(nodes_with_clients as u64) as usize),
        })
    }

    fn check_probes(&mut self) {
        if !self.is_main_phase_invalid() {
            let verdict = self.workload.check(Vec::new());
            self.epilogue.refuted = self.refutation(verdict);
        }
    }

    fn is_main_phase_invalid(&self) -> bool {
        self.main_validity() == Some(Validity::False) && self.epilogue.accepted.is_none()
    }

    /// Returns the verdict if the epilogue's operations are why it is invalid.
    fn refutation(&self, verdict: Verdict) -> Option<Verdict> {
        if self.is_main_phase_invalid() {
            return None;
        }
        // A probe's write that never shows is a lack of progress. An older write is lost, and so is
        // one that did not survive an outage.
        let stuck = &self.epilogue.stuck;
        let counts = stuck.is_empty()
            || !self.workload.has_final_phase()
            || self.has_lost_old_write(&verdict)
            || self.epilogue.had_outage() && stuck.iter().any(|stuck| stuck.lacks.is_some());
        Some(verdict).filter(|verdict| counts && verdict.validity() == Validity::False)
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
