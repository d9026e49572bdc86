//! Notes which files a program reads and changes. This never switches threads, so it leaves a run as it is.

use std::collections::BTreeMap;
use std::os::fd::{AsRawFd, OwnedFd};
use std::{fs, io};

use nix::libc;
use nix::unistd::Pid;
use rustix::fs::{FileType, OFlags, Stat, fstat};

use crate::tracer::arch::Registers;
use crate::tracer::borrowed::Borrowed;
use crate::tracer::{Tracer, filter};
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

/// Returns the number of the file that a call maps, or reads at an offset.
pub(super) fn accessed_file(registers: &Registers) -> Option<u64> {
    match registers.call() {
        libc::SYS_pread64 => Some(registers.arguments()[0]),
        libc::SYS_mmap => Some(registers.arguments()[4]),
        _ => None,
    }
}

impl Tracer {
    /// Notes that a thread has opened a file for writing.
    pub(super) fn note_open(
        &mut self,
        tid: Pid,
        pid: Pid,
        file: &OwnedFd,
        flags: OFlags,
    ) -> io::Result<()> {
        let about = fstat(file)?;
        let is_late = self.file_uses.has_read_input;
        let Some(used) = self.file_uses.entry(file, &about) else {
            return Ok(());
        };
        used.was_opened_late |= is_late;
        used.was_empty |= about.st_size == 0;

        // A database reads with `pread` or `mmap`. Other programs need not stop there.
        if !used.was_empty
            && flags.contains(OFlags::RDWR)
            && let Some(process) = self.process(pid).filter(|process| !process.stops_at_pread)
        {
            process.stops_at_pread = true;
            let mut thread = Borrowed::new(tid)?;
            filter::extend_with_maps(&mut thread, &[libc::SYS_pread64], process.page)?;
            thread.restore()?;
        }
        Ok(())
    }

    /// Notes that a process is about to read its [accessed](accessed_file) file.
    pub(super) fn note_access(&mut self, pid: Pid, number: u64) {
        if let Some(file) = self.file(pid, number)
            && let Ok(about) = fstat(&file)
        {
            self.file_uses.note_read(&file, &about);
        }
    }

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
