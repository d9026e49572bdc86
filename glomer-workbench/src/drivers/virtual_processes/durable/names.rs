//! The names in a disk folder: those that it has now, and those that are durable.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use glomer_runtime::sim::NodeStep;

/// Identifies a file, a folder or a symbolic link, like an inode. No number is used twice.
pub(super) type Id = u64;

/// The disk folder itself, which is always durable.
pub(super) const ROOT: Id = 0;

/// With this many unsynced changes, the older half becomes durable, as it does when a real journal fills.
const MAX_UNSYNCED: usize = 10_000;

/// A name in a folder.
pub(super) type Entry = (Id, OsString);

#[derive(Clone, Default)]
pub(super) struct Tree(BTreeMap<Entry, Id>);

impl Tree {
    /// Returns the entry for a path, if its folder exists.
    pub(super) fn entry(&self, path: &Path) -> Option<Entry> {
        Some((self.find(path.parent()?)?, path.file_name()?.to_owned()))
    }

    pub(super) fn find(&self, path: &Path) -> Option<Id> {
        path.iter().try_fold(ROOT, |folder, name| {
            self.0.get(&(folder, name.to_owned())).copied()
        })
    }

    /// Returns all paths. A folder comes before its content.
    pub(super) fn paths(&self) -> Vec<(PathBuf, Id)> {
        let mut paths = vec![(PathBuf::new(), ROOT)];
        let mut next = 0;
        while let Some((parent, folder)) = paths.get(next).cloned() {
            let entries = self
                .0
                .range((folder, OsString::new())..(folder + 1, OsString::new()));
            paths.extend(entries.map(|((_, name), id)| (parent.join(name), *id)));
            next += 1;
        }
        paths.split_off(1)
    }

    fn apply(&mut self, change: &Change) {
        for (entry, id) in &change.entries {
            match id {
                Some(id) => self.0.insert(entry.clone(), *id),
                None => self.0.remove(entry),
            };
        }
    }
}

/// An atomic change of names.
pub(super) struct Change {
    /// The entries with their new targets. A rename has two.
    pub(super) entries: Vec<(Entry, Option<Id>)>,
    pub(super) step: NodeStep,
    /// What has lost its name, and got no new one.
    pub(super) displaced: Option<Id>,
}

impl Change {
    /// Returns what gets or loses a name.
    fn items(&self) -> impl Iterator<Item = Id> {
        let placed = self.entries.iter().filter_map(|(_, target)| *target);
        placed.chain(self.displaced)
    }
}

/// Invariant: `durable` with all `unsynced` changes is `current`.
#[derive(Default)]
pub(super) struct Names {
    pub(super) current: Tree,
    pub(super) durable: Tree,
    unsynced: Vec<Change>,
    /// What got or lost a name since its last sync, so that most syncs need not look at `unsynced`.
    renamed: BTreeSet<Id>,
}

impl Names {
    pub(super) fn change(&mut self, change: Change) {
        self.current.apply(&change);
        self.renamed.extend(change.items());
        self.unsynced.push(change);
        if self.unsynced.len() == MAX_UNSYNCED {
            self.sync_first(MAX_UNSYNCED / 2);
        }
    }

    /// Makes the current names of a file or folder durable.
    pub(super) fn sync_names_of(&mut self, id: Id) {
        if self.renamed.remove(&id) {
            self.sync(|change| change.items().any(|item| item == id));
        }
    }

    /// Makes all names in a folder durable.
    pub(super) fn sync_folder(&mut self, folder: Id) {
        self.sync(|change| {
            change
                .entries
                .iter()
                .any(|((parent, _), _)| *parent == folder)
        });
    }

    /// Makes changes durable, with the earlier changes that they depend on: those of the same names, those
    /// that placed their folders, and those that saved data from a removal. Otherwise, a new file could replace one
    /// that has only been renamed.
    fn sync(&mut self, is_synced: impl Fn(&Change) -> bool) {
        let mut entries: BTreeSet<Entry> = BTreeSet::new();
        let mut folders: BTreeSet<Id> = BTreeSet::new();
        let mut displaced: BTreeSet<Id> = BTreeSet::new();
        let mut needed = vec![false; self.unsynced.len()];
        for (change, needed) in self.unsynced.iter().zip(&mut needed).rev() {
            *needed = is_synced(change)
                || change.entries.iter().any(|(entry, target)| {
                    entries.contains(entry)
                        || displaced.contains(&entry.0)
                        || target.is_some_and(|id| folders.contains(&id) || displaced.contains(&id))
                });
            if *needed {
                displaced.extend(change.displaced);
                entries.extend(change.entries.iter().map(|(entry, _)| entry.clone()));
                folders.extend(change.entries.iter().map(|((folder, _), _)| *folder));
            }
        }
        let mut needed = needed.into_iter();
        for change in self
            .unsynced
            .extract_if(.., |_| needed.next() == Some(true))
        {
            self.durable.apply(&change);
        }
    }

    pub(super) fn unsynced_count(&self) -> usize {
        self.unsynced.len()
    }

    /// Makes the oldest changes durable.
    pub(super) fn sync_first(&mut self, count: usize) {
        for change in self.unsynced.drain(..count) {
            self.durable.apply(&change);
        }
    }

    /// Undoes the unsynced changes, and returns them.
    pub(super) fn drop_unsynced(&mut self) -> Vec<NodeStep> {
        self.current = self.durable.clone();
        self.renamed.clear();
        self.unsynced.drain(..).map(|change| change.step).collect()
    }

    /// Forgets what has no name now, and cannot get one back. Returns the rest.
    pub(super) fn retain_reachable(&mut self) -> BTreeSet<Id> {
        let entries = self.unsynced.iter().flat_map(|change| &change.entries);
        let mut ids: BTreeSet<Id> = entries.filter_map(|(_, id)| *id).collect();
        ids.extend(self.durable.0.values());
        self.renamed.retain(|id| ids.contains(id));
        ids
    }
}
