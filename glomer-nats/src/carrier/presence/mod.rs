//! Ends one of two carriers that have the same node, or different lists of nodes.
//!
//! Each carrier repeats its announcement, and a carrier that conflicts with it and ranks higher
//! replies. The announcer then ends. A rank only ever rises, so two carriers never end each other.

#[cfg(test)]
mod tests;

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::Identity;
use crate::Name;

/// The time between two announcements.
const INTERVAL: Duration = Duration::from_secs(2);

/// The time for other carriers to object before a node starts.
const SETTLE: Duration = Duration::from_millis(250);

/// The announcement of a carrier.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Presence {
    /// The node of the carrier.
    pub(crate) id: String,
    /// The nodes of the cluster, according to the carrier.
    pub(crate) nodes: Vec<String>,
    /// A unique identifier of the carrier, which also ranks it.
    incarnation: String,
    /// Whether the carrier has started to carry.
    is_settled: bool,
    host: String,
    pid: u32,
}

impl Presence {
    /// Describes a carrier in this process. `started` is in nanoseconds since 1970.
    pub(super) fn new(identity: &Identity, started: u64, random: u64) -> Self {
        Self {
            id: identity.id.to_string(),
            nodes: identity.nodes.iter().map(Name::to_string).collect(),
            // Carriers of all versions prefer the larger string, so an earlier start gets a larger one.
            // Older versions send only random digits. These sort above the `-`, and so count as earlier.
            incarnation: format!("-{:016x}{random:016x}", u64::MAX - started),
            is_settled: false,
            host: nix::unistd::gethostname()
                .map_or_else(|_| "?".to_owned(), |name| name.to_string_lossy().into()),
            pid: std::process::id(),
        }
    }

    /// A carrier whose node runs outranks a starting one, whatever the clocks of their machines say.
    fn outranks(&self, other: &Self) -> bool {
        (self.is_settled, &self.incarnation) > (other.is_settled, &other.incarnation)
    }

    fn conflicts_with(&self, other: &Self) -> bool {
        self.incarnation != other.incarnation && (self.id == other.id || self.nodes != other.nodes)
    }

    /// Returns the error with which this carrier gives way to a conflicting one.
    fn yield_to(&self, other: &Self) -> String {
        let id = &self.id;
        if other.id == *id {
            return format!(
                "the cluster already has a node {id}: {other}. End that carrier, or give this one \
                 another --id or --cluster"
            );
        }
        format!(
            "this carrier has --nodes {}, and {other} has --nodes {}. All carriers of a \
             cluster need the same nodes in the same order: end the carriers with another list, \
             or give this one another --cluster",
            self.nodes.join(","),
            other.nodes.join(",")
        )
    }
}

impl fmt::Display for Presence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { id, host, pid, .. } = self;
        write!(f, "the carrier of {id} on {host} (process {pid})")
    }
}

/// Decides when a carrier announces itself, starts its node, objects, and ends.
pub(super) struct Announcer {
    own: Presence,
    next_announcement: Duration,
    settles_at: Option<Duration>,
}

impl Announcer {
    pub(super) fn new(own: Presence) -> Self {
        Self {
            own,
            next_announcement: Duration::ZERO,
            settles_at: None,
        }
    }

    pub(super) fn presence(&self) -> &Presence {
        &self.own
    }

    /// Returns whether the node may run.
    pub(super) fn is_settled(&self) -> bool {
        self.own.is_settled
    }

    /// Returns when to call [`tick`](Self::tick) next.
    pub(super) fn deadline(&self) -> Duration {
        self.next_announcement
            .min(self.settles_at.unwrap_or(Duration::MAX))
    }

    /// Returns whether an announcement is due.
    pub(super) fn tick(&mut self, now: Duration) -> bool {
        if self.settles_at.take_if(|at| *at <= now).is_some() {
            self.own.is_settled = true;
        }
        let is_due = self.next_announcement <= now;
        if is_due {
            self.next_announcement = now + INTERVAL;
        }
        is_due
    }

    /// Handles an announcement. Returns whether this carrier objects, by replying with its own.
    pub(super) fn handle_announcement(&mut self, now: Duration, other: &Presence) -> bool {
        if other.incarnation == self.own.incarnation && !self.own.is_settled {
            // The server has now processed the subscriptions of this carrier.
            self.settles_at.get_or_insert(now + SETTLE);
        }
        if !self.own.conflicts_with(other) {
            return false;
        }
        if other.outranks(&self.own) {
            // A late announcement may come from a carrier that this one replaces. Only a reply shows
            // that both have run at the same time.
            self.next_announcement = now;
            return false;
        }
        true
    }

    /// Handles a reply to this carrier's announcement. Older versions reply even without a conflict.
    ///
    /// # Errors
    /// Returns an error if this carrier must end.
    pub(super) fn handle_reply(&self, other: &Presence) -> Result<(), String> {
        if self.own.conflicts_with(other) && other.outranks(&self.own) {
            return Err(self.own.yield_to(other));
        }
        Ok(())
    }
}
