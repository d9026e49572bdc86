//! The files with the states of nodes. The page loads a file when the user selects a node.

use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

use glomer_engine::internal::drivers::states::FILE;

use crate::report::{PARTS, write_part};

/// Copies these files from beside the logs to the other files of the page. Returns their paths within `dir`, by the
/// names of the nodes.
pub(super) fn copy<'a>(
    dir: &Path,
    logs: &'a [(String, String)],
) -> io::Result<BTreeMap<&'a str, String>> {
    let mut files = BTreeMap::new();
    for (node, log) in logs {
        let file = dir.join(log).with_extension(FILE);
        if let Some(name) = file.file_name().and_then(|name| name.to_str())
            && file.exists()
        {
            write_part(dir, name, &fs::read_to_string(&file)?)?;
            files.insert(&**node, format!("{PARTS}/{name}"));
        }
    }
    Ok(files)
}
