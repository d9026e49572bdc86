//! Performs operations, from invocation to completion.

use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::typed::Moment;
use glomer_checkers_core::history::{Op, OpType, Process};
use glomer_runtime::Error;
use glomer_runtime::sim::Address;

use super::clients::{Expired, Mismatch, Owner};
use super::epilogue::SentRequest;
use super::problem::Problem;
use super::record::warnings::Topic;
use super::watch::Event;
use super::{Engine, InvokedOp, Phase, ThreadClient, bytes, shorten};
use crate::workloads::Notation;
use crate::workloads::answer::{Answer, WITHOUT_REQUEST};
use crate::workloads::client_task::{ClientEvent, Wait};
use crate::workloads::received::{MalformedReply, ReceivedReply, is_error};
use crate::workloads::run::{ClientAction, Completion, Invocation};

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
        let operation = InvokedOp {
            op,
            invoked,
            deadline,
            extensions: 0,
            late_requests: 0,
        };
        self.invoked[thread] = Some(operation);
        let reusable = match &self.thread_clients[thread] {
            Some(client) => client.process == process || self.workload.keeps_clients(),
            None => false,
        };
        if !reusable {
            if let Some(old) = self.thread_clients[thread].take() {
                self.clients.close(&mut self.network, old.address);
            }
            let address = self.open(Owner::Thread(thread));
            self.expose_client(address, thread, process);
            self.thread_clients[thread] = Some(ThreadClient { address, process });
        }
        let name = self.names[self.client_of(thread).index()].clone();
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
        match &self.invoked[thread] {
            Some(operation) if is_rejected && self.epilogue.cut.is_none() => {
                self.replies.note_rejection(SentRequest {
                    operation: operation.invoked.index,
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
            self.note_timeout(thread, expired);
            if let Some(operation) = &self.invoked[thread] {
                let event = Event::Timeout {
                    node: expired.node,
                    function: &operation.op.notation.f,
                };
                self.watch.observe(now, &self.network, event);
            }
        }
        self.perform_action(now, thread, action);
    }

    /// Continues the operation of a thread after a sleep, or ends it at its deadline.
    pub(super) fn wake_operation(&mut self, now: Duration, thread: usize) {
        let Some(operation) = &self.invoked[thread] else {
            return;
        };
        let action = if now < operation.deadline || self.extend_deadline(now, thread) {
            self.workload
                .continue_operation(now, thread, ClientEvent::Wake)
        } else {
            self.workload.give_up(thread)
        };
        self.perform_action(now, thread, action);
    }

    fn client_of(&self, thread: usize) -> Address {
        let client = self.thread_clients[thread].as_ref();
        client.expect("the thread has a client").address
    }

    fn perform_action(
        &mut self,
        now: Duration,
        thread: usize,
        action: Result<ClientAction, String>,
    ) {
        match action {
            Ok(ClientAction::Wait(Wait { requests, wake })) => {
                let Some(operation) = &mut self.invoked[thread] else {
                    return;
                };
                if !matches!(self.phase, Phase::Load) {
                    operation.late_requests += requests.len();
                }
                let InvokedOp {
                    invoked, deadline, ..
                } = *operation;
                let address = self.client_of(thread);
                let alarm = wake.map_or(deadline, |wake| wake.min(deadline));
                self.clients.set_alarm(address, Some(alarm));
                for request in requests {
                    self.journal.add_request(self.network.sent(), invoked.index);
                    self.request(now, address, request, self.workload.timeout());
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
        let Some(operation) = self.invoked[thread].take() else {
            return;
        };
        let InvokedOp {
            mut op, invoked, ..
        } = operation;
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
        if let Some(client) = &self.thread_clients[thread] {
            self.clients.forget(client.address);
        }
        // The new session counts its requests from the start, so it needs a new name.
        let needs_name = end.has_crashed && self.workload.clients_retry();
        if let Some(client) = self.thread_clients[thread].take_if(|_| needs_name) {
            self.clients.close(&mut self.network, client.address);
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
            self.rejected.insert(op.notation.f);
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
        if self.epilogue.cut.is_none() {
            return self.history.0.push(op);
        }
        // No checker reads these entries, so they need no file.
        if self.history_exceeds_memory() {
            shorten(&mut op);
        }
        self.epilogue.history.0.push(op);
    }
}

/// Returns whether an error reply says that the node did not understand the request.
fn is_rejection(error: &Edn) -> bool {
    let code = error.get("code").and_then(Edn::as_int);
    let code = code.and_then(|code| u32::try_from(code).ok());
    matches!(code, Some(Error::NOT_SUPPORTED | Error::MALFORMED_REQUEST))
}
