//! The control protocol of carriers: requests and replies.
//!
//! A [`Request`] is a JSON object. Publish it with a reply subject to
//! `glomer.CLUSTER.control.NODE`. The [`Reply`] is JSON, too:
//!
//! ```
//! use glomer_nats::control::{Reply, Request};
//!
//! let request: Request = serde_json::from_str(r#"{"type": "pause", "for_ms": 2000}"#)?;
//! assert_eq!(request, Request::Pause { for_ms: 2000 });
//!
//! assert_eq!(serde_json::to_string(&Reply::Done)?, r#""done""#);
//! # Ok::<(), serde_json::Error>(())
//! ```
//!
//! To send one from a shell: `nats request glomer.shop.control.n1 '{"type":"status"}'`. A carrier
//! without the option `--faults` refuses all requests that would disturb its node.
//!
//! A fault ends after its `for_ms`, so that no fault outlives the program that requested it. Send
//! the request again before that time to extend the fault.

use std::collections::BTreeSet;

use glomer_runtime::sim::Latency;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

/// The header with the Lamport clock of the sender. Carriers add it while they keep a journal.
pub const CLOCK: &str = "Glomer-Clock";

/// A request to a carrier.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    /// Return the status of the node, as [`Reply::Status`].
    Status,
    /// Inject these faults into the links of the node. They replace all earlier ones.
    Faults(Faults),
    /// Pause the node, as `SIGSTOP` does. Messages wait for it.
    Pause {
        /// The time in milliseconds after which the node continues.
        for_ms: u64,
    },
    /// Continue a paused node.
    Resume,
    /// Kill the node, as `SIGKILL` does. Messages to it are lost.
    Kill {
        /// The time in milliseconds after which the node starts again.
        for_ms: u64,
    },
    /// Start a killed node again.
    Start,
    /// Start a new journal, and discard the previous one.
    StartJournal,
    /// Stop the journal, and discard it.
    StopJournal,
    /// Return a part of the journal, as [`Reply::Journal`].
    ReadJournal {
        /// The number of the first entry: 0, or `next` of the previous page.
        from: u64,
    },
}

/// Faults of the links to a node. They affect messages that arrive there.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Faults {
    /// The nodes whose messages are dropped. A partition needs this fault on both sides. On one
    /// side only, it is a one-way partition.
    pub cut: BTreeSet<String>,
    /// The probability that a message from another node or a service is lost.
    pub loss: f64,
    /// The probability that a message arrives twice.
    pub duplicate: f64,
    /// The additional latency of each message.
    pub latency: Latency,
    /// The time in milliseconds after which all faults end.
    pub for_ms: u64,
}

/// The reply of a carrier, such as `"done"` or `{"refused": {"text": "…"}}`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Reply {
    /// The carrier has done it.
    Done,
    /// The carrier has not done it.
    Refused {
        /// The reason, and what to do.
        text: String,
    },
    /// The reply to [`Request::Status`].
    Status(Status),
    /// The reply to [`Request::ReadJournal`].
    Journal(Page),
}

/// The status of a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Status {
    /// The name of the node.
    pub id: String,
    /// All nodes of the cluster.
    pub nodes: Vec<String>,
    /// The current state.
    pub life: Life,
    /// How often the node ended by itself and was started again.
    pub restarts: u64,
    /// Whether the node has a disk, which keeps its data after the node ends.
    #[serde(default)]
    pub disk: bool,
}

/// The state of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Life {
    /// The node does not run.
    Down,
    /// The node runs, but has not replied to `init` yet.
    Starting,
    /// The node has replied to `init`.
    Ready,
}

/// A part of a journal.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Page {
    /// The entries, in order.
    pub entries: Vec<Entry>,
    /// The number of the next entry. Without entries, the journal ends here.
    pub next: u64,
    /// The number of requested entries that the carrier discarded to limit its memory.
    pub lost: u64,
}

/// An event of a message.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Entry {
    /// The Lamport clock of the node. An effect has a larger clock than its cause.
    pub clock: u64,
    /// The time by the clock of the carrier's machine, in nanoseconds since 1970.
    pub at: u64,
    /// The event.
    pub event: Event,
    /// The message: its `src`, `dest` and `body`. A body that fits into no page has only `type` and `omitted_bytes`.
    pub message: Box<RawValue>,
}

/// The types of events.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Event {
    /// The node sent the message. Its `src` and the clock of this entry identify it.
    Sent,
    /// The node received the message.
    Received {
        /// The clock at which it was sent, if the sender keeps a journal.
        sent: Option<u64>,
    },
    /// The carrier dropped the message.
    Dropped {
        /// The clock at which it was sent, if the sender keeps a journal.
        sent: Option<u64>,
        /// The reason.
        why: Drop,
    },
}

/// The reason why a carrier dropped a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Drop {
    /// The fault [`Faults::cut`].
    Cut,
    /// The fault [`Faults::loss`].
    Loss,
    /// The node does not run, has not replied to `init` yet, or serves only a test.
    Down,
    /// Too many bytes wait for the node already.
    Unread,
    /// The carrier had no connection to the server.
    Disconnected,
    /// The message is longer than the server accepts.
    TooLong,
    /// It is not a message, no subject can contain its destination, or the server does not permit the
    /// carrier to send it there.
    Invalid,
}

impl Drop {
    /// Returns the name in JSON and in metrics.
    pub fn name(self) -> &'static str {
        match self {
            Self::Cut => "cut",
            Self::Loss => "loss",
            Self::Down => "down",
            Self::Unread => "unread",
            Self::Disconnected => "disconnected",
            Self::TooLong => "too_long",
            Self::Invalid => "invalid",
        }
    }
}
