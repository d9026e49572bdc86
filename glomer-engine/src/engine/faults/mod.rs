//! The faults that are in force, and the [kills that wait](crashes) for their moment.
//!
//! # Invariants
//!
//! - The network blocks exactly the links of the active partitions. The end of one fault leaves those of the others.
//! - The nemesis has at most one operation in progress.

mod crash_points;
pub(super) mod crashes;
mod file_names;

use std::sync::Arc;
use std::time::Duration;

use glomer_checkers_core::history::Op;
use glomer_runtime::sim::{Address, Held, Network};

#[derive(Default)]
pub(crate) struct ActiveFaults {
    /// In the order in which the faults began.
    names: Vec<String>,
    /// The blocked links of each partition, with the name of its fault.
    partitions: Vec<(String, Vec<(Address, Address)>)>,
    /// Messages that a fault loses, delays or holds.
    single_messages: Vec<Held>,
    pending: Option<PendingOp>,
    /// Time of the nemesis's last operation, since the start of the load phase.
    last_op: Duration,
}

/// An operation of the nemesis that completes once all nodes have started.
pub(crate) struct PendingOp {
    pub(crate) completion: Op,
    /// The indices of the periods that it ends.
    pub(crate) ended: Vec<usize>,
}

impl ActiveFaults {
    pub(crate) fn names(&self) -> &[String] {
        &self.names
    }

    pub(crate) fn begin(&mut self, fault: &str) {
        if self.names.iter().all(|active| active != fault) {
            self.names.push(fault.to_owned());
        }
    }

    pub(crate) fn end(&mut self, fault: &str) {
        self.names.retain(|active| active != fault);
    }

    pub(crate) fn partition(
        &mut self,
        network: &mut Network<Arc<str>>,
        fault: &str,
        links: Vec<(Address, Address)>,
    ) {
        for (src, dest) in &links {
            network.block(*src, *dest);
        }
        self.partitions.push((fault.to_owned(), links));
    }

    pub(crate) fn heal(&mut self, network: &mut Network<Arc<str>>, fault: &str) {
        network.heal();
        self.partitions.retain(|(owner, _)| owner != fault);
        for (src, dest) in self.partitions.iter().flat_map(|(_, links)| links) {
            network.block(*src, *dest);
        }
    }

    pub(crate) fn add_single_message(&mut self, held: Held) {
        self.single_messages.push(held);
    }

    pub(crate) fn last_single_message(&self) -> Option<Held> {
        self.single_messages.last().copied()
    }

    pub(crate) fn release_single_messages(
        &mut self,
        now: Duration,
        network: &mut Network<Arc<str>>,
    ) {
        for held in self.single_messages.drain(..) {
            network.release(now, held);
        }
    }

    /// Notes that the nemesis acts at this time of the load phase.
    pub(crate) fn note_op(&mut self, passed: Duration) {
        self.last_op = passed;
    }

    /// Returns when an operation that is planned for this time can take place, or `None` while one is in progress.
    ///
    /// Operations that had to wait for the start of a node get a moment each, because a schedule has
    /// only times to keep their order.
    pub(crate) fn moment_for(&self, planned: Duration) -> Option<Duration> {
        if self.has_pending_op() {
            None
        } else if planned < self.last_op {
            Some(self.last_op + Duration::from_nanos(1))
        } else {
            Some(planned)
        }
    }

    pub(crate) fn set_pending_op(&mut self, op: PendingOp) {
        self.pending = Some(op);
    }

    pub(crate) fn has_pending_op(&self) -> bool {
        self.pending.is_some()
    }

    pub(crate) fn take_pending_op(&mut self) -> Option<PendingOp> {
        self.pending.take()
    }
}
