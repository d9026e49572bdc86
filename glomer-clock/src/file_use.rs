//! What a program has done with files.

use std::path::PathBuf;

/// The device and the inode of a file. They stay the same when the file is renamed.
pub type FileId = (u64, u64);

/// What a program has done with a regular file.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct FileUse {
    /// The file.
    pub id: FileId,
    /// An absolute path under which the program used it.
    pub path: PathBuf,
    /// Whether it was empty when the program opened it for writing, as a new or a truncated file is.
    pub was_empty: bool,
    /// Whether the program read it while it had data from before. The tracer sees each `read` and no copy between
    /// files. It sees `pread` and `mmap` once a process has opened such a file for reading and writing.
    pub has_read_old_data: bool,
    /// Whether the program opened it for writing since it first read its standard input.
    pub was_opened_late: bool,
    /// About the number of turns in which the file changed, since then.
    pub changes: u64,
}
