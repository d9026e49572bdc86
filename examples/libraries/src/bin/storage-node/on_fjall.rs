//! fjall, a log-structured merge tree with a journal and background threads.

use std::path::Path;

use anyhow::Result;
use fjall::{Database, Keyspace, KeyspaceCreateOptions, PersistMode};

use crate::Set;

pub(crate) struct Fjall {
    database: Database,
    elements: Keyspace,
    mode: PersistMode,
}

pub(crate) fn open(folder: &Path, syncs: bool) -> Result<Fjall> {
    let database = Database::builder(folder).open()?;
    let elements = database.keyspace("elements", KeyspaceCreateOptions::default)?;
    let mode = if syncs {
        PersistMode::SyncAll
    } else {
        PersistMode::Buffer
    };
    Ok(Fjall {
        database,
        elements,
        mode,
    })
}

impl Set for Fjall {
    fn add(&mut self, element: u64) -> Result<()> {
        self.elements.insert(element.to_be_bytes(), [])?;
        Ok(self.database.persist(self.mode)?)
    }

    fn elements(&self) -> Result<Vec<u64>> {
        let keys = self.elements.iter().map(|entry| entry.key());
        keys.map(|key| Ok(u64::from_be_bytes((*key?).try_into()?)))
            .collect()
    }
}
