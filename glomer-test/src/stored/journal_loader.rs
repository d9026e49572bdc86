//! Fills a journal with the events of a stored run.

use std::io;
use std::path::{Path, PathBuf};

use glomer_engine::faults::plan::JournalLimits;
use glomer_engine::internal::engine::journal::{Journal, NetEvent};

use super::journal_file::JournalFile;

/// Size of the events that go to the file at once, in bytes.
const BATCH: usize = 4 << 20;

/// A journal that is being filled. As during a run, the events that exceed the memory go to a file.
#[derive(Debug)]
pub(crate) struct JournalLoader {
    pub(super) journal: Journal,
    folder: Option<PathBuf>,
    file: Option<JournalFile>,
}

impl JournalLoader {
    /// Creates an empty journal. Its file, if it needs one, is in this folder and has no name.
    pub(crate) fn new(folder: Option<&Path>) -> JournalLoader {
        let mut journal = Journal::default();
        journal.store_after(JournalLimits::default().memory);
        JournalLoader {
            journal,
            folder: folder.map(Path::to_owned),
            file: None,
        }
    }

    /// Adds an event.
    ///
    /// # Errors
    /// If the file cannot be written, or exceeds the limit of a run.
    pub(crate) fn add(&mut self, event: NetEvent) -> io::Result<()> {
        self.journal.record(event);
        if self.journal.waiting() >= BATCH {
            self.write()?;
        }
        Ok(())
    }

    /// Returns the journal.
    ///
    /// # Errors
    /// As [`add`](JournalLoader::add).
    pub(crate) fn finish(mut self) -> io::Result<Journal> {
        if self.journal.waiting() > 0 {
            self.write()?;
        }
        if let Some(file) = self.file {
            self.journal.add_stored(Box::new(file));
        }
        Ok(self.journal)
    }

    fn write(&mut self) -> io::Result<()> {
        let folder = self.folder.as_ref().ok_or(io::ErrorKind::OutOfMemory)?;
        let file = match &mut self.file {
            Some(file) => file,
            None => self.file.insert(JournalFile::create(folder)?),
        };
        // A run stops storing with the batch that exceeds the limit.
        if file.bytes > JournalLimits::default().file + Journal::BYTES as u64 {
            return Err(io::Error::other("more messages than a run can store"));
        }
        file.add(&self.journal.take_waiting())
    }
}
