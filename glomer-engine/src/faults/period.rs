//! The record of a fault: when it was active, and what it changed.

use std::fmt;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::driver::is_service;
use serde::{Deserialize, Serialize};

/// A fault, from the operation that began it to the one that ended it. Times are in ns, as in the history.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct FaultPeriod {
    /// Name of the fault: `partition`, `kill`, …
    pub kind: String,
    /// Time at which the nemesis invoked the beginning.
    pub start: i64,
    /// Time at which the nemesis completed the end; `None` if the fault outlasts the run.
    pub stop: Option<i64>,
    /// What the beginning changed.
    pub changes: Vec<Change>,
    /// How much it changed the network, clocks and disks.
    pub amounts: Vec<Amount>,
    /// Time at which the nemesis invoked the end, and what that changed. Nodes start between it and `stop`.
    pub repair: Option<(i64, Vec<Change>)>,
    /// The value in the history, for people to read.
    pub detail: Option<Edn>,
}

/// A change to a node or to the network.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Change {
    /// The node drops the messages of these senders.
    Cut(String, Vec<String>),
    /// The links to the node hold the messages of these senders.
    Hold(String, Vec<String>),
    /// The node or its disk has a new condition.
    Node(String, Condition),
    /// A clock of the node has another speed or time, or its disk another speed.
    Speed(String),
    /// The network loses messages by chance.
    Loss,
    /// Any other change to the network.
    Network,
}

/// The size of a change. A string names a node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[allow(missing_docs, reason = "`Display` describes the variants")]
pub enum Amount {
    Probability(f64),
    LatencyMs(i64),
    Factor(f64),
    Rate(String, f64),
    LeapMs(String, i64),
    OffsetMs(String, i64),
    DiskLatencyMs(String, i64),
}

impl fmt::Display for Amount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let time = |ms: &i64| format!("{:.3} s", ms.unsigned_abs() as f64 / 1e3);
        match self {
            Amount::Probability(p) => write!(f, "each message with probability {p}"),
            Amount::LatencyMs(ms) => write!(f, "messages take {ms} ms"),
            Amount::Factor(factor) => write!(f, "messages take {factor} times as long"),
            Amount::Rate(node, rate) => {
                write!(f, "{node}'s clock runs at {rate:.2} times the real speed")
            }
            Amount::LeapMs(node, ms) => write!(f, "{node}'s clock leaps {} ahead", time(ms)),
            Amount::OffsetMs(node, ms @ ..0) => {
                write!(f, "{node}'s wall clock is {} behind", time(ms))
            }
            Amount::OffsetMs(node, ms) => write!(f, "{node}'s wall clock is {} ahead", time(ms)),
            Amount::DiskLatencyMs(node, ms) => write!(f, "{node}'s disk takes {ms} ms for a sync"),
        }
    }
}

/// The condition of a node after an effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Condition {
    /// The node is dead.
    Killed,
    /// The node is dead, and its disk is empty.
    Wiped,
    /// The node starts again.
    Started,
    /// The node is paused.
    Paused,
    /// The node continues after a pause.
    Resumed,
    /// Its disk fails.
    Failing,
    /// Its disk lies.
    Lying,
    /// Its disk works.
    Well,
    /// The effect needs a node that runs.
    AlreadyDead,
    /// The effect needs a dead node.
    AlreadyRunning,
    /// The effect needs a paused node.
    NotPaused,
}

impl Condition {
    /// Returns the word for the history.
    pub fn name(self) -> &'static str {
        match self {
            Condition::Killed => "killed",
            Condition::Wiped => "wiped",
            Condition::Started => "started",
            Condition::Paused => "paused",
            Condition::Resumed => "resumed",
            Condition::Failing => "failing",
            Condition::Lying => "lying",
            Condition::Well => "well",
            Condition::AlreadyDead => "already-dead",
            Condition::AlreadyRunning => "already-running",
            Condition::NotPaused => "not-paused",
        }
    }

    /// Returns the change to a node, unless the effect left the node as it was.
    pub fn change_of(self, node: &str) -> Option<Change> {
        use Condition::{AlreadyDead, AlreadyRunning, NotPaused};
        let is_new = !matches!(self, AlreadyDead | AlreadyRunning | NotPaused);
        is_new.then(|| Change::Node(node.to_owned(), self))
    }
}

impl FaultPeriod {
    /// Returns whether the fault was active at this time.
    pub fn covers(&self, time: i64) -> bool {
        self.start <= time && self.stop.is_none_or(|stop| time <= stop)
    }

    /// Returns whether the fault made the node `dest` drop messages from `src`.
    pub fn cuts(&self, src: &str, dest: &str) -> bool {
        self.changes.iter().any(|change| match change {
            Change::Cut(node, senders) => {
                node == dest && senders.iter().any(|sender| sender == src)
            }
            _ => false,
        })
    }

    /// Removes the links to and from services, which only confuse the reader of a run that used none.
    pub(crate) fn omit_services(&mut self) {
        self.changes.retain_mut(|change| {
            let Change::Cut(node, senders) = change else {
                return true;
            };
            senders.retain(|sender| !is_service(sender));
            !is_service(node) && !senders.is_empty()
        });
    }

    /// Returns whether the fault killed this node, with or without its disk.
    pub fn killed(&self, node: &str) -> bool {
        self.changes.iter().any(|change| match change {
            Change::Node(name, Condition::Killed | Condition::Wiped) => name == node,
            _ => false,
        })
    }

    /// Describes the period in words: `the partition from 0.000 s to 4.409 s`.
    pub fn words(&self) -> String {
        let kind = self.kind.replace('-', " ");
        let seconds = |ns: i64| ns as f64 / 1e9;
        let start = seconds(self.start);
        match self.stop {
            Some(stop) => format!("the {kind} from {start:.3} s to {:.3} s", seconds(stop)),
            None => format!("the {kind} that began at {start:.3} s"),
        }
    }
}

/// Ends the active period of the fault with this name, if it has one. Returns that period's index.
pub fn stop_active(periods: &mut [FaultPeriod], kind: &str, time: i64) -> Option<usize> {
    let index = periods.iter().rposition(|period| period.kind == kind);
    let index = index.filter(|index| periods[*index].stop.is_none())?;
    periods[index].stop = Some(time);
    Some(index)
}
