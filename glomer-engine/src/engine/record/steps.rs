//! The steps of a run, and the messages that they handled and sent.

use std::ops::Deref;

use glomer_runtime::internal::{SourceFunction, StepEnd, StepInput};
use rustc_hash::FxHashMap;
use serde::{Deserialize, Serialize};

/// A step of a node. Its messages have the numbers of the journal. The other fields are those of
/// the runtime's `StepRecord`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[allow(missing_docs, reason = "the record describes its fields")]
pub struct Step {
    /// Time in ns, on the scale of the history.
    #[serde(skip)]
    pub time: i64,
    #[serde(skip)]
    pub node: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub function: Option<SourceFunction>,
    pub input: StepInput,
    /// The indices of the journal's timers that it ran. Only an inferred step has several.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub timers: Vec<usize>,
    /// The messages that left the node. A crash may have undone others.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub sent: Vec<u64>,
    /// The messages that led to these. A request of the node itself is one that timed out.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub causes: Vec<u64>,
    pub end: StepEnd,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub breaks_invariant: bool,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub log: Vec<String>,
}

/// The steps that nodes have reported, oldest first. The index of a step is its number.
#[derive(Debug, Default)]
pub struct Steps {
    all: Vec<Step>,
    senders: FxHashMap<u64, usize>,
    handlers: FxHashMap<u64, Vec<usize>>,
}

impl Steps {
    /// Adds the next step.
    pub fn push(&mut self, step: Step) {
        let number = self.all.len();
        self.senders
            .extend(step.sent.iter().map(|id| (*id, number)));
        if let Some(id) = step.input.message() {
            self.handlers.entry(id).or_default().push(number);
        }
        self.all.push(step);
    }

    /// Returns the number of the step that sent a message.
    pub fn sender_of(&self, message: u64) -> Option<usize> {
        self.senders.get(&message).copied()
    }

    /// Returns the steps that handled a message. Each task that it woke takes one, and a copy has its own.
    pub fn handlers_of(&self, message: u64) -> impl Iterator<Item = &Step> {
        let numbers = self.handlers.get(&message).into_iter().flatten();
        numbers.map(|number| &self.all[*number])
    }
}

impl Deref for Steps {
    type Target = [Step];

    fn deref(&self) -> &[Step] {
        &self.all
    }
}
