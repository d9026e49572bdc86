//! Checkers: functions that check a history and return a [`Verdict`].
//!
//! Each kind of object has a checker. In addition, the workbench checks every run with `stats`,
//! [`availability`] and `exceptions`. The figures have the same names as in Maelstrom.

mod availability;
#[doc(hidden)]
pub mod bank;
mod consistency;
#[doc(hidden)]
pub mod counter;
mod exceptions;
mod final_reads;
mod grouped;
#[doc(hidden)]
pub mod kafka;
mod lock;
mod onlooker;
pub(crate) mod order;
#[doc(hidden)]
pub mod queue;
#[doc(hidden)]
pub mod set_full;
mod stats;
#[doc(hidden)]
pub mod txn;
mod unique;

pub use availability::{Availability, availability};
pub use bank::{Bank, BankOp};
pub use consistency::ConsistencyModel;
pub use counter::{CounterOp, counter, counter_at_any_time};
#[doc(hidden)]
pub use exceptions::exceptions;
pub use lock::{FencedLock, LockOp, Mutex};
pub use onlooker::Onlooker;
pub use order::{Effect, Model, linearizable, sequentially_consistent};
pub use queue::{Delivery, QueueOp, queue};
#[doc(hidden)]
pub use set_full::SetOnlooker;
pub use set_full::{SetOp, set_full};
#[doc(hidden)]
pub use stats::stats;
pub use txn::{ListOp, RegisterOp, list_append, rw_register};
pub use unique::unique;

pub use crate::verdict::{Validity, Verdict, merge_validity};
