//! What a node does within its turns, from which a test derives the cause of each message.

use std::cell::RefCell;

use super::Hooks;

/// An event within a node.
#[derive(Clone, Copy, Debug)]
pub enum TraceEvent {
    /// The node begins to handle the line with this number, counted from 1.
    Line(u64),
    /// The node begins to run a timer, which has this index among those that the driver takes next.
    Timer(usize),
    /// A step begins, after the node has spawned this many tasks.
    Step(usize),
    /// The step polls the task with this number.
    Poll(usize),
    /// The step panicked, so its messages never leave.
    Undone,
    /// The current line completes the RPC with this `msg_id`.
    Completed(u64),
    /// The current line is a reply that no RPC waits for.
    Ignored,
    /// The step takes the reply or the timeout of the RPC with this `msg_id`.
    Consumed(u64),
    /// The node sends a message.
    Sent,
    /// That message is the request of the RPC with this `msg_id`.
    Called(u64),
}

impl Hooks {
    /// Makes the node keep its events. Only the run that explains a failed test needs them.
    pub(crate) fn turn_trace_on(&self) {
        self.events.get_or_init(RefCell::default);
    }

    #[inline]
    pub(crate) fn trace(&self, event: impl FnOnce() -> TraceEvent) {
        if let Some(events) = self.events.get() {
            events.borrow_mut().push(event());
        }
    }

    pub(crate) fn take_trace(&self) -> Vec<TraceEvent> {
        self.events.get().map(RefCell::take).unwrap_or_default()
    }
}
