//! A run with its plan and its results. The command and `Test` both check, shrink and show this type.

use std::fmt;
use std::panic::AssertUnwindSafe;

use glomer_runtime::sim::DiskUse;

use super::evidence::Evidence;
use super::failure_kind::FailureKind;
use super::inconclusive::Inconclusive;
use super::results::{Ending, Expectations, Results};
use super::rules::Rules;
use crate::drivers::node_records::NodeRecords;
use crate::drivers::run::Run;
use crate::edn::Edn;
use crate::engine::problem::Problem;
use crate::faults::plan::Plan;
use crate::internal::without_numbers;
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
    #[doc(hidden)]
    pub failure_kinds: Vec<FailureKind>,
    /// The rules by which the run was judged.
    pub(crate) rules: Rules,
    /// Why the run shows nothing, if the rules excuse that.
    pub(super) inconclusive: Option<Inconclusive>,
    /// What the checks examined.
    pub(super) evidence: Evidence,
    /// What a valid verdict would hide.
    pub(super) caveats: Vec<String>,
    /// The place of a check of the test, if the run fails only because of it. It is the first objection.
    pub(super) failed_check: Option<String>,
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
    /// Notes that this run is a smaller version of another one.
    pub(super) fn note_shrunk_from(&mut self, whole: &Tested) {
        if !whole.results.why.names_maelstrom() {
            self.rules.is_shrunk = true;
            self.results.why.forget_maelstrom();
            self.results.update_map();
        }
    }

    /// Notes the writes that the disks met. `has_latency` says whether the user set their latency.
    pub(crate) fn note_disks(&mut self, disks: &[DiskUse], has_latency: bool) {
        let usual = self.plan.disk_latency.mean();
        self.evidence.note_disks(disks, usual, has_latency);
    }

    /// Adds a failed check of a test. It is the reason of the run, unless the run fails without it.
    pub(crate) fn fail_check(&mut self, text: String, place: &str) {
        if self.validity() == Validity::True || self.inconclusive.is_some() {
            self.failed_check = Some(place.to_owned());
        }
        self.failure_kinds
            .push(FailureKind::new(without_numbers(&text)));
        self.object(Validity::False, text);
    }

    /// Returns why an invariant checked no state in a run that came to its end, if one did not.
    pub(crate) fn idle_invariant(&self) -> Option<&str> {
        let mut idle = self
            .run
            .checked_states
            .iter()
            .filter_map(|it| it.as_ref().err());
        // After a failed check of `eventually`, the later ones do not run.
        idle.next()
            .filter(|_| self.run.problem.is_none() && self.run.unsettled.is_none())
            .map(String::as_str)
    }

    /// Returns whether the run is neither valid nor excused.
    #[doc(hidden)]
    pub fn has_failed(&self) -> bool {
        self.ending() != Ending::Valid && self.inconclusive.is_none()
    }

    /// Returns how the run ended.
    #[doc(hidden)]
    pub fn ending(&self) -> Ending {
        Ending::of(self.run.problem.as_ref(), self.validity())
    }

    /// Describes the most important failure of the run. Runs that fail in the same way have the
    /// same text.
    #[doc(hidden)]
    pub fn main_failure(&self) -> String {
        if let Some(problem) = &self.run.problem {
            return problem.name().to_owned();
        }
        if self.idle_invariant().is_some() && self.validity() == Validity::Unknown {
            return "an invariant checked no state".to_owned();
        }
        let verdicts = self.results.checked.by_importance();
        let mut failures = super::results::failures(verdicts, self.results.validity).into_iter();
        let first = failures.next().map(|(text, _)| text);
        let first = first.or_else(|| self.reasons().next().map(Reason::kind));
        first.unwrap_or_else(|| "valid".to_owned())
    }

    /// Describes the problems that the reasons do not explain in full, if the run has any.
    #[doc(hidden)]
    pub fn problems(&self) -> Option<String> {
        let problem = self.detailed_problem().map(ToString::to_string);
        let all: Vec<String> = problem
            .into_iter()
            .chain(self.other_objections().cloned())
            .collect();
        (!all.is_empty()).then(|| all.join("\n"))
    }

    /// Returns the problem that ended the run, unless its reason says all about it.
    #[doc(hidden)]
    pub fn detailed_problem(&self) -> Option<&Problem> {
        self.run
            .problem
            .as_ref()
            .filter(|it| it.name() != "invariant")
    }

    /// Returns whether a node refused `init` or `topology` and reported an error. Its reply lacks the text of a
    /// panic, so the error is the better reason.
    pub(super) fn problem_follows_from_error(&self) -> bool {
        self.run.problem.as_ref().is_some_and(|problem| {
            let mut causes = self.run.node_errors.causes.iter();
            matches!(problem.name(), "init-failed" | "setup-failed")
                && causes.any(|cause| Some(&cause.node) == problem.node.as_ref())
        })
    }

    /// Returns the objections that no reason repeats.
    fn other_objections(&self) -> impl Iterator<Item = &String> {
        self.objections.iter().filter(|text| {
            let first = text.lines().find(|line| !line.is_empty());
            !first.is_some_and(|line| self.results.why.leads_with(line))
        })
    }

    /// Explains why the run is not valid, in the lines of a terminal. Empty for a valid run.
    #[doc(hidden)]
    pub fn why(&self) -> String {
        // The reasons of such a run can only say that it shows nothing, as any small run does.
        if let Some(place) = &self.failed_check {
            let all = self.objections.join("\n");
            let (first, rest) = all.split_at(all.find('\n').unwrap_or(all.len()));
            return format!("Why: {first} (a check of the test at {place}){rest}");
        }
        let why = match self.detailed_problem() {
            Some(problem) if !self.problem_follows_from_error() => {
                format!("Why: {}", problem.to_string().trim_end())
            }
            _ => self.results.why.brief(),
        };
        let parts = self.other_objections().cloned().chain([why]);
        parts
            .filter(|it| !it.is_empty())
            .collect::<Vec<_>>()
            .join("\n")
    }

    /// Adds a problem, after which the verdict is at best this validity.
    #[doc(hidden)]
    pub fn object(&mut self, validity: Validity, text: String) {
        self.objections.push(text);
        self.inconclusive = None;
        self.set_validity(merge_validity([self.validity(), validity]));
    }

    /// Replaces the verdict.
    #[doc(hidden)]
    pub fn set_validity(&mut self, validity: Validity) {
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
