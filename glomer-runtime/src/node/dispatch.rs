//! Dispatches a message: to `init`, to a handler, or to a pending rpc.

use super::Node;
use crate::log::Level;
use crate::macros::{AnyHandler, Bound};
use crate::message::decode::decode_error;
use crate::message::read::{Envelope, KeptReply, RawBody};
use crate::message::{Error, Init, Message};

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
            return self.init(envelope);
        }
        if !self.core.life.is_ready.get() {
            let why = match self.states.first() {
                None => "this node does not know its name yet",
                Some(_) => "this node is not ready: its `init` has not succeeded",
            };
            let error =
                Error::temporarily_unavailable(format!("`{kind}` came before `init`; {why}"));
            return self.core.reply_with_error(request, &error);
        }
        match self.registry.handler(kind) {
            Some(handler) => self.run_handler(handler, body),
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

    fn run_handler(&self, handler: &Bound<dyn AnyHandler>, body: &RawBody<'_>) {
        let (context, function) = (&self.context, handler.function);
        self.run_step(function, Some(&context.request), || {
            function.call(context, &*self.states[handler.place], body);
            self.registry.react(context, &self.states);
        });
    }
}

/// Recognizes replies also by their type, since some peers reply to messages that expect no reply.
fn is_reply(kind: &str) -> bool {
    kind == "error" || kind.ends_with("_ok")
}
