//! Replays a failed run with other schedules, for nodes of any kind: to shrink it, and to find a
//! message without which it would be valid.

use std::io;
use std::sync::{Arc, OnceLock};
use std::time::Instant;

use super::suspects::Suspects;
use super::{Limits, NotShrunk, Shrunk, Tried, frequency, shrink};
use crate::drivers::run::CrashedCheck;
use crate::faults::plan::Plan;
use crate::faults::schedule::Schedule;
use crate::internal::ScheduleExt;
use crate::outcome::finding::{Finding, Kind};
use crate::outcome::results::Ending;
use crate::outcome::tested::Tested;
use crate::outcome::what_if::{self, SavingChange, silences_operations};
use crate::workloads::Asks;

/// The search for a saving message gets one of this many parts of the limits.
const PARTS: u32 = 10;

/// The purpose of a replay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// Only the verdict counts.
    Verdict,
    /// The same on the thread with this number, beside other replays.
    VerdictOn(usize),
    /// The run gets a page, with the logs and states of its nodes.
    Page,
}

/// A failed run, and a way to run its nodes again. All errors are those of `run`.
#[allow(missing_debug_implementations, reason = "it holds a closure")]
pub struct Replays<'a> {
    /// The run that failed.
    pub whole: &'a Tested,
    /// Runs a plan with the same nodes.
    pub run: &'a (dyn Fn(Plan, Purpose) -> io::Result<Tested> + Sync),
}

impl Replays<'_> {
    /// Searches for the smallest run that fails in the same way. It leaves a part of the limits to
    /// [`saving_change`](Replays::saving_change).
    pub fn smallest(
        &self,
        limits: Limits,
        is_interrupted: &(dyn Fn() -> bool + Sync),
    ) -> io::Result<Result<Shrunk<Tested>, NotShrunk>> {
        let Tested { run, plan, .. } = self.whole;
        let limits = Limits {
            turns: limits.turns - limits.turns / u64::from(PARTS),
            time: limits.time - limits.time / PARTS,
            ..limits
        };
        let failed = OnceLock::new();
        let asks: Asks = self.least_to_ask()?;
        let attempt = |thread, schedule: &Schedule| {
            let once = || self.failing(schedule, Purpose::VerdictOn(thread), asks);
            let tried = if self.runs_differ() {
                frequency::mostly_fails(once)
            } else {
                once()
            };
            let (turns, outcome) = tried.unwrap_or_else(|error| {
                let _ = failed.set(error);
                (0, None)
            });
            Tried { turns, outcome }
        };
        let ends = || failed.get().is_some() || is_interrupted();
        let found = shrink(
            &run.schedule,
            &Suspects::of(self.whole),
            &plan.workload,
            limits,
            ends,
            attempt,
        );
        if let Some(error) = failed.into_inner() {
            return Err(error);
        }
        let mut found = match found {
            Ok(found) => found,
            not_shrunk => return Ok(not_shrunk),
        };
        // The run keeps the options that the user set, although the search removed them from its schedule.
        found.schedule = found.schedule.with_choices_of(&found.outcome.run.schedule);
        let for_page = || self.failing(&found.schedule, Purpose::Page, self.asks());
        if self.runs_differ() {
            let Some((outcome, frequency)) = frequency::count(for_page)? else {
                return Ok(Err(NotShrunk::new(&run.schedule, found.is_smallest)));
            };
            (found.outcome, found.frequency) = (outcome, Some(frequency));
        } else if let (_, Some(outcome)) = for_page()? {
            found.outcome = outcome;
        }
        Ok(Ok(found))
    }

    /// Replays the result of an earlier search. Returns `None` if it no longer fails in the same way.
    pub(crate) fn remembered(
        &self,
        schedule: Schedule,
        is_smallest: bool,
    ) -> io::Result<Option<Shrunk<Tested>>> {
        let began = Instant::now();
        let (_, outcome) = self.failing(&schedule, Purpose::Page, self.asks())?;
        Ok(outcome.map(|outcome| Shrunk {
            outcome,
            schedule,
            before: self.whole.run.schedule.size(),
            runs: 1,
            took: began.elapsed(),
            is_smallest,
            is_remembered: true,
            frequency: None,
        }))
    }

    /// Looks for a change to a single message that makes the smallest run valid, with the rest of the limits
    /// of a search that began at this time.
    pub fn saving_change(
        &self,
        found: &Shrunk<Tested>,
        (limits, began): (Limits, Instant),
        is_interrupted: &dyn Fn() -> bool,
    ) -> io::Result<Option<SavingChange>> {
        // If runs differ, a valid one says nothing about the message.
        if self.runs_differ() {
            return Ok(None);
        }
        // A fixed number of turns gives the same message for a remembered run.
        let mut turns = limits.turns / u64::from(PARTS);
        for saving in what_if::candidates(&found.outcome) {
            if turns == 0 || began.elapsed() >= limits.time || is_interrupted() {
                break;
            }
            let changed = found.schedule.clone().with_message(&saving.change);
            let Some(tried) = self.replay(changed, Purpose::Verdict, self.asks())? else {
                continue;
            };
            if tried.ending() == Ending::Valid
                && !silences_operations(&found.outcome.run, &tried.run)
            {
                return Ok(Some(saving));
            }
            turns = turns.saturating_sub(tried.run.timing.turns());
        }
        Ok(None)
    }

    fn asks(&self) -> Asks {
        self.whole.plan.setting.asks
    }

    /// Returns what smaller runs must ask the nodes. They need no probes if the whole run fails without them.
    fn least_to_ask(&self) -> io::Result<Asks> {
        let run = &self.whole.run;
        let is_enough: bool = self.asks() == Asks::Probes
            && (!run.epilogue.has_probed
                || self
                    .failing(&run.schedule, Purpose::Verdict, Asks::Reads)?
                    .1
                    .is_some());
        Ok(if is_enough { Asks::Reads } else { self.asks() })
    }

    fn runs_differ(&self) -> bool {
        self.whole.run.timing.unrepeatable().is_some()
    }

    /// Returns the number of turns of a replay, and the replay if it fails in the same way.
    fn failing(
        &self,
        schedule: &Schedule,
        purpose: Purpose,
        asks: Asks,
    ) -> io::Result<(u64, Option<Tested>)> {
        // Correct nodes may make no progress in a smaller cluster, and a check of `eventually` may count them.
        let whole = &self.whole.run;
        let is_of_progress = |it: &Finding| matches!(it.kind, Kind::NoProgress | Kind::Stuck);
        let keeps_nodes: bool =
            whole.unsettled.is_some() || self.whole.failure().is_some_and(is_of_progress);
        if keeps_nodes && schedule.nodes != whole.schedule.nodes {
            return Ok((0, None));
        }
        let Some(mut tested) = self.replay(schedule.clone(), purpose, asks)? else {
            return Ok((0, None));
        };
        tested.note_shrunk_from(self.whole);
        // A smaller run whose main failure is another one would explain the wrong mistake.
        let both = self.whole.failure().zip(tested.failure());
        let fails = tested.ending() == self.whole.ending()
            && both.is_some_and(|(whole, smaller)| whole.recurs_as(smaller));
        Ok((tested.run.timing.turns(), fails.then_some(tested)))
    }

    /// Runs a schedule. Returns `None` if it has too few nodes or clients for the workload, or if
    /// its check crashes.
    fn replay(
        &self,
        schedule: Schedule,
        purpose: Purpose,
        asks: Asks,
    ) -> io::Result<Option<Tested>> {
        let Ok(mut plan) = Arc::new(schedule).plan(&self.whole.plan) else {
            return Ok(None);
        };
        plan.setting.asks = asks;
        (plan.log_net_send, plan.log_net_recv) = (false, false);
        match (self.run)(plan, purpose) {
            Err(error) if error.get_ref().is_some_and(|it| it.is::<CrashedCheck>()) => Ok(None),
            tested => tested.map(Some),
        }
    }
}
