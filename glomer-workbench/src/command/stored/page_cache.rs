//! Keeps copies of the pages of large runs, for `glomer serve`.
//!
//! The server never sends the page in the folder of a run, and needs seconds to build that of a large
//! run. So the command that stores such a run also puts its page into a folder of the user.

use std::fs::{self, DirBuilder};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::{env, io};

use glomer_test::internal::stored::summary::RunSummary;
use glomer_test::internal::stored::{events, save};
use tempfile::TempDir;

use super::home;
use crate::report::PARTS;

/// Minimum size of the data of a run whose page is kept, in bytes.
const LARGE: u64 = 2 << 20;
/// Maximum size of all pages in bytes. The oldest are deleted.
const MAX_BYTES: u64 = 512 << 20;

/// Copies the page that this process has just written to `dir`, if the run is large. Without the copy,
/// the server builds the page, so errors do not matter.
pub(in crate::command) fn keep(dir: &Path) {
    let Some(cached) = cache_dir(dir) else { return };
    let copy = || {
        let pages = cached.parent().unwrap_or(&cached);
        let mut private = DirBuilder::new();
        private.recursive(true).mode(0o700).create(pages)?;
        // A server must not find half a page.
        let new = TempDir::new_in(pages)?;
        for file in page_files(dir)? {
            let to = new.path().join(&file);
            fs::create_dir_all(to.parent().unwrap_or(new.path()))?;
            fs::copy(dir.join(file), to)?;
        }
        fs::rename(new.path(), &cached)?;
        delete_oldest(pages, MAX_BYTES)
    };
    let _ = copy();
}

/// Returns the folder with the page of the run in `dir`, if this program wrote the page and the data
/// of the run is unchanged.
pub(in crate::command) fn find(dir: &Path) -> Option<PathBuf> {
    cache_dir(dir).filter(|cached| cached.is_dir())
}

/// Returns the folder for the page of a large run. Its name follows from the inodes of this program and
/// of the run's data, and from the times of their last changes. No archive or copy can set these.
fn cache_dir(dir: &Path) -> Option<PathBuf> {
    let mut name = DefaultHasher::new();
    let mut bytes = 0;
    let data = [RunSummary::FILE, events::FILE].into_iter();
    for file in data.chain(save::FILES) {
        let file = fs::symlink_metadata(dir.join(file)).ok()?;
        (file.dev(), file.ino(), file.len()).hash(&mut name);
        (file.ctime(), file.ctime_nsec()).hash(&mut name);
        bytes += file.len();
    }
    // Cargo relinks a program for each `cargo run`, which changes its `ctime`.
    let program = env::current_exe().ok()?.metadata().ok()?;
    (program.len(), program.modified().ok()?).hash(&mut name);
    if bytes < LARGE {
        return None;
    }
    let pages = home::cache()?.join("pages");
    Some(pages.join(format!("{:016x}", name.finish())))
}

/// Returns the relative paths of the page in `dir`, and of the scripts and pictures beside it.
///
/// # Errors
/// If a folder cannot be read.
pub(in crate::command) fn page_files(dir: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for folder in ["", PARTS].map(Path::new) {
        let entries = match fs::read_dir(dir.join(folder)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            entries => entries?,
        };
        for entry in entries {
            let entry = entry?;
            let file = folder.join(entry.file_name());
            let extension = file.extension().and_then(|ext| ext.to_str());
            // A link leads to a stored file.
            if entry.file_type()?.is_file() && matches!(extension, Some("html" | "js" | "svg")) {
                files.push(file);
            }
        }
    }
    Ok(files)
}

/// Deletes the oldest pages until the others have at most this size.
fn delete_oldest(pages: &Path, max_bytes: u64) -> io::Result<()> {
    let mut all = Vec::new();
    for entry in fs::read_dir(pages)? {
        let entry = entry?;
        all.push((entry.metadata()?.modified()?, entry.path()));
    }
    all.sort();
    let mut bytes = 0;
    for (_, page) in all.iter().rev() {
        for file in page_files(page)? {
            bytes += page.join(file).metadata()?.len();
        }
        if bytes > max_bytes {
            fs::remove_dir_all(page)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, SystemTime};

    use super::*;

    #[test]
    fn the_newest_pages_stay_within_the_limit() {
        let pages = TempDir::new().unwrap();
        for (name, seconds) in [("a", 2), ("b", 1), ("c", 3)] {
            let page = pages.path().join(name);
            fs::create_dir_all(page.join("messages")).unwrap();
            fs::write(page.join("messages/1.js"), [0; 100]).unwrap();
            let time = SystemTime::UNIX_EPOCH + Duration::from_secs(seconds);
            fs::File::open(page).unwrap().set_modified(time).unwrap();
        }
        delete_oldest(pages.path(), 299).unwrap();
        let kept = ["a", "b", "c"].map(|name| pages.path().join(name).exists());
        assert_eq!(kept, [true, false, true]);
    }
}
