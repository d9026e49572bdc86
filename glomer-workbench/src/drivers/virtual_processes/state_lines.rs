//! Reads the states that nodes write to their logs.

use std::fs::File;
use std::io::{self, Read};
use std::path::PathBuf;

use serde::Deserialize;
use serde_json::value::RawValue;

/// The states that programs write to their standard error, as lines such as `{"state": {"term": 3}}`.
pub(super) struct StateLines {
    logs: Vec<(PathBuf, Option<File>, Vec<u8>)>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct StateLine<'a> {
    #[serde(borrow)]
    state: &'a RawValue,
}

impl StateLines {
    pub(super) fn new(logs: impl IntoIterator<Item = PathBuf>) -> StateLines {
        StateLines {
            logs: logs
                .into_iter()
                .map(|log| (log, None, Vec::new()))
                .collect(),
        }
    }

    /// Returns the last state that a node has written since the last call.
    ///
    /// # Errors
    /// If the log cannot be read.
    pub(super) fn newest(&mut self, node: usize) -> io::Result<Option<String>> {
        let (path, file, unread) = &mut self.logs[node];
        let file = match file {
            Some(file) => file,
            None => file.insert(File::open(path)?),
        };
        file.read_to_end(unread)?;
        let Some(end) = unread.iter().rposition(|byte| *byte == b'\n') else {
            return Ok(None);
        };
        let lines = unread[..end].split(|byte| *byte == b'\n').rev();
        let mut states =
            lines.filter_map(|line| serde_json::from_slice::<StateLine<'_>>(line).ok());
        let newest = states.next().map(|line| line.state.get().to_owned());
        unread.drain(..=end);
        Ok(newest)
    }
}
