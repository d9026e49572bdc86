//! The logs of a stored run that are files.

use std::io;
use std::os::unix::fs::symlink;
use std::path::Path;

use glomer_engine::internal::drivers::node_errors::NodeErrors;
use glomer_runtime::driver::NodeName;
use glomer_test::internal::log_files::LOG;
use glomer_test::internal::stored::folder::{self, NODE_LOGS};

/// Links the logs that are not events, such as large ones, into `logs`. Returns the errors in all logs.
pub(super) fn link(dir: &Path, logs: Option<&Path>, nodes: &[String]) -> io::Result<NodeErrors> {
    let mut errors = NodeErrors::default();
    for node in node_names(nodes) {
        let name = node.file(Path::new(NODE_LOGS), LOG);
        let written = logs.map(|logs| node.file(logs, LOG));
        if let Some(log) = written.as_ref().filter(|log| log.exists()) {
            errors.read(node.as_str(), log)?;
        } else if folder::has_file(dir, &name)? {
            let stored = dir.join(name).canonicalize()?;
            errors.read(node.as_str(), &stored)?;
            written.map(|log| symlink(stored, log)).transpose()?;
        }
    }
    Ok(errors)
}

/// Returns the names that files can have.
pub(super) fn node_names(nodes: &[String]) -> impl Iterator<Item = NodeName> {
    nodes.iter().filter_map(|name| name.parse().ok())
}
