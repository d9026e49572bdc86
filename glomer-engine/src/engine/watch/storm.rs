//! Ends a run in virtual time whose nodes send far more messages or bytes than any network could carry.
//!
//! In real time, such nodes fall behind, and the run ends at its time limit. Virtual time waits for each
//! turn, so it would hardly advance.

use std::time::Duration;

/// The virtual time in which messages are counted.
const WINDOW: Duration = Duration::from_secs(1);

/// Maximum number of messages in that time, for each node.
const PER_NODE: u64 = 20_000;

/// Small clusters have the limit of this number of nodes.
const FEWEST_NODES: u64 = 5;

/// Further messages that each request of a client allows, for each pair of nodes. Nodes that pass a value on to
/// all others, and acknowledge it, need two.
const PER_REQUEST_AND_PAIR: u64 = 4;

/// Bytes that nodes may send for each message of the limit: about one packet.
const BYTES_PER_MESSAGE: u64 = 1_400;

/// A limit that nodes have exceeded.
pub(super) enum Excess {
    Messages(u64),
    Bytes(u64),
}

/// The messages that nodes have sent in the current second.
pub(super) struct MessageCount {
    nodes: u64,
    began: Duration,
    sent: u64,
    bytes: u64,
    requests: u64,
    /// Messages of earlier seconds that nodes have received in this one.
    backlog: u64,
    backlog_bytes: u64,
}

impl MessageCount {
    pub(super) fn new(nodes: usize) -> MessageCount {
        MessageCount {
            nodes: nodes as u64,
            began: Duration::ZERO,
            sent: 0,
            bytes: 0,
            requests: 0,
            backlog: 0,
            backlog_bytes: 0,
        }
    }

    fn advance(&mut self, now: Duration) {
        if now >= self.began + WINDOW {
            *self = MessageCount {
                began: now,
                ..MessageCount::new(self.nodes as usize)
            };
        }
    }

    pub(super) fn add_request(&mut self, now: Duration) {
        self.advance(now);
        self.requests += 1;
    }

    /// Notes that a node receives a message. One from an earlier second allows an answer, because a node
    /// answers all messages that waited for the end of a fault at once.
    pub(super) fn add_delivery(&mut self, now: Duration, sent: Duration, bytes: usize) {
        self.advance(now);
        if sent < self.began {
            self.backlog += 1;
            self.backlog_bytes += bytes as u64;
        }
    }

    /// Counts messages of this size that a delay has saved, so that the delay hides no storm.
    pub(super) fn add_skipped(&mut self, messages: u64, bytes: usize) {
        self.sent += messages;
        self.bytes += messages * bytes as u64;
    }

    /// Counts a message of a node. Returns the limit that it exceeds, if any.
    pub(super) fn add(&mut self, now: Duration, body: &str) -> Option<Excess> {
        self.advance(now);
        self.sent += 1;
        let for_requests = PER_REQUEST_AND_PAIR * self.nodes * self.nodes * self.requests;
        let limit = PER_NODE * self.nodes.max(FEWEST_NODES) + for_requests + self.backlog;
        self.bytes += body.len() as u64;
        let max_bytes = BYTES_PER_MESSAGE * limit + self.backlog_bytes;
        if self.bytes > max_bytes {
            return Some(Excess::Bytes(max_bytes));
        }
        (self.sent > limit).then_some(Excess::Messages(limit))
    }
}
