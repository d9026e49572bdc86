//! Moves a run from phase to phase, and starts the operations of each.

use std::collections::VecDeque;
use std::time::Duration;

use glomer_runtime::Rng;

use super::problem::Problem;
use super::watch::Event;
use super::{Engine, FinalPhase, Phase, Step, nanos};
use crate::workloads::run::{FinalChoice, NextChoice};
use crate::workloads::{FinalContext, Notation};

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
            Phase::Starting if self.unready.is_empty() => {
                for text in self.unread_nodes.early_warnings(&self.plan.setting.nodes) {
                    self.warn(text);
                }
                self.unready = (0..self.nodes.len()).collect();
                self.phase = Phase::SettingUp;
                for node in 0..self.nodes.len() {
                    self.set_up_node(now, node);
                }
                return true;
            }
            Phase::SettingUp if self.unready.is_empty() => {
                self.origin = Some(now);
                self.journal.rebase(nanos(now));
                Phase::Load
            }
            Phase::Load => match self.main(now) {
                Some(progressed) => return progressed,
                None => Phase::Draining,
            },
            // A client that retries may wait for the end of a fault.
            Phase::Draining
                if (self.threads.all_free() || self.workload.clients_retry())
                    && self.nemesis_completion.is_none() =>
            {
                if self.heals_before_epilogue() {
                    Phase::Healing(self.nemesis.heal(&self.plan).into())
                } else {
                    self.close_history(now)
                }
            }
            Phase::Healing(ops) if self.nemesis_completion.is_none() => match ops.pop_front() {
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

    /// Starts the operations of clients and of the nemesis that are due. Returns whether there were
    /// any, or `None` when the time limit is reached.
    pub(super) fn main(&mut self, now: Duration) -> Option<bool> {
        let origin = self.origin?;
        let passed = now - origin;
        let mut progressed = false;
        while self.next_nemesis_op().is_some_and(|due| due <= passed)
            && let Some(at) = self.nemesis.next()
        {
            let mut op = self.nemesis.strike(&self.plan, at, passed);
            self.crashes.draw_points(&mut op);
            self.last_nemesis_op = passed;
            self.perform_nemesis_op(now, op);
            progressed = true;
        }
        progressed |= self.scheduled_ops(now, passed);
        progressed |= self.read_after_writes(now, passed);
        while self.scheduled.is_none()
            && !self.blocked
            && let Some(pace) = &self.pace
            && pace.next() <= passed
            && pace.next() < self.plan.time_limit
        {
            // An operation starts when it is due, unless it has to wait for a free thread.
            let at = match self.op_seed {
                None => pace.next(),
                Some(_) => passed,
            };
            if at >= self.plan.time_limit {
                break;
            }
            let seed = *self.op_seed.get_or_insert_with(|| self.op_seeds.next_u64());
            let rng = &Rng::seeded(seed);
            let chosen = match self.workload.next(&self.threads, at, rng) {
                Ok(chosen) => chosen,
                Err(error) => {
                    self.stop(Problem::of_workload(error));
                    return Some(true);
                }
            };
            if matches!(chosen, NextChoice::Blocked) {
                self.blocked = true;
                break;
            }
            self.op_seed = None;
            if let Some(pace) = &mut self.pace {
                pace.took_place(at);
            }
            if let NextChoice::Op(thread, op) = chosen {
                self.invoke(now, thread, op);
            }
            progressed = true;
        }
        let Some(end) = self.end_of_main_phase(passed) else {
            return Some(progressed);
        };
        self.script.time_limit = end;
        self.land_waiting_kill(now);
        None
    }

    /// Returns the duration of the load phase, if it is over. The triggers of a replay may move its end.
    pub(super) fn end_of_main_phase(&self, passed: Duration) -> Option<Duration> {
        let end = self.replay_clock.when(self.plan.time_limit);
        end.filter(|end| *end <= passed)
    }

    /// Returns when the nemesis acts next in the load phase, measured from the start of the phase.
    ///
    /// Operations that had to wait for the start of a node get a moment each, because a schedule has
    /// only times to keep their order.
    pub(super) fn next_nemesis_op(&self) -> Option<Duration> {
        let at = self.nemesis.next();
        let at = at.filter(|at| self.nemesis_completion.is_none() && *at < self.plan.time_limit)?;
        let at = self.replay_clock.when(at)?;
        if at < self.last_nemesis_op {
            Some(self.last_nemesis_op + Duration::from_nanos(1))
        } else {
            Some(at)
        }
    }

    /// Starts the operations of the schedule that are due. Returns whether there were any.
    fn scheduled_ops(&mut self, now: Duration, passed: Duration) -> bool {
        let mut progressed = false;
        while self.end_of_main_phase(passed).is_none()
            && let Some(queues) = &self.scheduled
            && let Some((at, thread)) = self.next_scheduled(queues)
            && at <= passed
        {
            let queues = self.scheduled.as_mut();
            let Some((_, notation)) = queues.and_then(|queues| queues[thread].pop_front()) else {
                break;
            };
            progressed = true;
            match self.workload.scheduled(thread, &notation) {
                Ok(op) => self.invoke(now, thread, op),
                Err(error) => {
                    self.stop(Problem::of_workload(error));
                    break;
                }
            }
        }
        progressed
    }

    /// Returns the next operation of the schedule that has a free thread: its time and its thread.
    pub(super) fn next_scheduled(
        &self,
        queues: &[VecDeque<(Duration, Notation)>],
    ) -> Option<(Duration, usize)> {
        let threads = queues.iter().enumerate();
        let free = threads.filter(|(thread, _)| self.threads.is_free(*thread));
        free.filter_map(|(thread, queue)| Some((self.replay_clock.when(queue.front()?.0)?, thread)))
            .min()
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
