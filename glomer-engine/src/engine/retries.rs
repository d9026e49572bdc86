//! What clients that retry need: links with faults, sleeps, and a deadline for an operation that never ends.

use std::time::Duration;

use glomer_runtime::Rng;
use glomer_runtime::sim::Address;

use super::clients::Owner;
use super::problem::ProblemKind;
use super::{Engine, Phase};
use crate::workloads::client_task::ClientEvent;

/// The time that an operation gets once the load phase is over: this duration or this number of timeouts,
/// whichever is longer.
const GRACE: Duration = Duration::from_secs(60);
const GRACE_TIMEOUTS: u32 = 12;

/// An operation fails a run only after this many requests on a healed network, because its client may still be
/// backing off from a fault. To send them, it gets its time again, up to `MAX_EXTENSIONS` times.
const MIN_REQUESTS: usize = 12;
const MAX_EXTENSIONS: u32 = 10;

impl Engine {
    pub(super) fn grace(&self) -> Duration {
        GRACE.max(self.workload.timeout().saturating_mul(GRACE_TIMEOUTS))
    }

    /// Returns the deadline of an operation that begins now. While faults last, a client may have to wait for any time.
    pub(super) fn operation_deadline(&self, now: Duration) -> Duration {
        let end = self.origin.unwrap_or_default() + self.plan.time_limit;
        now.max(end).saturating_add(self.grace())
    }

    /// Decides about the operation of a thread at its deadline. Returns whether it gets more time.
    ///
    /// If the run requires progress, an operation that never ends fails it. So the run first removes each excuse.
    pub(super) fn extend_deadline(&mut self, now: Duration, thread: usize) -> bool {
        // The probes have their own deadline, and a trigger may keep a replay in its load phase.
        let has_ended = self.epilogue.cut.is_none() && !matches!(self.phase, Phase::Load);
        if !self.plan.setting.requires_progress || !has_ended {
            return false;
        }

        let has_faults = matches!(self.phase, Phase::Draining) && !self.faults.is_empty();
        if has_faults {
            self.phase = Phase::Healing(self.nemesis.heal(&self.plan).into());
        }
        if has_faults || !self.is_network_healed() {
            let deadline = self.heal_network(now).saturating_add(self.grace());
            for operation in self.invoked.iter_mut().flatten() {
                operation.deadline = deadline;
                operation.late_requests = 0;
            }
            return true;
        }

        let deadline = now.saturating_add(self.grace());
        let Some(operation) = &mut self.invoked[thread] else {
            return false;
        };
        if operation.late_requests >= MIN_REQUESTS {
            self.epilogue.endless.insert(operation.invoked.index);
            return false;
        }
        operation.deadline = deadline;
        operation.extensions += 1;
        operation.extensions <= MAX_EXTENSIONS
    }

    /// Lets network faults reach the new client of a process, if the workload's clients retry.
    pub(super) fn expose_client(&mut self, client: Address, thread: usize, process: u64) {
        if !self.workload.clients_retry() || !matches!(self.phase, Phase::Load) {
            return;
        }
        // Unlike the client's name, this one stays when shrinking removes a restart.
        let name = format!("process {process}");
        let rng = Rng::named(self.plan.seed, &["sides", &name]);
        // Beside its own node, a client finds a deposed leader. Elsewhere, it loses requests and replies.
        let side = if rng.chance(0.5) {
            self.cast.node_index(thread)
        } else {
            rng.below(self.nodes.len() as u64) as usize
        };
        let side = self.address(side);
        self.network.expose_client(client, side, &name);
    }

    /// Continues a client whose sleep has ended, or gives it up at its deadline.
    pub(super) fn wake(&mut self, now: Duration, client: Address, owner: Owner) {
        match owner {
            Owner::Setup(node) if now >= self.set_up_deadlines[node] => {
                self.clients.close(&mut self.network, client);
                let (awaited, progress) = self.workload.give_up_set_up(node);
                let request = self.set_up_with[node].clone();
                let problem = format!("`set_up` did not end within {:?}: {progress}", self.grace());
                self.failed(awaited, ProblemKind::SetupFailed { request, problem });
            }
            Owner::Setup(node) => {
                let set_up = self.workload.continue_set_up(now, node, ClientEvent::Wake);
                self.handle_set_up(now, client, node, set_up, None);
            }
            Owner::Thread(thread) => self.wake_operation(now, thread),
            Owner::Init(_) => {}
        }
    }
}
