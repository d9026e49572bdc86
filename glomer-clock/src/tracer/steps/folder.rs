//! Finds out which file of the watched folder a system call means.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs;
use std::io;
use std::ops::Range;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use nix::libc;
use nix::unistd::Pid;

use crate::tracer::memory;

/// The watched folder. Its methods return paths relative to it, and `None` for anything outside.
pub(super) struct Folder(PathBuf);

/// An open file or folder.
pub(super) enum Opened {
    Named(PathBuf),
    /// The name under which the program opened it is gone, but it has another.
    Relinked,
}

impl Folder {
    pub(super) fn new(path: &Path) -> io::Result<Folder> {
        path.canonicalize().map(Folder)
    }

    fn relative(&self, path: &Path) -> Option<PathBuf> {
        path.strip_prefix(&self.0).ok().map(Path::to_owned)
    }

    pub(super) fn absolute(&self, path: &Path) -> PathBuf {
        self.0.join(path)
    }

    /// Returns the regular file or folder with this number in a thread, unless it has no name.
    pub(super) fn opened(&self, tid: Pid, number: u64) -> Option<Opened> {
        let link = format!("/proc/{tid}/fd/{}", number as i32);
        let path = fs::read_link(&link).ok()?;
        let relative = self.relative(&path)?;
        let about = fs::metadata(&link).ok()?;
        if about.nlink() == 0 || !(about.is_file() || about.is_dir()) {
            return None;
        }
        let is_named = fs::symlink_metadata(&path).is_ok_and(|named| named.ino() == about.ino());
        Some(if is_named {
            Opened::Named(relative)
        } else {
            Opened::Relinked
        })
    }

    /// Returns the name at an address of a thread. `base` is the number of the folder where it starts.
    pub(super) fn name(&self, tid: Pid, base: u64, at: u64) -> Option<PathBuf> {
        self.relative(&resolve(tid, base, at)?)
    }

    /// Like [`name`](Self::name), but follows a symbolic link at the end.
    pub(super) fn target(&self, tid: Pid, base: u64, at: u64) -> Option<PathBuf> {
        let name = resolve(tid, base, at)?;
        self.relative(&name.canonicalize().unwrap_or(name))
    }

    /// Returns the files that a thread shares at these addresses, each with a range that includes the offsets of
    /// those bytes. Returns `None` if some address is not mapped.
    pub(super) fn mapped(
        &self,
        tid: Pid,
        addresses: Range<u64>,
    ) -> Option<BTreeMap<PathBuf, Range<u64>>> {
        let mut files: BTreeMap<PathBuf, Range<u64>> = BTreeMap::new();
        let mut next = addresses.start;
        for mapping in memory::mappings(tid).ok()? {
            if next < addresses.end && mapping.range.contains(&next) {
                let offset = |address: u64| mapping.offset + (address - mapping.range.start);
                if mapping.is_shared
                    && let Some(file) = self.relative(&mapping.path)
                {
                    let start = offset(next);
                    let end = offset(addresses.end.min(mapping.range.end));
                    let range = files.entry(file).or_insert(start..end);
                    *range = range.start.min(start)..range.end.max(end);
                }
                next = mapping.range.end;
            }
        }
        (next >= addresses.end).then_some(files)
    }
}

/// Returns the absolute path that a thread means, without symbolic links before its last component.
fn resolve(tid: Pid, base: u64, at: u64) -> Option<PathBuf> {
    let bytes = memory::read_to_end(tid, at, libc::PATH_MAX as usize).ok()?;
    let given = Path::new(OsStr::from_bytes(bytes.split(|byte| *byte == 0).next()?));
    let base = match base as i32 {
        libc::AT_FDCWD => format!("/proc/{tid}/cwd"),
        number => format!("/proc/{tid}/fd/{number}"),
    };
    // In the tracer, these paths would name the tracer's own files.
    let own = [
        ("/proc/self", ""),
        ("/proc/thread-self", ""),
        ("/dev/fd", "fd"),
    ];
    let own = own.iter().find_map(|(prefix, folder)| {
        let rest = given.strip_prefix(prefix).ok()?;
        Some(Path::new(&format!("/proc/{tid}/{folder}")).join(rest))
    });
    let path = own.unwrap_or_else(|| Path::new(&base).join(given));
    Some(path.parent()?.canonicalize().ok()?.join(path.file_name()?))
}
