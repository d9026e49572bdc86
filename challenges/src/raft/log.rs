//! The log of a node. The disk has a copy, in which the number of an entry is its index. A node drops
//! the oldest entries only after it has stored a snapshot that contains them.

use std::collections::{BTreeSet, VecDeque};

use glomer_runtime::prelude::*;
use serde::{Deserialize, Serialize};
use serde_json::value::{RawValue, to_raw_value};

use super::replica::{Command, DEFAULT_SNAPSHOT_INTERVAL, Replica, StateMachine};
use super::roster::Roster;
use super::snapshot::{self, Outgoing};

/// The name of the log on the disk.
const LOG: &str = "log";
const BASE: &str = "base";
const MACHINE: &str = "machine";

/// The limit of applied entries that a leader keeps for a follower that is catching up.
const MAX_KEPT: u64 = 100_000;

/// The maximum number of entries per message.
const BATCH: usize = 500;

/// The maximum length of the entries in a message, or of a piece of a snapshot, in bytes. A longer entry
/// travels in pieces.
pub(super) const MESSAGE_BYTES: usize = 256 * 1024;

/// The approximate length of an entry without its change, in bytes.
const ENTRY_BYTES: usize = 100;

/// A snapshot is due when the entries since the last one are this many times as long as it.
const GROWTH: usize = 4;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Entry {
    pub(super) term: u64,
    pub(super) command: Command,
}

impl Entry {
    /// Returns the approximate length of its JSON.
    pub(super) fn size(&self) -> usize {
        match &self.command {
            Command::Order(order) => ENTRY_BYTES + order.change.get().len(),
            Command::Roster(_) => ENTRY_BYTES,
        }
    }

    /// Says what follows from a panic of the state machine at this entry.
    pub(super) fn explain_panic(&self, index: u64) -> String {
        let change = match &self.command {
            Command::Order(order) => order.change.get(),
            Command::Roster(_) => "of members",
        };
        format!(
            "Raft ends the node, because `apply` panicked at entry {index}, the change {change:.200}; \
             if this change always panics, it ends each node that applies it, even after a restart: \
             fix `apply`, and restart the nodes with their disks"
        )
    }
}

/// The position of an entry. Like in Raft, the term is compared first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Position {
    pub(super) term: u64,
    pub(super) index: u64,
}

#[derive(Default)]
pub(super) struct Log {
    /// The last dropped entry. The first entry of all has index 1.
    pub(super) base: Position,
    entries: VecDeque<Entry>,
    /// The indexes of the entries with a roster.
    rosters: BTreeSet<u64>,
    /// The base that the last failed snapshot would have given the log.
    refused: u64,
    /// The length of the entries applied since the last snapshot, and the length at which the next one
    /// is due. Both begin at 0 in a loaded or installed log.
    pub(super) applied_bytes: usize,
    due_bytes: usize,
}

impl Log {
    /// Loads the log, the snapshot, and the position of its last entry from the disk.
    pub(super) fn load<M: StateMachine>(
        cx: &Context,
    ) -> Result<(Self, Replica<M>, Position), Error> {
        let disk = cx.disk();
        let base = disk.load(BASE)?.unwrap_or_default();
        let (replica, applied) = disk.load(MACHINE)?.unwrap_or_default();
        let mut log = Self {
            base,
            ..Self::default()
        };
        for (_, entry) in disk.entries::<Entry>(LOG, ..)? {
            if let Command::Order(order) = &entry.command {
                order.read::<M::Change>()?;
            }
            log.remember(entry);
        }
        log.cut_before(cx, base);
        Ok((log, replica, applied))
    }

    /// Replaces the log by a snapshot. `base` is its last entry.
    pub(super) fn install(cx: &Context, base: Position, replica: &RawValue) -> Self {
        cx.disk().put(MACHINE, &(replica, base));
        cx.disk().cut(LOG, ..);
        let log = Self {
            base,
            ..Self::default()
        };
        log.cut_before(cx, base);
        log
    }

    /// Returns the snapshot on the disk. The log has all later entries.
    pub(super) fn snapshot(cx: &Context) -> Outgoing {
        let stored = cx.disk().load(MACHINE).ok().flatten();
        let (json, applied) = stored.expect("a log with dropped entries has a snapshot");
        Outgoing::new(json, applied)
    }

    /// Removes the entries up to `base` from the disk.
    fn cut_before(&self, cx: &Context, base: Position) {
        cx.disk().put(BASE, &base);
        cx.disk().cut(LOG, ..base.index + 1);
    }

    pub(super) fn last(&self) -> Position {
        let index = self.base.index + self.entries.len() as u64;
        self.position(index).unwrap_or(self.base)
    }

    pub(super) fn push(&mut self, cx: &Context, entry: Entry) {
        cx.disk().append(LOG, &entry);
        self.remember(entry);
    }

    fn remember(&mut self, entry: Entry) {
        if let Command::Roster(_) = entry.command {
            self.rosters.insert(self.last().index + 1);
        }
        self.entries.push_back(entry);
    }

    fn offset(&self, index: u64) -> Option<usize> {
        (index.checked_sub(self.base.index + 1)?).try_into().ok()
    }

    /// Returns the position of the entry with this index, if known.
    pub(super) fn position(&self, index: u64) -> Option<Position> {
        if index == self.base.index {
            return Some(self.base);
        }
        let term = self.entries.get(self.offset(index)?)?.term;
        Some(Position { term, index })
    }

    pub(super) fn get(&self, index: u64) -> Option<&Entry> {
        self.entries.get(self.offset(index)?)
    }

    /// Returns the newest roster after this index.
    pub(super) fn roster_after(&self, index: u64) -> Option<&Roster> {
        let newest = self.rosters.last().filter(|newest| **newest > index)?;
        match &self.get(*newest)?.command {
            Command::Roster(roster) => Some(roster),
            Command::Order(_) => None,
        }
    }

    /// Returns the entries after this index, up to the maximum for one message.
    pub(super) fn batch_after(&self, index: u64) -> Vec<Entry> {
        let from = self.offset(index + 1).unwrap_or(0);
        let mut batch = Vec::new();
        let mut bytes = 0;
        for entry in self.entries.iter().skip(from).take(BATCH) {
            bytes += serde_json::to_vec(entry).map_or(0, |json| json.len());
            if bytes > MESSAGE_BYTES && !batch.is_empty() {
                break;
            }
            batch.push(entry.clone());
        }
        batch
    }

    /// Returns the entry with this index, if it is too long for one message.
    pub(super) fn long_entry(&self, index: u64) -> Option<Outgoing> {
        let entry = self
            .get(index)
            .filter(|entry| entry.size() > MESSAGE_BYTES)?;
        let json = to_raw_value(entry).expect("an entry is JSON");
        Some(Outgoing::new(json, self.position(index)?))
    }

    pub(super) fn contains(&self, position: Position) -> bool {
        // Entries before the base are applied, so they are the same on all nodes.
        position.index <= self.base.index || self.position(position.index) == Some(position)
    }

    /// Removes the entries from this index on.
    pub(super) fn truncate(&mut self, cx: &Context, index: u64) {
        let offset = self.offset(index).expect("applied entries stay");
        self.entries.truncate(offset);
        self.rosters.split_off(&index);
        cx.disk().cut(LOG, index..);
    }

    /// Adds entries that follow `previous`. Returns the last index up to which the log matches
    /// that of the sender, or `None` if the log does not contain `previous`.
    pub(super) fn extend(
        &mut self,
        cx: &Context,
        previous: Position,
        entries: Vec<Entry>,
    ) -> Option<u64> {
        if !self.contains(previous) {
            return None;
        }
        let mut index = previous.index;
        for entry in entries {
            index += 1;
            let Some(offset) = self.offset(index) else {
                continue;
            };
            if self
                .entries
                .get(offset)
                .is_none_or(|ours| ours.term != entry.term)
            {
                self.truncate(cx, index);
                self.push(cx, entry);
            }
        }
        Some(index)
    }

    /// Stores a snapshot if one is due, and drops old entries. Keeps those after `needed` within a limit.
    pub(super) fn compact<M: StateMachine>(
        &mut self,
        cx: &Context,
        replica: &Replica<M>,
        applied: u64,
        needed: u64,
    ) {
        // A search seldom has enough operations for the usual interval.
        let is_early = self.refused == 0 && cx.buggify("early_snapshot");
        let interval = if is_early { 0 } else { M::SNAPSHOT_INTERVAL };
        let base = needed
            .max(applied.saturating_sub(MAX_KEPT))
            .min(applied.saturating_sub(interval));
        if base.saturating_sub(self.base.index.max(self.refused)) <= interval {
            return;
        }
        if interval >= DEFAULT_SNAPSHOT_INTERVAL && self.applied_bytes < self.due_bytes {
            return;
        }
        let json = match snapshot::take(replica) {
            Ok(json) => json,
            Err(error) => {
                self.refused = base;
                self.due_bytes = GROWTH * self.applied_bytes;
                return cx.log(format_args!(
                    "Raft keeps its whole log, because it cannot take a snapshot of `{}`: {}",
                    std::any::type_name::<M>(),
                    error.text()
                ));
            }
        };
        self.applied_bytes = 0;
        self.due_bytes = GROWTH * json.get().len();
        let position = self.position(applied).unwrap_or(self.base);
        cx.disk().put(MACHINE, &(json, position));
        while let Some(oldest) = self.position(self.base.index + 1)
            && oldest.index <= base
        {
            self.entries.pop_front();
            self.rosters.remove(&oldest.index);
            self.base = oldest;
        }
        self.cut_before(cx, self.base);
    }
}
