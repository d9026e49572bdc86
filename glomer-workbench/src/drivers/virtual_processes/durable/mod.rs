//! What a power loss leaves in a node's disk folder.
//!
//! The node works on the real folder. This module copies a file when the node syncs it, and notes which names are
//! durable. After a power loss, it rebuilds the folder from these. `docs/how-to/test-your-storage.md` has the
//! rules, and `tests/disks` compares them with real file systems. The finer points are these:
//!
//! - `fdatasync` keeps a rename only if the file system must store more than data: the sync includes a write beyond all
//!   earlier ones, or the file's length has changed since the rename. A sync that Linux refuses keeps nothing.
//! - A rename never loses its file. Owners, modes, times and extended attributes are always kept.
//! - The prefix of a torn append may end at any byte, unless the file's old and new lengths are whole sectors. Real file
//!   systems tear at fewer offsets, so a tiny unsynced file fares worse here.
//! - Files outside of the folder keep everything, even behind a symbolic link. The tracer skips the real syncs.
//!
//! Invariant: where this module cannot follow the node, it keeps all data.

mod attributes;
mod contents;
mod names;
mod reach;
#[cfg(test)]
mod tests;

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, HashSet};
use std::fs::{self, Metadata};
use std::io;
use std::ops::Range;
use std::os::unix::fs::{MetadataExt, symlink};
use std::path::{Path, PathBuf};

use glomer_clock::{Step, SyncScope};
use glomer_runtime::Rng;
use glomer_runtime::sim::NodeStep;
use glomer_test::internal::stored::folder::with_path;

use self::attributes::Attributes;
use self::contents::Contents;
use self::names::{Change, Id, Names, ROOT};
use crate::drivers::folders::{self, TempFolder, WHOLE};

/// The shares of the power losses that keep nothing and everything of what was not synced. The rest keeps a part.
const KEEPS_NOTHING: f64 = 0.5;
const KEEPS_EVERYTHING: f64 = 0.1;

/// The share of the aimed power losses that instead keep all names, and a part of the file that was written last.
const TEARS: f64 = 0.5;

/// The number of new files between two searches for copies that nothing needs any more.
const FILES_PER_SWEEP: Id = 64;

const FROM_OUTSIDE: &str = "a file that it had written outside of that folder";
const UNSEEN_FILE: &str = "a file whose creation, rename or removal the tracer had not seen";

enum Item {
    File(Contents),
    Folder,
    Link(PathBuf),
}

impl Item {
    fn has_type(&self, about: &Metadata) -> bool {
        match self {
            Item::File(_) => about.is_file(),
            Item::Folder => about.is_dir(),
            Item::Link(_) => about.is_symlink(),
        }
    }
}

/// The durable state of a disk folder. It outlasts kills.
pub(super) struct DurableDisk {
    folder: PathBuf,
    items: BTreeMap<Id, Item>,
    /// The attributes of each item at its creation, its last sync, or the last power loss.
    attributes: BTreeMap<Id, Attributes>,
    /// Dropped after `items`, which remove their copies.
    copies: TempFolder,
    last_id: Id,
    next_sweep: Id,
    names: Names,
    last_written: Option<Id>,
    /// What the node has used since the last power loss, if the rules do not cover it.
    unknown: Option<&'static str>,
}

/// The result of a power loss.
pub(super) enum Loss {
    /// These changes were undone.
    Dropped(Vec<NodeStep>),
    /// The folder stayed as it was, because the node used this.
    Unknown(&'static str),
}

/// Returns the step as a change of a file, if it is one.
pub(super) fn change(step: &Step) -> Option<NodeStep> {
    Some(match step {
        Step::Write { file, .. } => NodeStep::Write(name(file)),
        Step::Resize(file, _) => NodeStep::Truncation(name(file)),
        Step::Create(file) | Step::Link(_, file) => NodeStep::Creation(name(file)),
        Step::Rename(from, to) => NodeStep::Rename(name(from), name(to)),
        Step::Remove(file) => NodeStep::Removal(name(file)),
        _ => return None,
    })
}

/// Returns the step as a sync, if it is or includes one.
pub(super) fn sync(step: &Step) -> Option<NodeStep> {
    Some(NodeStep::Sync(match step {
        Step::Sync(file)
        | Step::Write {
            file,
            is_synced: true,
            ..
        } => name(file),
        Step::SyncAll => name(Path::new("")),
        _ => return None,
    }))
}

fn name(path: &Path) -> String {
    if path.as_os_str().is_empty() {
        return ".".to_owned();
    }
    path.to_string_lossy().replace(char::is_control, " ")
}

impl DurableDisk {
    /// Takes all that a folder has now for durable.
    pub(super) fn new(folder: &Path) -> io::Result<DurableDisk> {
        let mut disk = DurableDisk {
            folder: folder.to_owned(),
            items: BTreeMap::new(),
            attributes: BTreeMap::new(),
            copies: TempFolder::new()?,
            last_id: ROOT,
            next_sweep: FILES_PER_SWEEP,
            names: Names::default(),
            last_written: None,
            unknown: None,
        };
        let mut inodes: BTreeMap<u64, Id> = BTreeMap::new();
        for (path, about) in folders::list(folder)? {
            match inodes.entry(about.ino()) {
                Entry::Occupied(known) => disk.set_name(&path, *known.get()),
                Entry::Vacant(new) => drop(disk.add(&path)?.map(|id| new.insert(id))),
            }
        }
        disk.sync_all()?;
        Ok(disk)
    }

    /// Compares the names that the steps have given with those in the real folder. The tracer may miss a call, and a
    /// path could then lead through a link, out of the folder.
    fn check_names(&mut self) -> io::Result<()> {
        let real: BTreeMap<PathBuf, Metadata> = folders::list(&self.folder)?.into_iter().collect();
        let known = self.names.current.paths();
        let exists = |(path, id): &(PathBuf, Id)| {
            real.get(path)
                .is_some_and(|about| self.items[id].has_type(about))
        };
        let items = real.values().filter(|about| is_item(about)).count();
        if !folders::is_folder(&self.folder) || items != known.len() || !known.iter().all(exists) {
            self.note_unknown(UNSEEN_FILE);
        }
        Ok(())
    }

    /// Adds what is at a path as new and empty. Returns `None` for a socket or a pipe, which have no data.
    fn add(&mut self, path: &Path) -> io::Result<Option<Id>> {
        let real = self.folder.join(path);
        let about = folders::metadata(&real)?;
        let item = if about.is_file() {
            Item::File(Contents::default())
        } else if about.is_dir() {
            Item::Folder
        } else if about.is_symlink() {
            Item::Link(fs::read_link(&real).map_err(with_path(&real))?)
        } else {
            return Ok(None);
        };
        if self.last_id >= self.next_sweep {
            let reachable = self.names.retain_reachable();
            self.items.retain(|id, _| reachable.contains(id));
            self.attributes.retain(|id, _| reachable.contains(id));
            self.next_sweep = self.last_id + FILES_PER_SWEEP.max(self.items.len() as Id);
        }
        self.last_id += 1;
        self.items.insert(self.last_id, item);
        self.set_name(path, self.last_id);
        self.note_attributes(path, self.last_id)?;
        Ok(Some(self.last_id))
    }

    fn set_name(&mut self, path: &Path, id: Id) {
        self.change_names(&[(path, Some(id))], NodeStep::Creation(name(path)));
    }

    /// Gives these paths new targets. Only the last path may lose what it names.
    fn change_names(&mut self, paths: &[(&Path, Option<Id>)], step: NodeStep) {
        let entries = paths
            .iter()
            .map(|(path, id)| Some((self.names.current.entry(path)?, *id)));
        let displaced = paths
            .last()
            .and_then(|(path, _)| self.names.current.find(path));
        let mut placed = paths
            .iter()
            .filter_map(|(_, id)| self.items.get(id.as_ref()?));
        match entries.collect() {
            Some(entries) => self.names.change(Change {
                entries,
                step,
                displaced,
                places_folder: placed.any(|item| matches!(item, Item::Folder)),
            }),
            None => self.note_unknown(UNSEEN_FILE),
        }
    }

    fn note_unknown(&mut self, what: &'static str) {
        self.unknown.get_or_insert(what);
    }

    fn find(&mut self, path: &Path) -> Option<Id> {
        let id = self.names.current.find(path);
        if id.is_none() {
            self.note_unknown(UNSEEN_FILE);
        }
        id
    }

    fn update(&mut self, path: &Path, update: impl FnOnce(&mut Contents)) {
        let id = self.find(path);
        if let Some(Item::File(contents)) = id.and_then(|id| self.items.get_mut(&id)) {
            update(contents);
        }
    }

    /// Follows what a step has changed, while the node is stopped.
    pub(super) fn follow_change(&mut self, step: &Step) -> io::Result<()> {
        if self.unknown.is_some() {
            return Ok(());
        }
        match step {
            Step::Write { file, range, .. } => {
                self.last_written = self.find(file);
                self.update(file, |contents| contents.write(range.clone()));
            }
            Step::Resize(file, length) => self.update(file, |contents| contents.resize(*length)),
            Step::Map(file) => self.update(file, Contents::map),
            Step::Create(path) if has_data(&self.folder.join(path))? => {
                self.note_unknown(FROM_OUTSIDE)
            }
            Step::Create(path) => drop(self.add(path)?),
            Step::Link(from, to) => {
                if let Some(id) = self.find(from) {
                    self.update(from, Contents::note_new_name);
                    self.set_name(to, id);
                }
            }
            Step::Rename(from, to) => {
                // A rename between two names of one file does nothing.
                if let Some(id) = self.find(from)
                    && self.names.current.find(to) != Some(id)
                {
                    self.update(from, Contents::note_new_name);
                    let step = NodeStep::Rename(name(from), name(to));
                    self.change_names(&[(from, None), (to, Some(id))], step);
                }
            }
            Step::Remove(path) => self.change_names(&[(path, None)], NodeStep::Removal(name(path))),
            Step::Other(what) => self.note_unknown(what),
            _ => {}
        }
        Ok(())
    }

    /// Performs the [sync](sync()) of a step.
    pub(super) fn follow_sync(&mut self, step: &Step, scope: &SyncScope) -> io::Result<()> {
        match step {
            _ if self.unknown.is_some() => Ok(()),
            Step::Sync(file) | Step::Write { file, .. } => self.sync(file, scope),
            _ => self.sync_all(),
        }
    }

    fn sync(&mut self, path: &Path, scope: &SyncScope) -> io::Result<()> {
        let Some(id) = self.find(path) else {
            return Ok(());
        };
        let keeps_names = self.sync_item(path, id, scope.range.clone().unwrap_or(WHOLE))?;
        if !matches!(self.items.get(&id), Some(Item::File(_))) {
            self.names.sync_folder(id);
        } else if keeps_names || !scope.is_data_only {
            self.names.sync_names_of(id);
        }
        Ok(())
    }

    /// Returns whether even a sync of only the data keeps the item's names.
    fn sync_item(&mut self, path: &Path, id: Id, range: Range<u64>) -> io::Result<bool> {
        self.note_attributes(path, id)?;
        let Some(Item::File(contents)) = self.items.get_mut(&id) else {
            return Ok(true);
        };
        let real = self.folder.join(path);
        contents
            .sync_range(&real, self.copies.path(), range)
            .map_err(with_path(&real))
    }

    fn note_attributes(&mut self, path: &Path, id: Id) -> io::Result<()> {
        let real = self.folder.join(path);
        let attributes = Attributes::read(&real).map_err(with_path(&real))?;
        self.attributes.insert(id, attributes);
        Ok(())
    }

    fn sync_all(&mut self) -> io::Result<()> {
        self.check_names()?;
        if self.unknown.is_some() {
            return Ok(());
        }
        self.names.sync_first(self.names.unsynced_count());
        for (path, id) in self.names.current.paths() {
            self.sync_item(&path, id, WHOLE)?;
        }
        Ok(())
    }

    /// Drops what was not synced, or a part of it, from the folder of a node that does not run. What remains is
    /// durable.
    ///
    /// Only an aimed crash may tear the last write on purpose, or leave zeros. The others draw what they drew in
    /// version 7 of the schedule, so that stored runs replay.
    pub(super) fn lose_power(&mut self, rng: &Rng, is_aimed: bool) -> io::Result<Loss> {
        self.check_names()?;
        if let Some(what) = self.unknown {
            *self = DurableDisk::new(&self.folder)?;
            return Ok(Loss::Unknown(what));
        }
        let tears = is_aimed && rng.chance(TEARS);
        let draw = rng.unit();
        let keeps_part = tears || draw >= KEEPS_NOTHING + KEEPS_EVERYTHING;
        if tears {
            self.names.sync_first(self.names.unsynced_count());
        } else if keeps_part {
            // A journal keeps the order of names.
            self.names
                .sync_first(rng.below(self.names.unsynced_count() as u64 + 1) as usize);
        } else if draw >= KEEPS_NOTHING {
            self.sync_all()?;
        }
        let before = self.names.current.paths();
        let mut dropped = Vec::new();
        for (path, id) in &before {
            self.note_attributes(path, *id)?;
            let Some(Item::File(contents)) = self.items.get_mut(id) else {
                continue;
            };
            let real = self.folder.join(path);
            let copies = self.copies.path();
            let kept = match rng.below(4) {
                _ if tears && self.last_written == Some(*id) => {
                    contents.sync_part(&real, copies, rng, is_aimed)
                }
                0 if keeps_part => contents.sync(&real, copies),
                1 | 2 if keeps_part => contents.sync_part(&real, copies, rng, is_aimed),
                _ => Ok(()),
            };
            let unsynced = kept.and_then(|()| contents.unsynced(&real, name(path)));
            dropped.extend(unsynced.map_err(with_path(&real))?);
        }
        let mut seen: HashSet<NodeStep> = dropped.iter().cloned().collect();
        for step in self.names.drop_unsynced() {
            if seen.insert(step.clone()) {
                dropped.push(step);
            }
        }
        if !dropped.is_empty() {
            self.note_attributes(Path::new(""), ROOT)?;
            self.clear()?;
            self.restore()?;
        }
        for item in self.items.values_mut() {
            if let Item::File(contents) = item {
                contents.forget_changes();
            }
        }
        Ok(Loss::Dropped(dropped))
    }

    /// Empties the folder. A socket or a pipe stays if its folder is durable, and no durable item needs its name.
    fn clear(&self) -> io::Result<()> {
        folders::make_writable(&self.folder)?;
        let durable = |path: &Path| self.items.get(&self.names.durable.find(path)?);
        for (path, about) in folders::list(&self.folder)?.iter().rev() {
            let real = self.folder.join(path);
            let has_durable_folder = path.parent().is_some_and(|folder| {
                folder.as_os_str().is_empty() || matches!(durable(folder), Some(Item::Folder))
            });
            if about.is_dir() {
                folders::remove_if_empty(&real)?;
            } else if is_item(about) || durable(path).is_some() || !has_durable_folder {
                fs::remove_file(&real).map_err(with_path(&real))?;
            }
        }
        Ok(())
    }

    /// Creates all that is durable, in a folder without files and links.
    fn restore(&self) -> io::Result<()> {
        let mut files: BTreeMap<Id, PathBuf> = BTreeMap::new();
        let paths = self.names.durable.paths();
        for (path, id) in &paths {
            let id = *id;
            let real = self.folder.join(path);
            match (self.items.get(&id), files.get(&id)) {
                (_, Some(first)) => fs::hard_link(first, &real),
                (Some(Item::File(contents)), None) => {
                    files.insert(id, real.clone());
                    contents.restore(&real)
                }
                (Some(Item::Folder), None) => fs::create_dir_all(&real),
                (Some(Item::Link(target)), None) => symlink(target, &real),
                (None, None) => Ok(()),
            }
            .map_err(with_path(&real))?;
        }

        // A folder comes last, because each new name changes its time. A file with two names comes once, because it
        // may be read-only afterwards.
        let mut done = HashSet::new();
        for (path, id) in paths.iter().rev().chain([&(PathBuf::new(), ROOT)]) {
            if let Some(attributes) = self.attributes.get(id)
                && done.insert(*id)
            {
                let real = self.folder.join(path);
                attributes.write(&real).map_err(with_path(&real))?;
            }
        }
        Ok(())
    }
}

/// Returns `false` for a socket, a pipe or a device.
fn is_item(about: &Metadata) -> bool {
    about.is_file() || about.is_dir() || about.is_symlink()
}

/// Returns whether a path is a file or a folder that is not empty.
fn has_data(path: &Path) -> io::Result<bool> {
    let about = folders::metadata(path)?;
    Ok(about.is_file() && about.len() > 0 || !folders::list(path)?.is_empty())
}
