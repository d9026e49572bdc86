//! The logs and states of nodes in this process, for the page of a failed test.

use std::fmt::Write;
use std::time::Duration;

use glomer_runtime::driver::NodeName;
use glomer_runtime::log::Record;

use super::states::StateRecorder;

/// Size of a node's log in bytes, after which its records are left out.
const MAX_BYTES: usize = 512 << 10;
/// The last line of such a log.
const FULL: &str = "glomer: later records are left out";

/// The logs and states of all nodes.
#[derive(Debug)]
pub struct NodeRecords {
    /// The states.
    pub states: StateRecorder,
    logs: Vec<TimedLog>,
    /// The lines that handlers logged, each with its time and the number of its node.
    pub lines: Vec<(Duration, usize, String)>,
}

#[derive(Clone, Debug, Default)]
struct TimedLog {
    text: String,
    /// The time of each record, and the length of the text with it.
    marks: Vec<(Duration, u64)>,
}

impl NodeRecords {
    /// Creates empty records for these nodes. Returns `None` if a name is invalid.
    pub fn new(nodes: &[String]) -> Option<NodeRecords> {
        Some(NodeRecords {
            states: StateRecorder::new(NodeName::of_test(nodes).ok()?),
            logs: vec![TimedLog::default(); nodes.len()],
            lines: Vec::new(),
        })
    }

    /// Adds a record to the log of a node.
    pub fn log(&mut self, node: usize, now: Duration, record: &Record) {
        let TimedLog { text, marks } = &mut self.logs[node];
        if text.len() >= MAX_BYTES {
            return;
        }
        let _ = writeln!(text, "{record}");
        if record.is_from_handler {
            self.lines.push((now, node, record.text.clone()));
        }
        if text.len() >= MAX_BYTES {
            let _ = writeln!(text, "{FULL}");
            self.lines.push((now, node, FULL.to_owned()));
        }
        marks.push((now, text.len() as u64));
    }

    /// Returns the log of each node: its text, and the time of each record with the length of the
    /// text up to its end.
    pub fn logs(&self) -> impl Iterator<Item = (&str, &[(Duration, u64)])> {
        self.logs.iter().map(|log| (&*log.text, &*log.marks))
    }
}
