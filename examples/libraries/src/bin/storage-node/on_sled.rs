//! sled, a log-structured B-tree.

use std::fs::File;
use std::path::Path;

use anyhow::{Result, ensure};
use sled::{Config, Db};

use crate::{Set, value};

pub(crate) struct Sled(Db);

pub(crate) fn open(folder: &Path) -> Result<Sled> {
    // Each `add` flushes, so no background flusher is needed.
    let database = Config::new().path(folder).flush_every_ms(None).open()?;
    // sled never syncs its settings, and does not open if they are torn.
    File::open(folder.join("conf"))?.sync_all()?;
    Ok(Sled(database))
}

impl Set for Sled {
    fn add(&mut self, element: u64) -> Result<()> {
        self.0.insert(element.to_be_bytes(), value(element))?;
        self.0.flush()?;
        Ok(())
    }

    fn elements(&self) -> Result<Vec<u64>> {
        let mut elements = Vec::new();
        for entry in self.0.iter() {
            let (key, stored) = entry?;
            let element = u64::from_be_bytes(key[..].try_into()?);
            ensure!(stored == value(element), "{element} has a damaged value");
            elements.push(element);
        }
        Ok(elements)
    }
}
