//! persy, copy-on-write records and a journal in one file.

use std::fs::{self, File};
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use persy::Config;

use crate::{Set, sync_files, value};

const ELEMENTS: &str = "elements";

pub(crate) struct Persy(persy::Persy);

pub(crate) fn open(folder: &Path) -> Result<Persy> {
    let path = folder.join("set.persy");
    if !path.exists() {
        create(&path)?;
    }
    sync_files(folder)?;
    Ok(Persy(persy::Persy::open(path, Config::new())?))
}

/// Creates the file under another name, because persy does not guarantee an atomic creation.
fn create(path: &Path) -> Result<()> {
    let draft = path.with_extension("new");
    if draft.exists() {
        fs::remove_file(&draft)?;
    }
    persy::Persy::create(&draft)?;
    let database = persy::Persy::open(&draft, Config::new())?;
    let mut transaction = database.begin()?;
    transaction.create_segment(ELEMENTS)?;
    transaction.prepare()?.commit()?;
    drop(database);

    File::open(&draft)?.sync_all()?;
    Ok(fs::rename(draft, path)?)
}

impl Set for Persy {
    fn add(&mut self, element: u64) -> Result<()> {
        let record = [&element.to_be_bytes()[..], &value(element)].concat();
        let mut transaction = self.0.begin()?;
        transaction.insert(ELEMENTS, &record)?;
        Ok(transaction.prepare()?.commit()?)
    }

    fn elements(&self) -> Result<Vec<u64>> {
        let mut elements = Vec::new();
        for (_, record) in self.0.scan(ELEMENTS)? {
            let (key, stored) = record.split_first_chunk().context("a record has no key")?;
            let element = u64::from_be_bytes(*key);
            ensure!(stored == value(element), "{element} has a damaged value");
            elements.push(element);
        }
        Ok(elements)
    }
}
