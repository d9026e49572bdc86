//! A run with its findings and its verdict. It has no words yet, and shrinking needs no more.

use std::sync::{Arc, OnceLock};

use glomer_checkers_core::internal::{Name, ReasonExt, Topic};
use glomer_checkers_core::verdict::Validity;
use glomer_engine::faults::plan::Plan;
use glomer_engine::faults::schedule::Schedule;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::problem::Problem;

use super::ending::Ending;
use super::recording::{Logs, Recording};
use super::{Judgement, judge};
use crate::case::Case;
use crate::case::rules::{Denied, ErrorRule, Rules};
use crate::checks::answers::{Answers, Lack, Missing};
use crate::checks::finding::{Charge, Finding, Identity, Kind};
use crate::checks::verdicts::{Verdicts, check_run};
use crate::checks::{self, FailedCheck};
use crate::trace::Trace;

/// What happened in a run, and its verdict.
#[derive(Debug)]
pub struct Trial {
    /// Seed of the run.
    pub seed: u64,
    /// Recorded history, messages and errors.
    pub run: Run,
    /// The plan of the run.
    pub plan: Plan,
    /// The complete input of the run.
    pub case: Case,
    /// What its nodes wrote.
    pub logs: Logs,
    /// Verdicts of the checkers.
    pub checked: Verdicts,
    /// The same run without the changes of `--what-if`.
    pub original: Option<Box<Trial>>,
    pub(crate) findings: Vec<Finding>,
    pub(crate) answers: Answers,
    pub(crate) rules: Rules,
    pub(crate) denied: Denied,
    pub(crate) judgement: Judgement,
    /// Who changes the journal or the findings must empty this.
    pub(crate) trace: OnceLock<Arc<Trace>>,
}

impl Trial {
    /// Checks and judges the run of a case.
    pub fn new(case: Case, plan: Plan, run: Run) -> Trial {
        let checked = check_run(&run, &plan, case.availability);
        let rules = case.whole_rules();
        let answers = Answers::new(&run, &plan, &checked.workload, rules.is_replay);
        let denied = case.denied(&plan);
        let mut findings = checks::findings(&run, &plan, &checked, &answers, &denied);
        if rules.errors == ErrorRule::Tolerate {
            findings.retain(|finding| finding.name() != Name::NodeError);
        }
        Trial {
            seed: plan.seed,
            judgement: judge(&charges(&findings), &answers, &denied),
            run,
            plan,
            case,
            logs: Logs::default(),
            checked,
            original: None,
            findings,
            answers,
            rules,
            denied,
            trace: OnceLock::new(),
        }
    }

    /// Checks and judges a run, and keeps its logs.
    pub fn from_recording(case: Case, recording: Recording) -> Trial {
        let original = recording.original.map(|original| {
            let unchanged = Case {
                what_if: Vec::new(),
                ..case.clone()
            };
            Box::new(Trial::from_recording(unchanged, *original))
        });
        Trial {
            logs: recording.logs,
            original,
            ..Trial::new(case, recording.plan, recording.run)
        }
    }

    /// Adds the findings of checks that get the verdict of all others: those of `Test::judge`, and the targets of a
    /// challenge.
    #[must_use]
    pub fn with_findings(mut self, last: impl IntoIterator<Item = Finding>) -> Trial {
        self.findings.extend(last);
        self.trace.take();
        self.judgement = judge(&charges(&self.findings), &self.answers, &self.denied);
        self
    }

    /// Returns the trial of a stored run that today's checks cannot judge. Of their findings, only an early end counts.
    #[must_use]
    pub fn with_stored_verdict(mut self, validity: Validity) -> Trial {
        self.findings
            .retain(|finding| finding.kind().ends_the_run());
        let verdict = (validity != Validity::True).then_some(Finding::Stored(validity));
        self.with_findings(verdict)
    }

    /// Returns the verdict.
    pub fn validity(&self) -> Validity {
        self.judgement.validity
    }

    /// Returns the checks of `Test::judge` that failed.
    pub(crate) fn failed_checks(&self) -> Vec<FailedCheck> {
        let checks = self.findings.iter().filter_map(|finding| match finding {
            Finding::FailedCheck(check) => Some(check.clone()),
            _ => None,
        });
        checks.collect()
    }

    /// Returns the findings with these indices.
    pub(crate) fn at<'a>(&'a self, indices: &'a [usize]) -> impl Iterator<Item = &'a Finding> {
        indices.iter().map(|index| &self.findings[*index])
    }

    /// Returns the findings that explain the verdict, and the position of the one that decides it.
    ///
    /// A tolerated panic or error may be harmless, so it follows that reason. But if the only failure is that requests
    /// failed, a handler's error comes first, because the clients got it as their reply.
    pub(crate) fn ordered_reasons(&self) -> (Vec<&Finding>, usize) {
        let judgement = &self.judgement;
        let mut reasons: Vec<&Finding> = self.at(&judgement.reasons).collect();
        let is_tolerated = |index: &&usize| {
            let kind = self.findings[**index].kind();
            matches!(kind, Kind::NodeError | Kind::Panic) && !judgement.failures.contains(index)
        };
        let tolerated = judgement.reasons.iter().take_while(is_tolerated).count();
        let Some(failure) = reasons.get(tolerated) else {
            return (reasons, tolerated);
        };

        let is_violation =
            failure.kind() == Kind::BrokenPromise && !self.answers.checked_no_success();
        let decisive =
            usize::from(tolerated > 0 && reasons[0].kind() == Kind::NodeError && !is_violation);
        reasons[decisive..=tolerated].rotate_right(1);
        (reasons, decisive)
    }

    /// Returns the operations that the decisive finding cites, by the indices of their invocations.
    pub(crate) fn cited_operations(&self) -> Vec<usize> {
        let (reasons, decisive) = self.ordered_reasons();
        reasons
            .get(decisive)
            .map_or(Vec::new(), |finding| finding.operations())
    }

    /// Returns the things that the decisive finding is about.
    pub(crate) fn topics(&self) -> &[Topic] {
        let (reasons, decisive) = self.ordered_reasons();
        match reasons.get(decisive) {
            Some(Finding::Rejected { reason, .. }) => reason.topics(),
            _ => &[],
        }
    }

    /// Returns whether a checker has found what Maelstrom's would miss, and Maelstrom has no other cause to object.
    pub(crate) fn passes_maelstrom(&self) -> bool {
        let lacks_function =
            !self.answers.failed.is_empty() && self.answers.missing > Some(Missing::NoData);
        let mut reasons = self.at(&self.judgement.reasons);
        !lacks_function
            && reasons.any(|finding| {
                matches!(finding, Finding::Rejected { reason, .. } if reason.is_accepted_by_maelstrom())
            })
    }

    /// Returns whether a problem ended the run that every seed has.
    pub fn fails_with_any_seed(&self) -> bool {
        self.run
            .problem
            .as_ref()
            .is_some_and(|problem| !problem.depends_on_the_seed())
    }

    /// Returns whether a node hung or was stuck in a loop, or nodes exceeded a limit. Each further run would take as long.
    pub fn hangs(&self) -> bool {
        self.run
            .problem
            .as_ref()
            .is_some_and(Problem::is_past_limit)
            || !self.run.epilogue.loops.is_empty()
    }

    /// Returns whether a repetition or a replay can show something, in reasonable time.
    pub fn can_run_again(&self) -> bool {
        self.case.is_virtual() && !self.fails_with_any_seed() && !self.hangs()
    }

    /// Returns whether most functions never succeeded, and not only for lack of data.
    pub fn lacks_most_functions(&self) -> bool {
        let answers = &self.answers;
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

    /// Returns the findings that give the run its verdict, the most important first.
    pub fn failures(&self) -> impl Iterator<Item = &Finding> {
        self.at(&self.judgement.failures)
    }

    /// Returns the failure that shrinking must preserve. A merely inconclusive run has none,
    /// because a small enough run is inconclusive with any node. A figure holds only for a whole run.
    pub fn failure(&self) -> Option<&Finding> {
        let answers = &self.answers;
        self.failures()
            .next()
            .filter(|finding| match finding.kind() {
                _ if matches!(finding, Finding::MissedTarget(_)) => false,
                _ if answers.is_rejected() => true,
                Kind::BrokenPromise => !answers.checked_no_success(),
                kind => kind < Kind::NeverSucceeded,
            })
    }

    /// Returns whether a reason of the run has this kind.
    pub(crate) fn has_reason(&self, kind: Kind) -> bool {
        let mut reasons = self.at(&self.judgement.reasons);
        reasons.any(|finding| finding.kind() == kind)
    }

    /// Returns whether a small run without faults shows as much as its size allows: a result that the
    /// checker could examine, or without clients a state.
    pub(crate) fn examined_something(&self) -> bool {
        let answers = &self.answers;
        let is_decided = self.checked.workload.validity() == Validity::True
            || answers.lack == Some(Lack::Dependencies);
        match answers.operations {
            _ if answers.lacks_final || self.has_reason(Kind::IdleInvariant) => false,
            0 => self.checked_states() > 0,
            _ => {
                !answers.succeeded.is_empty()
                    && is_decided
                    && (answers.has_faults || !answers.fails_after_success)
            }
        }
    }

    /// Returns whether the run fails its search: it is not valid, not inconclusive, and the user does not accept it.
    pub fn has_failed(&self) -> bool {
        match self.validity() {
            Validity::True => false,
            Validity::Unknown => {
                self.judgement.inconclusive.is_none() && !self.rules.tolerates_unknown
            }
            Validity::False => true,
        }
    }

    /// Returns the caveats, and the warnings that the user could deny.
    pub(crate) fn caveats_and_warnings(&self) -> impl Iterator<Item = &Finding> {
        let warnings = self
            .findings
            .iter()
            .filter(|finding| finding.name().is_warning());
        self.at(&self.judgement.caveats).chain(warnings)
    }

    /// Returns the name of the most important failure, if `deny` has it.
    pub fn denied_caveat(&self) -> Option<Name> {
        let name = self.failures().next()?.name();
        self.case.denies(name).then_some(name)
    }

    /// Returns how the run ended.
    pub fn ending(&self) -> Ending {
        self.judgement.ending
    }

    /// Returns the identity of the most important failure.
    pub fn identity(&self) -> Option<Identity> {
        let finding = self.failures().next()?;
        Some(match self.message_of_program(finding) {
            Some(message) => finding.identity().with_words_of(message),
            None => finding.identity(),
        })
    }

    /// Returns what the program of `--always` or `--eventually` said, if the finding is its own.
    pub(crate) fn message_of_program<'a>(&self, finding: &'a Finding) -> Option<&'a str> {
        self.case.state_checks().next().and(finding.assertion())
    }

    /// Returns the problem that ended the run, unless its reason says all about it.
    pub fn detailed_problem(&self) -> Option<&Problem> {
        if self.has_reason(Kind::BrokenInvariant) {
            return None;
        }
        self.run.problem.as_ref()
    }

    /// Returns whether errors or panics of nodes are all that the run shows. Stuck nodes and operations that
    /// never succeeded then only follow from them. A tolerated panic does not count, since its thread may have been harmless.
    pub fn shows_only_errors(&self) -> bool {
        let has_errors = self.has_reason(Kind::NodeError)
            || self.failures().any(|finding| finding.kind() == Kind::Panic);
        has_errors
            && !self.has_reason(Kind::BrokenInvariant)
            && !self.has_reason(Kind::FailedCheck)
            && self.run.unsettled.is_none()
            && (!self.has_reason(Kind::BrokenPromise) || self.answers.checked_no_success())
    }

    /// Returns whether the run might pass if the user accepted its errors. Nodes that fail at each try of a function
    /// would not.
    pub fn may_tolerate_errors(&self) -> bool {
        self.has_reason(Kind::NodeError)
            && self.answers.failed.is_empty()
            && self.run.problem.is_none()
    }

    /// Returns whether the failure deserves a regression test. Any test shows a handler that is missing or
    /// always fails, and none has the targets of a challenge.
    pub fn is_worth_keeping(&self) -> bool {
        let answers = &self.answers;
        // Once a panic has ended a node, its other functions fail, too.
        let ended_later = !self.run.node_errors.ended.is_empty() && !answers.succeeded.is_empty();
        let always_fails = self.shows_only_errors() && !answers.failed.is_empty() && !ended_later;
        !always_fails && !answers.is_rejected() && !self.misses_only_targets()
    }

    /// Returns whether the reason suffices. The error of a handler that always fails has its source location.
    pub(crate) fn is_obvious(&self) -> bool {
        let always_fails = self.shows_only_errors() && !self.is_worth_keeping();
        self.run.explains_itself() || always_fails && self.run.journal.faults().is_empty()
    }

    /// Returns the target whose figure is the most important failure. No single event explains it.
    pub fn missed_target(&self) -> Option<&FailedCheck> {
        match self.failures().next()? {
            Finding::MissedTarget(target) => Some(target),
            _ => None,
        }
    }

    /// Returns whether the run would be valid without the targets of its challenge.
    pub fn misses_only_targets(&self) -> bool {
        self.has_failed()
            && self.failures().all(|finding| {
                matches!(
                    finding,
                    Finding::MissedTarget(_) | Finding::NotReplicated(..)
                )
            })
    }
}

fn charges(findings: &[Finding]) -> Vec<Charge> {
    findings.iter().map(Finding::charge).collect()
}
