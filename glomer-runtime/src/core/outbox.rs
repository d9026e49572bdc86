//! Sends messages: into the output, or into a queue until their receivers can take them.

use std::borrow::Cow;
use std::cell::{Cell, Ref, RefCell};
use std::time::Duration;

use serde::Serialize;
use serde_json::Value;

use super::held::{HeldMessages, MAX_HELD_BYTES};
use super::{Core, Output, RequestHeader, TimerAction, TimerKey, Write};
use crate::message::Message;
use crate::message::write::{self, ReplyHeader};

/// What a node has sent and written, until the driver takes it.
///
/// It has only whole messages, and none of a step that panicked. `held` is empty unless `is_holding` is set.
#[derive(Default)]
pub(crate) struct Outbox {
    output: RefCell<Output>,
    held: RefCell<HeldMessages>,
    /// Whether the node holds messages until their receivers can take them.
    is_holding: Cell<bool>,
    /// Whether `init_ok` says that the node would hold messages.
    tells_that_it_holds: Cell<bool>,
    /// The longest line that reaches a peer, in bytes, if the driver knows a limit.
    max_line: Cell<Option<usize>>,
}

impl Outbox {
    pub(crate) fn output(&self) -> Ref<'_, Output> {
        self.output.borrow()
    }

    /// Moves the output into `output`, and reuses the memory of that.
    pub(crate) fn swap(&self, output: &mut Output) {
        output.clear();
        std::mem::swap(&mut *self.output.borrow_mut(), output);
    }

    /// Adds a message whose line is written already, without its line feed.
    pub(crate) fn add_line(&self, dest: &str, kind: &str, line: &[u8]) {
        self.output.borrow_mut().push_line(dest, kind, line);
    }

    pub(super) fn add_write(&self, write: &Write<'_>) {
        self.output.borrow_mut().write(write);
    }

    pub(crate) fn max_line(&self) -> Option<usize> {
        self.max_line.get()
    }

    pub(crate) fn set_max_line(&self, bytes: usize) {
        self.max_line.set(Some(bytes));
    }

    pub(crate) fn tells_that_it_holds(&self) -> bool {
        self.tells_that_it_holds.get()
    }

    pub(crate) fn tell_that_it_holds(&self) {
        self.tells_that_it_holds.set(true);
    }

    pub(crate) fn hold(&self) {
        self.is_holding.set(true);
    }

    pub(crate) fn is_holding(&self) -> bool {
        self.is_holding.get()
    }

    /// Notes when `init` first came, from which the wait for services counts.
    pub(crate) fn note_init(&self, now: Duration) {
        self.held.borrow_mut().init = now;
    }

    pub(super) fn release_services(&self) {
        let requests = self.held.borrow_mut().take_to_services();
        self.output.borrow_mut().push_messages(requests.batch());
    }

    /// Sends all messages that the node holds, and holds none from now on.
    pub(crate) fn release(&self) {
        if self.is_holding.replace(false) {
            self.release_services();
            let messages = self.held.borrow_mut().take_to_nodes();
            self.output.borrow_mut().push_messages(messages.batch());
        }
    }

    pub(super) fn begin_step(&self) {
        self.output.borrow_mut().begin_step();
        if self.is_holding() {
            self.held.borrow_mut().begin_step();
        }
    }

    pub(super) fn abort_step(&self) {
        self.output.borrow_mut().abort_step();
        self.held.borrow_mut().abort_step();
    }
}

impl Core {
    /// Returns the `type` with which a scope sends a message. Only nodes know its prefix, so services
    /// and clients get the type unchanged.
    #[inline]
    pub(crate) fn wire_type(
        &self,
        scope: usize,
        dest: &str,
        kind: &'static str,
    ) -> Cow<'static, str> {
        let prefix = self.scopes.prefix(scope);
        if prefix.is_empty() || !(self.life.is_node(dest) || self.life.node_id() == dest) {
            return Cow::Borrowed(kind);
        }
        Cow::Owned([prefix, kind].concat())
    }

    /// Appends a message to the output.
    pub(crate) fn send(
        &self,
        request: &RequestHeader,
        dest: &str,
        kind: &str,
        message: &(impl Message + Serialize),
        msg_id: Option<u64>,
    ) -> serde_json::Result<()> {
        let src = self.life.src();
        let write = |output: &mut Output| {
            output.message(dest, [kind, ""], |lines| {
                let is_forwarded = |own: &[_]| self.is_forwarded(own, request);
                write::message(lines, &src, dest, kind, msg_id, message, &is_forwarded)
            })
        };
        if self.outbox.is_holding() {
            self.hold_or_send(dest, write)
        } else {
            self.send_now(write)
        }
    }

    /// Returns whether these fields are the header of a message to this node. That may be an earlier
    /// message, which has waited in the state.
    fn is_forwarded(&self, own: &[(String, Value)], request: &RequestHeader) -> bool {
        own.iter().any(|(name, value)| match name.as_str() {
            "type" => value
                .as_str()
                .is_some_and(|kind| self.scopes.may_handle(kind)),
            "msg_id" => request.msg_id() == Some(&value.to_string()),
            _ => false,
        })
    }

    /// Delivers a message to the node itself after `delay`.
    pub(crate) fn send_later(
        &self,
        request: &RequestHeader,
        delay: Duration,
        kind: &str,
        message: &(impl Message + Serialize),
    ) -> serde_json::Result<TimerKey> {
        let me = self.life.node_id();
        let mut line = Vec::new();
        let is_forwarded = |own: &[_]| self.is_forwarded(own, request);
        write::message(
            &mut line,
            &self.life.src(),
            me,
            kind,
            None,
            message,
            &is_forwarded,
        )?;

        let due = self.now.get().saturating_add(delay);
        Ok(self.timers.set(due, TimerAction::Handle(line)))
    }

    /// Appends a reply to the output, as [`write::reply`] does. A node never holds a reply.
    pub(crate) fn send_reply(
        &self,
        dest: &str,
        header: &ReplyHeader<'_>,
        only: Option<&'static str>,
        value: &impl Serialize,
    ) -> serde_json::Result<()> {
        let src = self.life.src();
        let write = |lines: &mut Vec<u8>| write::reply(lines, &src, dest, header, only, value);
        self.send_now(|output| output.message(dest, header.kind, write))
    }

    fn send_now<T, E>(&self, write: impl FnOnce(&mut Output) -> Result<T, E>) -> Result<T, E> {
        let written = write(&mut self.outbox.output.borrow_mut())?;
        self.hooks.note_sent();
        Ok(written)
    }

    /// Adds a message through `write`: to the output, or to the messages that the node holds.
    fn hold_or_send<T, E>(
        &self,
        dest: &str,
        write: impl FnOnce(&mut Output) -> Result<T, E>,
    ) -> Result<T, E> {
        let held = &mut *self.outbox.held.borrow_mut();
        let identity = self.life.identity();
        let queue = identity.and_then(|me| held.queue(dest, me, self.now.get(), &self.timers));
        let Some(queue) = queue else {
            return write(&mut self.outbox.output.borrow_mut());
        };
        if queue.len() > MAX_HELD_BYTES {
            queue.clear();
            self.log.warn(format_args!(
                "dropped {MAX_HELD_BYTES} bytes of messages to {dest} and others: no message \
                 but `init` has come yet, so they may not be there"
            ));
        }
        write(queue)
    }
}
