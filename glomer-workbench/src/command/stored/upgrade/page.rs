//! Reads a run that has no file of events from its page.

use std::io;
use std::path::Path;

use glomer_engine::internal::engine::journal::Journal;
use glomer_test::internal::stored::folder::NODE_LOGS;
use glomer_test::internal::stored::node_output::NodeOutput;
use serde::Deserialize;

use crate::command::stored::logs::node_names;
use crate::report::stored::{data, events, read};

/// Returns whether `dir` has a page of Glomer with messages.
pub(super) fn has_messages(dir: &Path) -> bool {
    read(dir, "index.html").is_ok_and(|page| data(&page, "messages-head").is_some())
}

/// Reads the messages of the run in `dir` from its page and the files beside it. The page leaves out
/// `init` and its reply.
///
/// # Errors
/// If a file is missing or damaged, or a newer version of Glomer wrote it. The error names the file.
pub fn journal(dir: &Path) -> io::Result<Journal> {
    let mut journal = Journal::default();
    for event in events(dir)? {
        journal.record(event);
    }
    Ok(journal)
}

/// The data of the playback, as far as the logs of nodes are concerned.
#[derive(Default, Deserialize)]
struct Scene {
    #[serde(default)]
    logs: Vec<SceneLog>,
}

#[derive(Deserialize)]
struct SceneLog {
    node: String,
    lines: Vec<(i64, String)>,
}

/// Writes the logs and states of the run in `dir` to `logs`. Some versions stored the times of lines only in
/// the page.
pub(super) fn write_logs(dir: &Path, logs: &Path, nodes: &[String]) -> io::Result<()> {
    let page = read(dir, "index.html")?;
    let scene = data(&page, "scene").and_then(|scene| serde_json::from_str(scene).ok());
    let scene: Scene = scene.unwrap_or_default();
    for node in node_names(nodes) {
        let mut output = NodeOutput::read(dir, Path::new(NODE_LOGS), &node)?;
        if let Some(log) = scene.logs.iter().find(|log| log.node == node.as_str()) {
            output.add_times(&Vec::from_iter(log.lines.iter().map(|(time, _)| *time)));
        }
        output.write(logs, &node)?;
    }
    Ok(())
}
