//! The turns of a small run: which function ran, on which message, what it changed, and what it sent.
//!
//! `read` finds all turns in a replay, and `choose` keeps those that may have led to the failure. Neither knows a
//! workload. Changes come from the text of states, so no verdict may depend on them.

pub(crate) mod choose;
pub(crate) mod read;
mod words;

use glomer_runtime::internal::SourceFunction;
use serde::{Deserialize, Serialize};

/// The chosen turns of a run, as `run.json` stores them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Turns {
    /// The turns, oldest first.
    pub rows: Vec<Turn>,
    /// The number of further turns that had an input or an effect.
    pub left_out: usize,
    /// The functions that ran while a write was missing, and never had a visible effect.
    pub idle: Vec<SourceFunction>,
    /// Whether no node showed a state.
    pub lacks_states: bool,
    /// Whether the rows have all changes with their messages, so that a diagram would only repeat them.
    pub is_whole: bool,
    /// Whether the rows have the turn that gave a wrong answer.
    pub has_answer: bool,
}

/// What one function did at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Turn {
    /// Time in ns, on the scale of the history. It is negative while the nodes start.
    pub time: i64,
    /// Name of the node.
    pub node: String,
    /// The function, if the node names its functions.
    pub function: Option<SourceFunction>,
    /// What the function handled.
    pub input: Input,
    /// The type and the first fields of the timer's message that it handled.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timer: Option<String>,
    /// Whether it handled, sent or changed something about a topic of the reason.
    #[serde(skip)]
    is_on_topic: bool,
    /// The path of each changed field, with its old and its new value. A value is empty if it did not exist.
    pub changes: Vec<(String, [String; 2])>,
    /// The number of further changes.
    pub more_changes: usize,
    /// The messages that it sent.
    pub sent: Vec<Quote>,
    /// Whether it panicked, or reported another error that fails a test.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_panicked: bool,
}

/// What caused a turn.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Input {
    /// A timer, or something unknown.
    #[default]
    None,
    /// A message arrived.
    Message(Quote),
    /// A request timed out.
    Timeout(Quote),
    /// The node came back from a crash.
    Restart,
}

/// A message of a turn.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quote {
    /// Its number in the journal.
    pub id: u64,
    /// Its type.
    pub kind: String,
    /// Its type and its first fields.
    pub content: String,
    /// Name of the other end.
    pub peer: String,
    /// The index of the operation whose client that is.
    pub operation: Option<usize>,
    /// Whether the network dropped it.
    pub is_dropped: bool,
}

impl Turns {
    /// Returns whether there is nothing to show.
    pub fn is_empty(&self) -> bool {
        self.rows.is_empty() && self.idle.is_empty()
    }
}

impl Turn {
    /// Returns the message that the turn handled, or whose timeout it did.
    pub fn cause(&self) -> Option<&Quote> {
        match &self.input {
            Input::Message(quote) | Input::Timeout(quote) => Some(quote),
            Input::None | Input::Restart => None,
        }
    }

    fn messages(&self) -> impl Iterator<Item = &Quote> {
        self.cause().into_iter().chain(&self.sent)
    }

    fn has_effect(&self) -> bool {
        !self.changes.is_empty() || !self.sent.is_empty() || self.has_panicked
    }
}
