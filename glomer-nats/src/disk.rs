//! The folder in which a node keeps its data.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

/// Returns whether the folder is missing or has no file. A folder that cannot be read may have data.
pub(crate) fn is_empty(folder: &Path) -> bool {
    match fs::read_dir(folder) {
        Ok(mut files) => files.next().is_none(),
        Err(error) => error.kind() == ErrorKind::NotFound,
    }
}
