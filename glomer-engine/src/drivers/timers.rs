//! Collects the timers that nodes run, for the journal.

use std::time::Duration;

use super::run::Run;
use crate::engine::journal::{Journal, TimerEvent};

/// Maximum length of the description of a timer, in characters.
const MAX_CHARS: usize = 300;

/// The timers of a run that has not ended, with times since its start.
#[derive(Debug, Default)]
pub struct Timers(Vec<(Duration, String, String)>);

impl Timers {
    /// Adds the timers of a turn.
    pub fn add(&mut self, now: Duration, node: &str, timers: Vec<String>) {
        let room = Journal::MOST_TIMERS - self.0.len();
        let timers = timers.into_iter().take(room);
        let short = timers.map(|what| what.chars().take(MAX_CHARS).collect());
        self.0
            .extend(short.map(|what| (now, node.to_owned(), what)));
    }

    /// Moves the timers to the journal of the finished run.
    pub fn finish(self, run: &mut Run) {
        for (now, node, what) in self.0 {
            let time = run.time_of(now);
            run.journal.add_timer(TimerEvent { time, node, what });
        }
    }
}
