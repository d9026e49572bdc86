//! A run with its plan and its results. The command and `Test` both check, shrink and show this type.

use std::fmt;
use std::panic::AssertUnwindSafe;

use super::answers::Lack;
use super::checks::FailedCheck;
use super::evidence::Evidence;
use super::finding::{Finding, Kind};
use super::judged::Judged;
use super::results::{self, Ending, Expectations, Results};
use super::rules::{Role, Rules};
use crate::checker::Availability;
use crate::drivers::node_records::NodeRecords;
use crate::drivers::run::Run;
use crate::edn::Edn;
use crate::engine::problem::Problem;
use crate::faults::plan::Plan;
use crate::internal::counted;
use crate::verdict::{Reason, Validity};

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
    /// Those of the objections that no reason repeats.
    pub(crate) notes: Vec<String>,
    pub(super) judged: Judged,
    /// What the checks examined.
    pub(super) evidence: Evidence,
    pub(crate) failed_checks: Vec<FailedCheck>,
    /// The logs and states of nodes in this process, if the run gets a page.
    pub(crate) records: Option<NodeRecords>,
    // Tests may catch the panic of `assert_valid`.
    /// The plan of the run.
    #[doc(hidden)]
    pub plan: AssertUnwindSafe<Plan>,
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
    /// Checks and judges the run of a plan. `availability` is the fraction of operations that must succeed.
    #[doc(hidden)]
    pub fn of(plan: Plan, run: Run, availability: Option<Availability>, rules: Rules) -> Tested {
        let expected = Expectations::of(&plan, availability);
        let checked = results::verdicts(&run, &expected);
        let judged = Judged::of(&run, &plan, &expected, &checked, rules);
        Tested {
            seed: plan.seed,
            results: Results::of(&run, &expected, checked, &judged),
            evidence: Evidence::of(&run),
            run,
            objections: Vec::new(),
            notes: Vec::new(),
            judged,
            failed_checks: Vec::new(),
            records: None,
            plan: AssertUnwindSafe(plan),
            expected: AssertUnwindSafe(expected),
        }
    }

    /// Judges the run again, with the failed checks of its test among the findings.
    #[doc(hidden)]
    #[must_use]
    pub fn with_failed_checks(mut self, checks: Vec<FailedCheck>) -> Tested {
        if checks.is_empty() {
            return self;
        }
        let mut findings: Vec<Finding> = self.judged.findings.clone();
        findings.extend(checks.iter().map(FailedCheck::finding));
        self.objections
            .extend(checks.iter().map(|check| check.text.clone()));
        self.failed_checks.extend(checks);
        let rules = self.rules();
        self.judged_again(findings, rules)
    }

    /// Judges the run again, in another role.
    pub(crate) fn with_role(self, role: Role) -> Tested {
        let (findings, rules) = (self.judged.findings.clone(), self.rules());
        self.judged_again(findings, Rules { role, ..rules })
    }

    fn judged_again(self, findings: Vec<Finding>, rules: Rules) -> Tested {
        let judged = Judged::new(findings, self.judged.answers, rules);
        Tested {
            results: Results::of(&self.run, &self.expected, self.results.checked, &judged),
            judged,
            ..self
        }
    }

    /// Adds an objection that does not decide the verdict, and that no reason repeats.
    #[doc(hidden)]
    pub fn note(&mut self, text: String) {
        self.objections.push(text.clone());
        self.notes.push(text);
    }

    /// Notes that this run is a smaller version of another one.
    pub(super) fn note_shrunk_from(&mut self, whole: &Tested) {
        if !whole.results.why.names_maelstrom() {
            self.judged.rules.is_shrunk = true;
            self.results.why.forget_maelstrom();
            self.results.update_map();
        }
    }

    /// Returns the rules by which the run was judged.
    pub(crate) fn rules(&self) -> Rules {
        self.judged.rules
    }

    /// Returns the findings that give the run its verdict, the most important first.
    #[doc(hidden)]
    pub fn failures(&self) -> impl Iterator<Item = &Finding> {
        self.judged.at(&self.judged.judgement.failures)
    }

    /// Returns the failure that shrinking must keep. A run that only shows nothing has none, because any
    /// node shows nothing in a run that is small enough.
    #[doc(hidden)]
    pub fn failure(&self) -> Option<&Finding> {
        let answers = &self.judged.answers;
        self.failures().next().filter(|finding| match finding.kind {
            _ if answers.is_rejected() => true,
            Kind::BrokenPromise => !answers.succeeded.is_empty(),
            kind => kind < Kind::NeverSucceeded,
        })
    }

    /// Returns whether a reason of the run has this kind.
    pub(crate) fn has_reason(&self, kind: Kind) -> bool {
        let mut reasons = self.judged.at(&self.judged.judgement.reasons);
        reasons.any(|finding| finding.kind == kind)
    }

    /// Returns whether the run shows nothing, although nothing is wrong in it.
    pub(crate) fn is_inconclusive(&self) -> bool {
        self.judged.judgement.inconclusive.is_some()
    }

    /// Returns whether a small run without faults shows as much as its size allows: a result that the
    /// checker could examine, or without clients a state.
    pub(crate) fn examined_something(&self) -> bool {
        let answers = &self.judged.answers;
        let is_decided: bool = self.results.checked.workload.validity() == Validity::True
            || answers.lack == Some(Lack::Dependencies);
        match answers.operations {
            0 => self.evidence.states > 0,
            _ => {
                !answers.succeeded.is_empty()
                    && is_decided
                    && (answers.has_faults || !answers.fails_after_success)
            }
        }
    }

    /// Returns what a valid verdict would hide, each in a few words.
    pub(super) fn caveats(&self) -> impl Iterator<Item = String> {
        let errors = &self.run.node_errors;
        let caveats = self.judged.at(&self.judged.judgement.caveats);
        caveats.map(|finding| match (finding.kind, errors.causes.first()) {
            (Kind::NodeError, Some(first)) => {
                let is_alone = errors.causes.iter().all(|cause| cause.node == first.node);
                let who: &str = if is_alone { &first.node } else { "nodes" };
                let count: String = counted(errors.total() as usize, "error");
                format!("{who} reported {count}")
            }
            _ => finding.reason.headline().to_owned(),
        })
    }

    /// Returns whether the run is neither valid nor excused.
    #[doc(hidden)]
    pub fn has_failed(&self) -> bool {
        self.ending() != Ending::Valid && !self.is_inconclusive()
    }

    /// Returns how the run ended.
    #[doc(hidden)]
    pub fn ending(&self) -> Ending {
        self.judged.judgement.ending
    }

    /// Names the most important failure of the run. Runs that fail in the same way have the same name.
    #[doc(hidden)]
    pub fn main_failure(&self) -> String {
        let first = self.failures().next();
        first.map_or("valid", |finding| &finding.name).to_owned()
    }

    /// Describes the problems that the reasons do not explain in full, if the run has any.
    #[doc(hidden)]
    pub fn problems(&self) -> Option<String> {
        let problem = self.detailed_problem().map(ToString::to_string);
        let all: Vec<String> = problem.into_iter().chain(self.notes.clone()).collect();
        (!all.is_empty()).then(|| all.join("\n"))
    }

    /// Returns the problem that ended the run, unless its reason says all about it.
    #[doc(hidden)]
    pub fn detailed_problem(&self) -> Option<&Problem> {
        let problem = self.run.problem.as_ref();
        problem.filter(|_| !self.has_reason(Kind::BrokenInvariant))
    }

    /// Explains why the run is not valid, in the lines of a terminal. Empty for a valid run.
    #[doc(hidden)]
    pub fn why(&self) -> String {
        let why = match self.detailed_problem() {
            Some(problem) if !self.has_reason(Kind::RefusedStart) => {
                format!("Why: {}", problem.to_string().trim_end())
            }
            _ => self.results.why.brief(),
        };
        let parts = self.notes.iter().cloned().chain([why]);
        parts
            .filter(|it| !it.is_empty())
            .collect::<Vec<_>>()
            .join("\n")
    }

    /// Returns the verdict of the run.
    pub fn validity(&self) -> Validity {
        self.judged.judgement.validity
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

/// Explains why the run is not valid, and shows the results.
impl fmt::Display for Tested {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let why = self.why();
        if !why.is_empty() {
            writeln!(f, "{why}")?;
        }
        f.write_str(&self.results.map.shown(WIDTH))
    }
}
