//! The file system as a store uses it.

use std::fmt::Display;
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};

/// The file system operations of a [`Store`](super::store::Store): a folder with files, and control over their
/// durability.
pub trait Folder {
    /// Returns the contents of a file, or `None` if it does not exist.
    ///
    /// # Errors
    /// If the system fails to read it.
    fn read(&self, file: &str) -> io::Result<Option<Vec<u8>>>;

    /// Appends to a file. Creates the file if it does not exist.
    ///
    /// # Errors
    /// If the system did not write all bytes.
    fn append(&mut self, file: &str, bytes: &[u8]) -> io::Result<()>;

    /// Waits until the contents and the length of a file are durable.
    ///
    /// # Errors
    /// If they may not be durable. A retry cannot help.
    fn sync(&mut self, file: &str) -> io::Result<()>;

    /// Renames a file, and replaces an existing file of the new name.
    ///
    /// # Errors
    /// If the system fails to rename it.
    fn rename(&mut self, from: &str, to: &str) -> io::Result<()>;

    /// Removes a file if it exists.
    ///
    /// # Errors
    /// If the system fails to remove it.
    fn remove(&mut self, file: &str) -> io::Result<()>;

    /// Waits until the names of the files are durable.
    ///
    /// # Errors
    /// If they may not be durable.
    fn sync_names(&mut self) -> io::Result<()>;

    /// Returns the path of a file, for errors.
    fn describe(&self, file: &str) -> String;
}

/// A folder of the file system, locked against other processes.
#[derive(Debug)]
pub struct Directory {
    path: PathBuf,
    /// The open folder. The lock lasts until the process ends.
    folder: File,
    /// The file to which the store appended last.
    open: Option<(String, File)>,
}

impl Directory {
    /// Opens and locks a folder. Creates it if it does not exist.
    ///
    /// # Errors
    /// If the system fails to open it, or another process has locked it.
    pub fn open(path: impl Into<PathBuf>) -> io::Result<Directory> {
        let path = path.into();
        let fail = |error: io::Error| at(path.display(), error);
        make(&path).map_err(fail)?;
        let folder = File::open(&path).map_err(fail)?;
        match folder.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => {
                let text = "another process uses this folder; give each node a folder of its own";
                return Err(fail(io::Error::new(ErrorKind::ResourceBusy, text)));
            }
            Err(TryLockError::Error(error)) => return Err(fail(error)),
        }
        Ok(Directory {
            path,
            folder,
            open: None,
        })
    }

    fn file(&mut self, file: &str) -> io::Result<&File> {
        if self.open.as_ref().is_none_or(|(name, _)| name != file) {
            let mut options = OpenOptions::new();
            let opened = options
                .append(true)
                .create(true)
                .open(self.path.join(file))?;
            self.open = Some((file.to_owned(), opened));
        }
        let (_, file) = self.open.as_ref().expect("the file was just opened");
        Ok(file)
    }
}

/// Creates a folder durably.
fn make(path: &Path) -> io::Result<()> {
    if path.is_dir() {
        return Ok(());
    }
    let parent = path
        .parent()
        .filter(|parent| !parent.as_os_str().is_empty());
    let parent = parent.unwrap_or(Path::new("."));
    make(parent)?;
    match fs::create_dir(path) {
        Err(error) if error.kind() != ErrorKind::AlreadyExists => Err(error),
        _ => File::open(parent)?.sync_all(),
    }
}

impl Folder for Directory {
    fn read(&self, file: &str) -> io::Result<Option<Vec<u8>>> {
        match fs::read(self.path.join(file)) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    fn append(&mut self, file: &str, bytes: &[u8]) -> io::Result<()> {
        let mut file = self.file(file)?;
        file.write_all(bytes)
    }

    fn sync(&mut self, file: &str) -> io::Result<()> {
        self.file(file)?.sync_data()
    }

    fn rename(&mut self, from: &str, to: &str) -> io::Result<()> {
        self.open = None;
        fs::rename(self.path.join(from), self.path.join(to))
    }

    fn remove(&mut self, file: &str) -> io::Result<()> {
        self.open = None;
        match fs::remove_file(self.path.join(file)) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }

    fn sync_names(&mut self) -> io::Result<()> {
        self.folder.sync_all()
    }

    fn describe(&self, file: &str) -> String {
        self.path.join(file).display().to_string()
    }
}

/// Prefixes an error's message with its location.
pub(super) fn at(location: impl Display, error: io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("{location}: {error}"))
}
