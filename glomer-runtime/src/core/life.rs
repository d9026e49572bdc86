//! The life of a node: from `init` to its end.

use std::borrow::Cow;
use std::cell::{Cell, OnceCell, RefCell};
use std::panic::Location;
use std::rc::Rc;

use super::identity::Identity;
use super::request::RequestHeader;
use crate::message::write::Src;

/// How far a node has come. It only moves forward: the node learns its identity, runs its `init` handlers, and
/// becomes ready. After a panic, it may be over.
#[derive(Default)]
pub(crate) struct Life {
    identity: OnceCell<Identity>,
    /// The name by which other nodes address this one, before `init` gives it.
    called: OnceCell<String>,
    /// The task of the `init` handler, if the handler waited.
    init_task: Cell<Option<u64>>,
    /// The number of `init` handlers that have succeeded. Each part may have one.
    inits_done: Cell<usize>,
    inits: Cell<usize>,
    /// Whether an `init` handler has succeeded, and the next one has not begun.
    is_next_init_due: Cell<bool>,
    /// Further `init` requests, which came while the `init` handler waited.
    joined: RefCell<Vec<Rc<RequestHeader>>>,
    is_ready: Cell<bool>,
    ends_on_panic: Cell<bool>,
    /// The call that makes a panic in the current step end the node.
    fatal: Cell<Option<&'static Location<'static>>>,
    is_over: Cell<bool>,
}

impl Life {
    /// Returns `None` before `init`.
    pub(crate) fn identity(&self) -> Option<&Identity> {
        self.identity.get()
    }

    pub(crate) fn node_id(&self) -> &str {
        match self.identity() {
            Some(identity) => &identity.node_id,
            None => self.called.get().map_or("", String::as_str),
        }
    }

    /// Returns how each message of this node begins.
    pub(super) fn src(&self) -> Cow<'_, Src> {
        match self.identity() {
            Some(identity) => Cow::Borrowed(&identity.src),
            None => Cow::Owned(Src::new(self.node_id())),
        }
    }

    /// Returns whether a name is that of a node of the cluster.
    pub(crate) fn is_node(&self, name: &str) -> bool {
        self.identity().is_some_and(|me| me.is_node(name))
    }

    /// Notes the `dest` of a message. Replies before `init` come from the first such name.
    pub(crate) fn note_dest(&self, dest: impl FnOnce() -> Option<String>) {
        if self.identity().is_none()
            && let Some(dest) = dest()
        {
            self.called.get_or_init(|| dest);
        }
    }

    /// Gives the node its identity, and the number of `init` handlers that it must run.
    pub(crate) fn start(&self, identity: Identity, inits: usize) {
        assert!(self.identity.set(identity).is_ok(), "a node starts once");
        self.inits.set(inits);
    }

    /// Returns the index of the `init` handler that runs now, or next.
    pub(crate) fn current_init(&self) -> usize {
        self.inits_done.get()
    }

    /// Moves on to the next `init` handler. Returns false if the current one is the last.
    pub(crate) fn advance_init(&self) -> bool {
        let next = self.inits_done.get() + 1;
        if next >= self.inits.get() {
            return false;
        }
        self.inits_done.set(next);
        self.is_next_init_due.set(true);
        true
    }

    /// Returns true once after each [`advance_init`](Self::advance_init) that has moved on.
    pub(crate) fn take_next_init_due(&self) -> bool {
        self.is_next_init_due.take()
    }

    pub(crate) fn init_task(&self) -> Option<u64> {
        self.init_task.get()
    }

    pub(crate) fn set_init_task(&self, number: u64) {
        self.init_task.set(Some(number));
    }

    /// Lets a repeated `init` wait for the result of the first.
    pub(crate) fn join_init(&self, request: Rc<RequestHeader>) {
        self.joined.borrow_mut().push(request);
    }

    pub(crate) fn take_joined(&self) -> Vec<Rc<RequestHeader>> {
        self.joined.take()
    }

    pub(super) fn become_ready(&self) {
        self.is_ready.set(true);
    }

    /// Returns whether `init` has succeeded.
    pub(crate) fn is_ready(&self) -> bool {
        self.is_ready.get()
    }

    pub(crate) fn end_on_panic(&self) {
        self.ends_on_panic.set(true);
    }

    pub(crate) fn end_if_step_panics(&self, call: &'static Location<'static>) {
        self.fatal.set(Some(call));
    }

    pub(super) fn begin_step(&self) {
        self.fatal.set(None);
    }

    /// Ends the node if it cannot continue after a panic. Returns the call in this step that demands it, if any.
    pub(super) fn abort_step(&self) -> Option<&'static Location<'static>> {
        let fatal = self.fatal.take();
        if fatal.is_some() || self.ends_on_panic.get() {
            self.is_over.set(true);
        }
        fatal
    }

    /// Returns whether the node has ended itself.
    pub(crate) fn is_over(&self) -> bool {
        self.is_over.get()
    }
}
