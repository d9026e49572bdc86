//! The folders of `glomer-nats up`. If the process is killed, the next one removes its temporary folder.

use std::env;
use std::fs::{self, File, TryLockError};
use std::path::{Path, PathBuf};

use tempfile::TempDir;

use crate::Result;

const PREFIX: &str = "glomer-nats-up.";

/// The file that the owning process locks.
const LOCK: &str = "lock";

/// A folder of the user, in which the data of the server and the nodes stays after the end.
pub(super) struct KeptFolder {
    pub(super) path: PathBuf,
    _lock: File,
}

impl KeptFolder {
    /// Creates the folder if it is missing, and locks it, because a second server would damage its data.
    pub(super) fn open(path: PathBuf) -> Result<Self> {
        let failed = |error| format!("GLOMER_DISK={}: {error}", path.display());
        fs::create_dir_all(&path).map_err(failed)?;
        let lock = File::open(&path).map_err(failed)?;
        match lock.try_lock() {
            Ok(()) => Ok(Self { path, _lock: lock }),
            Err(TryLockError::Error(error)) => Err(failed(error).into()),
            Err(TryLockError::WouldBlock) => Err(format!(
                "another process uses GLOMER_DISK={}: end it, or choose another folder",
                path.display()
            )
            .into()),
        }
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
