//! Checkers: functions that check a history and return a [`Verdict`].
//!
//! Each kind of object has a checker. In addition, the workbench checks every run with `stats`,
//! [`availability`] and `exceptions`. The figures have the same names as in Maelstrom.

mod availability;
pub(crate) mod bank;
mod consistency;
pub(crate) mod counter;
pub(crate) mod exceptions;
mod final_reads;
pub(crate) mod graph;
mod grouped;
pub(crate) mod kafka;
mod lock;
mod onlooker;
pub(crate) mod order;
pub(crate) mod queue;
pub(crate) mod set_full;
pub(crate) mod stats;
pub(crate) mod txn;
mod unique;

pub use availability::{Availability, availability};
pub use bank::{Bank, BankOp};
pub use consistency::ConsistencyModel;
pub use counter::{CounterOp, counter, counter_at_any_time};
pub use lock::{FencedLock, FencedLockState, LockOp, LockState, Mutex};
pub use onlooker::Onlooker;
pub use order::{Effect, Model, linearizable, sequentially_consistent};
pub use queue::{Delivery, QueueOp, queue};
pub use set_full::{SetOp, set_full};
pub use txn::{ListOp, RegisterOp, list_append, rw_register};
pub use unique::unique;

pub use crate::verdict::{Validity, Verdict, merge_validity};
