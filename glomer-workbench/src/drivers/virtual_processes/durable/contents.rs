//! The durable content of one file: a copy, which each sync brings up to date.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::Path;

use glomer_runtime::Rng;
use glomer_runtime::sim::NodeStep;
use tempfile::{NamedTempFile, TempPath};

use crate::drivers::folders::{CHUNK, WHOLE, data_in, open, read};

/// A disk writes this many bytes atomically, and a file system writes whole pages.
const SECTOR: u64 = 512;
const PAGE: u64 = 4096;

/// A sync copies a file of at most this many bytes whole, and so does not rely on the writes that the tracer saw.
const SMALL_FILE: u64 = 64 << 10;

/// More ranges of unsynced writes than this are merged into one.
const MAX_RANGES: usize = 1_000;

/// The default is a file that is empty until its first sync.
#[derive(Default)]
pub(super) struct Contents {
    /// `None` before the first sync.
    copy: Option<TempPath>,
    /// Where the file may differ from its copy. With a whole copy at each sync, the cost of a log would grow
    /// with the square of its length.
    written: Vec<Range<u64>>,
    resized: Option<Resized>,
    /// Whether any byte may change without a system call.
    is_mapped: bool,
    /// The end of the last page that a sync has written. Pages after it still need their blocks.
    allocated: u64,
    /// Whether the file got another name after its creation.
    is_renamed: bool,
}

/// The lengths that the program has set since the last sync.
#[derive(Clone, Copy)]
struct Resized {
    shortest: u64,
    last: u64,
    /// Whether the file has got no name since.
    is_latest: bool,
}

impl Contents {
    /// Notes a write. Without a range, any byte may have changed.
    pub(super) fn write(&mut self, range: Option<Range<u64>>) {
        let range = range.unwrap_or(WHOLE);
        let is_full = self.written.len() == MAX_RANGES;
        match self.written.last_mut() {
            Some(last) if is_full || range.start <= last.end && last.start <= range.end => {
                *last = last.start.min(range.start)..last.end.max(range.end);
            }
            _ => self.written.push(range),
        }
    }

    pub(super) fn resize(&mut self, length: u64) {
        let shortest = self
            .resized
            .map_or(length, |resized| resized.shortest.min(length));
        self.resized = Some(Resized {
            shortest,
            last: length,
            is_latest: true,
        });
        self.allocated = self.allocated.min(length.next_multiple_of(PAGE));
    }

    pub(super) fn note_new_name(&mut self) {
        self.is_renamed = true;
        if let Some(resized) = &mut self.resized {
            resized.is_latest = false;
        }
    }

    pub(super) fn map(&mut self) {
        self.is_mapped = true;
    }

    fn changed(&self) -> Vec<Range<u64>> {
        if self.is_mapped {
            vec![WHOLE]
        } else {
            self.written.clone()
        }
    }

    fn open_copy(&mut self, copies: &Path) -> io::Result<File> {
        let path = match &mut self.copy {
            Some(path) => path,
            none => none.insert(NamedTempFile::new_in(copies)?.into_temp_path()),
        };
        File::options().read(true).write(true).open(path)
    }

    /// Makes the pages durable that have a byte of a range. Returns whether that includes the file's names, even if the
    /// program asked only for the data. ext4 then commits its journal only to store a new length or new blocks.
    pub(super) fn sync_range(
        &mut self,
        path: &Path,
        copies: &Path,
        range: Range<u64>,
    ) -> io::Result<bool> {
        let file = open(path)?;
        let copy = self.open_copy(copies)?;
        let length = file.metadata()?.len();
        let old_length = copy.metadata()?.len();
        let start = range.start / PAGE * PAGE;
        let end = range.end.min(length).next_multiple_of(PAGE).min(length);
        let is_covered =
            |changed: &Range<u64>| start <= changed.start && changed.end.min(length) <= end;

        let changed = self.changed();
        let written_ends = changed
            .iter()
            .filter(|changed| changed.start < end && start < changed.end);
        let written_end = written_ends.map(|changed| changed.end.min(end)).max();
        let written_end = written_end.unwrap_or_default();
        let grows = written_end > old_length.min(self.allocated);
        // An earlier change of length may be in an earlier commit than the new name.
        let is_resized = self
            .resized
            .is_some_and(|resized| resized.is_latest && resized.last != old_length);
        self.allocated = self.allocated.max(written_end.next_multiple_of(PAGE));

        if changed.iter().all(is_covered) {
            self.update_copy(&file, &copy)?;
        } else {
            if let Some(Resized { shortest, last, .. }) = self.resized.take() {
                copy.set_len(shortest.min(old_length))?;
                copy.set_len(last)?;
            }
            copy_all(&file, &copy, start..end)?;
            self.written.retain(|changed| !is_covered(changed));
        }
        Ok(grows || is_resized || !self.is_renamed)
    }

    /// Makes the content of the file at a path durable. `copies` is the folder for the copy.
    pub(super) fn sync(&mut self, path: &Path, copies: &Path) -> io::Result<()> {
        let file = open(path)?;
        let copy = self.open_copy(copies)?;
        self.update_copy(&file, &copy)
    }

    fn update_copy(&mut self, file: &File, copy: &File) -> io::Result<()> {
        let about = file.metadata()?;
        let length = about.len();
        let mut changed = self.changed();
        // A file's other name may be outside the folder, where the tracer does not look.
        if length <= SMALL_FILE || about.nlink() > 1 {
            changed.extend(data_in(file, WHOLE)?);
        }
        let before = copy.metadata()?.len();
        let mut kept = self
            .resized
            .map_or(before, |resized| resized.shortest.min(before));
        if changed.contains(&WHOLE) {
            // The file may have new holes.
            kept = 0;
        }
        if kept < before {
            copy.set_len(kept)?;
        }
        for range in changed {
            copy_all(file, copy, range.start..range.end.min(kept).min(length))?;
        }
        copy_data(file, copy, kept..length)?;
        copy.set_len(length)?;
        self.written.clear();
        self.resized = None;
        Ok(())
    }

    /// Makes a random part of the unsynced changes durable: a new length or none, some sectors of overwrites,
    /// and a prefix of an appended tail. With `may_zero`, the tail may also have pages of zeros.
    pub(super) fn sync_part(
        &mut self,
        path: &Path,
        copies: &Path,
        rng: &Rng,
        may_zero: bool,
    ) -> io::Result<()> {
        let file = open(path)?;
        let copy = self.open_copy(copies)?;
        let length = file.metadata()?.len();
        let mut end = copy.metadata()?.len();
        let mut has_tail = true;
        match self.resized {
            Some(Resized { shortest, last, .. }) if rng.chance(0.5) => {
                copy.set_len(shortest.min(end))?;
                copy.set_len(last)?;
                end = last;
            }
            // Bytes beyond a truncation go to new blocks, so they never mix with the old ones.
            Some(Resized { shortest, .. }) => {
                end = end.min(shortest);
                has_tail = false;
            }
            None => {}
        }
        for range in self.changed() {
            for data in data_in(&file, range.start..range.end.min(end))? {
                let sectors = data.start / SECTOR..data.end.div_ceil(SECTOR);
                for sector in sectors {
                    if rng.chance(0.5) {
                        copy_data(
                            &file,
                            &copy,
                            sector * SECTOR..end.min((sector + 1) * SECTOR),
                        )?;
                    }
                }
            }
        }
        if has_tail && end < length {
            // No file system tears a page, so a file of whole pages keeps whole pages.
            let mut units = [PAGE, SECTOR].into_iter();
            let unit = units
                .find(|unit| end % unit == 0 && length % unit == 0)
                .unwrap_or(1);
            let torn = end + unit * rng.below((length - end) / unit + 1);
            if may_zero && rng.chance(0.5) {
                // ext4 and XFS may store the length before the pages, and those in any order.
                copy_some_pages(&file, &copy, end..length, rng)?;
                copy.set_len(length)?;
            } else {
                copy_data(&file, &copy, end..torn)?;
                copy.set_len(torn)?;
            }
        }
        Ok(())
    }

    /// Returns the change that the file at a path has and its durable content lacks, if any.
    pub(super) fn unsynced(&self, path: &Path, name: String) -> io::Result<Option<NodeStep>> {
        let file = open(path)?;
        let length = file.metadata()?.len();
        let copy = self.copy.as_ref().map(File::open).transpose()?;
        let is_same = match &copy {
            Some(copy) if copy.metadata()?.len() == length => {
                let mut changed = self.changed();
                changed.extend(self.resized.map(|resized| resized.shortest..length));
                has_same_data(&file, copy, &changed)? && has_same_data(copy, &file, &changed)?
            }
            Some(_) => false,
            None => length == 0,
        };
        Ok(if is_same {
            None
        } else if self.changed().is_empty() {
            Some(NodeStep::Truncation(name))
        } else {
            Some(NodeStep::Write(name))
        })
    }

    /// Creates a file with the durable content.
    pub(super) fn restore(&self, path: &Path) -> io::Result<()> {
        let file = File::create_new(path)?;
        if let Some(copy) = &self.copy {
            let copy = File::open(copy)?;
            copy_data(&copy, &file, WHOLE)?;
            file.set_len(copy.metadata()?.len())?;
        }
        Ok(())
    }

    /// Notes that the file has its durable content, and that no process uses it.
    pub(super) fn forget_changes(&mut self) {
        self.written.clear();
        self.resized = None;
        self.is_mapped = false;
        self.is_renamed = false;
    }
}

/// Copies holes, too, because a file system that compresses may store an overwrite with zeros as a hole.
fn copy_all(from: &File, to: &File, range: Range<u64>) -> io::Result<()> {
    for start in range.clone().step_by(CHUNK as usize) {
        to.write_all_at(&read(from, &(start..range.end.min(start + CHUNK)))?, start)?;
    }
    Ok(())
}

fn copy_data(from: &File, to: &File, range: Range<u64>) -> io::Result<()> {
    for piece in data_in(from, range)? {
        to.write_all_at(&read(from, &piece)?, piece.start)?;
    }
    Ok(())
}

/// Copies about half of the pages in a range, and never all.
fn copy_some_pages(from: &File, to: &File, range: Range<u64>, rng: &Rng) -> io::Result<()> {
    let pages = |bytes: &Range<u64>| bytes.start / PAGE..bytes.end.div_ceil(PAGE);
    let lost = rng.range(pages(&range));
    // Which pages are holes depends on the file system, so the fate of a page must not depend on the others.
    let seed = rng.next_u64();
    for data in data_in(from, range)? {
        for page in pages(&data) {
            if page != lost && Rng::seeded(seed ^ page).chance(0.5) {
                copy_data(
                    from,
                    to,
                    data.start.max(page * PAGE)..data.end.min((page + 1) * PAGE),
                )?;
            }
        }
    }
    Ok(())
}

/// Returns whether another file of the same length has the data that a file has in these ranges.
fn has_same_data(file: &File, other: &File, ranges: &[Range<u64>]) -> io::Result<bool> {
    for range in ranges {
        for piece in data_in(file, range.clone())? {
            if read(file, &piece)? != read(other, &piece)? {
                return Ok(false);
            }
        }
    }
    Ok(true)
}
