//! The steps of a program whose folder is watched.

use std::ops::Range;
use std::path::PathBuf;

/// A system call that wrote to standard output, or concerned the [watched](crate::Program::watch) folder. The call
/// has succeeded. Paths are relative to the folder, so the folder itself has the empty path.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Step {
    /// The program wrote these bytes to standard output. [`Turn::output`](crate::Turn::output) will lack them.
    Output(Vec<u8>),
    /// It wrote to a file.
    Write {
        /// The file.
        file: PathBuf,
        /// The offsets of the bytes. `None` if any byte may have changed.
        range: Option<Range<u64>>,
        /// Whether the call also synced the file, as with `O_DSYNC`.
        is_synced: bool,
    },
    /// It set the length of a file to this number of bytes.
    Resize(PathBuf, u64),
    /// It created a file, a folder or a symbolic link, or brought one in from outside.
    Create(PathBuf),
    /// It added the second name to the file with the first.
    Link(PathBuf, PathBuf),
    /// It replaced the first name by the second.
    Rename(PathBuf, PathBuf),
    /// It removed a name, or moved it out of the folder.
    Remove(PathBuf),
    /// It may now change a file without a further step: it mapped the file into memory, or waits in a `splice` to it.
    Map(PathBuf),
    /// It synced a file or a folder.
    Sync(PathBuf),
    /// It synced all files.
    SyncAll,
    /// It used this system call or flag, whose effect no other variant describes.
    Other(&'static str),
}

/// How much of a file a sync covers. The default is all of it, as with `fsync`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct SyncScope {
    /// The offsets of the bytes, for `msync` or a write that syncs. `None` for all bytes.
    pub range: Option<Range<u64>>,
    /// Whether the sync asks only for what is needed to read these bytes, as `fdatasync` does.
    pub is_data_only: bool,
}
