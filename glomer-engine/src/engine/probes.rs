//! Performs the operations of one [step](Step) of the epilogue, and records the nodes that are late or stuck.

use std::time::Duration;

use super::epilogue::probing::{Outcome, Probing};
use super::epilogue::step::Step;
use super::epilogue::{Late, Stuck};
use super::problem::Problem;
use super::{Engine, Phase};
use crate::workloads::Unseen;
use crate::workloads::answer::Answer;

impl Engine {
    /// Gives a node more time, because it is still working through main-phase requests.
    pub(super) fn renew_deadline(&mut self, now: Duration) {
        if let Phase::Probing(probing) = &mut self.phase {
            probing.renew_deadline(now);
        }
    }

    /// Returns the phase of a step that begins now.
    pub(super) fn begin_step(&mut self, now: Duration, step: Step) -> Phase {
        self.prepare_step(now, step);
        let healed = self.heal_network(now);
        if !self.journal.faults().is_empty() || self.plan.p_loss.is_some() {
            self.workload.note_fault();
        }

        let nodes = self.cast.client_nodes().len();
        let mut probing = Probing::new(
            step,
            &self.plan,
            nodes,
            healed,
            self.workload.rereads(),
            self.is_virtual,
        );

        for thread in 0..self.nodes_with_clients() {
            let node = self.cast.node_index(thread);
            let takes_part = match step {
                Step::Reread | Step::ReadBack => probing
                    .threads_from(thread)
                    .any(|thread| self.workload.unseen(thread).is_some()),
                Step::Probe => {
                    let name = &self.plan.setting.nodes[node];
                    self.epilogue.stuck.iter().all(|stuck| stuck.node != *name)
                }
                Step::SecondWrite | Step::Control | Step::ProbeAgain => true,
                Step::Failover { lost, .. } => node != lost,
                Step::LastWrite { writer, .. } => node == writer,
                Step::AwaitReplies
                | Step::Settle
                | Step::Outlast { .. }
                | Step::PowerOff
                | Step::PowerOn => false,
            };
            if takes_part {
                probing.start(now, thread);
            }
        }
        Phase::Probing(probing)
    }

    /// Starts the operations that are due, or ends the step. Returns whether anything happened.
    pub(super) fn probe(&mut self, now: Duration) -> bool {
        let Phase::Probing(probing) = &mut self.phase else {
            return false;
        };
        let step = probing.step();
        let is_idle = match step {
            Step::AwaitReplies if !self.replies.has_overdue() => true,
            Step::PowerOn => !self.faults.has_pending_op(),
            _ if step.waits() => probing.next_due().is_some_and(|end| end <= now),
            _ => probing.next_due().is_none() && self.threads.all_free(),
        };

        if let Some(thread) = probing.due_thread(now, is_idle, &*self.workload) {
            match probing.next_op(now, thread, &mut *self.workload) {
                Ok(Some(op)) => {
                    if self.admit_step(now) {
                        self.invoke(now, thread, op);
                    }
                }
                Ok(None) => {}
                Err(error) => self.stop(Problem::of_workload(error)),
            }
            return true;
        }
        if is_idle {
            let has_advanced = probing.first_advance().is_some();
            let next = self.end_step(now, step, has_advanced);
            self.enter(now, next);
            if self.is_refuted() {
                // The checker's reason says what these nodes lack.
                self.epilogue.stuck.retain(|stuck| stuck.lacks.is_none());
            }
        }
        is_idle
    }

    /// Notes the end of the operation with this index.
    pub(super) fn probe_ended(
        &mut self,
        now: Duration,
        thread: usize,
        index: usize,
        answer: Answer,
    ) {
        let Phase::Probing(probing) = &mut self.phase else {
            return;
        };
        match probing.end_op(now, thread, index, answer, &*self.workload) {
            Some(Outcome::Late(lacked)) => {
                let catch_up = now - probing.first_advance().unwrap_or(now);
                let node = self.node_name(self.cast.node_index(thread)).to_owned();
                let time = self.history_time(now);
                self.epilogue.late = Some(Late { node, lacked, time });
                self.limit_catch_up(catch_up);
            }
            Some(Outcome::GaveUp { tries, unseen }) => {
                self.note_miss(thread, answer, tries, unseen)
            }
            None => {}
        }
    }

    /// Records a thread's node as stuck, or as isolated if the workload allows what it missed.
    fn note_miss(
        &mut self,
        thread: usize,
        answer: Answer,
        tries: Vec<usize>,
        unseen: Option<Unseen>,
    ) {
        let is_edge_case = unseen.as_ref().is_some_and(|unseen| unseen.is_edge_case);
        let unseen = if answer.is_result() || is_edge_case {
            unseen
        } else {
            None
        };
        let is_old = unseen
            .as_ref()
            .is_some_and(|unseen| unseen.is_of_main_phase);
        let is_allowed = is_edge_case && !answer.is_result()
            || unseen.as_ref().is_some_and(|unseen| !unseen.is_guaranteed);

        let node_index = self.cast.node_index(thread);
        let node = &self.plan.setting.nodes[node_index];
        let stuck = Stuck {
            node: node.clone(),
            tries,
            writes: unseen
                .iter()
                .flat_map(|unseen| unseen.writes.clone())
                .collect(),
            has_unique_value: unseen
                .as_ref()
                .is_some_and(|unseen| unseen.has_unique_value),
            lacks: unseen.and_then(|unseen| unseen.example),
        };
        let epilogue = &mut self.epilogue;
        if is_allowed {
            epilogue.isolated += usize::from(!is_old && !is_edge_case);
            epilogue.first_isolated.get_or_insert(stuck);
        } else if epilogue.stuck.iter().all(|other| other.node != *node) {
            epilogue.stuck.push(stuck);
            epilogue.loops.extend(self.watch.loop_at(node_index, node));
        }
    }
}
