//! Temporary folders.

use std::io;
use std::path::{Path, PathBuf};

use crate::drivers::folders::TempFolder;

/// A folder in the temporary directory. When this value is dropped, the folder is deleted, and so
/// are those beside it that differ in their extension.
pub(crate) struct Scratch {
    _outer: TempFolder,
    folder: PathBuf,
}

impl Scratch {
    /// Returns a new folder. The first writer creates it.
    ///
    /// # Errors
    /// If the temporary directory is not writable.
    pub(crate) fn new() -> io::Result<Scratch> {
        let outer = TempFolder::new()?;
        Ok(Scratch {
            folder: outer.path().join("logs"),
            _outer: outer,
        })
    }

    pub(crate) fn path(&self) -> &Path {
        &self.folder
    }
}
