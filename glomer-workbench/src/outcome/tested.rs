//! A run with its plan and its results. The command and `Test` both check, shrink and show this type.

use std::fmt;
use std::panic::AssertUnwindSafe;

use super::failure_kind::FailureKind;
use super::inconclusive::Inconclusive;
use super::results::{Ending, Expectations, Results, check_run};
use crate::checker::Availability;
use crate::drivers::node_records::NodeRecords;
use crate::drivers::run::Run;
use crate::edn::Edn;
use crate::faults::plan::Plan;
use crate::verdict::{Reason, Validity, merge_validity};

/// Width of the results in an explanation.
pub(crate) const WIDTH: usize = 100;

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
    /// Kinds of failures, the most important first, for the comparison with other runs.
    pub(crate) failure_kinds: Vec<FailureKind>,
    /// Why the run shows nothing, if a search has [excused](Tested::excuse) it.
    pub(crate) inconclusive: Option<Inconclusive>,
    /// The logs and states of nodes in this process, if the run gets a page.
    pub(crate) records: Option<NodeRecords>,
    // Tests may catch the panic of `assert_valid`.
    pub(crate) plan: AssertUnwindSafe<Plan>,
    pub(crate) expected: AssertUnwindSafe<Expectations>,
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

impl Tested {
    /// Checks the run of a plan. `availability` is the fraction of operations that must succeed.
    pub(crate) fn check(plan: Plan, run: Run, availability: Option<Availability>) -> Tested {
        let expected = Expectations::of(&plan, availability);
        let results = check_run(&run, &expected);
        let failure_kinds = match &run.problem {
            // Everything else may only follow from the early end.
            Some(problem) => vec![FailureKind::new(problem.failure_kind())],
            None => FailureKind::all(&run, &results, &expected, results.validity, |_| true),
        };
        Tested {
            seed: plan.seed,
            run,
            results,
            objections: Vec::new(),
            failure_kinds,
            inconclusive: None,
            records: None,
            plan: AssertUnwindSafe(plan),
            expected: AssertUnwindSafe(expected),
        }
    }

    /// Makes the verdict unknown if the run is inconclusive. Among many seeds, correct nodes have such
    /// runs, so they end no search.
    pub(crate) fn excuse(&mut self) {
        self.inconclusive = Inconclusive::of(&self.run, &self.results, &self.expected);
        if self.inconclusive.is_some() {
            self.set_validity(Validity::Unknown);
        }
    }

    /// Returns whether the run is neither valid nor excused.
    pub(crate) fn has_failed(&self) -> bool {
        self.ending() != Ending::Valid && self.inconclusive.is_none()
    }

    pub(crate) fn ending(&self) -> Ending {
        Ending::of(self.run.problem.as_ref(), self.validity())
    }

    /// Describes the most important failure of the run. Runs that fail in the same way have the
    /// same text.
    #[cfg(feature = "command")]
    pub(crate) fn main_failure(&self) -> String {
        if let Some(problem) = &self.run.problem {
            return problem.name().to_owned();
        }
        let verdicts = self.results.checked.by_importance();
        let mut failures = super::results::failures(verdicts, self.results.validity).into_iter();
        failures
            .next()
            .map_or_else(|| "valid".to_owned(), |(text, _)| text)
    }

    /// Describes the problems beside those that checkers found, if the run has any.
    #[cfg(feature = "command")]
    pub(crate) fn problems(&self) -> Option<String> {
        // The objections of a test include the problem of its run.
        match &self.objections[..] {
            [] => self.run.problem.as_ref().map(ToString::to_string),
            objections => Some(objections.join("\n")),
        }
    }

    /// Adds a problem, after which the verdict is at best this validity.
    pub(crate) fn object(&mut self, validity: Validity, text: String) {
        self.objections.push(text);
        self.inconclusive = None;
        self.set_validity(merge_validity([self.validity(), validity]));
    }

    pub(crate) fn set_validity(&mut self, validity: Validity) {
        self.results.validity = validity;
        self.results.map.insert("valid?", validity.into());
    }

    /// Returns the verdict of the run.
    pub fn validity(&self) -> Validity {
        self.results.validity
    }

    /// Returns a figure of the workload's checker.
    pub fn figure(&self, name: &str) -> Option<&Edn> {
        self.results.checked.workload.get(name)
    }

    /// Returns the reasons of the checkers for the verdict, the most important first.
    pub fn reasons(&self) -> impl Iterator<Item = &Reason> {
        self.results.why.reasons().iter()
    }
}

/// Explains why a run is not valid.
pub(crate) struct FailureText<'a>(pub(crate) &'a Tested);

impl fmt::Display for FailureText<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for objection in &self.0.objections {
            writeln!(f, "{objection}")?;
        }
        let why = self.0.results.why.brief();
        if !why.is_empty() {
            writeln!(f, "{why}")?;
        }
        Ok(())
    }
}

/// Explains why the run is not valid, and shows the results.
impl fmt::Display for Tested {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        FailureText(self).fmt(f)?;
        f.write_str(&self.results.map.shown(WIDTH))
    }
}
