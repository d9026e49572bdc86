//! Collects the timers that nodes run, for the journal.

use std::ops::Range;
use std::time::Duration;

use glomer_runtime::internal::FiredTimer;

use super::run::Run;
use crate::engine::journal::Journal;

/// Maximum length of the description of a timer, in characters.
const MAX_CHARS: usize = 300;

/// The timers of a run that has not ended, with times since its start.
#[derive(Debug, Default)]
pub struct Timers(Vec<(Duration, String, FiredTimer)>);

impl Timers {
    /// Adds the timers of a turn, and returns the indices that they get in the journal.
    pub fn add(&mut self, now: Duration, node: &str, timers: Vec<FiredTimer>) -> Range<usize> {
        let first = self.0.len();
        for mut timer in timers.into_iter().take(Journal::MOST_TIMERS - first) {
            if let FiredTimer::Other(what) = &mut timer {
                *what = what.chars().take(MAX_CHARS).collect();
            }
            self.0.push((now, node.to_owned(), timer));
        }
        first..self.0.len()
    }

    /// Moves the timers to the journal of the finished run.
    pub fn finish(self, run: &mut Run) {
        for (now, node, timer) in self.0 {
            let time = run.time_of(now);
            run.journal.add_timer(time, node, &timer);
        }
    }
}
