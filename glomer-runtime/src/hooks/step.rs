//! The record of a step: all that a node says about it, under any driver.

use std::fmt;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::Holdings;
use super::trigger::excerpt;
use crate::core::{Origin, OriginKind};

/// Which steps a node records, unless it follows markers. Then it records all.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Recorded {
    /// None.
    #[default]
    Nothing,
    /// Those of timers, without their causes. Any page shows them.
    Timers,
    /// All, to explain a failure.
    All,
}

/// What a node reports at the end of a turn.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct StepReport {
    /// The steps, in order.
    pub steps: Vec<StepRecord>,
    /// Only a node that follows markers looks at its state.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub look: Option<Look>,
}

/// What a node has searched for markers in a turn.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Look {
    /// The holdings before the turn, if the node did not follow the markers until then.
    pub before: Option<Vec<Holdings>>,
    /// The length of the text, by which the driver limits the cost.
    pub bytes: usize,
}

/// One call of a function, or one poll of a task. An input that reaches no function has a record, too.
///
/// A node does not know the `id`s that its messages will get. So it numbers them from 0, as they enter its output.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct StepRecord {
    /// The function that ran.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub function: Option<SourceFunction>,
    /// What the node was handling.
    pub input: StepInput,
    /// Whether the previous step had the same input, and not only an equal one.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub continues: bool,
    /// The numbers of the messages that the step sent.
    #[serde(skip_serializing_if = "Range::is_empty")]
    pub sent: Range<u64>,
    /// What led to these messages. What travels through the node's state is invisible.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub causes: Vec<MessageRef>,
    /// How the step ended.
    pub end: StepEnd,
    /// Whether an invariant did not hold after it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub breaks_invariant: bool,
    /// The first lines that it logged.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub log: Vec<String>,
    /// The holdings after the step, in the order of the markers, if they have changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub holdings: Option<Vec<Holdings>>,
    /// The state after the step, if the driver asked for the [whole state](super::WHOLE_STATE), and that has changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub state: Option<String>,
}

/// What makes a node take a step.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StepInput {
    /// A task woke itself, or the input is not known.
    #[default]
    None,
    /// The message with this `id`.
    Message(u64),
    /// The period of a function.
    Periodic,
    /// The body of a message that the node had set as a timer.
    Timer(String),
    /// The timeout of a request.
    Timeout {
        /// Its `msg_id`.
        msg_id: u64,
        /// Its number at the node. In the record of a run, its `id`.
        request: Option<u64>,
    },
    /// The end of a sleep.
    Sleep,
}

/// A message that a node knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MessageRef {
    /// It received the message with this `id`.
    Received(u64),
    /// Its own request with this number timed out.
    TimedOut(u64),
}

/// How a step ended, from best to worst.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StepEnd {
    /// The function returned.
    #[default]
    Returned,
    /// The task waits.
    Waits,
    /// The input was a reply that no RPC waited for.
    Ignored,
    /// The function returned an error, or the node refused the message.
    Failed,
    /// The function panicked, or the runtime reported another error that fails a test.
    Panicked,
    /// It panicked, and that ends the node.
    Fatal,
}

/// A handler, a periodic function or a spawned task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SourceFunction {
    /// A task has the name of the function that spawned it, if that is known.
    pub name: Option<String>,
    /// Whether it is a spawned task.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_task: bool,
    /// The file and the line, such as `src/main.rs:12`.
    pub location: String,
}

impl SourceFunction {
    pub(super) fn new(Origin { kind, file, line }: Origin) -> SourceFunction {
        SourceFunction {
            name: kind.name().map(str::to_owned),
            is_task: matches!(kind, OriginKind::Task(_)),
            location: format!("{file}:{line}"),
        }
    }

    /// Returns `add`, `a task of add` or `a task`, with this quote around the name.
    pub fn label(&self, quote: &str) -> String {
        let of = if self.is_task { "a task of " } else { "" };
        let name = self.name.as_ref();
        name.map_or("a task".to_owned(), |name| {
            format!("{of}{quote}{name}{quote}")
        })
    }
}

impl fmt::Display for SourceFunction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} at {}", self.label("`"), self.location)
    }
}

impl StepInput {
    /// Returns the `id` of the message, if the input is one.
    pub fn message(&self) -> Option<u64> {
        match self {
            StepInput::Message(id) => Some(*id),
            _ => None,
        }
    }

    /// Returns whether the input is a timer of any kind.
    pub fn is_timer(&self) -> bool {
        !matches!(self, StepInput::None | StepInput::Message(_))
    }

    /// Describes a timer, with the function that it ran. Returns `None` for any other input.
    pub fn describe_timer(&self, function: Option<&SourceFunction>) -> Option<String> {
        Some(match (self, function) {
            (StepInput::None | StepInput::Message(_), _) | (StepInput::Periodic, None) => {
                return None;
            }
            (StepInput::Periodic, Some(function)) => format!("the periodic function {function}"),
            (StepInput::Timer(body), None) => format!("the timer {}", excerpt(body)),
            (StepInput::Timer(body), Some(function)) => {
                format!("the timer {} (handler {function})", excerpt(body))
            }
            (StepInput::Timeout { msg_id, .. }, _) => {
                format!("the timeout of its request with msg_id {msg_id}")
            }
            (StepInput::Sleep, _) => "the end of a sleep or timeout".to_owned(),
        })
    }
}

/// Describes a message as the input of a step, with the handler that it reached.
pub fn describe_message(body: &str, src: &str, handler: Option<&SourceFunction>) -> String {
    let message = format!("the message {} from {src}", excerpt(body));
    match handler {
        Some(handler) => format!("{message} (handler {handler})"),
        None => message,
    }
}
