//! LMDB, a copy-on-write B-tree. It maps its file, and writes its root with `O_DSYNC`.

use std::path::Path;

use anyhow::Result;
use lmdb::{Cursor, Database, Environment, EnvironmentFlags, Transaction, WriteFlags};

use crate::Set;

pub(crate) struct Lmdb {
    environment: Environment,
    elements: Database,
}

pub(crate) fn open(folder: &Path, syncs: bool) -> Result<Lmdb> {
    let flags = if syncs {
        EnvironmentFlags::empty()
    } else {
        EnvironmentFlags::NO_SYNC
    };
    let environment = Environment::new().set_flags(flags).open(folder)?;
    // LMDB writes the two pages of a new file without a sync. If a power loss keeps only the first, LMDB
    // refuses the file.
    environment.sync(true)?;
    let elements = environment.open_db(None)?;
    Ok(Lmdb {
        environment,
        elements,
    })
}

impl Set for Lmdb {
    fn add(&mut self, element: u64) -> Result<()> {
        let mut transaction = self.environment.begin_rw_txn()?;
        transaction.put(
            self.elements,
            &element.to_be_bytes(),
            &[],
            WriteFlags::empty(),
        )?;
        Ok(transaction.commit()?)
    }

    fn elements(&self) -> Result<Vec<u64>> {
        let transaction = self.environment.begin_ro_txn()?;
        let mut cursor = transaction.open_ro_cursor(self.elements)?;
        let entries = cursor.iter();
        entries
            .map(|entry| Ok(u64::from_be_bytes(entry?.0.try_into()?)))
            .collect()
    }
}
