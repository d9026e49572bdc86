//! The names in a disk folder: those that it has now, and those that are durable.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use glomer_runtime::sim::NodeStep;

use super::reach::{Need, Reach};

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

    pub(super) fn get(&self, entry: &Entry) -> Option<Id> {
        self.0.get(entry).copied()
    }

    pub(super) fn children(&self, folder: Id) -> impl Iterator<Item = (&Entry, &Id)> {
        self.0
            .range((folder, OsString::new())..(folder + 1, OsString::new()))
    }

    /// Returns the folder that has this item. This searches all names.
    pub(super) fn parent(&self, id: Id) -> Option<Id> {
        let ((folder, _), _) = self.0.iter().find(|(_, item)| **item == id)?;
        Some(*folder)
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
            let entries = self.children(folder);
            paths.extend(entries.map(|((_, name), id)| (parent.join(name), *id)));
            next += 1;
        }
        paths.split_off(1)
    }

    /// Returns all that has a path.
    fn items(&self) -> BTreeSet<Id> {
        self.paths().into_iter().map(|(_, id)| id).collect()
    }

    fn set(&mut self, entry: Entry, target: Option<Id>) {
        match target {
            Some(id) => self.0.insert(entry, id),
            None => self.0.remove(&entry),
        };
    }

    fn apply(&mut self, change: &Change) {
        for (entry, target) in &change.entries {
            self.set(entry.clone(), *target);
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
    pub(super) places_folder: bool,
}

impl Change {
    /// Returns what gets a name.
    pub(super) fn placed(&self) -> Option<Id> {
        self.entries.iter().find_map(|(_, target)| *target)
    }

    /// Returns what gets or loses a name.
    pub(super) fn items(&self) -> impl Iterator<Item = Id> {
        self.placed().into_iter().chain(self.displaced)
    }

    /// Removes what a sync has made durable, or has made obsolete.
    fn remove_synced(&mut self, reach: &Reach) {
        let placed = self.placed();
        self.entries
            .retain(|(entry, _)| !reach.entries.contains(entry));
        // The rest of a rename only removes the old name.
        if placed.is_some() && self.placed().is_none() {
            self.displaced = placed;
        }
        for (_, target) in &mut self.entries {
            target.take_if(|id| reach.items.contains(id));
        }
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

    /// Makes the current names of a file durable.
    pub(super) fn sync_names_of(&mut self, id: Id) {
        if self.renamed.remove(&id) {
            self.sync(vec![Need::Item(id)]);
        }
    }

    /// Makes the name of a folder durable, and all names in it.
    pub(super) fn sync_folder(&mut self, folder: Id) {
        let entries = self.unsynced.iter().flat_map(|change| &change.entries);
        let inside = entries.filter(|((parent, _), _)| *parent == folder);
        let needs = inside.map(|(entry, _)| Need::Entry(entry.clone()));
        self.sync(needs.chain([Need::Item(folder)]).collect());
    }

    fn sync(&mut self, needs: Vec<Need>) {
        let reach = Reach::new(needs, &self.current, &self.durable, &self.unsynced);
        for entry in &reach.old_names {
            self.durable.set(entry.clone(), None);
        }
        for entry in &reach.entries {
            self.durable.set(entry.clone(), self.current.get(entry));
        }

        // A change that no longer changes anything must not count as lost.
        let mut targets: BTreeMap<Entry, Option<Id>> = BTreeMap::new();
        self.unsynced.retain_mut(|change| {
            change.remove_synced(&reach);
            change.entries.retain(|(entry, target)| {
                let before = targets.insert(entry.clone(), *target);
                before.unwrap_or_else(|| self.durable.get(entry)) != *target
            });
            !change.entries.is_empty()
        });
    }

    pub(super) fn unsynced_count(&self) -> usize {
        self.unsynced.len()
    }

    /// Makes at least this many of the oldest changes durable.
    ///
    /// Syncs have taken changes out of the list, so a prefix may leave a durable file without a path until a later
    /// change. No file system loses a file in that way, so the prefix then grows.
    pub(super) fn sync_first(&mut self, count: usize) {
        let lasting = &self.durable.items() & &self.current.items();
        let mut applied = 0;
        for change in &self.unsynced {
            if applied >= count && lasting.is_subset(&self.durable.items()) {
                break;
            }
            self.durable.apply(change);
            applied += 1;
        }
        self.unsynced.drain(..applied);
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
