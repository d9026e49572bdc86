//! Writes the history and the messages of a large run to files during the run.

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};

use glomer_engine::faults::plan::{JournalLimits, Plan};
use glomer_engine::internal::engine::Engine;
use glomer_engine::internal::engine::limits::memory_limit;
use glomer_engine::internal::engine::problem::Problem;
use glomer_test::internal::stored::journal_file::JournalFile;
use glomer_test::internal::stored::save::HISTORIES;

/// Size of the messages that go to their file at once.
const BATCH: usize = 4 << 20;

/// Room that each entry of the history adds to the file of messages, in bytes.
const PER_ENTRY: u64 = 64 << 10;

/// Moves the long values of a history, and messages, from memory to files when they grow too large.
pub(super) struct Spool {
    folder: PathBuf,
    messages: Option<JournalFile>,
    journal_limits: JournalLimits,
    /// Room in the file of messages for a run of this length without operations, in bytes.
    room: u64,
    files: Option<[BufWriter<File>; 2]>,
    /// Number of entries of the history that are written.
    written: usize,
    bytes: u64,
    /// Maximum size of the files together.
    limit: u64,
    failed: Option<io::Error>,
}

impl Spool {
    /// Creates a spool that writes to this folder what exceeds the limits of the plan.
    pub(super) fn new(folder: &Path, plan: &Plan) -> Spool {
        let minutes = plan.time_limit.as_secs().div_ceil(60).max(1);
        Spool {
            room: minutes.saturating_mul(memory_limit(plan.setting.nodes.len()) as u64),
            folder: folder.to_owned(),
            messages: None,
            journal_limits: plan.journal_limits,
            files: None,
            written: 0,
            bytes: 0,
            limit: plan.history_limits.files,
            failed: None,
        }
    }

    /// Writes what is too large for memory. If the history cannot be written, the run ends.
    pub(super) fn keep_up(&mut self, engine: &mut Engine) {
        engine.store_messages_after(self.journal_limits.memory);
        if engine.waiting_messages() >= BATCH.min(self.journal_limits.memory) {
            self.write_messages(engine);
        }
        if (self.files.is_none() && !engine.history_exceeds_memory()) || self.failed.is_some() {
            return;
        }
        if let Err(error) = self.write(engine) {
            self.failed = Some(error);
            engine.interrupt();
        }
    }

    /// Writes the messages that wait. If that fails, the run continues without them.
    fn write_messages(&mut self, engine: &mut Engine) {
        let events = engine.take_messages();
        let file = match self.messages.take() {
            None => JournalFile::create(&self.folder),
            Some(file) => Ok(file),
        };
        let written = file.and_then(|mut file| {
            let added = file.add(&events);
            let bytes = file.bytes;
            self.messages = Some(file);
            added.map(|()| bytes)
        });
        let room = self
            .room
            .saturating_add(PER_ENTRY * engine.recorded().len() as u64);
        let limit = room.min(self.journal_limits.file);
        match written {
            Ok(bytes) if bytes < limit => {}
            Ok(_) => {
                let why = format!(
                    "the recorded ones exceed their limit of {} MiB",
                    limit >> 20
                );
                engine.forget_messages(Some(why));
            }
            Err(error) => {
                let folder = self.folder.display();
                let why = format!("cannot write messages to {folder}: {error}");
                engine.forget_messages(Some(why));
            }
        }
    }

    fn write(&mut self, engine: &mut Engine) -> io::Result<()> {
        let named = |error: io::Error| {
            let folder = self.folder.display();
            io::Error::new(error.kind(), format!("{folder}/history: {error}"))
        };
        let begins = self.files.is_none();
        if begins {
            let [edn, json] = HISTORIES.map(|name| File::create(self.folder.join(name)));
            let files = [edn.map_err(named)?, json.map_err(named)?];
            self.files = Some(files.map(BufWriter::new));
        }
        let Some(files) = &mut self.files else {
            return Ok(());
        };
        for op in &engine.recorded()[self.written..] {
            let map = op.to_edn();
            let lines = [format!("{map}\n"), serde_json::to_string(&map)? + "\n"];
            for (file, line) in files.iter_mut().zip(lines) {
                file.write_all(line.as_bytes()).map_err(named)?;
                self.bytes += line.len() as u64;
            }
        }
        // The entries from before the first write fit into memory.
        if !begins {
            engine.shorten_values(self.written);
        }
        self.written = engine.recorded().len();
        if self.bytes > self.limit {
            engine.stop(Problem::large_history(self.limit));
        }
        Ok(())
    }

    /// Writes the remaining entries and messages, after the run.
    ///
    /// # Errors
    /// If this or an earlier write failed. The error names the file.
    pub(super) fn finish(mut self, engine: &mut Engine) -> io::Result<()> {
        self.keep_up(engine);
        if engine.waiting_messages() > 0 {
            self.write_messages(engine);
        }
        if let Some(messages) = self.messages {
            engine.add_stored_messages(Box::new(messages));
        }
        if let Some(error) = self.failed {
            return Err(error);
        }
        self.files
            .into_iter()
            .flatten()
            .try_for_each(|mut file| file.flush())
    }
}
