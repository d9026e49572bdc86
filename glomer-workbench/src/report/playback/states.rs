//! The files with the states of nodes. The page loads a file when the user selects a node.

use std::collections::BTreeMap;
use std::path::Path;

use glomer_engine::internal::drivers::states::FILE;

/// Returns the paths of these files within `dir`, by the names of the nodes. The files are beside
/// the logs.
pub(super) fn files<'a>(dir: &Path, logs: &'a [(String, String)]) -> BTreeMap<&'a str, String> {
    let files = logs.iter().map(|(node, log)| {
        let file = Path::new(log).with_extension(FILE);
        (&**node, file.display().to_string())
    });
    files.filter(|(_, file)| dir.join(file).exists()).collect()
}
