//! Replays a failed run with other schedules, for nodes of any kind: to shrink it, and to find a
//! message without which it would be valid.

use std::io;
use std::sync::OnceLock;
use std::time::Instant;

use glomer_engine::faults::schedule::Schedule;
use glomer_engine::internal::{ScheduleExt, Script, SettingExt};
use glomer_engine::workloads::Asks;

use super::suspects::{Reduction, Suspects};
use super::{Limits, NotShrunk, Shrunk, Smallest, Tried, frequency, parts, shrink};
use crate::case::Case;
use crate::checks::finding::Finding;
use crate::results::Ending;
use crate::results::tested::Tested;
use crate::search::cache::SearchCache;
use crate::search::experiments::with_experiments;
use crate::search::what_if::{self, SavingChange};
use crate::search::{Nodes, Purpose, run_unless_check_crashes};

/// The search for a saving message gets one of this many parts of the limits.
const PARTS: u32 = 10;

/// A failed run, and the nodes that can run it again. All errors are those of the nodes.
#[allow(missing_debug_implementations, reason = "nodes hold closures")]
pub struct Replays<'a> {
    whole: &'a Tested,
    script: Script,
    failure: &'a Finding,
    nodes: &'a dyn Nodes,
    limits: Limits,
}

impl<'a> Replays<'a> {
    /// Returns `None` unless the run has a failure that a smaller run may have, too, and shrinking is on.
    pub fn new(whole: &'a Tested, nodes: &'a dyn Nodes) -> Option<Replays<'a>> {
        let run = &whole.run;
        let failure = whole.failure()?;
        let script = whole.script()?;
        let never_began = parts(&script) == 0 && run.problem.is_some() && run.violation.is_none();
        if whole.ending() < Ending::Invalid || !whole.can_run_again() || never_began {
            return None;
        }
        let limits = nodes.limits()?;
        Some(Replays {
            whole,
            script,
            failure,
            nodes,
            limits,
        })
    }

    /// Returns the smallest run that fails in the same way, with a message without which it would be valid.
    pub fn smallest(&self) -> io::Result<Smallest> {
        let began = Instant::now();
        let mut found = match self.remember_or_search()? {
            Ok(found) => found,
            not_shrunk => return Ok(not_shrunk),
        };
        found.outcome = with_experiments(found.outcome, self.nodes);
        if let Some(saving) = self.saving_change(&found, began)? {
            found.outcome = found
                .outcome
                .amended(|_, remarks| remarks.remedy = Some(saving));
        }
        Ok(Ok(found))
    }

    /// Returns whether a stored schedule fails in the same way.
    pub fn fails(&self, schedule: &Schedule) -> io::Result<bool> {
        Ok(self.failing_again(schedule, Purpose::Verdict(0))?.is_some())
    }

    /// Returns the replay of a stored schedule, if it fails in the same way. Its settings name its client nodes.
    fn failing_again(&self, schedule: &Schedule, purpose: Purpose) -> io::Result<Option<Tested>> {
        let (Ok(mut script), Ok(case)) = (Script::decode(schedule), Case::recorded_in(schedule))
        else {
            return Ok(None);
        };
        script.cast = script.cast.serving(case.client_nodes.as_deref());
        Ok(self.failing(&script, purpose, self.asks())?.1)
    }

    fn remember_or_search(&self) -> io::Result<Smallest> {
        let whole = &self.whole.run.schedule;
        let failure = self.failure.identity();
        let file = if self.runs_differ() {
            None
        } else {
            self.nodes.cache()
        };
        let cache =
            file.and_then(|file| SearchCache::new(file, whole, &failure, self.limits.turns));
        if let Some(cached) = cache.as_ref().and_then(SearchCache::get) {
            let Some(schedule) = cached.schedule else {
                return Ok(Err(NotShrunk::new(whole, cached.is_smallest)));
            };
            if let Some(found) = self.remembered(schedule, cached.is_smallest)? {
                return Ok(Ok(found));
            }
        }
        let found = self.search()?;
        match (cache, &found) {
            (Some(cache), Ok(found)) => cache.store(Some(&found.schedule), found.is_smallest),
            (Some(cache), Err(whole)) => cache.store(None, whole.is_smallest),
            (None, _) => {}
        }
        Ok(found)
    }

    /// Searches for the smallest run. It leaves a part of the limits to [`saving_change`](Replays::saving_change).
    fn search(&self) -> io::Result<Smallest> {
        let Tested { run, plan, .. } = self.whole;
        let limits = self.limits;
        let limits = Limits {
            turns: limits.turns - limits.turns / u64::from(PARTS),
            time: limits.time - limits.time / PARTS,
            ..limits
        };
        let failed = OnceLock::new();
        let mut suspects = Suspects::new(self.whole);
        let asks = self.least_to_ask(&suspects)?;
        suspects.has_probes = asks == Asks::Probes;
        let attempt = |thread, script: &Script| {
            let once = || self.failing(script, Purpose::Verdict(thread), asks);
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
        let ends = || failed.get().is_some() || self.nodes.is_interrupted();
        let found = shrink(
            &self.script,
            &suspects,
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
        // The run keeps the options that the user set, although the search removed them from its script.
        let mut script = Script::decode(&found.schedule).map_err(io::Error::other)?;
        let Tested {
            run: smallest,
            plan,
            ..
        } = &found.outcome;
        let choices = smallest.schedule.choices();
        script.choices = choices
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .collect();
        script.cast = plan.setting.cast();
        found.schedule = script.clone().into();
        found
            .schedule
            .set_command(smallest.schedule.command().to_vec());

        let for_page = || self.failing(&script, Purpose::Page, self.asks());
        if self.runs_differ() {
            let Some((outcome, frequency)) = frequency::count(for_page)? else {
                return Ok(Err(NotShrunk::new(&run.schedule, found.is_smallest)));
            };
            found.outcome = outcome;
            found.frequency = Some(frequency);
        } else if let (_, Some(outcome)) = for_page()? {
            found.outcome = outcome;
        } else if self.failure.outranks_checker() {
            // The checker ends this run before the probe in which the node failed.
            return Ok(Err(NotShrunk::new(&run.schedule, false)));
        }
        Ok(Ok(found))
    }

    /// Replays the result of an earlier search. Returns `None` if it no longer fails in the same way.
    fn remembered(
        &self,
        schedule: Schedule,
        is_smallest: bool,
    ) -> io::Result<Option<Shrunk<Tested>>> {
        let began = Instant::now();
        let outcome = self.failing_again(&schedule, Purpose::Page)?;
        Ok(outcome.map(|outcome| Shrunk {
            outcome,
            schedule,
            before: self.whole.run.schedule.size(),
            runs: 1,
            took: began.elapsed(),
            is_smallest,
            is_remembered: true,
            is_interrupted: false,
            frequency: None,
        }))
    }

    /// Looks for a change to a single message that makes the smallest run valid, with the rest of the limits
    /// of a search that began at this time.
    fn saving_change(
        &self,
        found: &Shrunk<Tested>,
        began: Instant,
    ) -> io::Result<Option<SavingChange>> {
        // If runs differ, a valid one says nothing about the message.
        if self.runs_differ() || found.outcome.run.explains_itself() {
            return Ok(None);
        }
        // The user replays the recorded schedule. It has the times at which operations really began.
        let Some(recorded) = found.outcome.script() else {
            return Ok(None);
        };
        // A fixed number of turns gives the same message for a remembered run.
        let mut turns = self.limits.turns / u64::from(PARTS);
        for saving in what_if::candidates(&found.outcome) {
            if turns == 0 || began.elapsed() >= self.limits.time || self.nodes.is_interrupted() {
                break;
            }
            let mut changed = recorded.clone();
            changed.message_changes.push(saving.change.clone());
            let Some(tried) = self.replay(changed, Purpose::Verdict(0), self.asks(), false)? else {
                continue;
            };
            if what_if::is_cured(&found.outcome, &tried) {
                return Ok(Some(saving));
            }
            turns = turns.saturating_sub(tried.run.timing.turns());
        }
        Ok(None)
    }

    fn asks(&self) -> Asks {
        self.whole.plan.setting.asks
    }

    /// Returns what smaller runs must ask the nodes. The smallest run that fails decides, because a replay of the
    /// whole run may take longer than all other runs together.
    fn least_to_ask(&self, suspects: &Suspects) -> io::Result<Asks> {
        let Tested { run, plan, .. } = self.whole;
        if self.asks() != Asks::Probes {
            return Ok(self.asks());
        }
        if !run.epilogue.has_probed {
            return Ok(Asks::Reads);
        }
        let reduced = |reduction| suspects.reduce(reduction, &self.script, &plan.workload);
        for (script, asks) in [
            (reduced(Reduction::OtherOperations), Asks::Reads),
            (reduced(Reduction::Everything), Asks::Probes),
            (Some(self.script.clone()), Asks::Reads),
        ] {
            if let Some(script) = script
                && let (_, Some(_)) = self.failing(&script, Purpose::Verdict(0), asks)?
            {
                return Ok(asks);
            }
        }
        Ok(Asks::Probes)
    }

    fn runs_differ(&self) -> bool {
        self.whole.run.timing.unrepeatable().is_some()
    }

    /// Returns the number of turns of a replay, and the replay if it fails in the same way.
    fn failing(
        &self,
        script: &Script,
        purpose: Purpose,
        asks: Asks,
    ) -> io::Result<(u64, Option<Tested>)> {
        // Correct nodes may make no progress in a smaller cluster, and a check of `eventually` may count them.
        let whole = &self.whole.run;
        let keeps_nodes = whole.unsettled.is_some()
            || self.whole.plan.setting.requires_failover
            || matches!(self.failure, Finding::Stuck { .. } | Finding::Endless(_));
        if keeps_nodes && script.cast.nodes() != self.script.cast.nodes() {
            return Ok((0, None));
        }
        let skips_checker = purpose != Purpose::Page && self.failure.outranks_checker();
        let Some(tested) = self.replay(script.clone(), purpose, asks, skips_checker)? else {
            return Ok((0, None));
        };
        // A smaller run whose main failure is another one would explain the wrong bug.
        let fails = tested.ending() == self.whole.ending()
            && tested
                .failure()
                .is_some_and(|failure| self.failure.recurs_as(failure));
        Ok((tested.run.timing.turns(), fails.then_some(tested)))
    }

    /// Runs a script. Returns `None` if it has too few nodes or clients for the workload, or if
    /// its check crashes.
    fn replay(
        &self,
        script: Script,
        purpose: Purpose,
        asks: Asks,
        skips_checker: bool,
    ) -> io::Result<Option<Tested>> {
        let Ok(mut plan) = script.plan(&self.whole.plan) else {
            return Ok(None);
        };
        plan.setting.asks = asks;
        plan.setting.skips_checker = skips_checker;
        let mut case = self.whole.case.clone();
        case.schedule.clone_from(&plan.schedule);
        case.client_nodes
            .clone_from(&plan.setting.named_client_nodes);
        case.rules.is_shrunk |= !self.whole.results.why.names_maelstrom();
        run_unless_check_crashes(self.nodes, case, plan, purpose)
    }
}
