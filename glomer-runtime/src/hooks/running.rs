//! The node that runs on this thread, for loggers, which have no context.

use std::cell::RefCell;
use std::fmt::Display;
use std::rc::{Rc, Weak};

use crate::core::Core;
use crate::node::Node;

thread_local! {
    static RUNNING: RefCell<Weak<Core>> = const { RefCell::new(Weak::new()) };
}

impl<S: 'static> Node<S> {
    /// Runs `code`, and meanwhile receives the lines of [`log_to_running_node`].
    pub(crate) fn receiving_log<R>(&mut self, code: impl FnOnce(&mut Self) -> R) -> R {
        let outer = RUNNING.replace(Rc::downgrade(&self.core));
        let result = code(self);
        RUNNING.set(outer);
        result
    }
}

/// Logs a line as [`Context::log`](crate::Context::log) does, if this thread runs a node whose host follows its
/// states.
pub fn log_to_running_node(line: &dyn Display) {
    // A destructor may log at the end of its thread.
    if let Ok(Some(core)) = RUNNING.try_with(|running| running.borrow().upgrade()) {
        core.log.say(line);
    }
}
