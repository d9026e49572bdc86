//! Shrinks a failed run with nodes of any kind, and explains the result.

use std::io;
use std::time::Instant;

use glomer_engine::faults::schedule::Schedule;
use glomer_engine::workloads::Asks;

use super::cache::{CachedSearch, SearchCache};
use super::passes::{Candidate, Failing, Shrinker};
use super::runner::Runner;
use super::short_runs::{FEW_NODES, Origin, ShortRuns};
use super::suspects::Suspects;
use super::{Limits, NotShrunk, Shrunk, Smallest, frequency, parts, shrink};
use crate::inquiry::base::Base;
use crate::inquiry::budget::{Budget, EarlyStop};
use crate::inquiry::experiments::what_if::saving_change;
use crate::inquiry::{Headway, Inquiry, Lab, Purpose, experiments};
use crate::judge::Ending;
use crate::judge::Trial;

/// A failed run, and the nodes that can run it again. All errors are those of the nodes.
#[allow(missing_debug_implementations, reason = "nodes hold closures")]
pub struct Replays<'a> {
    runner: Runner<'a>,
    schedule: Schedule,
    limits: Limits,
    passes_maelstrom: bool,
}

impl<'a> Replays<'a> {
    /// Returns `None` unless the run has a failure that a smaller run may have, too, and shrinking is on.
    pub fn new(inquiry: &'a Inquiry, lab: &'a Lab<'a>) -> Option<Replays<'a>> {
        let whole = &inquiry.trial;
        let run = &whole.run;
        let failure = whole.failure()?;
        let schedule = whole.schedule()?;
        let never_began = parts(&schedule) == 0 && run.problem.is_some() && run.violation.is_none();
        let can_repeat = lab.can_run_again(whole) && !inquiry.is_too_slow;
        if whole.ending() < Ending::Invalid || !can_repeat || never_began {
            return None;
        }
        Some(Replays {
            runner: Runner {
                whole,
                failure,
                runs_differ: inquiry.unrepeatable.is_some(),
                lab,
            },
            schedule,
            limits: lab.limits(whole)?,
            passes_maelstrom: inquiry.passes_maelstrom(),
        })
    }

    /// Lets shrinking continue until its limit, even if the run is easy to read or has long stayed as it is.
    #[must_use]
    pub fn to_the_end(mut self) -> Replays<'a> {
        self.limits.ends_when_readable = false;
        self.limits.patience = u64::MAX;
        self
    }

    /// Returns the smallest run that fails in the same way, with the results of its experiments. `show` gets the
    /// headway before each run, on any thread.
    pub fn smallest(self, show: &(dyn Fn(Headway) + Sync)) -> io::Result<Smallest<Inquiry>> {
        let mut budget = Budget::new(self.runner.lab, self.limits);
        budget.show = show;
        let mut found = match self.remember_or_search(&mut budget)? {
            Ok(found) => found.map(Inquiry::new),
            Err(not_shrunk) => return Ok(Err(not_shrunk)),
        };

        let whole = &self.runner.whole.run.schedule;
        let size = whole
            .shrunk_from
            .clone()
            .unwrap_or_else(|| whole.run_size());
        found.schedule.shrunk_from = Some(size.clone());
        let inquiry = &mut found.outcome;
        inquiry.trial.run.schedule.shrunk_from = Some(size);
        inquiry.original_passes_maelstrom = self.passes_maelstrom;
        budget.begin_experiments(self.limits.experiments);
        experiments::run(inquiry, found.is_smallest, &mut budget);
        // If runs differ, a valid one says nothing about a message.
        if !self.runner.runs_differ {
            inquiry.remedy = saving_change(inquiry, self.base(&inquiry.trial), &mut budget)?;
        }
        Ok(Ok(found))
    }

    /// Returns the settings of a smaller run, with all that the user asks of a run.
    fn base(&self, smaller: &Trial) -> Base {
        Base::new(smaller).asking(self.runner.whole.plan.asks)
    }

    /// Returns whether a stored schedule fails in the same way.
    pub fn fails(&self, schedule: &Schedule) -> io::Result<bool> {
        let input = self.runner.stored(schedule);
        let tried = self.runner.failing(input, Purpose::Verdict(0))?;
        Ok(tried.outcome.is_some())
    }

    fn remember_or_search(&self, budget: &mut Budget<'_>) -> io::Result<Smallest<Trial>> {
        let whole = &self.runner.whole.run.schedule;
        let failure = self.runner.failure.identity();
        let file = if self.runner.runs_differ {
            None
        } else {
            self.runner.lab.cache.clone()
        };
        let cache = file.and_then(|file| SearchCache::new(file, whole, &failure, self.limits.work));
        if let Some(cached) = cache.as_ref().and_then(SearchCache::get)
            && let Some(found) = self.remembered(cached)?
        {
            return Ok(found);
        }

        let found = self.search(budget)?;
        if let Some(cache) = cache {
            cache.store(&found);
        }
        Ok(found)
    }

    /// Replays the result of an earlier search. Returns `None` if it no longer fails in the same way.
    fn remembered(&self, cached: CachedSearch) -> io::Result<Option<Smallest<Trial>>> {
        let whole = &self.runner.whole.run.schedule;
        let Some(schedule) = cached.schedule else {
            return Ok(Some(Err(NotShrunk::new(whole, cached.stop))));
        };
        let began = Instant::now();
        let input = self.runner.stored(&schedule);
        let tried = self.runner.failing(input, Purpose::Page)?;
        Ok(tried.outcome.map(|outcome| {
            Ok(Shrunk {
                runs: 1,
                took: began.elapsed(),
                is_remembered: true,
                origin: cached.origin,
                ..Shrunk::new(whole, schedule, outcome, cached.stop)
            })
        }))
    }

    fn search(&self, budget: &mut Budget<'_>) -> io::Result<Smallest<Trial>> {
        let began = Instant::now();
        let whole = self.runner.whole;
        let own = self.shrinker(whole, self.schedule.clone());
        let mut drawn = 0;
        let best = shrink(own, budget, |budget, best| {
            self.next_short_run(budget, best, &mut drawn)
        });
        budget.check()?;

        let stop = (!best.is_minimal).then(|| budget.stop());
        let runs = budget.runs();
        let Some(outcome) = best.smallest.outcome else {
            return Ok(Err(NotShrunk::new(&whole.run.schedule, stop)));
        };
        let found = self.for_page(best.smallest.schedule, outcome, stop, budget)?;
        Ok(found.map(|found| Shrunk {
            runs,
            took: began.elapsed(),
            origin: best.origin,
            ..found
        }))
    }

    /// Returns the shrinker for a failed run with this schedule.
    fn shrinker(&self, from: &Trial, schedule: Schedule) -> Shrinker<'a, Trial> {
        let runner = self.runner;
        let failing = move |schedule, trial: &Trial| Failing {
            schedule,
            suspects: Suspects::new(trial),
            work: runner.lab.work(trial),
            outcome: None,
        };
        let base = Base::new(from);
        let asks = from.plan.asks;

        let attempt = move |thread,
                            Candidate {
                                schedule,
                                has_probes,
                            }| {
            let base = base.clone().asking(match asks {
                Asks::Probes if !has_probes => Asks::Reads,
                asks => asks,
            });
            let once = || runner.failing(base.input(schedule.clone()), Purpose::Verdict(thread));
            let tried = if runner.runs_differ {
                frequency::mostly_fails(once)?
            } else {
                once()?
            };
            Ok(tried.map(|trial| {
                let mut found = failing(schedule, &trial);
                found.outcome = Some(trial);
                found
            }))
        };
        let workload = &runner.whole.plan.workload;
        Shrinker::new(failing(schedule, from), workload, Box::new(attempt))
    }

    /// Draws short runs until one fails in the same way. `drawn` counts them.
    fn next_short_run(
        &self,
        budget: &mut Budget<'_>,
        best: &Shrinker<'_, Trial>,
        drawn: &mut usize,
    ) -> Option<Shrinker<'a, Trial>> {
        let runner = self.runner;
        // A changed message has no counterpart in another run.
        if runner.runs_differ || !self.schedule.message_changes.is_empty() {
            return None;
        }
        let short_runs = ShortRuns {
            given: runner.lab.given.clone()?,
            whole: runner.whole,
            keeps_nodes: runner.keeps_nodes() || runner.min_nodes() > FEW_NODES,
            // While the best run still shrinks, only a much shorter one can overtake it.
            max_length: if best.is_minimal {
                self.schedule.time_limit
            } else {
                best.schedule().time_limit / 4
            },
        };

        let runs_before = budget.runs();
        let found = budget.race(*drawn..ShortRuns::MAX, |thread, index| {
            runner.failing(short_runs.draw(index), Purpose::Verdict(thread))
        });
        *drawn += (budget.runs() - runs_before) as usize;

        let trial = found?;
        let mut shrinker = self.shrinker(&trial, trial.schedule()?);
        shrinker.origin = Some(Origin::new(&trial.plan));
        shrinker.smallest.outcome = Some(trial);
        Some(shrinker)
    }

    /// Runs the smallest schedule once more, with all that the user asks of a run, and with logs and states.
    fn for_page(
        &self,
        mut candidate: Schedule,
        smallest: Trial,
        stop: Option<EarlyStop>,
        budget: &mut Budget<'_>,
    ) -> io::Result<Smallest<Trial>> {
        let Runner { whole, failure, .. } = self.runner;
        // The run keeps the options that the user set, although the search removed them from its schedule.
        candidate.choices.clone_from(&smallest.run.schedule.choices);
        candidate
            .client_nodes
            .clone_from(&smallest.run.schedule.client_nodes);
        let mut schedule = candidate.clone();
        schedule
            .settings
            .clone_from(&smallest.run.schedule.settings);
        schedule.is_shrunk = true;

        let base = self.base(&smallest);
        let run = || {
            self.runner
                .failing(base.input(candidate.clone()), Purpose::Page)
        };
        let whole = &whole.run.schedule;
        let mut found = Shrunk::new(whole, schedule, smallest, stop);
        if self.runner.runs_differ {
            budget.begin_experiments(self.limits.experiments);
            let Some((outcome, frequency)) = frequency::count(budget, run)? else {
                return Ok(Err(NotShrunk::new(whole, stop)));
            };
            found.outcome = outcome;
            found.frequency = Some(frequency);
        } else if let Some(outcome) = budget.charge(run()?) {
            found.outcome = outcome;
        } else if failure.outranks_checker() {
            // The checker ends this run before the probe in which the node failed.
            return Ok(Err(NotShrunk::new(whole, Some(EarlyStop::Limit))));
        }
        Ok(Ok(found))
    }
}
