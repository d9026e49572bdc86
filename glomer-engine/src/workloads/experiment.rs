//! The changes with which a failing run is repeated, to find out what caused its failure.

use std::ops::RangeInclusive;
use std::time::Duration;

use glomer_runtime::sim::MessageChange;

use super::Markers;

/// The changes to a run that no option describes. The default changes nothing.
#[derive(Clone, Debug, Default)]
pub struct Experiment {
    /// The messages that arrive once and without delay, as do their replies.
    pub prompt: Vec<MessageOnLink>,
    /// A change to a message that the run's schedule does not record.
    pub change: Option<MessageChange>,
    /// Whether killed nodes lose only their messages, and keep their memory.
    pub keeps_memory: bool,
    /// Whether `seq-kv` always has the latest state, like `lin-kv`.
    pub has_fresh_reads: bool,
    /// The values that the run follows through the nodes.
    pub follow: Option<Follow>,
    /// The time since the start of the nodes from which the run takes no [shortcuts](crate::engine::shortcuts).
    pub full_speed_since: Option<Duration>,
    /// Whether the run also delays [loops](crate::engine::loops) that block no client.
    pub delays_idle_loops: bool,
    /// The run ends early after this many turns, message events and polls.
    pub max_work: Option<u64>,
    /// The load phase ends early once it has drawn this many operations.
    pub max_operations: Option<u64>,
    /// The run does not wait for slow nodes: its final reads follow the load at once, and it ends early if their retries
    /// keep showing further values for this long. It has probes only if a request lacks its reply.
    pub max_catch_up: Option<Duration>,
    /// Whether the history truncates long results once it exceeds its memory. The checker still gets them whole.
    pub truncates_history: bool,
}

/// The markers that a replay sends, and when it looks for them. Times are in ns, on the scale of the history.
#[derive(Clone, Debug)]
pub struct Follow {
    /// The markers of all values.
    pub markers: Markers,
    /// The indices of the operations whose requests get no marker.
    pub unmarked: Vec<usize>,
    /// The markers to look for.
    pub wanted: Vec<u64>,
    /// The time in which nodes look for them. Nodes with large states skip turns.
    pub during: RangeInclusive<i64>,
    /// The times in which no node skips a turn.
    pub closely: Vec<RangeInclusive<i64>>,
}

/// A message, by a name that changes less with other messages than its number in the run does.
#[derive(Clone, Debug)]
pub struct MessageOnLink {
    /// Name of the sender.
    pub from: String,
    /// Name of the receiver.
    pub to: String,
    /// Number of the message on its link, from 1.
    pub number: u64,
}

impl Follow {
    /// Asks for the whole state after each step of a run.
    pub fn states() -> Follow {
        Follow {
            markers: Markers::default(),
            unmarked: Vec::new(),
            wanted: vec![glomer_runtime::internal::WHOLE_STATE],
            during: crate::engine::sightings::BEFORE_START..=i64::MAX,
            closely: Vec::new(),
        }
    }
}
