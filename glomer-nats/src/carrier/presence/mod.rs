//! Ends one of two carriers that have the same node, or different lists of nodes.
//!
//! Each carrier repeats its announcement, and a carrier that conflicts with it and ranks higher
//! replies with an objection. A starting carrier then ends. One whose node runs announces itself again,
//! and ends only at a second objection, because the objector may have been about to end.
//!
//! A carrier that was frozen wakes up to a backlog from carriers that may have ended since. So it heeds
//! no other carrier until its own next announcement has returned.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::Identity;
use crate::Name;

/// The time between two announcements.
const INTERVAL: Duration = Duration::from_secs(2);

/// The time for other carriers to object before a node starts.
const SETTLE: Duration = Duration::from_millis(250);

/// The time that an objector has to begin its end, before a carrier asks it again.
const RECHECK: Duration = Duration::from_millis(500);

/// The time after which a carrier forgets an objection, or the announcement of a peer.
const MEMORY: Duration = Duration::from_secs(8);

/// The time past its deadline after which a carrier concludes that it was frozen.
const FROZEN: Duration = Duration::from_secs(1);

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
    /// A carrier of `844cf0d6`, which may run during an update, sends neither this field nor the next.
    backing: Option<Backing>,
    /// When the announcement was sent, by the announcer's clock. An objection repeats the time of the
    /// announcement that it answers.
    announced_at: Option<Duration>,
    host: String,
    pid: u32,
}

/// The running carriers that have one list of nodes. More outrank fewer.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Backing {
    carriers: usize,
    /// The incarnation of the one that started first.
    first: String,
}

impl Presence {
    /// Describes a carrier in this process. `started` is in nanoseconds since 1970.
    pub(super) fn new(identity: &Identity, started: u64, random: u64) -> Self {
        Self {
            id: identity.id.to_string(),
            nodes: identity.nodes.iter().map(Name::to_string).collect(),
            // The larger string wins, so an earlier start gets a larger one.
            incarnation: format!("-{:016x}{random:016x}", u64::MAX - started),
            is_settled: false,
            backing: None,
            announced_at: None,
            host: nix::unistd::gethostname()
                .map_or_else(|_| "?".to_owned(), |name| name.to_string_lossy().into()),
            pid: std::process::id(),
        }
    }

    /// A carrier whose node runs outranks a starting one, whatever the clocks of their machines say.
    fn outranks(&self, other: &Self) -> bool {
        if self.nodes != other.nodes && self.backing.is_some() && other.backing.is_some() {
            return (self.is_settled, &self.backing) > (other.is_settled, &other.backing);
        }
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
    /// When the carrier last noticed that it had been frozen.
    thawed_at: Duration,
    /// Whether its input may still be from before that time.
    has_backlog: bool,
    /// The earliest announcement that another objection must answer, to end the carrier.
    recheck_at: Option<Duration>,
    /// The carriers of the other nodes that have the same list.
    peers: BTreeMap<String, Peer>,
    is_ending: bool,
}

struct Peer {
    incarnation: String,
    heard_at: Duration,
}

impl Announcer {
    pub(super) fn new(own: Presence) -> Self {
        Self {
            own,
            next_announcement: Duration::ZERO,
            settles_at: None,
            thawed_at: Duration::ZERO,
            has_backlog: false,
            recheck_at: None,
            peers: BTreeMap::new(),
            is_ending: false,
        }
    }

    pub(super) fn presence(&self) -> &Presence {
        &self.own
    }

    /// Returns whether the node may run.
    pub(super) fn is_settled(&self) -> bool {
        self.own.is_settled
    }

    pub(super) fn begin_to_end(&mut self) {
        self.is_ending = true;
    }

    /// Returns when to call [`tick`](Self::tick) next.
    pub(super) fn deadline(&self) -> Duration {
        self.next_announcement
            .min(self.settles_at.unwrap_or(Duration::MAX))
    }

    /// Returns the announcement, if one is due.
    pub(super) fn tick(&mut self, now: Duration) -> Option<Presence> {
        self.advance(now);
        if self.settles_at.take_if(|at| *at <= now).is_some() {
            self.own.is_settled = true;
        }
        if now < self.next_announcement {
            return None;
        }
        self.next_announcement = now + INTERVAL;
        (!self.is_ending).then(|| self.presence_for(Some(now)))
    }

    /// Handles an announcement. Returns the objection to it, if this carrier has one.
    pub(super) fn handle_announcement(
        &mut self,
        now: Duration,
        other: &Presence,
    ) -> Option<Presence> {
        self.advance(now);
        if other.incarnation == self.own.incarnation {
            self.handle_own_announcement(now, other);
        }
        if self.has_backlog || self.is_ending {
            return None;
        }

        if other.id != self.own.id && other.nodes == self.own.nodes {
            let peer = Peer {
                incarnation: other.incarnation.clone(),
                heard_at: now,
            };
            self.peers.insert(other.id.clone(), peer);
        } else {
            self.peers.remove(&other.id);
        }
        if !self.own.conflicts_with(other) {
            return None;
        }
        if other.outranks(&self.own) {
            // A late announcement may come from a carrier that this one replaces. Only a reply shows
            // that both have run at the same time.
            self.next_announcement = now;
            return None;
        }
        Some(self.presence_for(other.announced_at))
    }

    fn handle_own_announcement(&mut self, now: Duration, own: &Presence) {
        if own.announced_at < Some(self.thawed_at) {
            return;
        }
        // The server has now processed the subscriptions of this carrier, and sent all that came before.
        self.has_backlog = false;
        if !self.own.is_settled {
            self.settles_at.get_or_insert(now + SETTLE);
        }
    }

    /// Handles a reply to this carrier's announcement.
    ///
    /// # Errors
    /// Returns an error if this carrier must end.
    pub(super) fn handle_reply(&mut self, now: Duration, other: &Presence) -> Result<(), String> {
        self.advance(now);
        let announced_at = other.announced_at.unwrap_or(now);
        let objects = self.own.conflicts_with(other) && other.outranks(&self.own);
        if !objects || self.is_ending || announced_at < self.thawed_at {
            return Ok(());
        }
        if !self.own.is_settled {
            return Err(self.own.yield_to(other));
        }

        let recheck_at = match self.recheck_at {
            Some(at) if announced_at < at => at,
            Some(at) if announced_at < at + MEMORY => return Err(self.own.yield_to(other)),
            _ if other.nodes == self.own.nodes => now + RECHECK,
            // This carrier may not have heard all of its peers yet.
            _ => now + RECHECK + INTERVAL,
        };
        self.recheck_at = Some(recheck_at);
        if now < recheck_at {
            self.next_announcement = self.next_announcement.min(recheck_at);
        }
        Ok(())
    }

    /// Notices if the carrier was frozen, and counts its backing.
    fn advance(&mut self, now: Duration) {
        if now > self.deadline() + FROZEN {
            self.thawed_at = now;
            self.has_backlog = true;
            self.next_announcement = now;
            self.settles_at = None;
            self.recheck_at = None;
        }

        self.peers.retain(|_, peer| now < peer.heard_at + MEMORY);
        let incarnations = self.peers.values().map(|peer| &peer.incarnation);
        self.own.backing = Some(Backing {
            carriers: 1 + self.peers.len(),
            first: incarnations.fold(&self.own.incarnation, Ord::max).clone(),
        });
    }

    fn presence_for(&self, announced_at: Option<Duration>) -> Presence {
        Presence {
            announced_at,
            ..self.own.clone()
        }
    }
}
