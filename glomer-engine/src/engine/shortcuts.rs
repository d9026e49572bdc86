//! The shortcuts by which a run in virtual time saves real time.
//!
//! Each one only slows nodes down, so the run is a legal execution. But a correct node may then miss a deadline,
//! so a search repeats such a run without them.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::Engine;
use super::problem::{Problem, ProblemKind};
use crate::workloads::experiment::FullSpeed;

/// The shortcuts that a run has taken.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Shortcuts {
    /// Whether the engine delayed the messages of a [loop](super::loops).
    pub delayed_loop: bool,
    /// Whether messages still circled at the end of such a run.
    pub loop_outlasts_run: bool,
    /// Whether the tracer paused a thread that polls.
    pub paused_poller: bool,
}

impl Shortcuts {
    /// Returns whether the run has taken none.
    pub fn is_empty(&self) -> bool {
        !self.delayed_loop && !self.paused_poller
    }
}

impl Engine {
    pub(crate) fn note_paused_poller(&mut self) {
        self.epilogue.shortcuts.paused_poller = true;
    }

    pub(crate) fn takes_shortcuts(&self, now: Duration) -> bool {
        let full_speed = self.plan.setting.experiment.full_speed;
        full_speed.is_none_or(|full_speed| now < full_speed.since)
    }

    /// Ends a run without shortcuts at its bound. Real time is no part of that, so the seed decides.
    pub(crate) fn limit_work(&mut self, turns_and_polls: u64) {
        if let Some(FullSpeed { max_work, .. }) = self.plan.setting.experiment.full_speed
            && turns_and_polls + self.journal.total() > max_work
            && !self.is_over()
        {
            let headline = format!(
                "the run without shortcuts exceeded {max_work} turns, message events and polls"
            );
            self.stop(Problem {
                node: None,
                ..Problem::of("", ProblemKind::past_limit("too-much-work", headline))
            });
        }
    }
}
