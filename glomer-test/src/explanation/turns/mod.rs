//! The steps of a failed run: which function ran, on which message, what it changed, and what it sent.
//!
//! `read` finds all steps in a replay, and `choose` keeps the rarest. Neither knows a workload. Changes come from the
//! text of states, so no verdict may depend on them.

mod changes;
pub(crate) mod choose;
pub(crate) mod read;
mod words;

use glomer_checkers_core::internal::shortened;
use glomer_runtime::internal::SourceFunction;
use serde::{Deserialize, Serialize};

/// Maximum number of characters in a row: of a path or a value, of a message between nodes, and of one to or from a client.
const MAX_VALUE: usize = 32;
const MAX_CONTENT: usize = 45;
const MAX_ANSWER: usize = 100;

/// The chosen turns of a run, as `run.json` stores them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Turns {
    /// The turns, oldest first.
    pub rows: Vec<Turn>,
    /// The number of further turns.
    pub left_out: usize,
    /// The functions that never had a visible effect. Only earlier versions gave them no row.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub idle: Vec<SourceFunction>,
    /// Whether the rows have the changes of states.
    pub is_whole: bool,
    /// The time in ns from which the states were too large for further steps, if the run continued then.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub recorded_until: Option<i64>,
    /// The paths at which the states of the nodes differed from the start.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub always_different: Vec<String>,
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
    /// The path of each changed field, with its old and its new value. A value is empty if it did not exist.
    pub changes: Vec<(String, [String; 2])>,
    /// The number of further changes.
    #[serde(skip_serializing_if = "is_zero")]
    pub more_changes: usize,
    /// The messages that it sent.
    pub sent: Vec<Quote>,
    /// Whether it panicked, or reported another error that fails a test.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_panicked: bool,
    /// Whether it returned an error, or the node refused its message.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_failed: bool,
    /// Whether an invariant did not hold after it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub breaks_invariant: bool,
    /// The first lines that it logged.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub log: Vec<String>,
}

fn is_zero(count: &usize) -> bool {
    *count == 0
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
    pub(crate) fn is_default(&self) -> bool {
        *self == Turns::default()
    }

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

    /// Returns the message whose delivery caused the turn.
    pub fn delivered(&self) -> Option<&Quote> {
        match &self.input {
            Input::Message(quote) => Some(quote),
            _ => None,
        }
    }

    fn messages(&self) -> impl Iterator<Item = &Quote> {
        self.cause().into_iter().chain(&self.sent)
    }

    /// Returns the turn as a row, with the changes at these indices. Beside changes, a message to a peer has only its type.
    fn abridged(&self, changes: &[usize]) -> Turn {
        let short = |text: &String| shortened(text, MAX_VALUE);
        let changes: Vec<_> = changes.iter().map(|index| &self.changes[*index]).collect();
        let mut sent: Vec<Quote> = self.sent.iter().map(Quote::abridged).collect();
        for quote in sent
            .iter_mut()
            .filter(|quote| quote.operation.is_none() && !changes.is_empty())
        {
            quote.content.clone_from(&quote.kind);
        }

        // A step without another effect may say why. The reasons quote the errors that matter.
        let is_idle =
            changes.is_empty() && sent.is_empty() && !self.has_failed && !self.has_panicked;
        let first_line = match self.log.first() {
            Some(line) if is_idle => Some(shortened(line, MAX_ANSWER)),
            _ => None,
        };

        Turn {
            time: self.time,
            node: self.node.clone(),
            function: self.function.clone(),
            input: match &self.input {
                Input::Message(quote) => Input::Message(quote.abridged()),
                Input::Timeout(quote) => Input::Timeout(quote.abridged()),
                other => other.clone(),
            },
            timer: self
                .timer
                .as_ref()
                .map(|timer| shortened(timer, MAX_CONTENT)),
            changes: changes
                .iter()
                .map(|(path, values)| (short_path(path), values.each_ref().map(short)))
                .collect(),
            more_changes: self.more_changes + self.changes.len() - changes.len(),
            sent,
            log: first_line.into_iter().collect(),
            ..*self
        }
    }
}

impl Quote {
    fn abridged(&self) -> Quote {
        let max = if self.operation.is_some() || self.kind == "error" {
            MAX_ANSWER
        } else {
            MAX_CONTENT
        };
        Quote {
            kind: shortened(&self.kind, max),
            content: shortened(&self.content, max),
            peer: self.peer.clone(),
            ..*self
        }
    }
}

/// Shortens the middle of a path, where its keys are.
fn short_path(path: &str) -> String {
    let count = path.chars().count();
    if count <= MAX_VALUE {
        return path.to_owned();
    }
    let end: String = path.chars().skip(count - MAX_VALUE / 3).collect();
    shortened(path, MAX_VALUE * 2 / 3) + &end
}
