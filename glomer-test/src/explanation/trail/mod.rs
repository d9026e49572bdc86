//! The trail of a write: the steps in which nodes gained and lost its value.
//!
//! `writes` chooses the writes of a failure, `inquiry::experiments::trail` replays the run with markers for their values, and
//! `rows` reads that replay. A trail says what was seen, not who is guilty. It comes from the text of states,
//! so no verdict may depend on it.

mod holders;
pub(crate) mod rows;
mod summary;
mod timeline;
mod words;
pub(crate) mod writes;

use glomer_runtime::internal::{Holdings, SourceFunction};
use serde::{Deserialize, Serialize};

/// The trail of one write, as `run.json` stores it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trail {
    /// The index of the write's invocation.
    pub operation: usize,
    /// The key; `None` for a set.
    pub key: Option<String>,
    /// The written value.
    pub value: String,
    /// The number of other requests with the same key and value, which the trail cannot tell apart.
    pub lookalikes: usize,
    /// How much the states showed.
    pub sight: Sight,
    /// Whether any node showed a state.
    #[serde(default)]
    pub has_states: bool,
    /// The rows, oldest first.
    pub rows: Vec<Row>,
    /// The number of further rows.
    pub left_out: usize,
    /// The numbers of the first messages that carried the value to each node.
    pub messages: Vec<u64>,
}

/// How much the states of the nodes showed of a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Sight {
    /// Whole states showed it.
    States,
    /// Some states were truncated.
    Truncated,
    /// No state showed it.
    Messages,
}

/// An event that happened at one node, or at several in the same way.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Row {
    /// The turn of the first node.
    pub turn: Turn,
    /// The turns of the other nodes.
    pub others: Vec<Turn>,
    /// What happened.
    pub event: Event,
    /// The function that ran, if the node names its functions.
    pub function: Option<SourceFunction>,
    /// Another operation with the same key and value, whose copy the row may show.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lookalike: Option<usize>,
}

/// A turn of a node or a service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Turn {
    /// Time in ns, on the scale of the history.
    pub time: i64,
    /// Name of the node.
    pub node: String,
    /// The message that the node was handling, or missed.
    pub message: Option<TurnMessage>,
}

/// The message that caused a turn.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TurnMessage {
    /// Its number in the journal.
    pub id: u64,
    /// Its type.
    pub kind: String,
    /// Name of its sender.
    pub src: String,
}

/// What happened to a value at a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "kebab-case")]
#[allow(missing_docs, reason = "the variants describe their fields")]
pub enum Event {
    /// The holdings changed. If `is_late`, that happened in an earlier turn.
    Changed {
        before: Holdings,
        after: Holdings,
        is_late: bool,
    },
    /// The node came back from a crash with other holdings. Both are empty for a node without states.
    Restarted { before: Holdings, after: Holdings },
    /// A message brought the value. `is_unkept` says that it came from a node, and the receiver's state lacks it.
    Received { is_unkept: bool },
    /// The network dropped a message with the value, which the receiver lacked.
    Missed,
    /// The node acknowledged the write while these nodes had it in memory, and these on their disks.
    /// A list is `None` if the states do not show that.
    Acknowledged {
        in_memory: Option<Vec<String>>,
        on_disk: Option<Vec<String>>,
    },
    /// The node gave any other reply to the write or to a cited operation, while it had these holdings.
    Replied {
        operation: usize,
        reply: Reply,
        holdings: Option<Holdings>,
    },
}

/// What a reply says of a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reply {
    /// The operation read the value.
    With,
    /// The operation read the key, and not the value.
    Without,
    /// The reply is an error with this code.
    Error(i64),
    /// Any other reply.
    Other,
}

impl Trail {
    /// Returns the indices of the operations whose replies have a row.
    pub(crate) fn operations(&self) -> impl Iterator<Item = usize> {
        self.rows.iter().filter_map(|row| match row.event {
            Event::Acknowledged { .. } => Some(self.operation),
            Event::Replied { operation, .. } => Some(operation),
            _ => None,
        })
    }

    /// Returns the rows for the end of a failure. A message without an effect says little if its nodes store the
    /// value in their next rows.
    pub(crate) fn main_rows(&self) -> impl Iterator<Item = &Row> {
        let rows = self.rows.iter().enumerate().filter(|(index, row)| {
            let stores_it = |turn: &Turn| {
                let mut later = self.rows[index + 1..].iter();
                let next = later.find(|next| next.turns().any(|other| other.node == turn.node));
                next.is_some_and(|next| next.event.is_gain())
            };
            !matches!(row.event, Event::Received { .. } | Event::Missed)
                || !row.turns().all(stores_it)
        });
        rows.map(|(_, row)| row)
    }

    /// Returns the row in which a node first lost its last copy of the value, or else those in its memory or on its disk.
    pub fn loss(&self) -> Option<&Row> {
        let losses = self.rows.iter().filter(|row| row.event.is_loss());
        losses.min_by_key(|row| {
            row.event
                .holdings()
                .is_some_and(|(_, after)| !after.is_empty())
        })
    }
}

impl Row {
    /// Returns the turns of all its nodes.
    pub fn turns(&self) -> impl Iterator<Item = &Turn> {
        [&self.turn].into_iter().chain(&self.others)
    }

    /// Returns the number of the message that caused its first turn.
    pub fn message(&self) -> Option<u64> {
        self.turn.message.as_ref().map(|message| message.id)
    }
}

impl Event {
    /// Returns the holdings of the node before and after a step or a restart.
    fn holdings(&self) -> Option<(&Holdings, &Holdings)> {
        let (Event::Changed { before, after, .. } | Event::Restarted { before, after }) = self
        else {
            return None;
        };
        Some((before, after))
    }

    /// Returns whether the holdings of a node changed.
    pub(crate) fn is_change(&self) -> bool {
        self.holdings()
            .is_some_and(|(before, after)| before != after)
    }

    /// Returns whether the value vanished from a node's memory, or from its disk.
    pub(crate) fn is_loss(&self) -> bool {
        self.holdings().is_some_and(|(before, after)| {
            !before.fields.is_empty() && after.fields.is_empty()
                || before.disk > 0 && after.disk == 0
        })
    }

    /// Returns whether a field no longer holds the value.
    fn is_removal(&self) -> bool {
        self.holdings().is_some_and(|(before, after)| {
            before
                .fields
                .keys()
                .any(|path| !after.fields.contains_key(path))
        })
    }

    /// Returns whether the node holds more copies of the value.
    fn is_gain(&self) -> bool {
        let copies = |held: &Holdings| held.fields.values().sum::<usize>() + held.disk;
        self.holdings()
            .is_some_and(|(before, after)| copies(after) > copies(before))
    }
}
