//! Limits on the memory that the messages of nodes can fill. docs/reference/limits.md lists them.
//!
//! Invariant: only client requests raise a limit, so nodes cannot make room for themselves.

use glomer_checkers_core::edn::Edn;

use crate::engine::record::problem::{Limit, Problem, ProblemKind};

/// The share of a node in the [`memory_limit`], in bytes.
pub const PER_NODE: usize = 2 << 20;

/// Small clusters have the limit of this number of nodes.
const FEWEST_NODES: usize = 64;

/// Approximate memory of a message in flight without its body, in bytes.
const PER_MESSAGE: usize = 256;

/// Memory for the data of services, and what each request of a client adds to it, in bytes.
const SERVICES: usize = 64 << 20;
const SERVICES_PER_REQUEST: usize = 64 << 10;

/// A read may return all that clients have written. So a reply may be this many times as large as all requests.
const REPLY_FACTOR: usize = 4;

/// Memory for the parts of replies beyond that, in bytes.
const LARGE_REPLIES: usize = 32 << 20;

/// Twice what an acknowledged broadcast from each of 25 nodes to all others takes.
const FLOOD_PER_REQUEST: u64 = 2_500;

/// Returns the limit for the messages in flight of a cluster, in bytes. Drivers have it for their pipes.
pub fn memory_limit(nodes: usize) -> usize {
    PER_NODE.saturating_mul(nodes.max(FEWEST_NODES))
}

/// The memory for messages in flight, for replies and for services.
#[derive(Default)]
pub(crate) struct Allowance {
    in_flight: usize,
    requests: usize,
    request_bytes: usize,
    large_replies: usize,
}

impl Allowance {
    pub(crate) fn add_in_flight(&mut self, body: &str) {
        self.in_flight += PER_MESSAGE + body.len();
    }

    pub(crate) fn remove_in_flight(&mut self, body: &str) {
        self.in_flight = self.in_flight.saturating_sub(PER_MESSAGE + body.len());
    }

    /// Returns the problem if the network of so many nodes has no room for a message.
    pub(crate) fn check_network(&self, nodes: usize, body: &str) -> Option<ProblemKind> {
        let bytes = memory_limit(nodes);
        (self.in_flight + body.len() > bytes).then_some(ProblemKind::Flood { bytes })
    }

    pub(crate) fn add_request(&mut self, body: &str) {
        self.requests += 1;
        self.request_bytes += parsed_size(body);
    }

    /// Returns whether so many messages are a flood: far more than the requests of clients explain.
    pub(crate) fn is_flood(&self, messages: u64) -> bool {
        messages > FLOOD_PER_REQUEST * (self.requests as u64 + 1)
    }

    /// Counts a reply to a client. Returns the problem if the reply exceeds the limit.
    pub(crate) fn add_reply(&mut self, node: &str, body: &str) -> Option<Problem> {
        self.large_replies += parsed_size(body).saturating_sub(REPLY_FACTOR * self.request_bytes);
        (self.large_replies > LARGE_REPLIES).then(|| {
            let headline = format!(
                "{node} sent a client a reply of {} bytes, and replies that are far larger than all \
                 requests now exceed their limit of {} MiB of memory; reply with less data",
                body.len(),
                LARGE_REPLIES >> 20
            );
            Problem::of(node, Limit::Replies.exceeded(headline))
        })
    }

    /// Returns the problem if services that store so many bytes have no room for a request.
    pub(crate) fn check_services(&self, node: &str, stored: usize, body: &str) -> Option<Problem> {
        let limit = SERVICES + SERVICES_PER_REQUEST * self.requests;
        // A service keeps two strings for each value.
        (stored + body.len() + parsed_size(body) > limit).then(|| {
            let headline = format!(
                "{node} sent a service a request of {} bytes, and the data of services now exceeds its \
                 limit of {} MiB of memory; use fewer keys or smaller values",
                body.len(),
                limit >> 20
            );
            Problem::of(node, Limit::Services.exceeded(headline))
        })
    }
}

/// Estimates the memory that JSON takes after parsing, in bytes.
pub fn parsed_size(json: &str) -> usize {
    let bytes = json.as_bytes();
    let members = memchr::memchr_iter(b',', bytes).count();
    // A list or a map begins with room for four members.
    let collections = memchr::memchr2_iter(b'[', b'{', bytes).count();
    bytes.len() + size_of::<Edn>() * (members + 4 * collections)
}
