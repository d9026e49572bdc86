//! The shortcuts by which a run in virtual time saves real time.
//!
//! Each one only slows nodes down, so the run is a legal execution. But a correct node may then miss a deadline,
//! so a search repeats such a run without them.

use serde::{Deserialize, Serialize};

/// The shortcuts that a run has taken.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Shortcuts {
    /// Whether the engine delayed the messages of a [loop](crate::engine::loops).
    pub delayed_loop: bool,
    /// Whether a message loop continued at the end of the run.
    pub loop_outlasts_run: bool,
    /// Whether the engine delayed loops that blocked no client. Such a run is never valid.
    pub delayed_idle_loops: bool,
    /// About how many messages that delay has saved.
    pub saved_messages: u64,
    /// Whether the tracer paused a thread that polls.
    pub paused_poller: bool,
}

impl Shortcuts {
    pub(crate) fn is_default(&self) -> bool {
        *self == Shortcuts::default()
    }

    /// Returns whether the run has taken none that may explain its result.
    pub fn is_empty(&self) -> bool {
        !self.delayed_loop && !self.paused_poller
    }
}
