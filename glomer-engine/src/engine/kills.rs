//! Shows the steps of nodes to [`Crashes`](super::Crashes), and lands the kills that have waited for them.

use std::sync::Arc;
use std::time::Duration;

use glomer_runtime::sim::{Address, NodeStep, Passage, Role};

use super::clients::Owner;
use super::epilogue::step::Step;
use super::faults::crashes::{MAX_WAIT, kind_of};
use super::{Engine, Phase};
use crate::faults::NemesisOp;
use crate::faults::rounds::INSTANT;
use crate::faults::schedule::FinalCrash;

impl Engine {
    /// Returns the node that must not continue its turn.
    pub fn halted_node(&self) -> Option<usize> {
        self.crashes.halted_node()
    }

    /// Keeps an operation that must wait for steps, and returns any other. In real time, nothing waits.
    pub(super) fn postpone(&mut self, now: Duration, operation: NemesisOp) -> Option<NemesisOp> {
        if !self.is_virtual {
            return Some(operation);
        }
        let at_once = self.crashes.postpone(now, operation);
        if at_once.is_none() {
            let passed = now - self.origin.unwrap_or_default();
            self.nemesis
                .wait_for_kill(passed..passed + MAX_WAIT + INSTANT);
        }
        at_once
    }

    /// Performs the kill that waits, if one does. No later operation of the nemesis may overtake it.
    pub(super) fn land_waiting_kill(&mut self, now: Duration) {
        let awaited = &mut self.impact.awaited_steps;
        if let Some(kill) = self.crashes.take_kill(&mut self.schedule, awaited) {
            self.nemesis
                .note_kill(now - self.origin.unwrap_or_default());
            self.apply_nemesis_op(now, kill);
        }
    }

    /// Lands the kill that is due, or lets a halted node continue.
    pub(super) fn perform_due_crashes(&mut self, now: Duration) {
        if self.crashes.next_due().is_none_or(|due| due > now) {
            return;
        }
        self.land_waiting_kill(now);
        if let Some((node, drops_unsynced)) = self.crashes.take_restart_crash() {
            let clients = self.clients.close_starting(&mut self.network, node);
            self.crashes.abandon(clients);
            self.crash(now, node, drops_unsynced);
            self.start_node(now, node);
        }
        if let Some((node, withheld)) = self.crashes.release() {
            for line in withheld {
                self.line(now, node, &line);
            }
        }
    }

    /// Notes that a node has changed a file, or is about to sync one.
    pub(crate) fn note_file_step(&mut self, now: Duration, node: usize, step: NodeStep) {
        self.crashes.note_name(&step, self.origin.is_none());
        if self.is_ready(node) {
            self.note_step(now, node, step);
        } else {
            self.crashes.note_start_step(now, node, step);
        }
    }

    /// Counts a step of a node, and halts the node if a kill has waited for that step.
    pub fn note_step(&mut self, now: Duration, node: usize, step: NodeStep) {
        if self.is_ready(node) {
            self.crashes.note_step(now, node, step, &mut self.schedule);
        }
    }

    /// Notes that a node handles a message.
    pub(super) fn note_received(&mut self, now: Duration, message: &Passage<Arc<str>>) {
        let node = message.dest.index();
        if self.needs_steps()
            && self.network.role(message.src) == Role::Server
            && self.is_ready(node)
        {
            self.crashes
                .note_received(now, node, &message.message, &mut self.schedule);
        }
    }

    /// Notes that a node has sent the message with this number.
    pub(super) fn note_sent(
        &mut self,
        now: Duration,
        node: usize,
        id: u64,
        dest: Address,
        body: &str,
    ) {
        let may_acknowledge = self.ends_at_acknowledgement()
            && self.halted_node().is_none()
            && matches!(self.clients.waiting(dest), Some(Owner::Thread(_)));
        if !may_acknowledge && !self.needs_steps() {
            return;
        }
        let step = NodeStep::Sent(kind_of(body), self.names[dest.index()].to_string());
        if may_acknowledge {
            self.crashes.halt_for_reply(node, step, id);
        } else {
            self.note_step(now, node, step);
        }
    }

    fn needs_steps(&self) -> bool {
        self.crashes.needs_steps(matches!(self.phase, Phase::Load))
    }

    /// Returns whether the final crash kills all nodes as soon as the current write is acknowledged.
    fn ends_at_acknowledgement(&self) -> bool {
        let Phase::Probing(probing) = &self.phase else {
            return false;
        };
        self.is_virtual
            && matches!(probing.step(), Step::LastWrite { crash, .. } if crash != FinalCrash::AfterTurn)
    }
}
