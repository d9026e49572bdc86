//! A run with its plan and its results. The command and `Test` both check, shrink and show this type.

use std::fmt;
use std::panic::AssertUnwindSafe;
use std::path::Path;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::{counted, listed, shortened};
use glomer_checkers_core::verdict::{Reason, Validity};
use glomer_engine::faults::plan::Plan;
use glomer_engine::faults::schedule::Schedule;
use glomer_engine::internal::drivers::node_records::NodeRecords;
use glomer_engine::internal::drivers::run::{Run, Timing};
use glomer_engine::internal::engine::problem::{Problem, ProblemKind};

use super::judged::Judged;
use super::remarks::Remarks;
use super::{Diagnosis, Ending, Expectations, Results};
use crate::case::Case;
use crate::case::rules::{ErrorRule, Rules};
use crate::checks::answers::{Lack, Missing};
use crate::checks::finding::{Finding, Identity, Kind};
use crate::checks::verdicts::Verdicts;
use crate::explanation::words::errors::{panicked, without_backtraces};
use crate::printable::quoted;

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
    pub(crate) remarks: Remarks,
    pub(crate) judged: Judged,
    /// The logs and states of nodes in this process, if the run gets a page.
    pub(crate) records: Option<NodeRecords>,
    // Tests may catch the panic of `assert_valid`.
    /// The plan of the run.
    #[doc(hidden)]
    pub plan: AssertUnwindSafe<Plan>,
    /// The complete input of the run.
    #[doc(hidden)]
    pub case: AssertUnwindSafe<Case>,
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
    /// Checks and judges the run of a case.
    #[doc(hidden)]
    pub fn of(case: Case, plan: Plan, run: Run) -> Tested {
        Tested::with_remarks(case, plan, run, Remarks::default())
    }

    /// Checks and judges a run of which more is known than its record.
    #[doc(hidden)]
    pub fn with_remarks(case: Case, plan: Plan, run: Run, remarks: Remarks) -> Tested {
        let checked = super::verdicts(&run, &Expectations::of(&plan, case.availability));
        Tested::derived(case, plan, run, remarks, checked)
    }

    /// Derives the verdict and all words from the facts. Nothing else makes or changes them.
    fn derived(case: Case, plan: Plan, run: Run, remarks: Remarks, checked: Verdicts) -> Tested {
        let expected = Expectations::of(&plan, case.availability);
        let rules = case.whole_rules();
        let judged = Judged::new(&run, &plan, &expected, &checked, rules, &remarks);
        let results = Results::new(&run, &plan, &expected, checked, &judged);
        let mut objections: Vec<String> = Vec::new();
        if case.program.is_empty() {
            objections.extend(run.problem.iter().map(Problem::to_string));
            if run.node_errors.total() > 0 && rules.errors == ErrorRule::Fail {
                objections.push(without_backtraces(&run.node_errors.to_string()));
            }
        }
        objections.extend(
            remarks
                .failed_checks
                .iter()
                .map(|check| &check.text)
                .chain(&remarks.notes)
                .cloned(),
        );
        let mut results = remarks.results(results);
        if run.explains_itself() {
            results.why.keep_first_whole();
        }
        Tested {
            seed: plan.seed,
            results,
            run,
            objections,
            remarks,
            judged,
            records: None,
            plan: AssertUnwindSafe(plan),
            case: AssertUnwindSafe(case),
        }
    }

    /// Returns the run with facts that only a later experiment or check could show. The history must stay, because
    /// the checkers do not run again.
    #[doc(hidden)]
    #[must_use]
    pub fn amended(mut self, add: impl FnOnce(&mut Run, &mut Remarks)) -> Tested {
        add(&mut self.run, &mut self.remarks);
        Tested {
            records: self.records,
            ..Tested::derived(
                self.case.0,
                self.plan.0,
                self.run,
                self.remarks,
                self.results.checked,
            )
        }
    }

    /// Returns the run with a warning that does not decide the verdict.
    pub(crate) fn noting(self, text: String) -> Tested {
        self.amended(|_, remarks| remarks.notes.push(text))
    }

    /// Returns the run with a warning about the way in which it was made.
    pub(crate) fn warning(self, text: String) -> Tested {
        self.amended(|_, remarks| remarks.warnings.push(text))
    }

    /// Returns the run with the reason why its seed does not reproduce it.
    #[doc(hidden)]
    #[must_use]
    pub fn unrepeatable(self, why: String) -> Tested {
        self.amended(|run, _| {
            if let Timing::Virtual { unrepeatable, .. } = &mut run.timing {
                *unrepeatable = Some(why);
            }
        })
    }

    /// Returns whether a problem ended the run that every seed has.
    #[doc(hidden)]
    pub fn fails_with_any_seed(&self) -> bool {
        self.run
            .problem
            .as_ref()
            .is_some_and(|problem| !problem.depends_on_the_seed())
    }

    /// Returns whether a node hung or was stuck in a loop, or nodes exceeded a limit. Each further run would take as long.
    #[doc(hidden)]
    pub fn hangs(&self) -> bool {
        self.run
            .problem
            .as_ref()
            .is_some_and(Problem::is_past_limit)
            || !self.run.epilogue.loops.is_empty()
    }

    /// Returns whether a repetition or a replay can show something, in reasonable time.
    #[doc(hidden)]
    pub fn can_run_again(&self) -> bool {
        self.case.is_virtual() && !self.fails_with_any_seed() && !self.hangs()
    }

    /// Returns whether most functions never succeeded, and not only for lack of data.
    #[doc(hidden)]
    pub fn lacks_most_functions(&self) -> bool {
        let answers = &self.judged.answers;
        answers.missing > Some(Missing::NoData) && answers.failed.len() >= answers.succeeded.len()
    }

    /// Returns the largest number of states that an invariant checked.
    pub(crate) fn checked_states(&self) -> u64 {
        self.run
            .checked_states
            .iter()
            .flatten()
            .copied()
            .max()
            .unwrap_or(0)
    }

    /// Returns the schedule that replays the run, or `None` if the effect of a custom fault exceeds the limits of one.
    pub(crate) fn schedule(&self) -> Option<Schedule> {
        self.run.schedule.check().ok()?;
        Some(self.run.schedule.clone())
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

    /// Returns the failure that shrinking must preserve. A merely inconclusive run has none,
    /// because a small enough run is inconclusive with any node. A figure holds only for a whole run.
    #[doc(hidden)]
    pub fn failure(&self) -> Option<&Finding> {
        let answers = &self.judged.answers;
        self.failures()
            .next()
            .filter(|finding| match finding.kind() {
                _ if matches!(finding, Finding::MissedTarget(_)) => false,
                _ if answers.is_rejected() => true,
                Kind::BrokenPromise => !answers.checked_no_success(),
                kind => kind < Kind::NeverSucceeded,
            })
    }

    /// Returns whether the [failure](Tested::failure) is unsafe, or may be only slow.
    #[doc(hidden)]
    pub fn diagnosis(&self) -> Option<Diagnosis> {
        Some(
            self.judged
                .diagnosis(self.failure()?, &self.run, &self.plan),
        )
    }

    /// Returns whether a reason of the run has this kind.
    pub(crate) fn has_reason(&self, kind: Kind) -> bool {
        let mut reasons = self.judged.at(&self.judged.judgement.reasons);
        reasons.any(|finding| finding.kind() == kind)
    }

    /// Returns whether a small run without faults shows as much as its size allows: a result that the
    /// checker could examine, or without clients a state.
    pub(crate) fn examined_something(&self) -> bool {
        let answers = &self.judged.answers;
        let is_decided = self.results.checked.workload.validity() == Validity::True
            || answers.lack == Some(Lack::Dependencies);
        match answers.operations {
            _ if self.judged.judgement.inconclusive.is_some() => false,
            0 => self.checked_states() > 0,
            _ => {
                !answers.succeeded.is_empty()
                    && is_decided
                    && (answers.has_faults || !answers.fails_after_success)
            }
        }
    }

    /// Returns what a valid verdict would hide, each in a few words.
    pub(crate) fn caveats(&self) -> impl Iterator<Item = (Identity, String)> {
        let errors = &self.run.node_errors;
        let caveats = self.judged.at(&self.judged.judgement.caveats);
        let words = move |finding: &Finding| match (finding, errors.causes.first()) {
            (Finding::Panicked(first), _) => panicked(first),
            (Finding::NodeErrors { .. }, Some(first)) => {
                let is_alone = errors.causes.iter().all(|cause| cause.node == first.node);
                let who: &str = if is_alone { &first.node } else { "nodes" };
                let count = counted(errors.total() as usize, "error");
                format!("{who} reported {count}")
            }
            _ => finding.reason(&self.run, &self.plan).headline().to_owned(),
        };
        caveats.map(move |caveat| (caveat.identity(), words(caveat)))
    }

    /// Returns the first uncaught panic or exception in the logs, as a warning.
    #[doc(hidden)]
    pub fn panic(&self) -> Option<String> {
        let mut findings = self.judged.findings.iter();
        let panic = findings.find(|finding| finding.kind() == Kind::Panic)?;
        Some(panic.warning(&self.run, &self.plan))
    }

    /// Returns whether the run is neither valid nor excused.
    #[doc(hidden)]
    pub fn has_failed(&self) -> bool {
        self.judged.judgement.has_failed
    }

    /// Returns how the run ended.
    #[doc(hidden)]
    pub fn ending(&self) -> Ending {
        self.judged.judgement.ending
    }

    /// Returns the identity of the most important failure.
    #[doc(hidden)]
    pub fn identity(&self) -> Option<Identity> {
        let finding = self.failures().next()?;
        Some(match self.message_of_program(finding) {
            Some(message) => finding.identity().with_words_of(message),
            None => finding.identity(),
        })
    }

    /// Returns what the program of `--always` or `--eventually` said, if the finding is its own.
    fn message_of_program<'a>(&self, finding: &'a Finding) -> Option<&'a str> {
        self.case.state_checks().next().and(finding.assertion())
    }

    /// Returns the reason that gives the run its verdict. Node errors may come before it.
    #[doc(hidden)]
    pub fn decisive_reason(&self) -> Option<&Reason> {
        self.results.why.reasons().get(self.results.why.decisive)
    }

    /// Says that the run has failed, and is being shrunk. Its reason would name other keys and nodes than the smallest run.
    #[doc(hidden)]
    pub fn announcement(&self) -> String {
        let verdict = match self.ending() {
            Ending::Broken => "could not be completed".to_owned(),
            _ => format!("is {}", self.validity()),
        };
        format!("The run with seed {} {verdict}. Shrinking it.", self.seed)
    }

    /// Names the most important failure in a few words.
    #[doc(hidden)]
    pub fn main_failure(&self) -> String {
        let Some(finding) = self.failures().next() else {
            return "valid".to_owned();
        };
        if let Finding::Rejected { reason, .. } = finding {
            return self
                .decisive_reason()
                .unwrap_or(reason)
                .headline()
                .to_owned();
        }
        let message = self.message_of_program(finding);
        let parts = [
            Some(finding.name()),
            finding
                .location()
                .map(|location| location.trim_end_matches(':')),
            finding.exception(),
            message.and_then(|message| message.lines().next()),
        ];
        Vec::from_iter(parts.into_iter().flatten()).join(": ")
    }

    /// Describes the problems that the reasons do not explain in full, if the run has any.
    #[doc(hidden)]
    pub fn problems(&self) -> Option<String> {
        let problem = self.detailed_problem().map(ToString::to_string);
        let all: Vec<String> = problem
            .into_iter()
            .chain(self.remarks.notes.clone())
            .collect();
        (!all.is_empty()).then(|| all.join("\n"))
    }

    /// Returns the problem that ended the run, unless its reason says all about it.
    #[doc(hidden)]
    pub fn detailed_problem(&self) -> Option<&Problem> {
        if self.has_reason(Kind::BrokenInvariant) {
            return None;
        }
        self.run.problem.as_ref()
    }

    /// Explains why the run is not valid, in the lines of a terminal. Empty for a valid run.
    #[doc(hidden)]
    pub fn why(&self) -> String {
        self.why_without_trails() + &self.results.why.trail_lines()
    }

    fn why_without_trails(&self) -> String {
        let why = self
            .problem_as_why()
            .map(|(why, log)| format!("{why}\n{log}").trim_end().to_owned())
            .unwrap_or_else(|| self.results.why.brief());
        let parts = self.remarks.notes.iter().cloned().chain([why]);
        parts
            .filter(|part| !part.is_empty())
            .collect::<Vec<_>>()
            .join("\n")
    }

    /// Returns *Why* for a problem that ended the run, and the end of its node's log, unless an error or a panic
    /// explains that problem better.
    pub(crate) fn problem_as_why(&self) -> Option<(String, String)> {
        let problem = self.detailed_problem()?;
        let has_panic = matches!(
            self.failures().next(),
            Some(Finding::EarlyEnd { panic: Some(_), .. })
        );
        if has_panic || self.has_reason(Kind::RefusedStart) {
            return None;
        }
        let mut without_log = problem.clone();
        without_log.log = None;
        let mut why = format!("Why: {}", without_log.to_string().trim_end());
        if let ProblemKind::Stranger { field: "dest", .. } = problem.kind {
            let nodes = self.plan.setting.nodes.iter().map(String::as_str);
            let nodes = shortened(&listed(&Vec::from_iter(nodes)), 2 * WIDTH);
            why = why.replacen('\n', &format!(". This run has {nodes}.\n"), 1);
        }
        // The results of a stored run may have the reasons of its checker instead.
        let explanation = self.judged.explanation(&self.run, &self.plan);
        let lines = explanation
            .reasons()
            .first()
            .map(Reason::lines)
            .unwrap_or_default();
        why.extend(lines.iter().map(|line| format!("\n  {line}")));
        Some((why, problem.quoted_log().trim_end().to_owned()))
    }

    /// Returns whether errors or panics of nodes are all that the run shows. Stuck nodes and operations that
    /// never succeeded then only follow from them. A tolerated panic does not count, since its thread may have been harmless.
    #[doc(hidden)]
    pub fn shows_only_errors(&self) -> bool {
        let has_errors = self.has_reason(Kind::NodeError)
            || self.failures().any(|finding| finding.kind() == Kind::Panic);
        has_errors
            && !self.has_reason(Kind::BrokenInvariant)
            && !self.has_reason(Kind::FailedCheck)
            && self.run.unsettled.is_none()
            && (!self.has_reason(Kind::BrokenPromise) || self.judged.answers.checked_no_success())
    }

    /// Returns whether the run might pass if the user accepted its errors. Nodes that fail at each try of a function
    /// would not.
    #[doc(hidden)]
    pub fn may_tolerate_errors(&self) -> bool {
        self.has_reason(Kind::NodeError)
            && self.judged.answers.failed.is_empty()
            && self.run.problem.is_none()
    }

    /// Returns whether the failure deserves a regression test. Any test shows a handler that is missing or
    /// always fails, and none has the targets or the rules of a challenge.
    #[doc(hidden)]
    pub fn is_worth_keeping(&self) -> bool {
        let answers = &self.judged.answers;
        let always_fails = self.shows_only_errors() && !answers.failed.is_empty();
        let needs_challenge = self.rules().requires_replies
            && matches!(self.failure(), Some(Finding::Dropped { .. }));
        !always_fails && !answers.is_rejected() && !self.misses_only_targets() && !needs_challenge
    }

    /// Returns whether the run would be valid without the targets of its challenge.
    #[doc(hidden)]
    pub fn misses_only_targets(&self) -> bool {
        self.has_failed()
            && self.failures().all(|finding| {
                matches!(
                    finding,
                    Finding::MissedTarget(_) | Finding::MissedReplication(_)
                )
            })
    }

    /// Returns the warnings of the run, without those that only follow from its errors.
    #[doc(hidden)]
    pub fn own_warnings(&self) -> &[String] {
        if self.shows_only_errors() {
            &self.run.warnings
        } else {
            &self.results.warnings
        }
    }

    /// Says how a test tries the change that makes its run valid. The number of a message is valid only in
    /// its own run, so the test needs the file with this run's schedule.
    #[doc(hidden)]
    pub fn way_to_remedy(&self, schedule: &Path) -> Option<String> {
        let change = quoted(&self.results.why.remedy.as_ref()?.to_string());
        let seed = self.seed;
        self.case.program.is_empty().then(|| {
            format!("To try the change of a message, set GLOMER_WHAT_IF={change} GLOMER_SEED={seed}, and add .schedule_file({schedule:?})")
        })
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
