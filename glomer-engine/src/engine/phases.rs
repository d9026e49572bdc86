//! Moves a run from phase to phase, and starts the operations of each.

use std::time::Duration;

use super::problem::Problem;
use super::watch::Event;
use super::{Engine, FinalPhase, Phase, Step, nanos};
use crate::workloads::FinalContext;
use crate::workloads::run::FinalChoice;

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
        self.phase = next;
        true
    }

    fn heals_before_epilogue(&self) -> bool {
        self.recovers() || self.workload.clients_retry()
    }

    /// Returns whether the nodes get their recovery time before the epilogue.
    pub(super) fn recovers(&self) -> bool {
        self.workload.has_final_phase() || self.plan.setting.calms_down
    }

    /// Starts the final operations that are due. Returns whether there were any.
    pub(super) fn final_ops(&mut self, now: Duration) -> bool {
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
            let cx = FinalContext {
                thread,
                done: *done,
                elapsed: now - start,
                rng: &self.final_rng,
            };
            match self.workload.final_step(cx) {
                Ok(FinalChoice::Op(op)) => {
                    *done += 1;
                    self.invoke(now, thread, op);
                }
                Ok(FinalChoice::Wait(until)) => *next = Some(start + until),
                Ok(FinalChoice::Done) => *next = None,
                Err(error) => self.stop(Problem::of_workload(error)),
            }
        }
        if let Phase::Final(phase) = &self.phase
            && phase.threads.iter().all(|(_, next)| next.is_none())
            && self.threads.all_free()
        {
            self.phase = self.close_history(now);
        }
        progressed
    }
}
