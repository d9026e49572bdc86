//! Stores a node's data in a file: a log of all writes, which the store compacts from time to time.
//!
//! The file `disk` is text. Its first line has the version of the format. Each other line is a
//! record with all writes that became durable together:
//!
//! ```text
//! glomer disk 2
//! =0000002d 7837508c fa0e343d [{"put":["term",7]},{"append":["log","a b"]}]
//! =00000002 0d4cbb29 60fd353f []
//! ```
//!
//! The three numbers are hexadecimal: the length of the JSON, its checksum, and a checksum of the
//! first two numbers. A record without writes ends the part that the last compaction wrote.
//!
//! The store syncs each record before it writes the next one, and a record has no zero byte. So it
//! can distinguish an unfinished last write from other damage: the file ends too early, or a part
//! of the record reads as zeros because it never reached the disk. The store drops such a record,
//! unless a compaction wrote it. No node has sent a message that depends on it.
//!
//! A node's disk needs no more than this: appending, syncing, reading everything at the start, and
//! detecting damage. Any number of writes share one sync, and the checksums detect every changed
//! byte. Databases such as [redb] and [fjall] are many times larger than this file. They are made
//! for data that does not fit in memory, and do not verify all of it at each start.
//!
//! [fjall]: https://docs.rs/fjall
//! [redb]: https://docs.rs/redb

use std::io::{self, ErrorKind};

use super::folder::at;
pub use super::folder::{Directory, Folder};
use super::format::{AROUND, PIECE, compacted, read, write_record};
use crate::core::{Action, Contents, Output};

/// The name of the file, and its name while the store compacts it.
const FILE: &str = "disk";
const NEW: &str = "disk.new";

/// The store compacts a file that is longer than this and more than twice as long as necessary.
const SHORT: u64 = 64 * 1024;

/// The failures that data must survive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Durability {
    /// Data survives a crash of the machine.
    Machine,
    /// Data survives the end of the process. This needs no sync, and is enough in a test,
    /// unless the run has the fault `power-loss`.
    Process,
}

/// The file that makes the writes of a node durable. A driver has one beside each
/// [`Node`](crate::Node).
///
/// ```
/// use glomer_runtime::store::{Directory, Durability, Store};
/// use glomer_runtime::{Node, prelude::*};
/// use std::time::Duration;
///
/// #[derive(Default)]
/// struct Register;
///
/// #[handler("write")]
/// fn write(_: &Register, cx: &Context, value: u64) {
///     cx.disk().put("value", &value);
/// }
///
/// # let path = std::env::temp_dir().join(format!("glomer-store-{}", std::process::id()));
/// # std::fs::create_dir(&path)?;
/// # let lines = [
/// #     r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}"#,
/// #     r#"{"src":"c1","dest":"n1","body":{"type":"write","msg_id":2,"value":7}}"#,
/// # ];
/// let (mut store, contents) = Store::open(Directory::open(&path)?)?;
/// let mut node = Node::<Register>::new(0).unwrap();
/// node.set_disk(contents);
/// node.begin(Duration::ZERO);
/// for line in lines {
///     node.receive(line.as_bytes());
/// }
/// node.end();
///
/// let output = node.take_output();
/// // Messages that follow a write in `output.actions()` must wait for this:
/// let kept = node.disk(|contents| store.keep(&output, contents, Durability::Machine));
/// kept.unwrap()?;
/// # drop(store);
///
/// let (_, contents) = Store::open(Directory::open(&path)?)?;
/// assert_eq!(contents.value("value"), Some("7"));
/// # std::fs::remove_dir_all(&path)?;
/// # Ok::<(), std::io::Error>(())
/// ```
#[derive(Debug)]
pub struct Store<F> {
    folder: F,
    /// The length of the file; 0 if it does not exist, has an older version or has a damaged end that
    /// the folder cannot replace, so that the next write must replace the file.
    len: u64,
    /// Whether the store has found the file, or created it.
    has_file: bool,
    /// The length of the file after the last compaction; 0 if there was none since `open`.
    made: u64,
    failed: bool,
    warning: Option<String>,
    /// A buffer that each write reuses.
    record: Vec<u8>,
}

impl<F: Folder> Store<F> {
    /// Opens the disk in a folder and returns its contents, which are durable by then. Drops a last
    /// record that a crash left unfinished; see [`warning`](Self::warning).
    ///
    /// # Errors
    /// If the system fails, the file is damaged, or a newer version of Glomer wrote it. The error
    /// names the file, the position and the solution. A refused file stays as it was.
    pub fn open(folder: F) -> io::Result<(Store<F>, Contents)> {
        let mut store = Store {
            folder,
            len: 0,
            has_file: false,
            made: 0,
            failed: false,
            warning: None,
            record: Vec::new(),
        };
        let loaded = store.load();
        let contents = loaded.map_err(|error| at(store.folder.describe(FILE), error))?;
        Ok((store, contents))
    }

    /// Reads the file, if there is one, and makes it durable.
    fn load(&mut self) -> io::Result<Contents> {
        let mut contents = Contents::default();
        let Some(bytes) = self.folder.read(FILE)? else {
            return Ok(contents);
        };
        self.has_file = true;
        let end = read(&bytes, &mut contents)?;

        let mut is_clean = false;
        if end.is_current_version {
            // A compaction that did not finish may take the room that the writes need.
            self.folder.remove(NEW)?;
            // After a failed sync, Linux keeps the record in its cache, but no later sync writes
            // it. So write the last record again, which also drops a torn tail.
            let record = end.last_record(&bytes);
            is_clean = self
                .folder
                .replace_end(FILE, end.last.start as u64, &record)?
                || bytes[end.last.start..] == record;
        }

        // The process that wrote the file may have died before the file was durable.
        self.folder.sync(FILE)?;
        self.folder.sync_names()?;

        let start = end.last.end;
        if start < bytes.len() {
            self.warning = Some(format!(
                "{}: dropped the last {} bytes, from byte {start}, which look like a write that a \
                 crash left unfinished. If the node neither crashed nor failed to write, the disk \
                 has lost data: follow your protocol's procedure for a lost disk. An older copy lacks \
                 acknowledged writes, which breaks consensus protocols such as Raft",
                self.folder.describe(FILE),
                bytes.len() - start
            ));
        }

        self.len = if is_clean { end.last.end as u64 } else { 0 };
        Ok(contents)
    }

    /// Describes the tail of the file that [`open`](Self::open) dropped, if any. A driver should log
    /// it, because damage to the end of a file can look like an unfinished write.
    pub fn warning(&self) -> Option<&str> {
        self.warning.as_deref()
    }

    /// Writes all data of an output to the disk, all of it or nothing. `contents` are the contents
    /// of the disk after these writes.
    ///
    /// # Errors
    /// If the data may not be durable. The driver must then never do the actions that follow the
    /// writes. All later calls fail, because the contents of the file are unknown until a store
    /// opens it again.
    pub fn keep(
        &mut self,
        output: &Output,
        contents: &Contents,
        durability: Durability,
    ) -> io::Result<()> {
        if !output.has_writes() {
            return Ok(());
        }
        if self.failed {
            return Err(io::Error::other("an earlier write to the disk has failed"));
        }
        self.failed = true;
        if !self.has_file {
            self.check_absent()
                .map_err(|error| at(self.folder.describe(FILE), error))?;
        }
        let needed = contents.size() + AROUND * contents.count();
        let needed = self.made.max(needed as u64);
        let is_long = self.len > SHORT && self.len > 2 * needed;
        let (file, kept) = if self.len == 0 || is_long {
            (NEW, self.compact(contents, durability))
        } else {
            (FILE, self.append(output, durability))
        };
        kept.map_err(|error| at(self.folder.describe(file), error))?;
        self.failed = false;
        Ok(())
    }

    /// Checks that nobody has restored a file since the start. The first write would replace it.
    fn check_absent(&self) -> io::Result<()> {
        if self.folder.read(FILE)?.is_none() {
            return Ok(());
        }
        Err(io::Error::other(
            "another program has created this file since the node started with an empty disk. \
             The node reads the file when you start it again",
        ))
    }

    fn append(&mut self, output: &Output, durability: Durability) -> io::Result<()> {
        self.record.clear();
        let writes = output.actions().filter_map(|action| match action {
            Action::Write(writes) => Some(writes.iter()),
            Action::Send(_) => None,
        });
        write_record(&mut self.record, writes.flatten());
        self.folder.append(FILE, &self.record)?;
        if durability == Durability::Machine {
            self.folder.sync(FILE)?;
        }
        self.len += self.record.len() as u64;
        self.record.shrink_to(PIECE);
        Ok(())
    }

    fn compact(&mut self, contents: &Contents, durability: Durability) -> io::Result<()> {
        let len = self.replace_file(contents, durability).map_err(|error| {
            // The copy would keep a full disk full. The first error says more than this one could.
            let _ = self.folder.remove(NEW);
            with_needed_room(error, contents)
        })?;
        if durability == Durability::Machine {
            self.folder.sync_names()?;
        }
        self.has_file = true;
        self.len = len;
        self.made = len;
        Ok(())
    }

    /// Replaces the file with a compacted one, and returns its length.
    fn replace_file(&mut self, contents: &Contents, durability: Durability) -> io::Result<u64> {
        let mut len = 0;
        self.folder.remove(NEW)?;
        self.folder.create_like(NEW, FILE)?;
        for piece in compacted(contents) {
            self.folder.append(NEW, &piece)?;
            len += piece.len() as u64;
        }
        if durability == Durability::Machine {
            self.folder.sync(NEW)?;
        }
        self.folder.rename(NEW, FILE)?;
        Ok(len)
    }
}

/// Adds the size of the compacted file to the error of a full disk.
fn with_needed_room(error: io::Error, contents: &Contents) -> io::Error {
    let kind = error.kind();
    if !matches!(
        kind,
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded | ErrorKind::FileTooLarge
    ) {
        return error;
    }
    let len: usize = compacted(contents).map(|piece| piece.len()).sum();
    let text =
        format!("{error}. The node rewrites its file, which needs {len} bytes of free space");
    io::Error::new(kind, text)
}
