//! The identity of a cluster. Two clusters use the same terms and indexes for different entries, so
//! Raft's log matching cannot tell them apart.
//!
//! A leader with an empty log draws an id, which belongs to its first entry. Like that entry, the id is
//! tentative until it is committed: a later leader may replace both. A leader serves no request before
//! then, so each node with client data has a final id.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The default is the identity of all clusters whose disks and messages predate identities.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Identity {
    pub(super) id: u64,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_tentative: bool,
}

impl Identity {
    pub(super) fn tentative(id: u64) -> Self {
        Self {
            id,
            is_tentative: true,
        }
    }

    /// Returns whether a node with this identity may follow, or vote for, a node with the other one.
    pub(super) fn accepts(self, other: Self) -> bool {
        self.is_tentative || self.id == other.id
    }

    /// Returns whether the two nodes belong to different clusters for good.
    pub(super) fn is_foreign(self, other: Self) -> bool {
        !self.accepts(other) && !other.accepts(self)
    }
}

impl fmt::Display for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.id)
    }
}
