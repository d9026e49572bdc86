//! The consistency models that the search decides, as rules.

use super::schedule::{Event, Phase, commit};
use crate::checker::txn::clean::Order;

/// What a transaction sees of those that commit before it, from weakest to strongest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Isolation {
    /// Any of their versions.
    ReadCommitted,
    /// All writes of a transaction, once it has read one.
    MonotonicAtomicView,
    /// All writes of a transaction, if it ever reads one.
    ReadAtomic,
    /// Also everything that those transactions saw.
    Causal,
    /// Also the appends that a list shows before its own.
    Parallel,
    /// Exactly those that commit before its start.
    Prefix,
    /// The same, and no writer of a key that it writes commits in between.
    Snapshot,
    /// All of them.
    Serial,
}

impl Isolation {
    pub(super) fn reads_snapshots(self) -> bool {
        self >= Self::Prefix
    }

    /// Returns the event at which a transaction reads.
    pub(super) fn start(self, txn: usize) -> Event {
        match self {
            Self::Prefix | Self::Snapshot => Event::new(txn, Phase::Start),
            _ => commit(txn),
        }
    }

    /// Returns the event by which earlier writers of the transaction's keys must have committed.
    pub(super) fn write(self, txn: usize) -> Event {
        match self {
            Self::Snapshot => self.start(txn),
            _ => commit(txn),
        }
    }
}

/// No model in this list implies a later one.
pub(super) const EXACT: [(&str, Isolation, Order); 14] = [
    ("read-committed", Isolation::ReadCommitted, Order::Any),
    (
        "strong-session-read-committed",
        Isolation::ReadCommitted,
        Order::Process,
    ),
    (
        "strong-read-committed",
        Isolation::ReadCommitted,
        Order::RealTime,
    ),
    (
        "monotonic-atomic-view",
        Isolation::MonotonicAtomicView,
        Order::Any,
    ),
    ("read-atomic", Isolation::ReadAtomic, Order::Any),
    ("causal-cerone", Isolation::Causal, Order::Any),
    ("prefix", Isolation::Prefix, Order::Any),
    ("snapshot-isolation", Isolation::Snapshot, Order::Any),
    (
        "strong-session-snapshot-isolation",
        Isolation::Snapshot,
        Order::Process,
    ),
    (
        "strong-snapshot-isolation",
        Isolation::Snapshot,
        Order::RealTime,
    ),
    // Adya's repeatable read differs from serializability only in predicate reads.
    ("repeatable-read", Isolation::Serial, Order::Any),
    ("serializable", Isolation::Serial, Order::Any),
    (
        "strong-session-serializable",
        Isolation::Serial,
        Order::Process,
    ),
    ("strict-serializable", Isolation::Serial, Order::RealTime),
];

/// Rules that can refute their model, but not prove it.
pub(super) const NECESSARY: [(&str, Isolation, Order); 1] = [(
    "parallel-snapshot-isolation",
    Isolation::Parallel,
    Order::Any,
)];
