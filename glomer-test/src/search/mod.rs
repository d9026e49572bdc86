//! The search of `Test` and of all commands. A single run is a search with one seed.
//!
//! The search decides which runs to repeat and to shrink, and when to stop. Its callers print and store.

pub(super) mod cache;
mod causes;
pub mod confirmation;
pub(crate) mod coverage;
pub mod difference;
mod experiments;
mod nodes;
mod open_runs;
mod routine_errors;
pub mod shrink;
pub mod strength;
pub mod summary;
mod trail;
pub mod what_if;

use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::CrashedCheck;
use glomer_engine::internal::engine::problem::Problem;
use glomer_runtime::internal::find_first_on;

use self::open_runs::OpenRuns;
use self::shrink::Smallest;
use self::shrink::replays::Replays;
use self::summary::Summary;
use crate::case::Case;
use crate::results::tested::Tested;

pub use self::nodes::{Nodes, Purpose};

/// The threads on which a search runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Threads {
    /// The thread of the caller, one run after the other.
    This,
    /// This number of new threads.
    New(usize),
}

/// A search for runs that fail.
#[allow(missing_debug_implementations, reason = "nodes hold closures")]
pub struct Search<'a> {
    /// The nodes.
    pub nodes: &'a dyn Nodes,
    /// The threads.
    pub threads: Threads,
    /// Whether the first failure ends the search.
    pub ends_at_failure: bool,
    /// Whether the first run is repeated to check for determinism, even if it passes. A failed run
    /// is, if the observer [shows](Observer::shows) it.
    pub repeats_first: bool,
    /// The runs so far.
    pub summary: Mutex<Summary>,
}

/// A run in its search.
#[derive(Debug)]
pub struct Step {
    /// The run.
    pub tested: Tested,
    /// Its index among the runs, from 0.
    pub place: u64,
    /// Number of its thread. The nodes still have the logs of the run.
    pub thread: usize,
    /// Whether the run ends the search.
    pub is_last: bool,
    /// Number of runs up to this one that fail in the same way; 0 if it did not fail.
    pub of_its_kind: u64,
    /// Whether the search shrinks the run.
    pub is_shrunk: bool,
    /// The result of shrinking, once that is over.
    pub smallest: Option<Smallest>,
}

/// Prints and stores the runs of a search. It gets failed runs in index order, one at a time. An
/// error ends the search.
pub trait Observer: Send {
    /// Returns whether the observer also needs the valid runs in index order. The search then ignores the runs that
    /// other threads have made beyond the last one.
    fn needs_order(&self) -> bool {
        false
    }

    /// Returns whether the search ends with this run, although it could continue.
    fn ends_with(&mut self, _: &Tested) -> bool {
        false
    }

    /// Returns whether the user gets the explanation of a failed run, so that it is worth a repetition and experiments.
    fn shows(&self, _: &Step) -> bool {
        true
    }

    /// Learns that a run has a new kind of failure, before anything is printed about that run.
    fn meets_new_kind(&mut self) {}

    /// Gets a run before the search shrinks it, so that neither a kill nor a full disk loses a failure.
    fn ran(&mut self, _: &mut Step) -> io::Result<()> {
        Ok(())
    }

    /// Gets the same run again, with its smallest one.
    fn examined(&mut self, _: &mut Step) -> io::Result<()> {
        Ok(())
    }

    /// Gets the run instead if an error stops its shrinking.
    fn stopped(&mut self, _: &Step) {}
}

impl Observer for () {}

/// Returns the case and the plan of the run with this index.
pub type Inputs<'a> = dyn Fn(u64) -> Result<(Case, Plan), String> + Sync + 'a;

impl Search<'_> {
    /// Returns the runs so far.
    pub fn summary(&self) -> MutexGuard<'_, Summary> {
        locked(&self.summary)
    }

    /// Runs the inputs at these ascending indices. Returns the run that ended the search early, if
    /// any.
    ///
    /// # Errors
    /// If an input is wrong, a run cannot take place, or the observer fails.
    pub fn run(
        &self,
        indices: impl Iterator<Item = u64> + Send,
        inputs: &Inputs<'_>,
        observer: &mut dyn Observer,
    ) -> io::Result<Option<Step>> {
        let open = OpenRuns::default();
        let needs_order = observer.needs_order();
        let has_ended = AtomicBool::new(false);
        let observer = Mutex::new(observer);
        let mut indices = indices
            .take_while(|index| *index == 0 || !self.note_interruption())
            .inspect(|index| open.begin(*index));
        let run = |thread: usize, index: u64| -> io::Result<Option<Step>> {
            let turn = open.guard(index);
            let (case, plan) = inputs(index).map_err(io::Error::other)?;
            let tested = self.nodes.run(case, plan, Purpose::Search(thread))?;
            let is_interrupted = tested
                .run
                .problem
                .as_ref()
                .is_some_and(Problem::is_interruption);
            // Of many parallel runs, the user does not wait for a certain one.
            let is_one_of_many = self.threads != Threads::This && !needs_order;
            if is_interrupted && self.note_interruption() && is_one_of_many {
                let warning = tested.run.warnings.last().cloned();
                self.summary().interrupted.insert(tested.seed, warning);
                return Ok(None);
            }
            if needs_order {
                turn.wait_for_earlier_runs();
                if has_ended.load(Ordering::Relaxed) {
                    return Ok(None);
                }
            }

            let is_last = tested.has_failed()
                && (self.ends_at_failure || tested.fails_with_any_seed())
                || locked(&observer).ends_with(&tested);
            let step = Step {
                tested,
                place: index,
                thread,
                is_last,
                of_its_kind: 0,
                is_shrunk: false,
                smallest: None,
            };
            if is_last {
                has_ended.store(true, Ordering::Relaxed);
                return Ok(Some(step));
            }
            if step.tested.has_failed() {
                turn.wait_for_earlier_runs();
            }
            self.add(step, &observer).map(|_| None)
        };
        let run = |thread: usize, index: u64| run(thread, index).transpose();
        let last = match self.threads {
            Threads::This => indices.find_map(|index| run(0, index)),
            Threads::New(count) => find_first_on(count, indices, run).map(|(_, last)| last),
        };
        // Several threads may have a last run, and only the earliest of these counts.
        let last = last.transpose()?;
        last.map(|last| self.add(last, &observer)).transpose()
    }

    /// Treats the last run of thread 0, which the caller has made, as the only run of the search.
    ///
    /// # Errors
    /// If a further run cannot take place, or the observer fails.
    pub fn adopt(&self, tested: Tested, observer: &mut dyn Observer) -> io::Result<Step> {
        let step = Step {
            tested,
            place: 0,
            thread: 0,
            is_last: true,
            of_its_kind: 0,
            is_shrunk: false,
            smallest: None,
        };
        self.add(step, &Mutex::new(observer))
    }

    /// Returns whether the user wants to stop, and notes that the search then lacks runs.
    fn note_interruption(&self) -> bool {
        let is_interrupted = self.nodes.is_interrupted();
        if is_interrupted {
            self.summary().tally.is_interrupted = true;
        }
        is_interrupted
    }

    /// Counts a run, and shrinks it if it is the first of its kind of failure.
    fn add(&self, mut step: Step, observer: &Mutex<&mut dyn Observer>) -> io::Result<Step> {
        step.of_its_kind = self.summary().number_in_kind(&step.tested);
        let is_shown = step.tested.has_failed() && locked(observer).shows(&step);
        // A repetition shows whether the nodes are deterministic.
        if is_shown || self.repeats_first && step.place == 0 {
            step.tested = self.nodes.repeat(step.tested, step.thread);
        }

        step.of_its_kind = self.summary().add(&step.tested);
        if step.of_its_kind == 1 {
            locked(observer).meets_new_kind();
        }
        step.is_shrunk = step.of_its_kind == 1 && Replays::new(&step.tested, self.nodes).is_some();
        if step.is_shrunk {
            self.nodes.announce(&step.tested);
        }
        if is_shown {
            step.tested = experiments::with_experiments(step.tested, self.nodes);
        }
        locked(observer).ran(&mut step)?;
        let replays = if step.is_shrunk {
            Replays::new(&step.tested, self.nodes)
        } else {
            None
        };
        let smallest = replays.map(Replays::smallest).transpose();
        step.smallest = smallest.inspect_err(|_| locked(observer).stopped(&step))?;
        locked(observer).examined(&mut step)?;
        Ok(step)
    }
}

/// Repeats a run with a change. Returns `None` if the program that checks states crashes, which may only
/// expect more data.
fn run_unless_check_crashes(
    nodes: &dyn Nodes,
    case: Case,
    mut plan: Plan,
    purpose: Purpose,
) -> io::Result<Option<Tested>> {
    plan.log_net_send = false;
    plan.log_net_recv = false;
    match nodes.run(case, plan, purpose) {
        Err(error)
            if error
                .get_ref()
                .is_some_and(|error| error.is::<CrashedCheck>()) =>
        {
            Ok(None)
        }
        tested => tested.map(Some),
    }
}

/// Locks a mutex, even if another thread panicked, which ends the search anyway.
pub fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
