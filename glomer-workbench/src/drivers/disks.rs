//! The disks of processes: a folder for each node, which survives the end of its process. So does its
//! temporary directory.

use std::io;
use std::path::{Path, PathBuf, absolute};
use std::sync::atomic::{AtomicBool, Ordering};

use glomer_runtime::driver::NodeName;
use glomer_test::internal::stored::folder::make_dir;

use super::folders::{self, TempFolder};

/// The number of bytes that a copy may still write after an interruption. Most disks are smaller, and so an
/// interrupted search keeps them.
const MAX_BYTES_AFTER_INTERRUPT: u64 = 64 << 20;

/// The disks of all nodes.
#[derive(Debug)]
pub struct Disks {
    folders: Vec<PathBuf>,
    /// The parent of the nodes' temporary directories. It is not beside the disks, because the path of a socket must be short.
    temporary: Option<TempFolder>,
}

/// The folders that a node starts with. No other node or run uses them.
#[derive(Debug)]
pub(crate) struct NodeFolders {
    pub(super) disk: PathBuf,
    pub(super) temporary: PathBuf,
}

impl Disks {
    /// Creates the paths of the disks, beside the logs of the nodes. The folder of a node is
    /// created when the node starts.
    ///
    /// # Errors
    /// If the process has no current directory.
    pub fn new(logs: &Path, nodes: &[NodeName]) -> io::Result<Disks> {
        // Nodes have another current directory.
        let logs = absolute(logs)?;
        let folders = nodes.iter().map(|node| node.file(&logs, "disk"));
        Ok(Disks {
            folders: folders.collect(),
            temporary: None,
        })
    }

    /// Returns the folders of a node that starts, and creates those that do not exist.
    ///
    /// # Errors
    /// If a folder cannot be created.
    pub(super) fn prepare(&mut self, node: usize) -> io::Result<NodeFolders> {
        let parent = match &self.temporary {
            Some(parent) => parent,
            None => self.temporary.insert(TempFolder::new()?),
        };
        let folders = NodeFolders {
            disk: self.folders[node].clone(),
            temporary: parent.path().join(node.to_string()),
        };

        make_dir(&folders.disk)?;
        make_dir(&folders.temporary)?;
        Ok(folders)
    }

    /// Erases the folders of a node that does not run.
    ///
    /// # Errors
    /// If a folder cannot be removed.
    pub(super) fn wipe(&mut self, node: usize) -> io::Result<()> {
        self.erase_temporary(node)?;
        folders::remove(&self.folders[node])
    }

    /// Erases the temporary directory of a node that does not run, as the boot of a machine does.
    ///
    /// # Errors
    /// If the folder cannot be removed.
    pub(super) fn erase_temporary(&mut self, node: usize) -> io::Result<()> {
        folders::remove(&self.prepare(node)?.temporary)
    }

    /// Copies the disks to the folders of `to`. Returns the folders that are missing because of an interruption.
    ///
    /// # Errors
    /// If a file cannot be read or written.
    pub fn copy(&self, to: &Disks, interrupt: &AtomicBool) -> io::Result<Vec<PathBuf>> {
        let mut late_bytes = 0;
        let mut may_copy = |bytes| {
            if interrupt.load(Ordering::Relaxed) {
                late_bytes += bytes;
            }
            late_bytes <= MAX_BYTES_AFTER_INTERRUPT
        };

        let mut missing = Vec::new();
        for (from, to) in self.folders.iter().zip(&to.folders) {
            if folders::is_folder(from) && !folders::copy(from, to, &mut may_copy)? {
                // A partial copy would look like damage that the node had caused.
                folders::remove(to)?;
                missing.push(to.clone());
            }
        }
        Ok(missing)
    }

    /// Removes all disks, or only the empty ones.
    ///
    /// # Errors
    /// If a folder cannot be removed.
    pub fn remove(&self, all: bool) -> io::Result<()> {
        for folder in &self.folders {
            if all {
                folders::remove(folder)?;
            } else if folders::is_folder(folder) {
                folders::remove_if_empty(folder)?;
            }
        }
        Ok(())
    }
}
