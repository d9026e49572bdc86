//! Finds data that traced nodes keep outside of their disk folders, where neither a fault nor a new run resets it.
//!
//! Data is what a node changes while it serves, and reads in a later process. Nobody reads a log, and a cache is
//! written before the node serves, or only once.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

use glomer_clock::{FileId, FileUse};
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::impact::OutsideFile;

/// The files of the nodes that have started.
#[derive(Default)]
pub(super) struct OutsideFiles(BTreeMap<usize, NodeFiles>);

#[derive(Default)]
struct NodeFiles {
    disk: PathBuf,
    has_ended_once: bool,
    changed: BTreeSet<FileId>,
    /// The number of changes in each folder. A node that replaces its file atomically changes each file only once.
    changes: BTreeMap<PathBuf, u64>,
    /// The changed files that a power loss or a wipe has missed.
    missed: BTreeSet<FileId>,
    /// Those of them that the node has read since.
    read_after_fault: BTreeSet<PathBuf>,
    /// A file that had data when the first process read it, and that this process wrote while it served.
    inherited: Option<PathBuf>,
}

impl OutsideFiles {
    pub(super) fn start(&mut self, node: usize, disk: &Path) -> io::Result<()> {
        if let Entry::Vacant(entry) = self.0.entry(node) {
            entry.insert(NodeFiles {
                disk: disk.canonicalize()?,
                ..NodeFiles::default()
            });
        }
        Ok(())
    }

    /// Adds what a process did with files until its end.
    pub(super) fn add_process(&mut self, node: usize, mut uses: Vec<FileUse>) {
        let files = self.0.entry(node).or_default();
        uses.retain(|used| !used.path.starts_with(&files.disk));
        for used in &uses {
            files.add(used);
        }

        if !files.has_ended_once {
            let inherited = uses
                .into_iter()
                .find(|used| used.has_read_old_data && files.is_written(used));
            files.inherited = inherited.map(|used| used.path);
        }
        files.has_ended_once = true;
    }

    /// Notes a power loss or a wipe of a node that no longer runs.
    pub(super) fn miss_fault(&mut self, node: usize) {
        let files = self.0.entry(node).or_default();
        files.missed.clone_from(&files.changed);
    }

    /// Adds the first file of each kind to the run.
    pub(super) fn finish(&self, run: &mut Run) {
        let first = |of_node: fn(&NodeFiles) -> Option<&PathBuf>| {
            self.0.iter().find_map(|(node, files)| {
                Some(OutsideFile {
                    path: of_node(files)?.display().to_string(),
                    node: run.schedule.nodes[*node].clone(),
                })
            })
        };
        run.impact.missed_file = first(|files| {
            files
                .read_after_fault
                .iter()
                .find(|file| files.has_busy_folder(file))
        });
        run.impact.inherited_file = first(|files| files.inherited.as_ref());
    }
}

impl NodeFiles {
    fn add(&mut self, used: &FileUse) {
        if used.has_read_old_data && self.missed.contains(&used.id) {
            self.read_after_fault.insert(used.path.clone());
        }
        if used.was_empty {
            // The file is truncated, or a new one has its id.
            self.changed.remove(&used.id);
            self.missed.remove(&used.id);
        }
        if let Some(folder) = used.path.parent()
            && used.changes > 0
        {
            self.changed.insert(used.id);
            *self.changes.entry(folder.to_owned()).or_default() += used.changes;
        }
    }

    /// Returns whether the node wrote a file while it served. It may have had nothing to add to it.
    fn is_written(&self, used: &FileUse) -> bool {
        let is_replaced =
            || fs::metadata(&used.path).is_ok_and(|now| (now.dev(), now.ino()) != used.id);
        used.changes > 0
            || used.was_opened_late
            || self.has_busy_folder(&used.path) && is_replaced()
    }

    /// Returns whether the node changed the folder of a file more often than it would for a cache.
    fn has_busy_folder(&self, file: &Path) -> bool {
        let changes = file.parent().and_then(|folder| self.changes.get(folder));
        changes.is_some_and(|changes| *changes > 1)
    }
}
