//! The storage of omnipaxos on the disk of a node.

use glomer_runtime::Context;
use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::storage::{StopSign, Storage, StorageOp, StorageResult};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::Commands;
use crate::registers::Command;

/// The log of the disk. Its numbers are the indices of omnipaxos.
const LOG: &str = "log";

pub(super) struct DiskStorage(pub(super) Context);

impl DiskStorage {
    fn put(&self, key: &str, value: impl Serialize) -> StorageResult<()> {
        self.0.disk().put(key, &value);
        Ok(())
    }

    fn load<T: DeserializeOwned>(&self, key: &str) -> StorageResult<Option<T>> {
        Ok(self.0.disk().load::<Option<T>>(key)?.flatten())
    }
}

impl Storage<Command> for DiskStorage {
    /// All writes of a turn are atomic, so this needs no transaction.
    fn write_atomically(&mut self, ops: Vec<StorageOp<Command>>) -> StorageResult<()> {
        ops.into_iter().try_for_each(|op| match op {
            StorageOp::AppendEntry(entry) => self.append_entry(entry),
            StorageOp::AppendEntries(entries) => self.append_entries(entries),
            StorageOp::AppendOnPrefix(from, entries) => self.append_on_prefix(from, entries),
            StorageOp::SetPromise(ballot) => self.set_promise(ballot),
            StorageOp::SetDecidedIndex(index) => self.set_decided_idx(index),
            StorageOp::SetAcceptedRound(ballot) => self.set_accepted_round(ballot),
            StorageOp::SetCompactedIdx(index) => self.set_compacted_idx(index),
            StorageOp::Trim(index) => self.trim(index),
            StorageOp::SetStopsign(sign) => self.set_stopsign(sign),
            StorageOp::SetSnapshot(snapshot) => self.set_snapshot(snapshot),
        })
    }

    fn append_entry(&mut self, entry: Command) -> StorageResult<()> {
        self.0.disk().append(LOG, &entry);
        Ok(())
    }

    fn append_entries(&mut self, entries: Vec<Command>) -> StorageResult<()> {
        entries
            .into_iter()
            .try_for_each(|entry| self.append_entry(entry))
    }

    fn append_on_prefix(&mut self, from: usize, entries: Vec<Command>) -> StorageResult<()> {
        self.0.disk().cut(LOG, from as u64..);
        self.append_entries(entries)
    }

    fn trim(&mut self, index: usize) -> StorageResult<()> {
        self.0.disk().cut(LOG, ..index as u64);
        Ok(())
    }

    /// The trait asks for no entries if the log lacks some of them.
    fn get_entries(&self, from: usize, to: usize) -> StorageResult<Vec<Command>> {
        let entries = self.0.disk().entries(LOG, from as u64..to as u64)?;
        if from + entries.len() != to {
            return Ok(Vec::new());
        }
        Ok(entries.into_iter().map(|(_, entry)| entry).collect())
    }

    fn get_suffix(&self, from: usize) -> StorageResult<Vec<Command>> {
        self.get_entries(from, self.0.disk().range(LOG).end as usize)
    }

    fn get_log_len(&self) -> StorageResult<usize> {
        Ok(self.0.disk().range(LOG).count())
    }

    fn set_promise(&mut self, ballot: Ballot) -> StorageResult<()> {
        self.put("promise", ballot)
    }

    fn get_promise(&self) -> StorageResult<Option<Ballot>> {
        self.load("promise")
    }

    fn set_accepted_round(&mut self, ballot: Ballot) -> StorageResult<()> {
        self.put("accepted", ballot)
    }

    fn get_accepted_round(&self) -> StorageResult<Option<Ballot>> {
        self.load("accepted")
    }

    fn set_decided_idx(&mut self, index: usize) -> StorageResult<()> {
        self.put("decided", index)
    }

    fn get_decided_idx(&self) -> StorageResult<usize> {
        Ok(self.load("decided")?.unwrap_or(0))
    }

    fn set_compacted_idx(&mut self, index: usize) -> StorageResult<()> {
        self.put("compacted", index)
    }

    fn get_compacted_idx(&self) -> StorageResult<usize> {
        Ok(self.load("compacted")?.unwrap_or(0))
    }

    fn set_stopsign(&mut self, sign: Option<StopSign>) -> StorageResult<()> {
        self.put("stopsign", sign)
    }

    fn get_stopsign(&self) -> StorageResult<Option<StopSign>> {
        self.load("stopsign")
    }

    fn set_snapshot(&mut self, snapshot: Option<Commands>) -> StorageResult<()> {
        self.put("snapshot", snapshot)
    }

    fn get_snapshot(&self) -> StorageResult<Option<Commands>> {
        self.load("snapshot")
    }
}
