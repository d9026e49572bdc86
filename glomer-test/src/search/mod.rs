//! The search of `Test` and of all commands. A single run is a search with one seed.
//!
//! This file has the path from a seed to a failure in words, top to bottom:
//!
//! ```text
//! seed -> case and plan -> Trial -> Inquiry -> Report
//! ```
//!
//! `seeds` spreads it over threads. The callers store what the [`Event`]s bring them, and print the last one with
//! [`Layout::blocks`](crate::report::failure::Layout::blocks).

mod event;
mod open_runs;
mod seed_list;
mod seeds;
mod strength;

use std::io;
use std::sync::Mutex;

use glomer_engine::faults::plan::Plan;

pub use self::event::{Emit, Event, Listener};
pub use self::seed_list::Seeds;
pub use self::seeds::{Inputs, Threads};
pub use self::strength::Strength;
use crate::case::Case;
use crate::inquiry::shrink::Smallest;
use crate::inquiry::shrink::replays::Replays;
use crate::inquiry::{Detail, Inquiry, Lab, Purpose, confirmation, experiments, repetition};
use crate::judge::Trial;
use crate::report::Report;
use crate::report::summary::Summary;

/// A search for runs that fail.
#[allow(missing_debug_implementations, reason = "nodes hold closures")]
pub struct Search<'a> {
    /// What runs and judges the cases.
    pub lab: Lab<'a>,
    /// The threads of the seeds.
    pub threads: Threads,
    /// Returns whether the search ends with a run.
    pub ends_with: &'a (dyn Fn(&Trial) -> bool + Sync),
    /// What each run records. A run that gets a page even if it is valid needs the states of its nodes.
    pub detail: Detail,
    /// Whether valid runs, too, are handled in index order. The search then ignores the runs beyond the last one.
    pub is_ordered: bool,
    /// Whether the first run is repeated to check for determinism, even if it passes.
    pub repeats_first: bool,
    /// Number of runs that are shown of each kind of failure.
    pub shown_per_kind: u64,
    /// The runs so far.
    pub summary: Mutex<Summary>,
}

/// A run of a search, with all that is known about it.
#[derive(Debug)]
pub struct Investigation {
    /// The run.
    pub report: Report,
    /// Its index among the runs, from 0.
    pub index: u64,
    /// Number of runs up to this one that fail in the same way; 0 if it did not fail.
    pub of_its_kind: u64,
    /// The result of shrinking, once that is over.
    pub smallest: Option<Smallest<Report>>,
}

impl Lab<'_> {
    /// Makes a run that the user asked for, and judges it. If shortcuts may have decided the verdict, repeats the run
    /// without them.
    ///
    /// # Errors
    /// If the run cannot take place.
    pub fn run_seed(
        &self,
        (case, plan): (Case, Plan),
        thread: usize,
        detail: Detail,
        emit: &Emit<'_>,
    ) -> io::Result<Inquiry> {
        let trial = self.run(case, plan, Purpose::Seed(thread, detail))?;
        if !confirmation::is_needed(self, &trial) {
            return Ok(Inquiry::new(self.with_targets(trial)));
        }

        emit(Event::Confirming(&trial))?;
        let known = trial.run.warnings.clone();
        let mut inquiry = confirmation::confirm(self, trial);
        emit(Event::Confirmed(&inquiry.trial, &known))?;
        inquiry.trial = self.with_targets(inquiry.trial);
        Ok(inquiry)
    }
}

impl Search<'_> {
    /// Counts a run. If it has failed, runs it again: to check determinism, to explain it, and to shrink it.
    fn investigate(
        &self,
        mut inquiry: Inquiry,
        index: u64,
        emit: &Emit<'_>,
    ) -> io::Result<Investigation> {
        let lab = &self.lab;
        let of_its_kind = self.summary().number_in_kind(&inquiry.trial);
        let is_new = of_its_kind == 1;
        if is_new || self.repeats_first && index == 0 {
            inquiry = repetition::check(lab, inquiry, is_new);
        }

        // Only the first failure of each kind shrinks.
        let trial = &inquiry.trial;
        let shrinks = is_new && Replays::new(&inquiry, lab).is_some();

        // The user waits for the smallest run, so the whole one gets experiments only if they are cheap.
        let is_shown = (1..=self.shown_per_kind).contains(&of_its_kind) && !lab.is_interrupted();
        let defers = is_shown
            && shrinks
            && trial.case.what_if.is_empty()
            && experiments::are_slow(lab, trial);
        if is_shown && !defers {
            experiments::before_shrinking(lab, &mut inquiry, is_new);
        }

        let mut run = Investigation {
            report: Report::new(inquiry),
            index,
            of_its_kind,
            smallest: None,
        };
        self.summary().add(&run.report);
        if is_new {
            let report = &run.report;
            emit(Event::NewKind { report, shrinks })?;
        }
        emit(Event::Judged(&mut run))?;

        if shrinks {
            run = self.shrink(run, defers, emit)?;
        }
        emit(Event::Investigated(&mut run))?;
        Ok(run)
    }

    /// Adds the smallest run. If there is no smaller one, the failure shows the whole run, so that gets the experiments.
    fn shrink(
        &self,
        mut run: Investigation,
        lacks_experiments: bool,
        emit: &Emit<'_>,
    ) -> io::Result<Investigation> {
        let Some(replays) = Replays::new(&run.report.inquiry, &self.lab) else {
            return Ok(run);
        };
        let smallest = replays
            .smallest(&|headway| drop(emit(Event::Shrinking(headway))))
            .inspect_err(|_| drop(emit(Event::Stopped(&run.report))))?;

        if let Err(not_shrunk) = &smallest
            && (not_shrunk.is_smallest || lacks_experiments)
        {
            let mut inquiry = run.report.inquiry;
            experiments::after_shrinking(&self.lab, &mut inquiry, not_shrunk.is_smallest);
            run.report = Report::new(inquiry);
            emit(Event::Explained(&run.report))?;
        }
        run.smallest = Some(smallest.map(|found| found.map(Report::new)));
        Ok(run)
    }
}
