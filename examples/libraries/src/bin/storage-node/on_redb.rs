//! redb, a copy-on-write B-tree in one file.

use std::path::Path;

use anyhow::Result;
use redb::{Database, Durability, ReadableDatabase, ReadableTable, TableDefinition};

use crate::Set;

const ELEMENTS: TableDefinition<u64, ()> = TableDefinition::new("elements");

pub(crate) struct Redb {
    database: Database,
    durability: Durability,
}

pub(crate) fn open(folder: &Path, syncs: bool) -> Result<Redb> {
    let database = Database::create(folder.join("set.redb"))?;
    let transaction = database.begin_write()?;
    transaction.open_table(ELEMENTS)?;
    transaction.commit()?;
    let durability = if syncs {
        Durability::Immediate
    } else {
        Durability::None
    };
    Ok(Redb {
        database,
        durability,
    })
}

impl Set for Redb {
    fn add(&mut self, element: u64) -> Result<()> {
        let mut transaction = self.database.begin_write()?;
        transaction.set_durability(self.durability)?;
        transaction.open_table(ELEMENTS)?.insert(element, ())?;
        Ok(transaction.commit()?)
    }

    fn elements(&self) -> Result<Vec<u64>> {
        let table = self.database.begin_read()?.open_table(ELEMENTS)?;
        table.iter()?.map(|entry| Ok(entry?.0.value())).collect()
    }
}
