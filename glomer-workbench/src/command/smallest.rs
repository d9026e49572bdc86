//! Shrinks a failed run of processes, each replay with a folder for its logs.

use std::fs;
use std::io;
use std::path::Path;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use super::attempt::{CheckedRun, RunSetup, hangs};
use super::options::TestOptions;
use crate::drivers::process::stay_on_one_core;
use crate::drivers::progress::Progress;
use crate::internal::ScheduleExt;
use crate::outcome::results::Ending;
use crate::outcome::shrink::replays::{Purpose, Replays};
use crate::outcome::shrink::{Limits, NotShrunk, turns_within};

/// The result of the search for the smallest run that fails in the same way as another one.
pub(super) enum Smallest {
    Found {
        /// The sizes of both runs, in words.
        size: String,
        attempt: Box<CheckedRun>,
    },
    /// The search could remove nothing.
    Whole(NotShrunk),
}

impl RunSetup<'_> {
    /// Returns whether a run has a failure that a smaller run may have, too.
    pub(super) fn can_shrink(&self, attempt: &CheckedRun) -> bool {
        !attempt.options.no_shrink
            && !self.replays_smallest()
            && !attempt.run.schedule.is_empty()
            && attempt.options.is_virtual()
            && matches!(attempt.ending(), Ending::Invalid | Ending::Broken)
            && !self.fails_with_any_seed(&attempt.run)
            && !hangs(&attempt.run)
            && attempt.failure().is_some()
    }

    /// Searches for the smallest run that fails in the same way, if `attempt` has virtual time.
    /// `threads` is the number of parallel runs. Leaves the logs of the smallest run in `logs`.
    ///
    /// # Errors
    /// If files cannot be written or read.
    pub(super) fn shrink(
        &self,
        attempt: &CheckedRun,
        logs: &Path,
        threads: usize,
        progress: &Progress,
    ) -> io::Result<Option<Smallest>> {
        if !self.can_shrink(attempt) {
            return Ok(None);
        }
        let run = |plan, purpose| {
            let logs = match purpose {
                Purpose::Page => logs.to_owned(),
                Purpose::Verdict => logs.join("0"),
                Purpose::VerdictOn(thread) => {
                    if threads > 1 {
                        stay_on_one_core(thread);
                    }
                    logs.join(thread.to_string())
                }
            };
            if logs.exists() {
                fs::remove_dir_all(&logs)?;
            }
            let options = TestOptions {
                states: purpose == Purpose::Page,
                ..attempt.options.clone()
            };
            Ok(self.run_and_check(options, plan, &logs, None)?.tested)
        };
        let replays = Replays {
            whole: attempt,
            run: &run,
        };
        progress.set_activity("shrinking the run");
        let began = Instant::now();
        let limit = Duration::from_secs(attempt.options.shrink_limit);
        let mut limits = Limits::of_turns(turns_within(limit), threads);
        // The start of such programs takes longer than their turns.
        if self.clock.takes_long() || attempt.options.traced {
            limits.time = limit;
        }
        let is_interrupted = || self.interrupt.load(Ordering::Relaxed);
        let mut found = match replays.smallest(limits, &is_interrupted)? {
            Ok(found) => found,
            Err(_) if is_interrupted() => return Ok(None),
            Err(whole) => return Ok(Some(Smallest::Whole(whole))),
        };
        progress.set_activity("looking for a message that caused the failure");
        if let Some(saving) = replays.saving_change(&found, (limits, began), &is_interrupted)? {
            saving.with_option().explain(&mut found.outcome.results);
        }
        Ok(Some(Smallest::Found {
            size: found.to_string(),
            attempt: Box::new(CheckedRun {
                tested: found.outcome,
                options: attempt.options.clone(),
                original: None,
            }),
        }))
    }
}
