//! The folders of `glomer-nats up`. If the process is killed, the next one removes its temporary folder.

use std::env;
use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};

use tempfile::TempDir;

use crate::Result;

const PREFIX: &str = "glomer-nats-up.";

/// The file that the owning process locks.
const LOCK: &str = "lock";

/// The file in a kept folder that has the number of nodes, once they may have stored data.
const NODES: &str = "node-count";

/// A folder of the user, in which the data of the server and the nodes stays after the end.
pub(super) struct KeptFolder {
    pub(super) path: PathBuf,
    /// Whether an earlier `up` has run its nodes here.
    pub(super) is_used: bool,
    _lock: File,
}

impl KeptFolder {
    /// Creates the folder if it is missing, and locks it, because a second server would damage its data.
    pub(super) fn open(path: PathBuf, nodes: u16) -> Result<Self> {
        let variable = format!("GLOMER_DISK={}", path.display());
        let failed = |error| format!("cannot use {variable} as a folder: {error}");
        fs::create_dir_all(&path).map_err(failed)?;
        let lock = File::open(&path).map_err(failed)?;
        lock.try_lock().map_err(|error| match error {
            TryLockError::Error(error) => failed(error),
            TryLockError::WouldBlock => {
                format!("another process uses {variable}: end it, or choose another folder")
            }
        })?;

        let earlier = match fs::read_to_string(path.join(NODES)) {
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            text => Some(text.map_err(failed)?.trim().to_owned()),
        };
        if let Some(earlier) = &earlier
            && *earlier != nodes.to_string()
        {
            return Err(format!(
                "{variable} has the disks of another number of nodes: add --nodes {earlier}, or choose \
                 another folder"
            )
            .into());
        }
        Ok(Self {
            path,
            is_used: earlier.is_some(),
            _lock: lock,
        })
    }

    pub(super) fn mark_used(&self, nodes: u16) -> io::Result<()> {
        if self.is_used {
            return Ok(());
        }
        let mut file = File::create(self.path.join(NODES))?;
        writeln!(file, "{nodes}")?;
        file.sync_all()
    }
}

/// The temporary folder with the server's log, and with all data unless the user keeps that.
pub(super) struct Folder {
    folder: TempDir,
    _lock: File,
}

impl Folder {
    /// Creates a folder, and removes those of killed processes.
    pub(super) fn create() -> Result<Self> {
        remove_abandoned();
        let folder = tempfile::Builder::new().prefix(PREFIX).tempdir()?;
        // Rename the file after locking it. A folder without the file is not abandoned.
        let unlocked = folder.path().join("unlocked");
        let lock = File::create(&unlocked)?;
        lock.lock()?;
        fs::rename(unlocked, folder.path().join(LOCK))?;
        Ok(Self {
            folder,
            _lock: lock,
        })
    }

    pub(super) fn path(&self) -> &Path {
        self.folder.path()
    }
}

fn remove_abandoned() {
    let folders = fs::read_dir(env::temp_dir()).into_iter().flatten();
    for folder in folders.flatten() {
        let is_ours = folder.file_name().to_string_lossy().starts_with(PREFIX);
        if is_ours
            && let Ok(lock) = File::open(folder.path().join(LOCK))
            && lock.try_lock().is_ok()
            // The folder may belong to another user.
            && fs::remove_dir_all(folder.path()).is_ok()
        {
            tracing::info!(
                "removed {}, which a killed process left",
                folder.path().display()
            );
        }
    }
}
