//! Decides how many runs a challenge gets.

use std::ops::Range;

use glomer_test::internal::judge::Trial;

use super::Args;
use crate::command::test::job::Job;

/// Maximum number of runs in virtual time, unless the user gives a number.
const RUNS: u64 = 20;
/// Maximum number of messages that nodes handle in all runs of a challenge with faults. The number of runs depends
/// on this work, and neither on the machine nor on the language of the nodes.
const MESSAGES: u64 = 40_000;
/// The maximum without faults, where runs differ less.
const MESSAGES_WITHOUT_FAULTS: u64 = 10_000;
/// Under faults, nodes that handle at most this many messages in a run get all runs. A stale read of `seq-kv` shows only
/// in about every third one.
const CHEAP_RUN: u64 = 15_000;
/// Nodes that wake up very often are slow even with few messages. So this many turns count as one message, if that
/// gives the higher number. Go's runtime needs two to four turns for each.
const TURNS_PER_MESSAGE: u64 = 5;

pub(super) struct Quota<'a> {
    job: &'a Job<'a>,
    /// The number of runs that the user asked for.
    given: Option<u64>,
    max_runs: u64,
    runs: u64,
    /// The work of the runs so far, in messages.
    work: u64,
    /// The number of runs after those that have been started.
    pub(super) end: u64,
}

impl<'a> Quota<'a> {
    pub(super) fn new(args: &Args, job: &'a Job<'a>) -> Quota<'a> {
        let many = job.case.is_virtual() && args.seed.is_none();
        Quota {
            job,
            given: args.runs,
            max_runs: args.runs.unwrap_or(if many { RUNS } else { 1 }),
            runs: 0,
            work: 0,
            end: 0,
        }
    }

    /// Predicts from the work so far which runs will count. The first run has the machine and the progress line to
    /// itself.
    pub(super) fn next_indices(&mut self) -> Range<u64> {
        self.end = match self.runs {
            0 => 1,
            runs => self.affordable().max(runs + 1),
        };
        self.runs..self.end
    }

    /// Counts a run, and returns whether there are enough.
    pub(super) fn is_used_up_by(&mut self, Trial { run, seed, .. }: &Trial) -> bool {
        self.runs += 1;
        self.work += (run.timing.turns() / TURNS_PER_MESSAGE).max(run.journal.deliveries());
        if self.job.is_parallel(*seed) {
            self.job
                .progress
                .set_activity(format!("{} runs", self.runs));
        }
        self.runs >= self.affordable()
    }

    /// Returns the number of runs that the mean work so far allows.
    fn affordable(&self) -> u64 {
        let mean = (self.work / self.runs).max(1);
        let runs = match (self.given, &self.job.case.nemesis) {
            (Some(runs), _) => runs,
            (None, Some(_)) if mean <= CHEAP_RUN => RUNS,
            (None, Some(_)) => MESSAGES / mean,
            (None, None) => MESSAGES_WITHOUT_FAULTS / mean,
        };
        runs.min(self.max_runs)
    }
}
