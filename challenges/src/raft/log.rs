//! The log of a node. The oldest entries are dropped after the state machine has applied them.
//! The disk has a copy, in which the number of an entry is its index, and an older snapshot of
//! the state machine.

use std::collections::VecDeque;

use glomer_runtime::prelude::*;
use serde::{Deserialize, Serialize};

use super::replica::{Command, Replica, StateMachine};

/// The name of the log on the disk.
const LOG: &str = "log";
const BASE: &str = "base";
const MACHINE: &str = "machine";

/// The number of applied entries that a node keeps for nodes that are behind. A node that is
/// further behind gets a snapshot.
const KEPT: usize = 1000;

/// The maximum number of entries per message.
const BATCH: usize = 500;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Entry<C> {
    pub(super) term: u64,
    pub(super) command: Command<C>,
}

/// The position of an entry. Like in Raft, the term is compared first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Position {
    pub(super) term: u64,
    pub(super) index: u64,
}

pub(super) struct Log<M: StateMachine> {
    /// The last dropped entry. The first entry of all has index 1.
    base: Position,
    entries: VecDeque<Entry<M::Change>>,
}

impl<M: StateMachine> Default for Log<M> {
    fn default() -> Self {
        Self {
            base: Position::default(),
            entries: VecDeque::new(),
        }
    }
}

impl<M: StateMachine> Log<M> {
    /// Loads the log, the snapshot, and the position of its last entry from the disk.
    pub(super) fn load(cx: &Context) -> Result<(Self, Replica<M>, Position), Error> {
        let disk = cx.disk();
        let base = disk.load(BASE)?.unwrap_or_default();
        let (replica, applied) = disk.load(MACHINE)?.unwrap_or_default();
        let entries = disk.entries(LOG, ..)?.into_iter();
        let entries = entries.map(|(_, entry)| entry).collect();
        let log = Self { base, entries };
        log.cut_before(cx, base);
        Ok((log, replica, applied))
    }

    /// Replaces the log by a snapshot. `base` is its last entry.
    pub(super) fn install(cx: &Context, base: Position, replica: &Replica<M>) -> Self {
        cx.disk().put(MACHINE, &(replica, base));
        cx.disk().cut(LOG, ..);
        let entries = VecDeque::new();
        let log = Self { base, entries };
        log.cut_before(cx, base);
        log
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

    pub(super) fn push(&mut self, cx: &Context, entry: Entry<M::Change>) {
        cx.disk().append(LOG, &entry);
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

    pub(super) fn get(&self, index: u64) -> Option<&Entry<M::Change>> {
        self.entries.get(self.offset(index)?)
    }

    /// Returns the entries after this index, newest first.
    pub(super) fn newest_after(&self, index: u64) -> impl Iterator<Item = &Entry<M::Change>> {
        let known = self.offset(index + 1).unwrap_or(0);
        self.entries.iter().skip(known).rev()
    }

    /// Returns the entries after this index, up to the maximum for one message.
    pub(super) fn batch_after(&self, index: u64) -> Vec<Entry<M::Change>> {
        let from = self.offset(index + 1).unwrap_or(0);
        self.entries
            .iter()
            .skip(from)
            .take(BATCH)
            .cloned()
            .collect()
    }

    /// Adds entries that follow `previous`. Returns the last index up to which the log matches
    /// that of the sender, or `None` if the log does not contain `previous`.
    pub(super) fn extend(
        &mut self,
        cx: &Context,
        previous: Position,
        entries: Vec<Entry<M::Change>>,
    ) -> Option<u64> {
        // Entries before the base are applied, so they are the same on all nodes.
        let known = previous.index <= self.base.index;
        if !known && self.position(previous.index) != Some(previous) {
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
                self.entries.truncate(offset);
                cx.disk().cut(LOG, index..);
                self.push(cx, entry);
            }
        }
        Some(index)
    }

    /// Drops old entries that this state machine has applied. On the disk, drops many at a time.
    pub(super) fn compact(&mut self, cx: &Context, replica: &Replica<M>, applied: u64) {
        while let Some(oldest) = self.position(self.base.index + 1)
            && oldest.index + KEPT as u64 <= applied
        {
            self.entries.pop_front();
            self.base = oldest;
        }
        if cx.disk().range(LOG).start + (KEPT as u64) < self.base.index {
            let applied = self.position(applied);
            cx.disk()
                .put(MACHINE, &(replica, applied.unwrap_or(self.base)));
            self.cut_before(cx, self.base);
        }
    }
}
