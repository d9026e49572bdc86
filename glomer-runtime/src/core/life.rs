//! The life of a node: from `init` to its end.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use super::request::RequestHeader;

/// Whether a node is ready for requests, and whether it continues.
#[derive(Default)]
pub(crate) struct Life {
    /// Whether the node has sent `init_ok`.
    pub(crate) is_ready: Cell<bool>,
    /// The task of the `init` handler, if the handler waited.
    pub(crate) init_task: Cell<Option<u64>>,
    /// The number of `init` handlers after the current one. Parts have their own.
    pub(crate) later_inits: Cell<usize>,
    /// Whether an `init` handler has succeeded, and the next one has not begun.
    pub(crate) is_next_init_due: Cell<bool>,
    /// Further `init` requests, which came while the `init` handler waited.
    pub(crate) joined: RefCell<Vec<Rc<RequestHeader>>>,
    pub(crate) ends_on_panic: Cell<bool>,
    /// Whether the node has ended itself.
    pub(crate) is_over: Cell<bool>,
    /// The keys and logs whose writes the last panic undid.
    pub(crate) undone: RefCell<Vec<String>>,
}

impl Life {
    /// Moves on to the next `init` handler. Returns false if the current one is the last.
    pub(crate) fn advance_init(&self) -> bool {
        let Some(later) = self.later_inits.get().checked_sub(1) else {
            return false;
        };
        self.later_inits.set(later);
        self.is_next_init_due.set(true);
        true
    }
}
