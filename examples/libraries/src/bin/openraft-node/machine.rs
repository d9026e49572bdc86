//! The registers as a state machine of openraft. They are in memory only, and have no snapshots.

use std::io::Cursor;
use std::sync::{Arc, Mutex, MutexGuard};

use libraries::registers::Registers;
use openraft::storage::RaftStateMachine;
use openraft::{
    EmptyNode, Entry, EntryPayload, LogId, RaftSnapshotBuilder, Snapshot, SnapshotMeta,
    StoredMembership,
};

use crate::types::{Outcome, Stored, Types};

type Members = StoredMembership<u64, EmptyNode>;

#[derive(Default)]
struct State {
    applied: Option<LogId<u64>>,
    members: Members,
    registers: Registers,
}

impl State {
    fn apply(&mut self, entry: Entry<Types>) -> Option<Outcome> {
        self.applied = Some(entry.log_id);
        match entry.payload {
            EntryPayload::Normal(command) => {
                let answer = self.registers.apply(command)?;
                return Some(answer.map_err(|error| error.code()));
            }
            EntryPayload::Membership(members) => self.members = Members::new(self.applied, members),
            EntryPayload::Blank => {}
        }
        None
    }
}

#[derive(Clone, Default)]
pub(crate) struct Machine(Arc<Mutex<State>>);

impl Machine {
    pub(crate) fn read(&self, key: u64) -> Outcome {
        self.state()
            .registers
            .read(key)
            .map_err(|error| error.code())
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().expect("a panic ends the process")
    }
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotBuilder = Machine;

    async fn applied_state(&mut self) -> Stored<(Option<LogId<u64>>, Members)> {
        let state = self.state();
        Ok((state.applied, state.members.clone()))
    }

    async fn apply<I: IntoIterator<Item = Entry<Types>> + Send>(
        &mut self,
        entries: I,
    ) -> Stored<Vec<Option<Outcome>>> {
        let mut state = self.state();
        Ok(entries
            .into_iter()
            .map(|entry| state.apply(entry))
            .collect())
    }

    async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot<Types>>> {
        Ok(None)
    }

    async fn get_snapshot_builder(&mut self) -> Machine {
        self.clone()
    }

    async fn begin_receiving_snapshot(&mut self) -> Stored<Box<Cursor<Vec<u8>>>> {
        unreachable!("snapshots are off")
    }

    async fn install_snapshot(
        &mut self,
        _: &SnapshotMeta<u64, EmptyNode>,
        _: Box<Cursor<Vec<u8>>>,
    ) -> Stored<()> {
        unreachable!("snapshots are off")
    }
}

impl RaftSnapshotBuilder<Types> for Machine {
    async fn build_snapshot(&mut self) -> Stored<Snapshot<Types>> {
        unreachable!("snapshots are off")
    }
}
