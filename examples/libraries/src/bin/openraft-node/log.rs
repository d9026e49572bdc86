//! The log of openraft: in memory, and as a file of changes that a restart replays.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::fs::{self, File};
use std::io::{self, Write};
use std::ops::RangeBounds;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard};

use openraft::storage::{LogFlushed, RaftLogStorage};
use openraft::{Entry, LogId, LogState, RaftLogReader, Vote};
use serde::{Deserialize, Serialize};

use crate::types::{Stored, Types};

/// A line of the file.
#[derive(Serialize, Deserialize)]
enum Change {
    Vote(Vote<u64>),
    Append(Entry<Types>),
    Truncate(u64),
    Commit(Option<LogId<u64>>),
}

#[derive(Default)]
struct Content {
    vote: Option<Vote<u64>>,
    entries: BTreeMap<u64, Entry<Types>>,
    committed: Option<LogId<u64>>,
}

impl Content {
    fn apply(&mut self, change: Change) {
        match change {
            Change::Vote(vote) => self.vote = Some(vote),
            Change::Append(entry) => _ = self.entries.insert(entry.log_id.index, entry),
            Change::Truncate(from) => _ = self.entries.split_off(&from),
            Change::Commit(id) => self.committed = id,
        }
    }
}

#[derive(Clone)]
pub(crate) struct Log {
    content: Arc<Mutex<Content>>,
    file: Arc<File>,
    saves_committed: bool,
}

impl Log {
    pub(crate) fn open(folder: &Path, saves_committed: bool) -> io::Result<Log> {
        fs::create_dir_all(folder)?;
        let path = folder.join("log.jsonl");
        let file = File::options().create(true).append(true).open(&path)?;
        let mut content = Content::default();
        for line in fs::read_to_string(&path)?.lines() {
            content.apply(serde_json::from_str(line)?);
        }
        Ok(Log {
            content: Arc::new(Mutex::new(content)),
            file: Arc::new(file),
            saves_committed,
        })
    }

    /// Does not sync, because the fault `kill` loses no write. A real node must.
    fn write(&self, change: Change) {
        let line = serde_json::to_string(&change).expect("changes are JSON") + "\n";
        let written = (&*self.file).write_all(line.as_bytes());
        written.expect("the node cannot continue without its log");
        self.content().apply(change);
    }

    fn content(&self) -> MutexGuard<'_, Content> {
        self.content.lock().expect("a panic ends the process")
    }
}

impl RaftLogReader<Types> for Log {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + Send>(
        &mut self,
        range: R,
    ) -> Stored<Vec<Entry<Types>>> {
        let content = self.content();
        let entries = content.entries.range(range);
        Ok(entries.map(|(_, entry)| entry.clone()).collect())
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Log;

    async fn get_log_state(&mut self) -> Stored<LogState<Types>> {
        Ok(LogState {
            last_purged_log_id: None,
            last_log_id: self
                .content()
                .entries
                .values()
                .last()
                .map(|entry| entry.log_id),
        })
    }

    async fn get_log_reader(&mut self) -> Log {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Stored<()> {
        self.write(Change::Vote(*vote));
        Ok(())
    }

    async fn read_vote(&mut self) -> Stored<Option<Vote<u64>>> {
        Ok(self.content().vote)
    }

    /// The trait's default does nothing.
    async fn save_committed(&mut self, id: Option<LogId<u64>>) -> Stored<()> {
        if self.saves_committed {
            self.write(Change::Commit(id));
        }
        Ok(())
    }

    async fn read_committed(&mut self) -> Stored<Option<LogId<u64>>> {
        Ok(self.content().committed)
    }

    async fn append<I: IntoIterator<Item = Entry<Types>> + Send>(
        &mut self,
        entries: I,
        flushed: LogFlushed<Types>,
    ) -> Stored<()> {
        for entry in entries {
            self.write(Change::Append(entry));
        }
        flushed.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, from: LogId<u64>) -> Stored<()> {
        self.write(Change::Truncate(from.index));
        Ok(())
    }

    async fn purge(&mut self, _: LogId<u64>) -> Stored<()> {
        unreachable!("snapshots are off")
    }
}
