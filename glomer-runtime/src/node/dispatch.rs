//! Dispatches a message: to `init`, to a handler, or to a pending rpc.

use super::Node;
use crate::context::Context;
use crate::core::{Identity, TimerAction};
use crate::log::Level;
use crate::macros::{AnyHandler, AnyShared};
use crate::message::decode::{decode, decode_error};
use crate::message::read::{Envelope, KeptReply, RawBody};
use crate::message::{Error, Init, Message};
use crate::panic;

impl<S: 'static> Node<S> {
    pub(super) fn dispatch(&mut self, envelope: &Envelope<'_>) {
        let Envelope { line, src, body } = envelope;
        if self.core.identity.get().is_none()
            && let Some(dest) = envelope.dest()
        {
            // Replies to requests before `init` come from the name that the sender used.
            self.core.called.get_or_init(|| dest);
        }
        let kind = body.kind.as_deref();
        if body.in_reply_to.is_some() || kind.is_some_and(is_reply) {
            return self.take_reply(envelope);
        }
        self.context.set_request(src, body.msg_id, line.len());
        let request = &self.context.request;
        let Some(kind) = kind else {
            let error = Error::malformed_request("the body has no `type`");
            return self.core.reply_with_error(request, &error);
        };
        if kind == Init::TYPE {
            return self.init(body);
        }
        let state = self.state.as_ref();
        let Some(state) = state.filter(|_| self.core.life.is_ready.get()) else {
            let why = match &self.state {
                None => "this node does not know its name yet",
                Some(_) => "this node is not ready: its `init` has not succeeded",
            };
            let error =
                Error::temporarily_unavailable(format!("`{kind}` came before `init`; {why}"));
            return self.core.reply_with_error(request, &error);
        };
        match self.registry.handler(kind) {
            Some(handler) => run_handler(&self.context, &**state, handler, body),
            None => {
                let error = Error::not_supported(self.registry.explain_missing(kind));
                self.core.reply_with_error(request, &error);
            }
        }
    }

    /// Returns whether a message shows that all nodes have started. `init`, replies of services and
    /// the node's own messages do not show it.
    pub(super) fn shows_that_all_started(&self, envelope: &Envelope<'_>) -> bool {
        let Envelope { src, body, .. } = envelope;
        let kind = body.kind.as_deref().unwrap_or_default();
        let is_reply = body.in_reply_to.is_some() || is_reply(kind);
        !is_reply && kind != Init::TYPE && *src != self.core.node_id()
    }

    pub(super) fn take_reply(&mut self, envelope: &Envelope<'_>) {
        let Envelope { src, body, .. } = envelope;
        let kind = body.kind.as_deref().unwrap_or("untyped");
        let reply = || match kind {
            "error" => Err(decode_error(body)),
            _ => Ok(KeptReply::of(body)),
        };
        let msg_id = body.in_reply_to.and_then(|digits| digits.parse().ok());
        let core = &self.core;
        let is_awaited =
            msg_id.is_some_and(|msg_id| core.rpcs.complete(msg_id, Some(src), reply, &core.timers));
        if !is_awaited {
            self.core.log(Level::Debug, || {
                format!("ignored `{kind}` from {src}: no rpc waits for it")
            });
        }
    }

    pub(super) fn init(&mut self, body: &RawBody<'_>) {
        let request = &self.context.request;
        let init = match decode::<Init>(body) {
            Ok(init) => init,
            Err(error) => return self.core.reply_with_error(request, &error),
        };
        if let Some(identity) = self.core.identity.get() {
            if identity.node_id == init.node_id {
                // The network may deliver `init` twice, and each request gets a reply.
                return if self.core.life.is_ready.get() {
                    self.core.reply::<Init>(request, Ok(()));
                } else if self.core.is_init_running() {
                    self.core.life.joined.borrow_mut().push(request.clone());
                } else {
                    self.run_init_handler(body);
                };
            }
            let text = format!("this node is already called {}", identity.node_id);
            return self
                .core
                .reply_with_error(request, &Error::precondition_failed(text));
        }
        let make = &mut self.make;
        let state = match panic::catch(|| make(&init)) {
            Ok(state) => state,
            Err(report) => {
                self.core
                    .log(Level::Error, || format!("creating the state {report}"));
                let error = Error::crash("the node could not create its state");
                return self.core.reply_with_error(request, &error);
            }
        };
        let known = self.names.take_if(|names| **names == *init.node_ids);
        let node_ids = known.unwrap_or_else(|| init.node_ids.into());
        let identity = Identity::new(init.node_id, node_ids);
        // Only this line sets the identity, and it was unset above.
        let _ = self.core.identity.set(identity);
        self.core.init_came();
        self.core.log(Level::Info, || {
            format!("node {} starts", self.core.node_id())
        });
        for (index, every) in self.registry.every.iter().enumerate() {
            let due = self.core.now.get().saturating_add(every.period());
            self.core.timers.set(due, TimerAction::RunEvery(index));
        }
        self.state = Some(state);
        self.run_init_handler(body);
    }

    /// Runs the `init` handler, or replies to `init` if there is none.
    pub(super) fn run_init_handler(&self, body: &RawBody<'_>) {
        let Some(state) = &self.state else { return };
        match self.registry.handler(Init::TYPE) {
            Some(handler) => run_handler(&self.context, &**state, handler, body),
            None => self.core.reply::<Init>(&self.context.request, Ok(())),
        }
    }
}

/// Recognizes replies also by their type, since some peers reply to messages that expect no reply.
fn is_reply(kind: &str) -> bool {
    kind == "error" || kind.ends_with("_ok")
}

fn run_handler(
    context: &Context,
    state: &dyn AnyShared,
    handler: &'static dyn AnyHandler,
    body: &RawBody<'_>,
) {
    let core = &context.core;
    core.begin_turn();
    if let Err(report) = panic::catch(|| handler.call(context, state, body)) {
        core.panicked(handler, &report, Some(&context.request));
    }
}
