//! Runs steps. A step is one call of a function, or one poll of a task.

use std::fmt::Display;

use super::Node;
use crate::core::RequestHeader;
use crate::dispatch::{self, Target};
use crate::message::read::Envelope;
use crate::message::{Error, Init, Message};

impl<S: 'static> Node<S> {
    /// Passes a message to its handler or its RPC.
    pub(super) fn dispatch(&mut self, envelope: &Envelope<'_>) {
        let Envelope { line, src, body } = envelope;
        self.core.life.note_dest(|| envelope.dest());
        if dispatch::is_reply(body) {
            return dispatch::take_reply(&self.core, envelope);
        }
        self.context.set_request(src, body.msg_id, line.len());
        match dispatch::target(&self.core, &self.registry, body) {
            Ok(Target::Init) => self.init(envelope),
            Ok(Target::Handler(handler)) => {
                self.context.enter(handler.scope);
                let context = &self.context;
                let function = handler.function;
                self.run_step(function, Some(&context.request), || {
                    function.call(context, &*self.states[handler.scope], body);
                    self.registry.react(context, &self.states);
                });
                self.note_step(|| Some(function.origin()));
            }
            Err(error) => self.core.reply_with_error(&self.context.request, &error),
        }
    }

    /// Returns whether a message shows that all nodes have started. `init`, replies of services and
    /// the node's own messages do not show it.
    pub(super) fn shows_that_all_started(&self, envelope: &Envelope<'_>) -> bool {
        let Envelope { src, body, .. } = envelope;
        let is_init = body.kind.as_deref() == Some(Init::TYPE);
        !dispatch::is_reply(body) && !is_init && *src != self.core.life.node_id()
    }

    /// Runs code of the user. If the code panics, undoes its effects and fails `request`.
    pub(super) fn run_step(
        &self,
        what: &dyn Display,
        request: Option<&RequestHeader>,
        code: impl FnOnce(),
    ) {
        self.core.begin_step();
        if let Err(report) = self.core.catch(code) {
            self.panicked(what, &report, request);
        }
    }

    /// Undoes the step that has panicked, and replies to its request with an error.
    pub(super) fn panicked(
        &self,
        what: &dyn Display,
        report: &str,
        request: Option<&RequestHeader>,
    ) {
        self.core.undo_step(what, report);
        if let Some(request) = request.filter(|request| request.msg_id().is_some()) {
            let error = Error::crash(format!("{what} panicked"));
            self.core.reply_with_error(request, &error);
        }
    }
}
