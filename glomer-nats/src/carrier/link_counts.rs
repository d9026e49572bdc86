//! Numbers the messages between nodes during a test, to notice those that NATS loses.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The header with the number of a message on its link, from 1.
pub(super) const NUMBER: &str = "Glomer-Seq";

/// The messages of a node in this run, by the other node.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct LinkCounts {
    sent: BTreeMap<String, u64>,
    /// The count stops at the first missing message.
    arrived: BTreeMap<String, u64>,
}

impl LinkCounts {
    /// Returns the number of the next message to `dest`.
    pub(super) fn next_number(&mut self, dest: &str) -> u64 {
        let sent = self.sent.entry(dest.to_owned()).or_default();
        *sent += 1;
        *sent
    }

    /// Notes a message before a fault drops or delays it.
    pub(super) fn note_arrival(&mut self, src: &str, number: u64) {
        if number == self.arrived_from(src) + 1 {
            self.arrived.insert(src.to_owned(), number);
        }
    }

    #[cfg(feature = "test")]
    pub(crate) fn sent_to(&self, dest: &str) -> u64 {
        self.sent.get(dest).copied().unwrap_or(0)
    }

    pub(crate) fn arrived_from(&self, src: &str) -> u64 {
        self.arrived.get(src).copied().unwrap_or(0)
    }
}
