//! The output of the engine: actions for the driver, and the state of the run.

use std::sync::Arc;
use std::time::Duration;

use glomer_runtime::sim::{Health, Latency};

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
    /// Set the offset of a node's wall clock, in ms. Only faults that need virtual time cause this action.
    SetWallClock(usize, i64),
    /// Complete the kill of a node in virtual time.
    CompleteCrash(CrashDetails),
    /// Show a line that the user asked for.
    Log(String),
    /// Show a warning.
    Warn(String),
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
