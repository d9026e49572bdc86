//! Shrinks a failed run with nodes of any kind, and finds a message without which it would be valid.

use std::io;
use std::sync::OnceLock;
use std::time::Instant;

use glomer_engine::faults::schedule::Schedule;
use glomer_engine::internal::{ScheduleExt, Script, SettingExt};
use glomer_engine::workloads::Asks;

use super::budget::{Budget, Tried};
use super::passes::{Failing, Shrinker};
use super::runner::{Base, Runner};
use super::short_runs::{Origin, ShortRuns};
use super::suspects::{Reduction, Suspects};
use super::{Limits, NotShrunk, Shrunk, Smallest, frequency, parts, shrink};
use crate::results::Ending;
use crate::results::tested::Tested;
use crate::search::cache::{CachedSearch, SearchCache};
use crate::search::experiments::with_experiments;
use crate::search::what_if::{self, SavingChange};
use crate::search::{Nodes, Purpose};

/// The search for a saving message gets one of this many parts of the limits.
const PARTS: u32 = 10;

/// A failed run, and the nodes that can run it again. All errors are those of the nodes.
#[allow(missing_debug_implementations, reason = "nodes hold closures")]
pub struct Replays<'a> {
    runner: Runner<'a>,
    script: Script,
    limits: Limits,
    /// The error that ended shrinking.
    error: OnceLock<io::Error>,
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
        Some(Replays {
            runner: Runner {
                whole,
                failure,
                nodes,
            },
            script,
            limits: nodes.limits()?,
            error: OnceLock::new(),
        })
    }

    /// Returns the smallest run that fails in the same way, with a message without which it would be valid.
    pub fn smallest(mut self) -> io::Result<Smallest> {
        let began = Instant::now();
        let mut found = match self.remember_or_search()? {
            Ok(found) => found,
            not_shrunk => return Ok(not_shrunk),
        };
        found.outcome = with_experiments(found.outcome, self.runner.nodes);
        if let Some(saving) = self.saving_change(&found.outcome, began)? {
            found.outcome = found
                .outcome
                .amended(|_, remarks| remarks.remedy = Some(saving));
        }
        Ok(Ok(found))
    }

    /// Returns whether a stored schedule fails in the same way.
    pub fn fails(&self, schedule: &Schedule) -> io::Result<bool> {
        let input = self.runner.stored(schedule);
        let tried = self.runner.failing(input, Purpose::Verdict(0))?;
        Ok(tried.outcome.is_some())
    }

    fn remember_or_search(&mut self) -> io::Result<Smallest> {
        let whole = &self.runner.whole.run.schedule;
        let failure = self.runner.failure.identity();
        let file = if self.runner.runs_differ() {
            None
        } else {
            self.runner.nodes.cache()
        };
        let cache =
            file.and_then(|file| SearchCache::new(file, whole, &failure, self.limits.turns));
        if let Some(cached) = cache.as_ref().and_then(SearchCache::get)
            && let Some(found) = self.remembered(cached)?
        {
            return Ok(found);
        }

        let found = self.search()?;
        if let Some(cache) = cache {
            cache.store(&found);
        }
        Ok(found)
    }

    /// Replays the result of an earlier search. Returns `None` if it no longer fails in the same way.
    fn remembered(&self, cached: CachedSearch) -> io::Result<Option<Smallest>> {
        let whole = &self.runner.whole.run.schedule;
        let Some(schedule) = cached.schedule else {
            return Ok(Some(Err(NotShrunk::new(whole, cached.is_smallest))));
        };
        let began = Instant::now();
        let input = self.runner.stored(&schedule);
        let tried = self.runner.failing(input, Purpose::Page)?;
        Ok(tried.outcome.map(|outcome| {
            Ok(Shrunk {
                runs: 1,
                took: began.elapsed(),
                is_smallest: cached.is_smallest,
                is_remembered: true,
                origin: cached.origin,
                ..Shrunk::new(whole, schedule, outcome)
            })
        }))
    }

    /// Searches for the smallest run. It leaves a part of the limits to [`saving_change`](Replays::saving_change).
    fn search(&mut self) -> io::Result<Smallest> {
        let began = Instant::now();
        let Runner { whole, nodes, .. } = self.runner;
        let limits = Limits {
            turns: self.limits.turns - self.limits.turns / u64::from(PARTS),
            time: self.limits.time - self.limits.time / PARTS,
            ..self.limits
        };
        let watch = |headway| {
            nodes.show(headway);
            self.error.get().is_none() && !nodes.is_interrupted()
        };
        let mut budget = Budget::new(limits, &self.script, &watch);
        let own = self.shrinker(whole, self.script.clone());
        let mut short_runs = 0;
        let best = shrink(own, &mut budget, |budget| {
            self.next_short_run(budget, &mut short_runs)
        });

        let is_smallest = best.is_minimal;
        let runs = budget.runs();
        let origin = best.origin;
        let smallest = best.into_smallest();
        if let Some(error) = self.error.take() {
            return Err(error);
        }
        let Some((script, outcome)) = smallest else {
            return Ok(Err(NotShrunk::new(&whole.run.schedule, is_smallest)));
        };
        let found = self.for_page(script, outcome, is_smallest)?;
        Ok(found.map(|found| Shrunk {
            runs,
            took: began.elapsed(),
            is_smallest,
            is_interrupted: nodes.is_interrupted(),
            origin,
            ..found
        }))
    }

    /// Returns the shrinker for a failed run with this script.
    fn shrinker(&self, from: &Tested, script: Script) -> Shrinker<'_, Tested> {
        let runner = self.runner;
        let mut suspects = Suspects::new(from);
        let asks = self.least_to_ask(from, &script, &suspects);
        suspects.has_probes = asks == Asks::Probes;

        let base = Base::new(from).asking(asks);
        let attempt = move |thread, script: Script| {
            let once = || runner.failing(base.input(script.clone()), Purpose::Verdict(thread));
            let tried = self.or_end(if runner.runs_differ() {
                frequency::mostly_fails(once)
            } else {
                once()
            });
            tried.map(|outcome| Failing {
                script,
                suspects: Suspects::new(&outcome),
                turns: outcome.run.timing.turns(),
                outcome: Some(outcome),
            })
        };
        let first = Failing {
            script,
            suspects,
            turns: from.run.timing.turns(),
            outcome: None,
        };
        Shrinker::new(first, &runner.whole.plan.workload, Box::new(attempt))
    }

    /// Draws short runs until one fails in the same way. `drawn` counts them.
    fn next_short_run(
        &self,
        budget: &mut Budget<'_>,
        drawn: &mut usize,
    ) -> Option<Shrinker<'_, Tested>> {
        let runner = self.runner;
        // A changed message has no counterpart in another run.
        if runner.runs_differ() || !self.script.message_changes.is_empty() {
            return None;
        }
        let short_runs = ShortRuns {
            given: runner.nodes.given()?,
            whole: runner.whole,
            keeps_nodes: runner.keeps_nodes(),
        };

        let indices = *drawn..ShortRuns::MAX;
        let (index, tested) = budget.race(|thread, index| {
            let input = short_runs.draw(indices.clone().nth(index)?);
            Some(self.or_end(runner.failing(input, Purpose::Verdict(thread))))
        })?;
        *drawn += index + 1;

        let mut shrinker = self.shrinker(&tested, tested.script()?);
        shrinker.origin = Some(Origin::new(&tested.plan));
        shrinker.smallest.outcome = Some(tested);
        Some(shrinker)
    }

    /// Keeps an error, which ends shrinking.
    fn or_end(&self, tried: io::Result<Tried<Tested>>) -> Tried<Tested> {
        tried.unwrap_or_else(|error| {
            let _ = self.error.set(error);
            Tried::SKIPPED
        })
    }

    /// Returns what smaller runs must ask the nodes. The smallest run that fails decides, because a replay of the
    /// whole run may take longer than all other runs together.
    fn least_to_ask(&self, from: &Tested, script: &Script, suspects: &Suspects) -> Asks {
        let Tested { run, plan, .. } = from;
        if plan.setting.asks != Asks::Probes {
            return plan.setting.asks;
        }
        if !run.epilogue.has_probed {
            return Asks::Reads;
        }

        let reduced = |reduction| suspects.reduce(reduction, script, &plan.workload);
        for (script, asks) in [
            (reduced(Reduction::OtherOperations), Asks::Reads),
            (reduced(Reduction::Everything), Asks::Probes),
            (Some(script.clone()), Asks::Reads),
        ] {
            let input = script.and_then(|script| Base::new(from).asking(asks).input(script));
            let tried = self.or_end(self.runner.failing(input, Purpose::Verdict(0)));
            if tried.outcome.is_some() {
                return asks;
            }
        }
        Asks::Probes
    }

    /// Runs the smallest script once more, with all that the user asks of a run, and with logs and states.
    fn for_page(
        &self,
        mut script: Script,
        smallest: Tested,
        is_smallest: bool,
    ) -> io::Result<Smallest> {
        let Runner { whole, failure, .. } = self.runner;
        // The run keeps the options that the user set, although the search removed them from its script.
        let choices = smallest.run.schedule.choices();
        script.choices = choices
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .collect();
        script.cast = smallest.plan.setting.cast();
        let mut schedule = Schedule::from(script.clone());
        schedule.set_command(smallest.run.schedule.command().to_vec());

        let base = Base::new(&smallest).asking(whole.plan.setting.asks);
        let run = || {
            self.runner
                .failing(base.input(script.clone()), Purpose::Page)
        };
        let whole = &whole.run.schedule;
        let mut found = Shrunk::new(whole, schedule, smallest);
        if self.runner.runs_differ() {
            let Some((outcome, frequency)) = frequency::count(run)? else {
                return Ok(Err(NotShrunk::new(whole, is_smallest)));
            };
            found.outcome = outcome;
            found.frequency = Some(frequency);
        } else if let Some(outcome) = run()?.outcome {
            found.outcome = outcome;
        } else if failure.outranks_checker() {
            // The checker ends this run before the probe in which the node failed.
            return Ok(Err(NotShrunk::new(whole, false)));
        }
        Ok(Ok(found))
    }

    /// Looks for a change to a single message that makes the smallest run valid, with the rest of the limits
    /// of a search that began at this time.
    fn saving_change(&self, smallest: &Tested, began: Instant) -> io::Result<Option<SavingChange>> {
        let runner = self.runner;
        // If runs differ, a valid one says nothing about the message.
        if runner.runs_differ() || smallest.run.explains_itself() {
            return Ok(None);
        }
        // The user replays the recorded schedule. It has the times at which operations really began.
        let Some(recorded) = smallest.script() else {
            return Ok(None);
        };

        let base = Base::new(smallest).asking(runner.whole.plan.setting.asks);
        // A fixed number of turns gives the same message for a remembered run.
        let mut turns = self.limits.turns / u64::from(PARTS);
        for saving in what_if::candidates(smallest) {
            if turns == 0 || began.elapsed() >= self.limits.time || runner.nodes.is_interrupted() {
                break;
            }
            let mut changed = recorded.clone();
            changed.message_changes.push(saving.change.clone());
            let Some((case, plan)) = base.input(changed) else {
                continue;
            };
            let Some(tried) = runner.run(case, plan, Purpose::Verdict(0))? else {
                continue;
            };
            if what_if::is_cured(smallest, &tried) {
                return Ok(Some(saving));
            }
            turns = turns.saturating_sub(tried.run.timing.turns());
        }
        Ok(None)
    }
}
