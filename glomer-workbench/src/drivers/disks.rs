//! The disks of processes: a folder for each node, which survives the end of its process.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf, absolute};

use glomer_runtime::driver::NodeName;

/// The disks of all nodes.
#[derive(Debug)]
pub struct Disks {
    folders: Vec<PathBuf>,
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
        })
    }

    /// Returns the disk of a node that starts, and creates the folder if it does not exist.
    ///
    /// # Errors
    /// If the folder cannot be created.
    pub(super) fn prepare(&self, node: usize) -> io::Result<&Path> {
        let folder = &self.folders[node];
        fs::create_dir_all(folder).map_err(|error| named(folder, error))?;
        Ok(folder)
    }

    /// Erases the disk of a node that does not run.
    ///
    /// # Errors
    /// If the folder cannot be removed.
    pub(super) fn wipe(&self, node: usize) -> io::Result<()> {
        remove(&self.folders[node], |folder| fs::remove_dir_all(folder))
    }

    /// Copies the disks to the folders of `to`.
    ///
    /// # Errors
    /// If a file cannot be read or written.
    pub fn copy(&self, to: &Disks) -> io::Result<()> {
        let folders = self.folders.iter().zip(&to.folders);
        for (from, to) in folders.filter(|(from, _)| from.exists()) {
            copy(from, to)?;
        }
        Ok(())
    }

    /// Removes all disks, or only the empty ones.
    ///
    /// # Errors
    /// If a folder cannot be removed.
    pub fn remove(&self, all: bool) -> io::Result<()> {
        for folder in &self.folders {
            if all {
                remove(folder, |folder| fs::remove_dir_all(folder))?;
            } else {
                remove(folder, |folder| fs::remove_dir(folder))?;
            }
        }
        Ok(())
    }
}

/// Copies a folder with everything in it.
fn copy(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to).map_err(|error| named(to, error))?;
    for entry in fs::read_dir(from).map_err(|error| named(from, error))? {
        let entry = entry?;
        let kind = entry.file_type()?;
        let path = entry.path();
        let to = to.join(entry.file_name());
        if kind.is_dir() {
            copy(&path, &to)?;
        } else if kind.is_file() {
            fs::copy(&path, to).map_err(|error| named(&path, error))?;
        }
    }
    Ok(())
}

fn remove(folder: &Path, how: impl Fn(&Path) -> io::Result<()>) -> io::Result<()> {
    match how(folder) {
        Err(error)
            if !matches!(
                error.kind(),
                ErrorKind::NotFound | ErrorKind::DirectoryNotEmpty
            ) =>
        {
            Err(named(folder, error))
        }
        _ => Ok(()),
    }
}

fn named(folder: &Path, error: io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("{}: {error}", folder.display()))
}
