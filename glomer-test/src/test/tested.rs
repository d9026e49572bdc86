//! The public face of a [`Report`].

use std::panic::AssertUnwindSafe;
use std::{fmt, mem};

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::History;
use glomer_checkers_core::verdict::{Reason, Validity};
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::journal::Journal;

use crate::case::Case;
use crate::report::results::Results;
use crate::report::{Report, WIDTH};

/// A run of a [`Test`](crate::Test).
#[non_exhaustive]
pub struct Tested {
    /// Seed of the run.
    pub seed: u64,
    /// Recorded history, messages and errors.
    pub run: Run,
    /// Results of the checkers, as the command prints them, and the verdict of the run.
    pub results: Results,
    /// Other problems of the run, in sentences.
    pub objections: Vec<String>,
    // Tests may catch the panic of `assert_valid`.
    #[doc(hidden)]
    pub plan: AssertUnwindSafe<Plan>,
    #[doc(hidden)]
    pub case: AssertUnwindSafe<Case>,
    why: String,
    /// The report, which has lent its run to the field above.
    lender: AssertUnwindSafe<Report>,
}

impl Tested {
    pub(super) fn new(mut report: Report) -> Tested {
        let empty = Run::recorded(History::default(), Journal::default());
        Tested {
            seed: report.seed,
            results: report.results.clone(),
            objections: report.objections(),
            plan: AssertUnwindSafe(report.plan.clone()),
            case: AssertUnwindSafe(report.case.clone()),
            why: report.why(),
            run: mem::replace(&mut report.inquiry.trial.run, empty),
            lender: AssertUnwindSafe(report),
        }
    }

    pub(super) fn into_report(self) -> Report {
        let mut report = self.lender.0;
        report.inquiry.trial.run = self.run;
        report
    }

    /// Explains why the run is not valid, in the lines of a terminal. Empty for a valid run.
    #[doc(hidden)]
    pub fn why(&self) -> String {
        self.why.clone()
    }

    /// Returns the verdict of the run.
    pub fn validity(&self) -> Validity {
        self.results.validity
    }

    /// Returns a figure of the workload's checker.
    pub fn figure(&self, name: &str) -> Option<&Edn> {
        self.results.checked.workload.get(name)
    }

    /// Returns the reasons for the verdict, the most important first.
    pub fn reasons(&self) -> impl Iterator<Item = &Reason> {
        self.results.why.reasons().iter()
    }
}

impl fmt::Debug for Tested {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Tested")
            .field("seed", &self.seed)
            .field("validity", &self.validity())
            .field("objections", &self.objections)
            .finish_non_exhaustive()
    }
}

/// Explains why the run is not valid, and shows the results.
impl fmt::Display for Tested {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let why = &self.why;
        if !why.is_empty() {
            writeln!(f, "{why}")?;
        }
        f.write_str(&self.results.map.shown(WIDTH))
    }
}
