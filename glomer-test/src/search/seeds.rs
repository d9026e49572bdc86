//! Runs the seeds of a search, and decides which runs to repeat and to shrink, and when to stop. Its callers print and
//! store.

use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard};

use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::engine::problem::Problem;
use glomer_runtime::internal::find_first_on;

use super::budget::Budget;
use super::limits::{Limits, USUAL_LIMIT};
use super::lock::locked;
use super::nodes::{Nodes, Purpose};
use super::open_runs::OpenRuns;
use super::shrink::Smallest;
use super::shrink::replays::Replays;
use super::summary::Summary;
use super::{confirmation, experiments, repetition};
use crate::case::Case;
use crate::results::tested::Tested;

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
    /// Whether the first run is repeated to check for determinism, even if it passes. The first run
    /// of each kind of failure always is.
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
    /// Whether the run has recorded the states of its nodes.
    pub has_states: bool,
    /// Whether the run ends the search.
    pub is_last: bool,
    /// Number of runs up to this one that fail in the same way; 0 if it did not fail.
    pub of_its_kind: u64,
    /// Whether the search shrinks the run.
    pub is_shrunk: bool,
    /// Whether the run got experiments after shrinking had found nothing smaller, so that its folder lacks them.
    pub is_amended: bool,
    /// The result of shrinking, once that is over.
    pub smallest: Option<Smallest>,
}

impl Step {
    fn new(tested: Tested, place: u64, thread: usize, has_states: bool, is_last: bool) -> Step {
        Step {
            tested,
            place,
            thread,
            has_states,
            is_last,
            of_its_kind: 0,
            is_shrunk: false,
            is_amended: false,
            smallest: None,
        }
    }
}

/// Prints and stores the runs of a search. It gets failed runs in index order, one at a time. An
/// error ends the search.
pub trait Observer: Send {
    /// Returns whether the observer also needs the valid runs in index order. The search then ignores the runs that
    /// other threads have made beyond the last one.
    fn needs_order(&self) -> bool {
        false
    }

    /// Returns whether the run with this index probably gets a page, so that it should record the states of its nodes.
    fn expects_page(&self, _index: u64) -> bool {
        false
    }

    /// Returns whether the search ends with this run, although it could continue.
    fn ends_with(&mut self, _: &Tested) -> bool {
        false
    }

    /// Returns whether a failed run gets a page.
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
            let with_states = locked(&observer).expects_page(index);
            let tested = run_seed(self.nodes, case, plan, thread, with_states)?;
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
            let step = Step::new(tested, index, thread, with_states, is_last);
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
    pub fn adopt(
        &self,
        tested: Tested,
        has_states: bool,
        observer: &mut dyn Observer,
    ) -> io::Result<Step> {
        self.add(
            Step::new(tested, 0, 0, has_states, true),
            &Mutex::new(observer),
        )
    }

    /// Returns whether the user wants to stop, and notes that the search then lacks runs.
    fn note_interruption(&self) -> bool {
        let is_interrupted = self.nodes.is_interrupted();
        if is_interrupted {
            self.summary().tally.is_interrupted = true;
        }
        is_interrupted
    }

    /// Counts a run. If it has failed, runs it again: to check determinism, to shrink it, and to explain it.
    fn add(&self, mut step: Step, observer: &Mutex<&mut dyn Observer>) -> io::Result<Step> {
        let nodes = self.nodes;
        step.of_its_kind = self.summary().number_in_kind(&step.tested);
        let is_shown = step.tested.has_failed() && locked(observer).shows(&step);
        let is_new = step.of_its_kind == 1;
        if is_new || self.repeats_first && step.place == 0 {
            let needs_states = is_new && !step.has_states;
            step.tested = repetition::check(nodes, step.tested, step.thread, needs_states);
        }

        step.of_its_kind = self.summary().add(&step.tested);
        if step.of_its_kind == 1 {
            locked(observer).meets_new_kind();
        }
        step.is_shrunk = step.of_its_kind == 1 && Replays::new(&step.tested, nodes).is_some();
        if step.is_shrunk {
            nodes.announce(&step.tested);
        }

        // The user waits for the smallest run, so the whole one gets experiments only if they are cheap.
        let host = nodes.host(&step.tested);
        let usual = Limits::within(USUAL_LIMIT, host, 1);
        let defers = step.is_shrunk
            && host.work(&step.tested) > usual.unit
            && step.tested.case.what_if.is_empty()
            && !nodes.is_interrupted();
        if is_shown && !defers && !nodes.is_interrupted() {
            // Nothing has shown that a later run of a kind is deterministic. Its replays check that themselves.
            let work = if is_new { usual.work } else { 0 };
            step.tested = self.explained(step.tested, false, usual, work);
        }
        locked(observer).ran(&mut step)?;

        if step.is_shrunk {
            let smallest = Replays::new(&step.tested, nodes).map(Replays::smallest);
            step.smallest =
                (smallest.transpose()).inspect_err(|_| locked(observer).stopped(&step))?;
        }
        let is_minimal = matches!(&step.smallest, Some(Err(not_shrunk)) if not_shrunk.is_smallest);
        step.is_amended = is_minimal || defers && !matches!(step.smallest, Some(Ok(_)));
        if step.is_amended {
            let limits = nodes.limits(host).unwrap_or(usual);
            step.tested = self.explained(step.tested, is_minimal, limits, limits.after_shrinking());
        }
        locked(observer).examined(&mut step)?;
        Ok(step)
    }

    fn explained(&self, tested: Tested, is_minimal: bool, limits: Limits, work: u64) -> Tested {
        let mut budget = Budget::new(self.nodes, limits);
        budget.begin_experiments(work);
        experiments::with_experiments(tested, is_minimal, &mut budget)
    }
}

/// Makes a run that the user asked for, with its [confirmation] if it needs one.
///
/// # Errors
/// If the run cannot take place.
pub fn run_seed(
    nodes: &dyn Nodes,
    case: Case,
    plan: Plan,
    thread: usize,
    with_states: bool,
) -> io::Result<Tested> {
    let first = nodes.run(
        case,
        plan,
        Purpose::Search {
            thread,
            with_states,
        },
    )?;
    Ok(confirmation::confirmed(nodes, first, thread, with_states))
}
