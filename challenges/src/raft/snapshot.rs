//! Snapshots, for a node that needs entries that no longer exist. A snapshot is the JSON of a
//! [`Replica`]. The leader sends it in pieces, each after the answer to the one before. A long entry
//! travels in the same way, because a transport may refuse it as one message.

use std::panic::{AssertUnwindSafe, catch_unwind};

use glomer_runtime::{Disk, prelude::*};
use serde::{Deserialize, Serialize};
use serde_json::value::{RawValue, to_raw_value};

use super::fingerprint::Fingerprint;
use super::log::{MESSAGE_BYTES, Position};
use super::replica::{Replica, StateMachine};

/// Returns the JSON of a replica, if a node would load the same state machine from it.
pub(super) fn take<M: StateMachine>(replica: &Replica<M>) -> Result<Box<RawValue>, Error> {
    let attempt = AssertUnwindSafe(|| {
        // The disk has the snapshot in a pair with its position.
        Disk::check(&[replica])?;
        let json = to_raw_value(replica).or_abort()?;
        let original = &replica.machine;
        let loaded = &read::<M>(&json)?.machine;
        if Fingerprint::from_data(loaded).or_abort()?
            != Fingerprint::from_data(original).or_abort()?
        {
            return Err(Error::abort(
                "its JSON loads as a state with other data; avoid `Some(None)`, untagged variants with \
                 the same JSON, lists that change their order, and fields that serde writes but does not read",
            ));
        }
        if Fingerprint::from_debug(loaded).or_abort()?
            != Fingerprint::from_debug(original).or_abort()?
        {
            return Err(Error::abort(
                "its JSON loads as a state with another `Debug` text; store each skipped field, and avoid \
                 untagged variants with the same JSON; if the difference does not matter, such as a \
                 cache or a sample of a hash map, leave it out of `Debug`",
            ));
        }
        Ok(json)
    });
    // A panic would repeat on every node, and after every restart.
    catch_unwind(attempt)
        .unwrap_or_else(|_| Err(Error::abort("its serde code or its `Debug` panicked")))
}

pub(super) fn read<M: StateMachine>(json: &RawValue) -> Result<Replica<M>, Error> {
    serde_json::from_str(json.get()).map_err(|error| {
        Error::crash(format!(
            "the state machine does not read the JSON of the snapshot: {error}; change its type or \
             its serde attributes"
        ))
    })
}

/// A part of the JSON of a snapshot, or of a long entry.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Piece {
    /// The last entry in the snapshot, or the long entry itself.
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

/// A snapshot or a long entry that the leader sends.
pub(super) struct Outgoing {
    pub(super) applied: Position,
    json: Box<str>,
    /// The start of the next piece.
    offset: usize,
}

impl Outgoing {
    pub(super) fn new(json: Box<RawValue>, applied: Position) -> Self {
        Self {
            applied,
            json: json.into(),
            offset: 0,
        }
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
    /// Adds a piece if it is the next one. Returns the snapshot after the last piece.
    pub(super) fn add(&mut self, piece: Piece) -> Result<Option<Box<RawValue>>, Error> {
        if piece.applied > self.applied {
            self.applied = piece.applied;
            self.json = String::new();
        }
        if (piece.applied, piece.offset) != (self.applied, self.json.len()) {
            return Ok(None);
        }
        self.json.push_str(&piece.text);
        if !piece.is_last {
            return Ok(None);
        }
        RawValue::from_string(std::mem::take(&mut self.json))
            .map_err(|error| Error::crash(format!("cannot read the leader's pieces: {error}")))
            .map(Some)
    }

    pub(super) fn received(&self) -> Received {
        let applied = self.applied;
        let bytes = self.json.len();
        Received { applied, bytes }
    }
}
