//! okaywal, a write-ahead log that recycles its segments. A checkpoint replaces a file that lists the elements.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use anyhow::Result;
use okaywal::{Configuration, Entry, EntryId, LogManager, SegmentReader, WriteAheadLog};

use crate::{Set, sync_files, value};

const CHECKPOINT: &str = "checkpoint";

type Elements = Arc<Mutex<BTreeSet<u64>>>;

pub(crate) struct Okaywal {
    log: WriteAheadLog,
    elements: Elements,
}

pub(crate) fn open(folder: &Path) -> Result<Okaywal> {
    sync_files(folder)?;
    let elements = Elements::default();
    let checkpoint = folder.join(CHECKPOINT);
    if checkpoint.exists() {
        *elements.lock().unwrap() = serde_json::from_slice(&fs::read(checkpoint)?)?;
    }
    let log = Configuration::default_for(folder)
        .preallocate_bytes(16 * 1024)
        .checkpoint_after_bytes(12 * 1024)
        .open(Manager {
            folder: folder.to_owned(),
            elements: elements.clone(),
        })?;
    Ok(Okaywal { log, elements })
}

impl Set for Okaywal {
    fn add(&mut self, element: u64) -> Result<()> {
        // The commit may start a checkpoint, which must include this element.
        self.elements.lock().unwrap().insert(element);
        let mut entry = self.log.begin_entry()?;
        entry.write_chunk(&[&element.to_be_bytes()[..], &value(element)].concat())?;
        entry.commit()?;
        Ok(())
    }

    fn elements(&self) -> Result<Vec<u64>> {
        Ok(self.elements.lock().unwrap().iter().copied().collect())
    }
}

#[derive(Debug)]
struct Manager {
    folder: PathBuf,
    elements: Elements,
}

impl LogManager for Manager {
    fn recover(&mut self, entry: &mut Entry<'_>) -> io::Result<()> {
        let chunks = match entry.read_all_chunks() {
            // A torn entry has a wrong checksum, or ends early.
            Err(error)
                if matches!(
                    error.kind(),
                    ErrorKind::InvalidData | ErrorKind::UnexpectedEof
                ) =>
            {
                None
            }
            result => result?,
        };
        for chunk in chunks.unwrap_or_default() {
            let key = chunk.first_chunk().ok_or(ErrorKind::InvalidData)?;
            self.elements
                .lock()
                .unwrap()
                .insert(u64::from_be_bytes(*key));
        }
        Ok(())
    }

    fn checkpoint_to(
        &mut self,
        _: EntryId,
        _: &mut SegmentReader,
        _: &WriteAheadLog,
    ) -> io::Result<()> {
        let json = serde_json::to_vec(&*self.elements.lock().unwrap())?;
        let draft = self.folder.join("draft");
        fs::write(&draft, json)?;
        File::open(&draft)?.sync_all()?;
        fs::rename(draft, self.folder.join(CHECKPOINT))?;
        File::open(&self.folder)?.sync_all()
    }
}
