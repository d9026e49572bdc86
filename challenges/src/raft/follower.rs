//! What the leader knows about another node, and what it sends to that node.

use std::time::Duration;

use glomer_runtime::Context;

use super::log::Log;
use super::snapshot::{Outgoing, Piece};

/// The time without an answer after which a follower gets only empty heartbeats.
const SILENCE: Duration = Duration::from_millis(1500);

/// The time without an answer after which the leader drops the snapshot of a follower.
const ABSENCE: Duration = Duration::from_secs(10);

/// The leader's knowledge about another node.
#[derive(Default)]
pub(super) struct Follower {
    /// Its run, if the node considers itself a voting member.
    pub(super) run: Option<u64>,
    /// The index of the next entry to send.
    pub(super) next: u64,
    /// The index up to which its log matches the leader's.
    pub(super) matched: u64,
    /// The last round in which the node confirmed the leader, and the last round that was sent to
    /// it.
    pub(super) confirmed: u64,
    pub(super) asked: u64,
    /// Whether the node has answered with this cluster's identity. A node from before identities follows
    /// any leader, so entries would spoil its log.
    pub(super) is_in_cluster: bool,
    pub(super) heard: Duration,
    pub(super) sent: Duration,
    pub(super) unanswered: bool,
    pub(super) snapshot: Option<Outgoing>,
    pub(super) long_entry: Option<Outgoing>,
}

impl Follower {
    /// Returns whether the node may be down or in another cluster, so that it gets no data.
    pub(super) fn is_silent(&self, now: Duration) -> bool {
        !self.is_in_cluster || self.heard + SILENCE < now
    }

    /// Returns the index after which the node will need the leader's entries, if it is likely to come
    /// for them. Without these entries, a busy leader would send one snapshot after the other.
    pub(super) fn needs_after(&self, now: Duration) -> Option<u64> {
        match &self.snapshot {
            Some(snapshot) => Some(snapshot.applied.index),
            None => (!self.is_silent(now)).then_some(self.next - 1),
        }
    }

    /// Returns the next piece of the next entry, if the node answers and that entry is long.
    pub(super) fn entry_piece(&mut self, now: Duration, log: &Log) -> Option<Piece> {
        let begun = self
            .long_entry
            .take()
            .filter(|entry| entry.applied.index == self.next);
        if !self.is_silent(now) && self.next > log.base.index {
            self.long_entry = begun.or_else(|| log.long_entry(self.next));
        }
        self.long_entry.as_ref().map(Outgoing::piece)
    }

    /// Returns the next piece of a snapshot, if the node answers and needs one.
    pub(super) fn piece(&mut self, cx: &Context, log: &Log) -> Option<Piece> {
        let now = cx.now();
        let needs_snapshot = self.next <= log.base.index;
        let is_absent = self.heard + ABSENCE < now;
        let is_outdated = |snapshot: &mut Outgoing| snapshot.applied < log.base;
        self.snapshot
            .take_if(|snapshot| !needs_snapshot || is_absent || is_outdated(snapshot));
        if !needs_snapshot || self.is_silent(now) {
            return None;
        }
        Some(
            self.snapshot
                .get_or_insert_with(|| Log::snapshot(cx))
                .piece(),
        )
    }
}
