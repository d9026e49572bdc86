//! The types in the fields of a [`Run`](crate::Run) and its [`Results`](crate::Results), for tests that
//! read them.
//!
//! ```
//! use glomer_test::Tested;
//! use glomer_test::record::{EventKind, NetEvent};
//!
//! fn messages_of_n0(tested: &Tested) -> usize {
//!     let is_own = |event: &&NetEvent| event.kind == EventKind::Send && &*event.src == "n0";
//!     tested.run.journal.events().iter().filter(is_own).count()
//! }
//! ```

#[doc(inline)]
pub use glomer_runtime::log::{CaughtPanic, UnhandledError};
#[doc(inline)]
pub use glomer_runtime::sim::{Crash, CrashCause};

pub use crate::checks::verdicts::Verdicts;
pub use crate::explanation::Explanation;
#[doc(inline)]
pub use glomer_engine::internal::drivers::node_errors::{Cause, NodeErrors, OtherLines};
#[doc(inline)]
pub use glomer_engine::internal::drivers::run::{Incident, Timing, Unsettled};
#[doc(inline)]
pub use glomer_engine::internal::drivers::unhandled::ErrorEvent;
#[doc(inline)]
pub use glomer_engine::internal::engine::Hits;
#[doc(inline)]
pub use glomer_engine::internal::engine::epilogue::{
    Epilogue, FailedRequests, Failover, Late, SentRequest, Stuck,
};
#[doc(inline)]
pub use glomer_engine::internal::engine::journal::{
    Counts, CrashEvent, EventKind, Journal, MissingReply, NetEvent, TimerEvent,
};
#[doc(inline)]
pub use glomer_engine::internal::engine::problem::{
    FirstTurnFailure, Limit, NonReply, Problem, ProblemKind,
};
#[doc(inline)]
pub use glomer_engine::internal::engine::wire::LineError;
