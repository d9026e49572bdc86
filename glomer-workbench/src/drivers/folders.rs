//! Lists, copies and removes the folders that nodes have filled.
//!
//! Nothing here follows a symbolic link, and each error of a folder operation names its path.

use std::fs::{self, File, Metadata, Permissions};
use std::io::{self, ErrorKind};
use std::ops::Range;
use std::os::unix::fs::{FileExt, MetadataExt, PermissionsExt, symlink};
use std::path::{Path, PathBuf};

use glomer_test::internal::stored::folder::{make_dir, with_path};
use rustix::fs::{Mode, OFlags, SeekFrom, seek};
use rustix::io::Errno;
use tempfile::TempDir;
use walkdir::WalkDir;

/// The number of bytes that are copied at once.
pub(super) const CHUNK: u64 = 256 << 10;

/// All offsets of a file.
pub(super) const WHOLE: Range<u64> = 0..u64::MAX;

/// The mode with which the owner can list and change a folder.
const OWNER_ACCESS: u32 = 0o700;

/// A temporary folder that nodes may fill. A plain `TempDir` would leave their read-only folders behind.
#[derive(Debug)]
pub(crate) struct TempFolder(TempDir);

impl TempFolder {
    pub(crate) fn new() -> io::Result<TempFolder> {
        TempDir::with_prefix(super::reaper::folder_prefix())
            .map(TempFolder)
            .map_err(|error| {
                let text = format!(
                    "cannot create a directory for the nodes in {}: {error}; set TMPDIR to a writable directory",
                    std::env::temp_dir().display()
                );
                io::Error::new(error.kind(), text)
            })
    }

    pub(crate) fn path(&self) -> &Path {
        self.0.path()
    }
}

impl Drop for TempFolder {
    fn drop(&mut self) {
        let _ = remove(self.path());
    }
}

pub(super) fn metadata(path: &Path) -> io::Result<Metadata> {
    fs::symlink_metadata(path).map_err(with_path(path))
}

pub(super) fn is_folder(path: &Path) -> bool {
    metadata(path).is_ok_and(|about| about.is_dir())
}

/// Returns the relative paths of everything below a folder, sorted. A folder comes before its content.
pub(super) fn list(root: &Path) -> io::Result<Vec<(PathBuf, Metadata)>> {
    if !is_folder(root) {
        return Ok(Vec::new());
    }
    let entries = WalkDir::new(root)
        .min_depth(1)
        .sort_by_file_name()
        .into_iter();
    entries
        .map(|entry| {
            let entry = entry?;
            let path = entry.path().strip_prefix(root).map_err(io::Error::other)?;
            Ok((path.to_owned(), metadata(entry.path())?))
        })
        .collect()
}

/// Lets the owner change a folder, and all folders below it.
pub(super) fn make_writable(path: &Path) -> io::Result<()> {
    let about = metadata(path)?;
    if !about.is_dir() {
        return Ok(());
    }
    if about.mode() & OWNER_ACCESS != OWNER_ACCESS {
        let mode = Permissions::from_mode(about.mode() | OWNER_ACCESS);
        fs::set_permissions(path, mode).map_err(with_path(path))?;
    }
    for entry in fs::read_dir(path).map_err(with_path(path))? {
        make_writable(&entry.map_err(with_path(path))?.path())?;
    }
    Ok(())
}

/// Removes a folder if it exists, even if parts of it are read-only.
pub(crate) fn remove(folder: &Path) -> io::Result<()> {
    match fs::remove_dir_all(folder) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        Err(error) if error.kind() == ErrorKind::PermissionDenied => {
            make_writable(folder)?;
            fs::remove_dir_all(folder)
        }
        removed => removed,
    }
    .map_err(with_path(folder))
}

pub(super) fn remove_if_empty(folder: &Path) -> io::Result<()> {
    match fs::remove_dir(folder) {
        Err(error) if error.kind() == ErrorKind::DirectoryNotEmpty => Ok(()),
        removed => removed.map_err(with_path(folder)),
    }
}

/// Copies the files, links and folders below a folder, and keeps their holes. `may_copy` gets the size of each piece, and
/// can cancel the copy. Returns whether the copy is complete.
pub(super) fn copy(
    from: &Path,
    to: &Path,
    mut may_copy: impl FnMut(u64) -> bool,
) -> io::Result<bool> {
    make_dir(to)?;
    for (path, about) in list(from)? {
        let source = from.join(&path);
        let target = to.join(&path);
        if about.is_dir() {
            make_dir(&target)?;
        } else if about.is_symlink() {
            let original = fs::read_link(&source).map_err(with_path(&source))?;
            symlink(original, &target).map_err(with_path(&target))?;
        } else if about.is_file() {
            let file = open(&source).map_err(with_path(&source))?;
            if !copy_file(&file, &target, &mut may_copy).map_err(with_path(&target))? {
                return Ok(false);
            }
        }
    }
    Ok(true)
}

fn copy_file(file: &File, to: &Path, mut may_copy: impl FnMut(u64) -> bool) -> io::Result<bool> {
    let about = file.metadata()?;
    let copy = File::create_new(to)?;
    copy.set_permissions(about.permissions())?;
    copy.set_len(about.len())?;
    for piece in data_in(file, WHOLE)? {
        if !may_copy(piece.end - piece.start) {
            return Ok(false);
        }
        copy.write_all_at(&read(file, &piece)?, piece.start)?;
    }
    Ok(true)
}

/// Opens a file or a folder for reading. A named pipe in its place does not block.
pub(super) fn open(path: &Path) -> io::Result<File> {
    let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
    Ok(rustix::fs::open(path, flags, Mode::empty())?.into())
}

/// Returns the parts of a range that are not holes of a file, in pieces of at most [`CHUNK`] bytes. Storage
/// engines reserve gigabytes as holes.
pub(super) fn data_in(file: &File, range: Range<u64>) -> io::Result<Vec<Range<u64>>> {
    Ok(find_data(range, |from| seek(file, from))?)
}

fn find_data(
    range: Range<u64>,
    seek: impl Fn(SeekFrom) -> Result<u64, Errno>,
) -> Result<Vec<Range<u64>>, Errno> {
    let mut pieces = Vec::new();
    let mut offset = range.start;
    while offset < range.end {
        let end = match seek(SeekFrom::Hole(offset)) {
            Err(Errno::NXIO) => break,
            hole => hole?.min(range.end),
        };
        let starts = (offset..end).step_by(CHUNK as usize);
        pieces.extend(starts.map(|start| start..end.min(start + CHUNK)));
        if end == range.end {
            break;
        }
        // Seek data only from a hole. From within data, macOS may skip to the next region.
        offset = match seek(SeekFrom::Data(end)) {
            Err(Errno::NXIO) => break,
            data => data?,
        };
    }
    Ok(pieces)
}

pub(super) fn read(file: &File, range: &Range<u64>) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; (range.end - range.start) as usize];
    file.read_exact_at(&mut bytes, range.start)?;
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    const LENGTH: u64 = 9 * CHUNK;
    const DATA: [Range<u64>; 2] = [CHUNK..3 * CHUNK + 5, 6 * CHUNK..7 * CHUNK];

    /// Seeks in a file with [`DATA`], and finds data only at the start of a region.
    fn seek_like_macos(from: SeekFrom) -> Result<u64, Errno> {
        let found = match from {
            SeekFrom::Data(offset) => DATA
                .iter()
                .map(|data| data.start)
                .find(|start| *start >= offset),
            SeekFrom::Hole(offset) if offset < LENGTH => {
                let around = DATA.iter().find(|data| data.contains(&offset));
                Some(around.map_or(offset, |data| data.end))
            }
            _ => None,
        };
        found.ok_or(Errno::NXIO)
    }

    #[test]
    fn all_data_is_found_even_if_a_seek_skips_the_rest_of_a_region() {
        let pieces = [
            CHUNK..2 * CHUNK,
            2 * CHUNK..3 * CHUNK,
            3 * CHUNK..3 * CHUNK + 5,
            6 * CHUNK..7 * CHUNK,
        ];
        assert_eq!(find_data(WHOLE, seek_like_macos).unwrap(), pieces);
        let within = find_data(3 * CHUNK + 1..6 * CHUNK + 2, seek_like_macos).unwrap();
        assert_eq!(
            within,
            [3 * CHUNK + 1..3 * CHUNK + 5, 6 * CHUNK..6 * CHUNK + 2]
        );
    }
}
