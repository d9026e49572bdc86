//! Temporary folders.

use std::io;
use std::path::{Path, PathBuf};

use tempfile::TempDir;

use crate::drivers::folders;

/// A folder in the temporary directory. When this value is dropped, the folder is deleted, and so
/// are those beside it that differ in their extension.
pub(crate) struct Scratch {
    outer: TempDir,
    folder: PathBuf,
}

impl Scratch {
    /// Returns a new folder. The first writer creates it.
    ///
    /// # Errors
    /// If the temporary directory is not writable.
    pub(crate) fn new() -> io::Result<Scratch> {
        let outer = TempDir::with_prefix("glomer-")?;
        Ok(Scratch {
            folder: outer.path().join("logs"),
            outer,
        })
    }

    pub(crate) fn path(&self) -> &Path {
        &self.folder
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        // `TempDir` would leave the read-only folders of nodes behind.
        let _ = folders::remove(self.outer.path());
    }
}
