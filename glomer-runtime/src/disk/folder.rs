//! The file system as a store uses it.

use std::fmt::Display;
use std::fs::{self, File, Metadata, OpenOptions, TryLockError};
use std::io::{self, ErrorKind, Write as _};
use std::os::unix::fs::{FileExt, MetadataExt, OpenOptionsExt, fchown};
use std::path::{self, Path, PathBuf};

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

    /// Replaces everything from `offset` on with `bytes`. Returns `false`, and changes nothing, if
    /// the folder cannot do that. The default cannot.
    ///
    /// # Errors
    /// If the system did not write all bytes.
    fn replace_end(&mut self, file: &str, offset: u64, bytes: &[u8]) -> io::Result<bool> {
        let _ = (file, offset, bytes);
        Ok(false)
    }

    /// Creates an empty file with the permissions of the file `model`, if `model` exists. The
    /// default leaves the creation to [`append`](Self::append).
    ///
    /// # Errors
    /// If the system fails to create it.
    fn create_like(&mut self, file: &str, model: &str) -> io::Result<()> {
        let _ = (file, model);
        Ok(())
    }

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

/// A folder of the file system, locked against other processes of this machine.
///
/// The lock does not stop other programs from removing or replacing a file. Writes to the open file
/// would then be lost, so they fail.
#[derive(Debug)]
pub struct Directory {
    /// The path as the user gave it, for errors.
    given_path: PathBuf,
    /// The absolute path, which stays right if the process changes its working directory.
    path: PathBuf,
    /// The open folder. The lock lasts until the process ends.
    folder: File,
    open: Vec<OpenFile>,
}

#[derive(Debug)]
struct OpenFile {
    name: String,
    path: PathBuf,
    file: File,
    inode: Inode,
    len: u64,
}

/// What identifies a file, whatever its name.
#[derive(Debug, PartialEq, Eq)]
struct Inode {
    device: u64,
    number: u64,
}

impl Inode {
    fn new(metadata: &Metadata) -> Inode {
        Inode {
            device: metadata.dev(),
            number: metadata.ino(),
        }
    }
}

impl OpenFile {
    /// Checks that the next start would find this file, as this process left it.
    fn check_unchanged(&self) -> io::Result<()> {
        let found = metadata(&self.path)?;
        if found.is_some_and(|found| Inode::new(&found) == self.inode && found.len() == self.len) {
            return Ok(());
        }
        Err(changed(&format!("the file `{}`", self.name)))
    }
}

fn changed(what: &str) -> io::Error {
    io::Error::other(format!(
        "another program has removed, replaced or changed {what}. Stop a node before you move or \
         restore its disk"
    ))
}

fn metadata(path: &Path) -> io::Result<Option<Metadata>> {
    match fs::metadata(path) {
        Ok(metadata) => Ok(Some(metadata)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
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
            path: path::absolute(&path).map_err(fail)?,
            given_path: path,
            folder,
            open: Vec::new(),
        })
    }

    /// Returns an open file. Creates the file if it does not exist.
    fn file(&mut self, name: &str) -> io::Result<&mut OpenFile> {
        if let Some(index) = self.open.iter().position(|open| open.name == name) {
            return Ok(&mut self.open[index]);
        }
        let path = self.path.join(name);
        let file = OpenOptions::new().append(true).create(true).open(&path)?;
        let metadata = file.metadata()?;
        Ok(self.open.push_mut(OpenFile {
            name: name.to_owned(),
            path,
            file,
            inode: Inode::new(&metadata),
            len: metadata.len(),
        }))
    }

    /// Checks that the path still leads to the locked folder, and that its open files are unchanged.
    fn check_unchanged(&self) -> io::Result<()> {
        let found = metadata(&self.path)?.map(|found| Inode::new(&found));
        if found != Some(Inode::new(&self.folder.metadata()?)) {
            return Err(changed("the folder"));
        }
        self.open.iter().try_for_each(OpenFile::check_unchanged)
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
        let path = self.path.join(file);
        match fs::read(&path) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
            Err(_) if path.is_symlink() => Err(io::Error::new(
                ErrorKind::NotFound,
                "this link leads to no file. Mount its volume, or remove the link to begin with an \
                 empty disk",
            )),
            Err(_) => Ok(None),
        }
    }

    fn append(&mut self, file: &str, bytes: &[u8]) -> io::Result<()> {
        let open = self.file(file)?;
        open.check_unchanged()?;
        open.file.write_all(bytes)?;
        open.len += bytes.len() as u64;
        Ok(())
    }

    fn replace_end(&mut self, file: &str, offset: u64, bytes: &[u8]) -> io::Result<bool> {
        self.open.retain(|open| open.name != file);
        let file = OpenOptions::new().write(true).open(self.path.join(file))?;
        let len = offset + bytes.len() as u64;
        if file.metadata()?.len() > len {
            file.set_len(len)?;
        }
        file.write_all_at(bytes, offset)?;
        Ok(true)
    }

    fn create_like(&mut self, file: &str, model: &str) -> io::Result<()> {
        self.check_unchanged()?;
        let Some(model) = metadata(&self.path.join(model))? else {
            return Ok(());
        };
        // Whoever opens a file keeps access, so it begins private.
        let mut options = OpenOptions::new();
        options.write(true).create_new(true).mode(0o600);
        let file = options.open(self.path.join(file))?;
        let created = file.metadata()?;
        // Only root may give a file away, and only a member may choose its group.
        if created.gid() != model.gid() {
            let _ = fchown(&file, None, Some(model.gid()));
        }
        if created.uid() != model.uid() {
            let _ = fchown(&file, Some(model.uid()), None);
        }
        if created.permissions() != model.permissions() {
            file.set_permissions(model.permissions())?;
        }
        Ok(())
    }

    fn sync(&mut self, file: &str) -> io::Result<()> {
        self.file(file)?.file.sync_data()
    }

    fn rename(&mut self, from: &str, to: &str) -> io::Result<()> {
        self.check_unchanged()?;
        fs::rename(self.path.join(from), self.path.join(to))?;
        self.open.retain(|open| open.name != to);
        if let Some(open) = self.open.iter_mut().find(|open| open.name == from) {
            open.name = to.to_owned();
            open.path = self.path.join(to);
        }
        Ok(())
    }

    fn remove(&mut self, file: &str) -> io::Result<()> {
        self.open.retain(|open| open.name != file);
        match fs::remove_file(self.path.join(file)) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }

    fn sync_names(&mut self) -> io::Result<()> {
        self.folder.sync_all()
    }

    fn describe(&self, file: &str) -> String {
        self.given_path.join(file).display().to_string()
    }
}

/// Prefixes an error's message with its location.
pub(super) fn at(location: impl Display, error: io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("{location}: {error}"))
}
