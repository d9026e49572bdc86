//! The requests of clients that wait for a reply.

use std::collections::HashMap;
use std::time::Duration;

/// The maximum number of clients in each of the two generations.
const MAX_CLIENTS: usize = 32 * 1024;

/// The minimum time for which a client is stored, unless there are too many.
const STORED_FOR: Duration = Duration::from_secs(60);

/// Requests by the reply subjects of their clients. The node can still reply to a request that is
/// no longer stored. But the client of such a request gets no error if the node ends.
#[derive(Debug, Default)]
pub(super) struct PendingRequests {
    young: HashMap<String, PendingRequest>,
    old: HashMap<String, PendingRequest>,
    rotated: Duration,
}

/// The request of a client.
#[derive(Debug)]
pub(super) struct PendingRequest {
    /// The time at which the node received it.
    pub(super) at: Duration,
    /// Its `msg_id`, in the original notation.
    pub(super) msg_id: Option<String>,
}

impl PendingRequests {
    pub(super) fn add(&mut self, now: Duration, reply: &str, msg_id: Option<&str>) {
        if self.young.len() >= MAX_CLIENTS || now - self.rotated > STORED_FOR {
            self.rotated = now;
            self.old = std::mem::take(&mut self.young);
        }
        let msg_id = msg_id.map(str::to_owned);
        self.young
            .insert(reply.to_owned(), PendingRequest { at: now, msg_id });
    }

    pub(super) fn take(&mut self, reply: &str) -> Option<PendingRequest> {
        self.young.remove(reply).or_else(|| self.old.remove(reply))
    }

    /// Removes and returns all clients.
    pub(super) fn drain(&mut self) -> impl Iterator<Item = (String, PendingRequest)> + use<> {
        std::mem::take(&mut self.young)
            .into_iter()
            .chain(std::mem::take(&mut self.old))
    }
}
