//! Notes which files a program reads and changes. This needs no further stop, so it leaves a run as it is.

use std::collections::BTreeMap;
use std::fs;
use std::os::fd::{AsRawFd, OwnedFd};

use rustix::fs::{FileType, OFlags, Stat, fstat};

use crate::tracer::Tracer;
use crate::{FileId, FileUse};

/// Maximum number of files. Later ones are not noted.
const MAX_FILES: usize = 10_000;

#[derive(Default)]
pub(in crate::tracer) struct FileUses {
    files: Vec<FileUse>,
    /// The index of the latest file with each id. A new file may get the id of a deleted one.
    latest: BTreeMap<FileId, usize>,
    has_read_input: bool,
}

impl FileUses {
    /// Returns the entry of a file, unless it is not a regular one.
    fn entry(&mut self, file: &OwnedFd, about: &Stat) -> Option<&mut FileUse> {
        if FileType::from_raw_mode(about.st_mode) != FileType::RegularFile {
            return None;
        }
        let id = (about.st_dev, about.st_ino);
        let known = self.latest.get(&id).copied();
        if let Some(index) = known
            && about.st_size > 0
        {
            return Some(&mut self.files[index]);
        }

        let path = fs::read_link(format!("/proc/self/fd/{}", file.as_raw_fd())).ok()?;
        if known.is_none_or(|index| self.files[index].path != path) && self.files.len() < MAX_FILES
        {
            self.latest.insert(id, self.files.len());
            self.files.push(FileUse {
                id,
                path,
                was_empty: false,
                has_read_old_data: false,
                was_opened_late: false,
                changes: 0,
            });
        }
        Some(&mut self.files[*self.latest.get(&id)?])
    }

    /// Notes that the program has opened a file for writing.
    pub(super) fn note_open(&mut self, file: &OwnedFd, flags: OFlags) {
        let Ok(about) = fstat(file) else {
            return;
        };
        let is_late = self.has_read_input;
        if let Some(used) = self.entry(file, &about) {
            used.was_opened_late |= is_late;
            used.was_empty |= about.st_size == 0;
        }

        // Many programs open their logs with both flags.
        if flags.contains(OFlags::RDWR) && !flags.contains(OFlags::APPEND) {
            self.note_read(file, &about);
        }
    }

    fn note_read(&mut self, file: &OwnedFd, about: &Stat) {
        if about.st_size > 0
            && let Some(used) = self.entry(file, about)
        {
            used.has_read_old_data |= !used.was_empty;
        }
    }

    pub(super) fn note_change(&mut self, id: FileId) {
        if let Some(index) = self.latest.get(&id) {
            self.files[*index].changes += u64::from(self.has_read_input);
        }
    }
}

impl Tracer {
    /// Notes that the program is about to read a file.
    pub(super) fn note_read(&mut self, file: &OwnedFd, about: &Stat) {
        if !self.file_uses.has_read_input && self.input.id == (about.st_dev, about.st_ino) {
            // The earlier changes belong to the start.
            self.look_at_files();
            self.file_uses.has_read_input = true;
        }
        self.file_uses.note_read(file, about);
    }

    pub(crate) fn file_uses(&mut self) -> Vec<FileUse> {
        self.look_at_files();
        self.file_uses.files.clone()
    }
}
