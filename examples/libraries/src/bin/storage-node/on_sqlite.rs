//! SQLite, with a write-ahead log.

use std::path::Path;

use anyhow::Result;
use rusqlite::Connection;

use crate::{Set, sync_files};

pub(crate) fn open(folder: &Path, syncs: bool) -> Result<Connection> {
    sync_files(folder)?;
    let connection = Connection::open(folder.join("set.db"))?;
    connection.pragma_update(None, "synchronous", if syncs { "full" } else { "off" })?;
    connection.pragma_update(None, "journal_mode", "wal")?;
    connection
        .execute_batch("create table if not exists elements (element integer primary key)")?;
    Ok(connection)
}

impl Set for Connection {
    fn add(&mut self, element: u64) -> Result<()> {
        self.execute(
            "insert or ignore into elements values (?)",
            [i64::try_from(element)?],
        )?;
        Ok(())
    }

    fn elements(&self) -> Result<Vec<u64>> {
        let mut query = self.prepare("select element from elements")?;
        let rows = query.query_map([], |row| row.get::<_, i64>(0))?;
        rows.map(|element| Ok(u64::try_from(element?)?)).collect()
    }
}
