//! Performs operations, from invocation to completion.

use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::typed::Moment;
use glomer_checkers_core::history::{Op, OpType, Process};
use glomer_runtime::sim::Address;
use glomer_runtime::{Error, Rng};

use super::clients::{Expired, Mismatch, Owner};
use super::epilogue::SentRequest;
use super::journal::MissingReply;
use super::problem::Problem;
use super::record::warnings::Topic;
use super::watch::Event;
use super::{Engine, Phase, bytes, shorten};
use crate::workloads::Notation;
use crate::workloads::answer::{Answer, WITHOUT_REQUEST};
use crate::workloads::client_task::{ClientEvent, Wait};
use crate::workloads::received::{MalformedReply, ReceivedReply, is_error};
use crate::workloads::run::{ClientAction, Completion, Invocation};

/// The time that an operation gets once the load phase is over: this duration or this number of timeouts,
/// whichever is longer. A workload's `set_up` gets the same time, counted from its start.
const GRACE: Duration = Duration::from_secs(60);
const GRACE_TIMEOUTS: u32 = 12;

impl Engine {
    pub(super) fn invoke(&mut self, now: Duration, thread: usize, op: Invocation) {
        self.threads.begin(thread);
        let process = self.threads.process(thread);
        let value = op.notation.value.clone();
        let invoked = self.note(now, OpType::Invoke, process, &op, value, None);
        if matches!(self.phase, Phase::Load) {
            self.load.note_invocation(thread, invoked, op.is_write);
        }
        let deadline = self.operation_deadline(now);
        self.operations.begin(thread, op, invoked, deadline);

        let client = self.client_for(thread, process);
        let name = self.names[client.index()].clone();
        self.workload.invoke(thread, process, name, invoked);
        let mut action = self
            .workload
            .continue_operation(now, thread, ClientEvent::Wake);
        if let Ok(ClientAction::End(end)) = &mut action
            && end.kind == OpType::Ok
        {
            end.extra.push((WITHOUT_REQUEST.to_owned(), true.into()));
        }
        self.perform_action(now, thread, action);
    }

    /// Returns the thread's client, or a new one if that belongs to an earlier process.
    fn client_for(&mut self, thread: usize, process: u64) -> Address {
        if let Some((client, owner)) = self.operations.client(thread)
            && (owner == process || self.workload.keeps_clients())
        {
            return client;
        }
        self.close_client(thread);
        let client = self.open(Owner::Thread(thread));
        self.expose_client(client, thread, process);
        self.operations
            .replace_client(thread, Some((client, process)));
        client
    }

    fn close_client(&mut self, thread: usize) {
        if let Some(client) = self.operations.replace_client(thread, None) {
            self.clients.close(&mut self.network, client);
        }
    }

    /// Lets network faults reach the new client of a process, if the workload's clients retry.
    fn expose_client(&mut self, client: Address, thread: usize, process: u64) {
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

    /// Continues the operation of a thread after the reply to a request of this type.
    pub(super) fn continue_operation(
        &mut self,
        now: Duration,
        thread: usize,
        number: u64,
        kind: String,
        reply: ReceivedReply,
    ) {
        let node = reply.from.clone();
        let has_failed = is_error(&reply.body);
        // A custom workload may provoke these errors on purpose.
        let mut is_rejected =
            has_failed && is_rejection(&reply.body) && !self.plan.workload.is_custom();
        let action =
            self.workload
                .continue_operation(now, thread, ClientEvent::Reply(number, reply));
        if let Ok(ClientAction::End(end)) = &action
            && let Some(MalformedReply {
                from,
                problem,
                body,
            }) = &end.malformed_reply
        {
            is_rejected = true;
            let text = format!("{from} replied to {kind} with {body}, but {problem}");
            self.warn_of_malformed_reply(Some(kind.clone()), text);
        }
        match self.operations.get(thread) {
            Some(operation) if is_rejected && self.epilogue.cut.is_none() => {
                self.replies.note_rejection(SentRequest {
                    operation: operation.invoked().index,
                    node: node.to_string(),
                    kind,
                });
            }
            _ if is_rejected || has_failed => {}
            _ => self.replies.note_success(kind),
        }
        self.perform_action(now, thread, action);
    }

    /// Continues or ends the operation of a thread after the timeout of a request.
    pub(super) fn time_out_request(
        &mut self,
        now: Duration,
        thread: usize,
        expired: &Expired,
        mismatch: Option<Mismatch>,
    ) {
        let event = ClientEvent::Timeout(expired.number);
        let action = self.workload.continue_operation(now, thread, event);
        let ends_operation = matches!(&action, Ok(ClientAction::End(end)) if end.has_timed_out);
        if let Some(mismatch) = mismatch {
            self.explain_timeout(thread, mismatch, ends_operation);
        }
        if ends_operation {
            self.note_timeout(now, thread, expired);
        }
        self.perform_action(now, thread, action);
    }

    fn note_timeout(&mut self, now: Duration, thread: usize, expired: &Expired) {
        let Some(operation) = self.operations.get(thread) else {
            return;
        };
        let event = Event::Timeout {
            node: expired.node,
            function: operation.function(),
        };
        self.watch.observe(now, &self.network, event);

        if self.epilogue.cut.is_none() {
            let request = SentRequest {
                operation: operation.invoked().index,
                node: self.names[expired.node].to_string(),
                kind: expired.request.clone(),
            };
            let is_excused = !self.schedule.message_changes.is_empty()
                || self.impact.faults.iter().any(|fault| fault.disturbs());
            self.replies.note_timeout(expired, request, is_excused);
        }
    }

    /// Warns of a request without a reply to which the node wrote something else, once for each type
    /// of request. `has_usual_timeout` says that the call had none of its own.
    fn explain_timeout(&mut self, thread: usize, mismatch: Mismatch, has_usual_timeout: bool) {
        let Some(operation) = self.operations.get(thread) else {
            return;
        };
        let when = if has_usual_timeout {
            format!("within {:?}", self.request_timeout())
        } else {
            "in time".to_owned()
        };
        let reply = MissingReply {
            operation: operation.invoked().index,
            text: format!(
                "{} did not reply to `{}` {when}: {mismatch}",
                self.names[mismatch.node], mismatch.request,
            ),
            request: mismatch.request,
        };
        let text = reply.text.clone();
        if self.journal.add_missing_reply(reply) {
            self.warn(text);
        }
    }

    /// Continues the operation of a thread after a sleep, or ends it at its deadline.
    pub(super) fn wake_operation(&mut self, now: Duration, thread: usize) {
        let Some(operation) = self.operations.get(thread) else {
            return;
        };
        let action = if now < operation.deadline() || self.extend_deadline(now, thread) {
            self.workload
                .continue_operation(now, thread, ClientEvent::Wake)
        } else {
            self.workload.give_up(thread)
        };
        self.perform_action(now, thread, action);
    }

    /// Decides about the operation of a thread at its deadline. Returns whether it gets more time.
    ///
    /// If the run requires progress, an operation that never ends fails it. So the run first removes each excuse.
    fn extend_deadline(&mut self, now: Duration, thread: usize) -> bool {
        // The probes have their own deadline, and a trigger may keep a replay in its load phase.
        let has_ended = self.epilogue.cut.is_none() && !matches!(self.phase, Phase::Load);
        if !self.plan.setting.requires_progress || !has_ended {
            return false;
        }

        let has_faults = matches!(self.phase, Phase::Draining) && !self.faults.names().is_empty();
        if has_faults {
            self.phase = Phase::Healing(self.nemesis.heal(&self.plan).into());
        }
        if has_faults || !self.is_network_healed() {
            let deadline = self.heal_network(now).saturating_add(self.grace());
            self.operations.note_healing(deadline);
            return true;
        }

        let deadline = now.saturating_add(self.grace());
        let Some(operation) = self.operations.get_mut(thread) else {
            return false;
        };
        if operation.is_endless() {
            self.epilogue.endless.insert(operation.invoked().index);
            return false;
        }
        operation.extend(deadline)
    }

    /// Returns the deadline of an operation that begins now. While faults last, a client may have to wait for any time.
    fn operation_deadline(&self, now: Duration) -> Duration {
        let end = self.origin.unwrap_or_default() + self.plan.time_limit;
        now.max(end).saturating_add(self.grace())
    }

    pub(super) fn grace(&self) -> Duration {
        GRACE.max(self.request_timeout().saturating_mul(GRACE_TIMEOUTS))
    }

    /// Returns the timeout of a request that has none of its own. Final operations and probes keep the workload's.
    fn request_timeout(&self) -> Duration {
        match (&self.phase, self.plan.setting.client_timeout) {
            (Phase::Load, Some(timeout)) => timeout,
            _ => self.workload.timeout(),
        }
    }

    fn perform_action(
        &mut self,
        now: Duration,
        thread: usize,
        action: Result<ClientAction, String>,
    ) {
        match action {
            Ok(ClientAction::Wait(Wait { requests, wake })) => {
                let Some(operation) = self.operations.get_mut(thread) else {
                    return;
                };
                if !matches!(self.phase, Phase::Load) {
                    operation.add_late_requests(requests.len());
                }
                let invoked = operation.invoked();
                let deadline = operation.deadline();
                let client = self.operations.client(thread);
                let (address, _) = client.expect("the thread has a client");
                let alarm = wake.map_or(deadline, |wake| wake.min(deadline));
                self.clients.set_alarm(address, Some(alarm));
                for request in requests {
                    self.journal.add_request(self.network.sent(), invoked.index);
                    self.request(now, address, request, self.request_timeout());
                    let treatment = self.network.last_treatment();
                    if treatment.is_duplicated || treatment.is_copied {
                        self.workload.note_copy(thread);
                    }
                }
            }
            Ok(ClientAction::End(end)) => self.complete(now, thread, end),
            Err(error) => self.stop(Problem::of_workload(error)),
        }
    }

    fn complete(&mut self, now: Duration, thread: usize, end: Completion) {
        let Some((mut op, invoked)) = self.operations.end(thread) else {
            return;
        };

        if op.is_write && matches!(self.phase, Phase::Load) {
            let passed = now.saturating_sub(self.origin.unwrap_or_default());
            self.end_write(thread, invoked.time..passed, end.kind == OpType::Ok);
        }
        op.notation.extra.extend(end.extra);
        if end.kind == OpType::Ok {
            let event = Event::Success {
                node: self.cast.node_index(thread),
                function: &op.notation.f,
            };
            self.watch.observe(now, &self.network, event);
        }

        if let Some((client, _)) = self.operations.client(thread) {
            self.clients.forget(client);
        }
        // The new session counts its requests from the start, so it needs a new name.
        if end.has_crashed && self.workload.clients_retry() {
            self.close_client(thread);
        }

        let process = self.threads.process(thread);
        let value = end.value.unwrap_or_else(|| op.notation.value.clone());
        let completed = self.note(now, end.kind, process, &op, value, end.error);
        self.workload.completed(thread, process, invoked, completed);
        match end.kind {
            _ if self.epilogue.cut.is_some() => {}
            OpType::Ok => self.status.ok += 1,
            OpType::Fail => self.status.fail += 1,
            OpType::Info => self.status.info += 1,
            OpType::Invoke => {}
        }
        self.threads.end(thread, end.kind == OpType::Info);
        self.load.note_free_thread();
        if let Some(entry) = self.epilogue.history.0.last() {
            let begun = &self.epilogue.history.0[invoked.index - self.history.0.len()];
            let answer = self.plan.workload.answer(begun, Some(entry));
            self.probe_ended(now, thread, invoked.index, answer);
        } else if end.kind != OpType::Ok
            && Answer::new(&self.history.0[invoked.index], self.history.0.last())
                == Answer::Rejected
        {
            self.replies.note_rejected_function(op.notation.f);
        }
    }

    /// Warns of the first malformed reply to each type of request.
    pub(super) fn warn_of_malformed_reply(&mut self, request: Option<String>, text: String) {
        if self.warnings.admit(Topic::MalformedReply(request)) {
            self.warn(text);
        }
    }

    fn note(
        &mut self,
        now: Duration,
        kind: OpType,
        process: u64,
        op: &Invocation,
        value: Edn,
        error: Option<Edn>,
    ) -> Moment {
        let moment = Moment {
            index: self.next_index(),
            time: now.saturating_sub(self.origin.unwrap_or_default()),
        };
        let Notation { f, extra, .. } = &op.notation;
        self.push(
            now,
            Op {
                error,
                is_final: op.is_final,
                extra: extra.clone(),
                ..Op::new(kind, Process::Client(process), f, value)
            },
        );
        moment
    }

    fn next_index(&self) -> usize {
        self.history.0.len() + self.epilogue.history.0.len()
    }

    pub(super) fn push(&mut self, now: Duration, mut op: Op) {
        op.index = self.next_index();
        op.time = self.history_time(now);
        self.history_bytes += bytes(&op.value);
        // No checker reads the entries of the epilogue, so they need no file.
        let is_of_epilogue = self.epilogue.cut.is_some();
        if self.history_exceeds_memory()
            && (is_of_epilogue || self.plan.experiment.truncates_history)
        {
            shorten(&mut op);
        }
        if is_of_epilogue {
            self.epilogue.history.0.push(op);
        } else {
            self.history.0.push(op);
        }
    }
}

/// Returns whether an error reply says that the node did not understand the request.
fn is_rejection(error: &Edn) -> bool {
    let code = error.get("code").and_then(Edn::as_int);
    let code = code.and_then(|code| u32::try_from(code).ok());
    matches!(code, Some(Error::NOT_SUPPORTED | Error::MALFORMED_REQUEST))
}
