//! What the standard error of processes shows, apart from the lines that nodes write for Glomer.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

/// What a driver found in the logs of all nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Stderr {
    /// For each node and source location, the first panic. Those of a node are in the order of its log.
    pub panics: Vec<Panic>,
    /// The line on standard output that was not a message, and the next such lines of its node.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub stray_lines: Vec<String>,
    /// The ids of threads and child processes under the tracer, which the seed does not determine.
    #[serde(skip)]
    pub ids: BTreeSet<u32>,
}

impl Stderr {
    /// Returns whether it has nothing to store.
    pub fn is_empty(&self) -> bool {
        self.panics.is_empty() && self.stray_lines.is_empty()
    }
}

/// An uncaught panic or exception, as the runtime of a language printed it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Panic {
    /// Name of the node.
    pub node: String,
    /// Whether the language calls it an exception.
    pub is_exception: bool,
    /// The source location, if the runtime printed one.
    pub place: Option<String>,
    /// The first line of the message.
    pub message: String,
    /// Number of the node's panics at this source location.
    pub count: usize,
    /// When the log had the first one, in ns on the scale of the history. Earlier versions did not store it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time: Option<i64>,
}
