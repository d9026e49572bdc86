//! Runs steps. A step is one call of a function, or one poll of a task.

use std::fmt::Display;

use super::Node;
use crate::core::{Origin, RequestHeader};
use crate::message::Error;

impl<S: 'static> Node<S> {
    /// Runs a handler or a periodic function for the current request, and the `on_change` functions, as one step.
    pub(crate) fn run_function(&self, origin: Origin, call: impl FnOnce()) {
        self.run_step(&origin, Some(&self.context.request), || {
            call();
            self.registry.react(&self.context, &self.states);
        });
        self.note_step(|| Some(origin));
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
