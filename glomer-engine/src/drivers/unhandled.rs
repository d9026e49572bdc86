//! Collects the errors of nodes that no client sees.

use std::collections::BTreeMap;
use std::io::{self, BufRead, Read};
use std::time::Duration;

use glomer_runtime::internal::LogLine;
use glomer_runtime::log::UnhandledError;
use serde::{Deserialize, Serialize};

use super::node_errors::skip_plain_lines;
use super::run::Run;

/// Maximum number of errors of a node with the same function and code.
const MAX_ALIKE: usize = 50;
/// Maximum number of errors of a node.
const MAX_PER_NODE: usize = 1_000;
/// Maximum length of the text of an error, in characters.
const MAX_CHARS: usize = 300;
/// Maximum number of bytes that are read of a log at once.
const LINE_BYTES: u64 = 4_096;

/// An error that no client saw, with its node and its time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ErrorEvent {
    /// Time in ns, on the scale of the history; `None` in real time.
    pub time: Option<i64>,
    /// Name of the node.
    pub node: String,
    /// The error.
    pub error: UnhandledError,
}

/// The first errors of each node in a run that has not ended, with times since its start.
#[derive(Debug, Default)]
pub struct UnhandledErrors(BTreeMap<String, Vec<(Option<Duration>, UnhandledError)>>);

impl UnhandledErrors {
    /// Adds an error, unless the node has many like it.
    pub fn add(&mut self, now: Option<Duration>, node: &str, mut error: UnhandledError) {
        let known = self.0.entry(node.to_owned()).or_default();
        let alike = (known.iter())
            .filter(|(_, seen)| seen.code == error.code && seen.function == error.function);
        if known.len() == MAX_PER_NODE || alike.count() == MAX_ALIKE {
            return;
        }
        if let Some((end, _)) = error.text.char_indices().nth(MAX_CHARS) {
            error.text = format!("{}…", &error.text[..end]);
        }
        known.push((now, error));
    }

    /// Adds the errors in the log of a process. `marks` has times, each with the length of the log at that time.
    ///
    /// # Errors
    /// If the log cannot be read.
    pub fn read(
        &mut self,
        node: &str,
        mut log: impl BufRead,
        marks: &[(Duration, u64)],
    ) -> io::Result<()> {
        let mut line = Vec::new();
        let mut end = 0;
        while log.by_ref().take(LINE_BYTES).read_until(b'\n', &mut line)? > 0 {
            end += line.len() as u64;
            if let LogLine::Unhandled(error) = LogLine::read(&String::from_utf8_lossy(&line)) {
                let mark = marks.get(marks.partition_point(|(_, length)| *length < end));
                self.add(mark.map(|(time, _)| *time), node, error);
            }
            line.clear();
            end += skip_plain_lines(&mut log, 0).1;
        }
        Ok(())
    }

    /// Moves the errors to the finished run.
    pub fn finish(self, run: &mut Run) {
        for (node, errors) in self.0 {
            for (now, error) in errors {
                let time = now.map(|now| run.time_of(now));
                let node = node.clone();
                run.unhandled.push(ErrorEvent { time, node, error });
            }
        }
        run.unhandled.sort_by_key(|event| event.time);
    }
}
