//! The folder in which a node keeps its data.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::PathBuf;

pub(crate) struct Disk {
    pub(crate) folder: PathBuf,
    /// Whether `glomer-nats up` has created the folder. No command deletes a folder of the user.
    pub(crate) is_temporary: bool,
}

impl Disk {
    /// Returns the disk that `GLOMER_DISK` names, if any.
    pub(crate) fn from_env() -> Option<Disk> {
        let folder = PathBuf::from(std::env::var_os("GLOMER_DISK")?);
        Some(Disk {
            folder,
            is_temporary: false,
        })
    }

    /// Returns whether the folder is missing or has no file. A folder that cannot be read may have data.
    pub(crate) fn is_empty(&self) -> bool {
        match fs::read_dir(&self.folder) {
            Ok(mut files) => files.next().is_none(),
            Err(error) => error.kind() == ErrorKind::NotFound,
        }
    }

    /// Empties a temporary disk, and leaves any other as it is.
    pub(crate) fn empty_if_temporary(&self) -> io::Result<()> {
        if self.is_temporary && !self.is_empty() {
            fs::remove_dir_all(&self.folder)?;
            fs::create_dir(&self.folder)?;
        }
        Ok(())
    }
}
