//! The input and the result of the searches for a linearizable order.

use super::space::{Action, StateId};

/// An operation in terms of numbers.
#[derive(Clone, Copy, Debug)]
pub(super) struct Call {
    pub(super) action: Action,
    /// The index of its invocation in the history.
    pub(super) invoked: usize,
    /// The index of its return in the history; `None` if the operation is indeterminate.
    pub(super) returned: Option<usize>,
    /// Whether the operation failed. It then acts like a read, but results leave it out.
    pub(super) is_failed: bool,
}

/// A possible state of the object. It refers to operations by their index in the list of calls.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Ending {
    pub(crate) state: StateId,
    /// The last operation that took effect.
    pub(crate) last: Option<usize>,
    /// The operations that were invoked and may still take effect.
    pub(crate) pending: Vec<usize>,
}

pub(crate) enum Found {
    /// The possible states of the object at the end: at least one, and not all of them if they are
    /// many.
    Order(Vec<Ending>),
    /// No order explains the return of this call.
    Stuck {
        call: usize,
        /// The possible states before its return.
        before: Vec<Ending>,
        /// All states in which it can have taken effect; empty if they are too many, or not all known.
        seen: Vec<StateId>,
        room: Room,
    },
    /// The search exceeded its limits. No part of it came further than the return of this call.
    TooMany { call: usize },
}

/// The last time at which a call that no order explains was possible.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Room {
    /// The call was possible until another call returned.
    Until {
        returned: usize,
        /// The call that had made it possible; `None` if it was possible from the start.
        made_by: Option<usize>,
    },
    /// The call is a read, and began after `by` had replaced the value of its only write.
    Replaced { write: usize, by: usize },
    /// The call was never possible.
    Never,
    /// The search no longer has the states of that time.
    Forgotten,
}
