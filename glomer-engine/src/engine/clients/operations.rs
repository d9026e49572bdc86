//! The current operation of each thread, with its deadline and its client.
//!
//! Invariant: each operation ends. Once the network is healed, its deadline moves at most `MAX_EXTENSIONS` times.

use std::time::Duration;

use glomer_checkers_core::history::typed::Moment;
use glomer_runtime::sim::Address;

use crate::workloads::run::Invocation;

/// An operation fails a run only after this many requests on a healed network, because its client may still be
/// backing off from a fault. To send them, it gets its time again, up to `MAX_EXTENSIONS` times.
const MIN_REQUESTS: usize = 12;
const MAX_EXTENSIONS: u32 = 10;

pub(crate) struct Operations {
    invoked: Vec<Option<InvokedOp>>,
    /// The client of each thread, and the process for which it was opened.
    clients: Vec<Option<(Address, u64)>>,
}

/// An operation that has been invoked and has not completed.
pub(crate) struct InvokedOp {
    op: Invocation,
    invoked: Moment,
    /// When the run gives it up.
    deadline: Duration,
    /// How often the deadline has moved because its client sent few requests.
    extensions: u32,
    /// Number of its requests since the time limit, or since the run healed the network for it.
    late_requests: usize,
}

impl Operations {
    pub(crate) fn new(threads: usize) -> Operations {
        Operations {
            invoked: (0..threads).map(|_| None).collect(),
            clients: vec![None; threads],
        }
    }

    pub(crate) fn begin(
        &mut self,
        thread: usize,
        op: Invocation,
        invoked: Moment,
        deadline: Duration,
    ) {
        self.invoked[thread] = Some(InvokedOp {
            op,
            invoked,
            deadline,
            extensions: 0,
            late_requests: 0,
        });
    }

    pub(crate) fn end(&mut self, thread: usize) -> Option<(Invocation, Moment)> {
        let InvokedOp { op, invoked, .. } = self.invoked[thread].take()?;
        Some((op, invoked))
    }

    pub(crate) fn get(&self, thread: usize) -> Option<&InvokedOp> {
        self.invoked[thread].as_ref()
    }

    pub(crate) fn get_mut(&mut self, thread: usize) -> Option<&mut InvokedOp> {
        self.invoked[thread].as_mut()
    }

    /// Gives all operations a new deadline, because the run has just healed the network for them.
    pub(crate) fn note_healing(&mut self, deadline: Duration) {
        for operation in self.invoked.iter_mut().flatten() {
            operation.deadline = deadline;
            operation.late_requests = 0;
        }
    }

    pub(crate) fn client(&self, thread: usize) -> Option<(Address, u64)> {
        self.clients[thread]
    }

    /// Returns the former client.
    pub(crate) fn replace_client(
        &mut self,
        thread: usize,
        client: Option<(Address, u64)>,
    ) -> Option<Address> {
        let (former, _) = std::mem::replace(&mut self.clients[thread], client)?;
        Some(former)
    }
}

impl InvokedOp {
    pub(crate) fn invoked(&self) -> Moment {
        self.invoked
    }

    pub(crate) fn function(&self) -> &str {
        &self.op.notation.f
    }

    pub(crate) fn deadline(&self) -> Duration {
        self.deadline
    }

    pub(crate) fn add_late_requests(&mut self, count: usize) {
        self.late_requests += count;
    }

    /// Returns whether its client has tried so often on a healed network that more time would not help.
    pub(crate) fn is_endless(&self) -> bool {
        self.late_requests >= MIN_REQUESTS
    }

    /// Moves the deadline. Returns whether the operation may continue.
    pub(crate) fn extend(&mut self, deadline: Duration) -> bool {
        self.deadline = deadline;
        self.extensions += 1;
        self.extensions <= MAX_EXTENSIONS
    }
}
