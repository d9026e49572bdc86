//! The output of the engine: actions for the driver, and the state of the run.

use std::sync::Arc;
use std::time::Duration;

use glomer_runtime::sim::{Health, Latency};

use glomer_checkers_core::internal::counted;

use super::CrashDetails;

/// An action for the driver. A number stands for a node.
#[derive(Debug)]
pub enum Action {
    /// Start the process of a node.
    Spawn(usize),
    /// Deliver a message to a node, which handles it now.
    Deliver {
        /// The receiver.
        node: usize,
        /// Number of the message.
        id: u64,
        /// Name of the sender.
        src: Arc<str>,
        /// Body in JSON.
        body: Arc<str>,
        /// Time at which the message was due.
        due: Duration,
    },
    /// Kill the process of a node.
    Kill(usize),
    /// Erase the disk of a node that does not run.
    Wipe(usize),
    /// Pause the process of a node.
    Pause(usize),
    /// Resume the process of a node.
    Resume(usize),
    /// Make a node's clock run at this multiple of real speed, from its current time. Only faults
    /// that need virtual time cause this action.
    Rate(usize, f64),
    /// Move a node's clock ahead. Only faults that need virtual time cause this action.
    Leap(usize, Duration),
    /// Set whether a node's disk works, fails or lies. Only faults that need nodes in this process
    /// cause this action.
    DiskHealth(usize, Health),
    /// Set how long a node's disk takes to make writes durable. Only faults that need nodes in this
    /// process cause this action.
    DiskLatency(usize, Latency),
    /// Show a line that the user asked for.
    Log(String),
    /// Show a warning.
    Warn(String),
}

/// An entry in the driver's queue. Programs may match all variants of [`Action`], so new work goes here.
#[derive(Debug)]
pub(crate) enum Work {
    Action(Action),
    /// Set the offset of a node's wall clock, in ms.
    SetWallClock(usize, i64),
    /// Complete the kill of a node.
    CompleteCrash(CrashDetails),
}

/// Counts what the faults affected. A run in which they affected nothing proves little.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Hits {
    /// Messages to nodes and services that were sent but not delivered.
    pub dropped: u64,
    /// Messages that got a copy.
    pub duplicated: u64,
    /// Messages that were held or slowed down.
    pub delayed: u64,
    /// Nodes that were killed.
    pub killed: u64,
    /// Killed nodes that had not replied to all requests of clients.
    pub killed_at_work: u64,
    /// Nodes that were paused.
    pub paused: u64,
    /// Disks that were erased.
    pub wiped: u64,
    /// Changes to clocks.
    pub skewed: u64,
    /// Disks that were made to fail, to lie, or to be slow.
    pub disks: u64,
    /// Nodes that stopped because their disks failed.
    pub stopped: u64,
}

impl std::ops::AddAssign for Hits {
    fn add_assign(&mut self, other: Hits) {
        self.dropped += other.dropped;
        self.duplicated += other.duplicated;
        self.delayed += other.delayed;
        self.killed += other.killed;
        self.killed_at_work += other.killed_at_work;
        self.paused += other.paused;
        self.wiped += other.wiped;
        self.skewed += other.skewed;
        self.disks += other.disks;
        self.stopped += other.stopped;
    }
}

impl std::fmt::Display for Hits {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Hits {
            dropped,
            duplicated,
            delayed,
            killed,
            killed_at_work,
            paused,
            wiped,
            skewed,
            disks,
            stopped,
        } = self;
        let hits = [
            (dropped, "message", "dropped".to_owned()),
            (duplicated, "message", "duplicated".to_owned()),
            (delayed, "message", "delayed".to_owned()),
            (
                killed,
                "node",
                format!("killed ({killed_at_work} with requests of clients in flight)"),
            ),
            (wiped, "disk", "wiped".to_owned()),
            (paused, "node", "paused".to_owned()),
            (skewed, "clock", "skewed".to_owned()),
            (
                disks,
                "disk",
                format!("failing, lying or slow ({stopped} nodes stopped)"),
            ),
        ];
        let hits = hits.into_iter().filter(|(count, ..)| **count > 0);
        let hits = hits.map(|(count, what, fate)| {
            let count = counted(usize::try_from(*count).unwrap_or(usize::MAX), what);
            format!("{count} {fate}")
        });
        let hits: Vec<String> = hits.collect();
        f.write_str(&if hits.is_empty() {
            "nothing".to_owned()
        } else {
            hits.join(", ")
        })
    }
}

/// The state of a run, for the progress line.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Status {
    /// Name of the current phase.
    pub phase: &'static str,
    /// Remaining time of the phase, if it is known.
    pub left: Option<Duration>,
    /// Operations that succeeded.
    pub ok: u64,
    /// Operations that failed.
    pub fail: u64,
    /// Operations with an unknown outcome.
    pub info: u64,
    /// Messages that were sent.
    pub messages: u64,
    /// Names of the active faults.
    pub faults: Vec<String>,
}
