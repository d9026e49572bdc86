//! Runs the seeds of a search on its threads, and decides when to stop.
//!
//! The number of threads does not change the result of a search.

use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard};

use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::engine::problem::Problem;
use glomer_runtime::internal::find_first_on;

use super::open_runs::OpenRuns;
use super::{Emit, Event, Investigation, Listener, Search};
use crate::case::Case;
use crate::inquiry::{Detail, Inquiry, Lab, locked};
use crate::judge::{Shortfall, Trial};
use crate::report::summary::Summary;

/// The threads on which a search runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Threads {
    /// The thread of the caller, one run after the other.
    This,
    /// This number of new threads.
    New(usize),
}

/// Returns the case and the plan of the run with this index.
pub type Inputs<'a> = dyn Fn(u64) -> Result<(Case, Plan), String> + Sync + 'a;

impl<'a> Search<'a> {
    /// Returns a search that ends at its first failure, and adds its runs to a summary.
    pub fn new(lab: Lab<'a>, threads: Threads, summary: Summary) -> Search<'a> {
        Search {
            lab,
            threads,
            ends_with: &Trial::has_failed,
            detail: Detail::Checks,
            is_ordered: false,
            repeats_first: false,
            shown_per_kind: u64::MAX,
            summary: Mutex::new(summary),
        }
    }

    /// Returns the runs so far.
    pub fn summary(&self) -> MutexGuard<'_, Summary> {
        locked(&self.summary)
    }

    /// Runs the inputs at these ascending indices. Returns the run that ended the search early, if any. The events of
    /// that run come on the thread of the caller.
    ///
    /// # Errors
    /// If an input is wrong, a run cannot take place, or the listener fails.
    pub fn run(
        &self,
        indices: impl Iterator<Item = u64> + Send,
        inputs: &Inputs<'_>,
        listener: &mut Listener<'_>,
    ) -> io::Result<Option<Investigation>> {
        let last = self.find(indices, inputs, listener)?;
        let listener = Mutex::new(listener);
        last.map(|(index, last)| self.investigate(last, index, &|event| locked(&listener)(event)))
            .transpose()
    }

    /// Like [`run`](Search::run), but leaves the last run to the caller, with its index.
    ///
    /// # Errors
    /// The same.
    pub fn find(
        &self,
        indices: impl Iterator<Item = u64> + Send,
        inputs: &Inputs<'_>,
        listener: &mut Listener<'_>,
    ) -> io::Result<Option<(u64, Inquiry)>> {
        let open = OpenRuns::default();
        let has_ended = AtomicBool::new(false);
        let listener = Mutex::new(listener);
        let emit = |event: Event<'_>| locked(&listener)(event);
        let mut indices = indices
            .take_while(|index| *index == 0 || !self.note_interruption())
            .inspect(|index| open.begin(*index));

        let run = |thread: usize, index: u64| -> io::Result<Option<(u64, Inquiry)>> {
            let turn = open.guard(index);
            let input = inputs(index).map_err(io::Error::other)?;
            let inquiry = self.lab.run_seed(input, thread, self.detail, &emit)?;
            let trial = &inquiry.trial;
            if self.drops_interrupted(trial) {
                return Ok(None);
            }
            if self.is_ordered {
                turn.wait_for_earlier_runs();
                if has_ended.load(Ordering::Relaxed) {
                    return Ok(None);
                }
            }

            if trial.has_failed() && trial.fails_with_any_seed() || (self.ends_with)(trial) {
                has_ended.store(true, Ordering::Relaxed);
                return Ok(Some((index, inquiry)));
            }
            if trial.has_failed() {
                turn.wait_for_earlier_runs();
            }
            self.investigate(inquiry, index, &emit).map(|_| None)
        };
        let run = |thread: usize, index: u64| run(thread, index).transpose();
        let last = match self.threads {
            Threads::This => indices.find_map(|index| run(0, index)),
            // Several threads may have a last run, and only the earliest of these counts.
            Threads::New(count) => find_first_on(count, indices, run).map(|(_, last)| last),
        };
        last.transpose()
    }

    /// Treats a run that the caller has made as the only run of the search.
    ///
    /// # Errors
    /// If a further run cannot take place, or the listener fails.
    pub fn adopt(
        &self,
        inquiry: Inquiry,
        listener: &mut Listener<'_>,
    ) -> io::Result<Investigation> {
        let listener = Mutex::new(listener);
        self.investigate(inquiry, 0, &|event| locked(&listener)(event))
    }

    /// Returns why the search fails although none of its runs did, with a run that shows it. `seeds` returns the input
    /// of a seed.
    ///
    /// # Errors
    /// If that run cannot take place.
    pub fn show_shortfall(
        &self,
        seeds: &Inputs<'_>,
        emit: &Emit<'_>,
    ) -> io::Result<Option<(Shortfall, Option<Inquiry>)>> {
        let (_, Some(shortfall)) = self.summary().verdict() else {
            return Ok(None);
        };
        let run = shortfall.seed().map(|seed| {
            let input = seeds(seed).map_err(io::Error::other)?;
            self.lab.run_seed(input, 0, Detail::States, emit)
        });
        Ok(Some((shortfall, run.transpose()?)))
    }

    /// Returns whether the user wants to stop, and notes that the search then lacks runs.
    fn note_interruption(&self) -> bool {
        let is_interrupted = self.lab.is_interrupted();
        if is_interrupted {
            self.summary().tally.is_interrupted = true;
        }
        is_interrupted
    }

    /// Returns whether an interrupted run is only listed. Of many parallel runs, the user does not wait for a certain one.
    fn drops_interrupted(&self, Trial { run, seed, .. }: &Trial) -> bool {
        let is_interrupted = run.problem.as_ref().is_some_and(Problem::is_interruption);
        if !is_interrupted || !self.note_interruption() {
            return false;
        }
        let is_one_of_many = self.threads != Threads::This && !self.is_ordered;
        if is_one_of_many {
            let warning = run.warnings.last().cloned();
            self.summary().interrupted.insert(*seed, warning);
        }
        is_one_of_many
    }
}
