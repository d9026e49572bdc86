//! Snapshots, for a node that needs entries that no longer exist. A snapshot is the JSON of a
//! [`Replica`]. The leader sends it in pieces, each after the answer to the one before.

use glomer_runtime::{Disk, Error};
use serde::{Deserialize, Serialize};

use super::log::{MESSAGE_BYTES, Position};
use super::replica::{Replica, StateMachine};

/// A part of the JSON of a snapshot.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Piece {
    /// The last entry in the snapshot.
    pub(super) applied: Position,
    offset: usize,
    text: String,
    is_last: bool,
}

/// The number of bytes that a follower has of a snapshot.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct Received {
    applied: Position,
    bytes: usize,
}

/// A snapshot that the leader sends.
pub(super) struct Outgoing {
    pub(super) applied: Position,
    json: String,
    /// The start of the next piece.
    offset: usize,
}

impl Outgoing {
    /// Takes a snapshot. Returns `None` if a follower could not store it.
    pub(super) fn new<M: StateMachine>(replica: &Replica<M>, applied: Position) -> Option<Self> {
        Disk::check(&(replica, applied)).ok()?;
        let json = serde_json::to_string(replica).ok()?;
        Some(Self {
            applied,
            json,
            offset: 0,
        })
    }

    pub(super) fn piece(&self) -> Piece {
        let end = self.json.floor_char_boundary(self.offset + MESSAGE_BYTES);
        Piece {
            applied: self.applied,
            offset: self.offset,
            text: self.json[self.offset..end].to_owned(),
            is_last: end == self.json.len(),
        }
    }

    /// Continues where the follower is. Returns `false` if the answer says nothing new, so that a
    /// duplicated answer does not duplicate all later pieces.
    pub(super) fn continue_at(&mut self, received: Received) -> bool {
        let Received { applied, bytes } = received;
        let is_new =
            applied == self.applied && bytes != self.offset && self.json.is_char_boundary(bytes);
        if is_new {
            self.offset = bytes;
        }
        is_new
    }
}

/// The pieces that a follower has from the leader of its term.
#[derive(Default)]
pub(super) struct Incoming {
    pub(super) applied: Position,
    json: String,
}

impl Incoming {
    /// Adds a piece if it is the next one. Returns the replica after the last piece.
    pub(super) fn add<M: StateMachine>(
        &mut self,
        piece: Piece,
    ) -> Result<Option<Replica<M>>, Error> {
        if piece.applied > self.applied {
            (self.applied, self.json) = (piece.applied, String::new());
        }
        if (piece.applied, piece.offset) != (self.applied, self.json.len()) {
            return Ok(None);
        }
        self.json.push_str(&piece.text);
        if !piece.is_last {
            return Ok(None);
        }
        let replica = serde_json::from_str(&std::mem::take(&mut self.json));
        replica
            .map_err(|error| Error::crash(format!("cannot read the leader's snapshot: {error}")))
            .map(Some)
    }

    pub(super) fn received(&self) -> Received {
        let (applied, bytes) = (self.applied, self.json.len());
        Received { applied, bytes }
    }
}
