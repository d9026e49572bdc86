//! The storage of raft: in memory, and written through to the disk of a node.

use glomer_runtime::{Context, Error};
use raft::eraftpb::{ConfState, Entry, HardState, Snapshot};
use raft::{GetEntriesContext, RaftState, Storage, StorageError};
use serde::{Deserialize, Serialize};

use crate::node_number;

/// The log of the disk. Its numbers are the indices of raft.
const LOG: &str = "log";

/// An entry or a snapshot on the disk.
#[derive(Default, Serialize, Deserialize)]
struct Stored {
    index: u64,
    term: u64,
    json: String,
}

impl Stored {
    fn new(index: u64, term: u64, data: &[u8]) -> Stored {
        let json = String::from_utf8(data.to_vec()).expect("entries and snapshots are JSON");
        Stored { index, term, json }
    }

    fn into_entry(self) -> Entry {
        Entry {
            index: self.index,
            term: self.term,
            data: self.json.into(),
            ..Entry::default()
        }
    }
}

pub(super) struct DiskStorage {
    cx: Context,
    hard_state: HardState,
    snapshot: Stored,
    /// The entries after the snapshot.
    entries: Vec<Entry>,
}

impl DiskStorage {
    pub(super) fn open(cx: &Context) -> Result<DiskStorage, Error> {
        let disk = cx.disk();
        // The first index of raft is 1.
        disk.cut(LOG, ..1);
        let (term, vote, commit) = disk.load("hard_state")?.unwrap_or_default();
        let entries = disk.entries::<Stored>(LOG, ..)?.into_iter();
        Ok(DiskStorage {
            cx: cx.clone(),
            hard_state: HardState {
                term,
                vote,
                commit,
                ..HardState::default()
            },
            snapshot: disk.load("snapshot")?.unwrap_or_default(),
            entries: entries.map(|(_, entry)| entry.into_entry()).collect(),
        })
    }

    pub(super) fn set_hard_state(&mut self, state: HardState) {
        if state != self.hard_state {
            let stored = (state.term, state.vote, state.commit);
            self.cx.disk().put("hard_state", &stored);
            self.hard_state = state;
        }
    }

    /// Appends entries, which replace those from their first index on.
    pub(super) fn append(&mut self, entries: &[Entry]) {
        let Some(first) = entries.first() else { return };
        self.truncate(first.index);
        for entry in entries {
            let stored = Stored::new(entry.index, entry.term, &entry.data);
            self.cx.disk().append(LOG, &stored);
        }
        self.entries.extend_from_slice(entries);
    }

    /// Replaces the whole log by the leader's snapshot.
    pub(super) fn install(&mut self, snapshot: &Snapshot) {
        let metadata = snapshot.get_metadata();
        self.truncate(metadata.index + 1);
        self.compact(metadata.index, metadata.term, &snapshot.data);
    }

    /// Replaces the entries up to an index by a snapshot.
    pub(super) fn compact(&mut self, index: u64, term: u64, data: &[u8]) {
        self.entries.retain(|entry| entry.index > index);
        self.snapshot = Stored::new(index, term, data);
        self.cx.disk().cut(LOG, ..index + 1);
        self.cx.disk().put("snapshot", &self.snapshot);
    }

    fn truncate(&mut self, from: u64) {
        self.entries.truncate(self.position(from));
        self.cx.disk().cut(LOG, from..);
    }

    /// Returns the position in `entries` of an index after the snapshot.
    fn position(&self, index: u64) -> usize {
        (index - self.snapshot.index - 1) as usize
    }

    fn members(&self) -> ConfState {
        let voters = self.cx.node_ids().iter().map(|id| node_number(id));
        ConfState::from((voters, []))
    }
}

impl Storage for DiskStorage {
    fn initial_state(&self) -> raft::Result<RaftState> {
        Ok(RaftState::new(self.hard_state.clone(), self.members()))
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max_size: impl Into<Option<u64>>,
        _: GetEntriesContext,
    ) -> raft::Result<Vec<Entry>> {
        if low <= self.snapshot.index {
            return Err(StorageError::Compacted.into());
        }
        let mut entries = self.entries[self.position(low)..self.position(high)].to_vec();
        raft::util::limit_size(&mut entries, max_size.into());
        Ok(entries)
    }

    fn term(&self, index: u64) -> raft::Result<u64> {
        if index < self.snapshot.index {
            return Err(StorageError::Compacted.into());
        }
        if index == self.snapshot.index {
            return Ok(self.snapshot.term);
        }
        let entry = self.entries.get(self.position(index));
        Ok(entry.ok_or(StorageError::Unavailable)?.term)
    }

    fn first_index(&self) -> raft::Result<u64> {
        Ok(self.snapshot.index + 1)
    }

    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.snapshot.index + self.entries.len() as u64)
    }

    /// No node requests a snapshot, so the stored one is always recent enough.
    fn snapshot(&self, _request_index: u64, _to: u64) -> raft::Result<Snapshot> {
        let mut snapshot = Snapshot {
            data: self.snapshot.json.clone().into(),
            ..Snapshot::default()
        };
        let metadata = snapshot.mut_metadata();
        metadata.index = self.snapshot.index;
        metadata.term = self.snapshot.term;
        metadata.set_conf_state(self.members());
        Ok(snapshot)
    }
}
