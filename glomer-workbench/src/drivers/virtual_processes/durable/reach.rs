//! Decides which names a sync makes durable.
//!
//! ext4 and XFS commit all earlier changes of names with the synced one. btrfs stores only the current names of the
//! synced item, and what these need. It keeps the least, so this module follows btrfs.

use std::collections::{BTreeMap, BTreeSet};

use super::names::{Change, Entry, Id, Tree};

/// Something that must be durable after a sync.
pub(super) enum Need {
    /// What this name stands for now.
    Entry(Entry),
    /// All names that this item has now, and no others.
    Item(Id),
}

/// The needs of a sync, with all that they depend on.
#[derive(Default)]
pub(super) struct Reach {
    pub(super) entries: BTreeSet<Entry>,
    pub(super) items: BTreeSet<Id>,
    /// The durable names that these items had before.
    pub(super) old_names: Vec<Entry>,
}

impl Reach {
    pub(super) fn new(
        mut needs: Vec<Need>,
        current: &Tree,
        durable: &Tree,
        unsynced: &[Change],
    ) -> Reach {
        let history = History::new(current, durable, unsynced);
        let mut reach = Reach::default();
        while let Some(need) = needs.pop() {
            match need {
                Need::Entry(entry) if reach.entries.insert(entry.clone()) => {
                    needs.extend(history.needs_of_entry(&entry).map(Need::Item));
                }
                Need::Item(id) if reach.items.insert(id) => {
                    reach.old_names.extend(history.names(id, durable).cloned());
                    needs.extend(history.needs_of_item(id));
                }
                _ => {}
            }
        }
        reach
    }
}

/// An index of the unsynced changes.
struct History<'a> {
    current: &'a Tree,
    durable: &'a Tree,
    by_item: BTreeMap<Id, Vec<&'a Change>>,
    /// The folders that got each name.
    folders: BTreeMap<&'a Entry, Vec<Id>>,
}

impl<'a> History<'a> {
    fn new(current: &'a Tree, durable: &'a Tree, unsynced: &'a [Change]) -> History<'a> {
        let mut by_item: BTreeMap<Id, Vec<&Change>> = BTreeMap::new();
        let mut folders: BTreeMap<&Entry, Vec<Id>> = BTreeMap::new();
        for change in unsynced {
            for id in change.items() {
                by_item.entry(id).or_default().push(change);
            }
            if change.places_folder {
                for (entry, target) in &change.entries {
                    folders.entry(entry).or_default().extend(*target);
                }
            }
        }
        History {
            current,
            durable,
            by_item,
            folders,
        }
    }

    fn changes(&self, id: Id) -> impl Iterator<Item = &'a Change> {
        self.by_item.get(&id).into_iter().flatten().copied()
    }

    /// Returns the names of an item in a tree, as far as they have changed.
    fn names(&self, id: Id, tree: &Tree) -> impl Iterator<Item = &'a Entry> {
        let entries = self.changes(id).flat_map(|change| &change.entries);
        let entries = entries.map(|(entry, _)| entry);
        entries.filter(move |entry| tree.get(entry) == Some(id))
    }

    /// Returns whether an item has changed its names, and has none in a tree.
    fn lacks(&self, tree: &Tree, id: Id) -> bool {
        self.by_item.contains_key(&id) && self.names(id, tree).next().is_none()
    }

    /// A name needs its folder. What had the name before needs its new one, or it would be lost. A file that came from
    /// another folder may keep its old name, too, but a folder has only one.
    fn needs_of_entry(&self, entry: &Entry) -> impl Iterator<Item = Id> {
        let (parent, _) = *entry;
        let new_parent = self.lacks(self.durable, parent).then_some(parent);
        let former = self.durable.get(entry);
        let replaced = former.filter(|id| self.current.get(entry) != Some(*id));
        let folders = self.folders.get(entry).into_iter().flatten().copied();
        new_parent.into_iter().chain(replaced).chain(folders)
    }

    fn needs_of_item(&self, id: Id) -> Vec<Need> {
        let names = self.names(id, self.current).cloned();
        let mut needs: Vec<Need> = names.map(Need::Entry).collect();

        // A rename over one of its names is atomic.
        for change in self
            .changes(id)
            .filter(|change| change.displaced == Some(id))
        {
            let replaced = change
                .entries
                .iter()
                .filter(|(entry, target)| target.is_some() && self.durable.get(entry) == Some(id));
            needs.extend(replaced.map(|(entry, _)| Need::Entry(entry.clone())));
        }

        // The content of a removed folder has moved elsewhere, or is gone.
        if self.lacks(self.current, id) {
            needs.extend(self.durable.children(id).map(|(_, id)| Need::Item(*id)));
        }

        // Without the moves of its new ancestors, a folder could end up inside itself.
        let parent = |tree: &Tree| self.names(id, tree).next().map(|(parent, _)| *parent);
        if self.changes(id).any(|change| change.places_folder)
            && let (Some(old), Some(new)) = (parent(self.durable), parent(self.current))
            && old != new
        {
            let ancestors = std::iter::successors(Some(new), |id| self.current.parent(*id));
            needs.extend(ancestors.map(Need::Item));
        }
        needs
    }
}
