//! What the user reads of a run or a search. The terminal and the page only render it.

pub mod blocks;
pub mod diagram;
pub mod failed_operations;
pub mod failure;
pub mod keep;
pub mod results;
pub mod summary;

use std::ops::Deref;
use std::path::Path;

use glomer_checkers_core::internal::{Name, counted, listed, shortened};
use glomer_checkers_core::verdict::Reason;
use glomer_engine::internal::engine::problem::{Problem, ProblemKind};

use self::results::Results;
use self::summary::Summary;
use crate::case::rules::ErrorRule;
use crate::checks::finding::{Finding, Kind};
use crate::explanation::words::errors::{panicked, without_backtraces};
use crate::inquiry::Inquiry;
use crate::judge::{Ending, Shortfall, Trial};
use crate::printable::quoted;

/// Width of the results in an explanation.
pub(crate) const WIDTH: usize = 100;

/// An inquiry in words. It dereferences to its trial.
#[derive(Debug)]
pub struct Report {
    /// The run, and what further runs showed.
    pub inquiry: Inquiry,
    /// The verdict with its reasons, the warnings and the figures.
    pub results: Results,
    /// The evidence for the problem that ended the run. The results of a stored run may have other reasons.
    evidence_of_problem: Vec<String>,
}

impl Deref for Report {
    type Target = Trial;

    fn deref(&self) -> &Trial {
        &self.inquiry.trial
    }
}

impl Report {
    /// Puts a run into words.
    pub fn new(inquiry: Inquiry) -> Report {
        let trial = &inquiry.trial;
        let mut why = inquiry.explanation();
        if !inquiry.passes_maelstrom() {
            why.forget_maelstrom();
        }
        let first = trial.detailed_problem().and(why.reasons().first());
        let evidence_of_problem = first.map(Reason::lines).unwrap_or_default();
        if let Some(remedy) = &inquiry.remedy {
            remedy.explain(&mut why);
        }

        let mut report = Report {
            results: Results::new(&inquiry, why),
            evidence_of_problem,
            inquiry,
        };
        if report.ending() == Ending::Valid {
            let summary = Summary::from_run(&report);
            let results = &mut report.results;
            let mut names = summary.findings();
            results.caveat = summary.caveat();
            if let Some(further) = &report.inquiry.further {
                results.caveat.clone_from(&further.caveat);
                names.extend(&further.names);
            }
            results.findings = names.into_iter().map(Name::as_str).collect();
        }
        report.results.close_map();
        report
    }

    /// Returns the denied caveat about all runs together that makes this run unknown if it is the only one.
    pub fn denied_alone(&self) -> Option<Shortfall> {
        let (_, shortfall) = Summary::from_run(self).verdict();
        shortfall.filter(|shortfall| matches!(shortfall, Shortfall::Denied(..)))
    }

    /// Returns how a command ends that has only this run.
    pub fn ending_alone(&self) -> Ending {
        self.denied_alone()
            .map_or(self.ending(), |_| Ending::Unknown)
    }

    /// Describes a finding of the run in a few words.
    pub fn headline(&self, finding: &Finding) -> String {
        let errors = &self.run.node_errors;
        match (finding, errors.causes.first()) {
            (Finding::Panicked(first), _) => panicked(first),
            (Finding::NodeErrors { .. }, Some(first)) => {
                let is_alone = errors.causes.iter().all(|cause| cause.node == first.node);
                let who: &str = if is_alone { &first.node } else { "nodes" };
                let count = counted(errors.total() as usize, "error");
                format!("{who} reported {count}")
            }
            _ => finding.reason(&self.run, &self.plan).headline().to_owned(),
        }
    }

    /// Returns the first uncaught panic or exception in the logs, as a warning.
    pub fn panic(&self) -> Option<String> {
        let mut findings = self.findings.iter();
        let panic = findings.find(|finding| finding.kind() == Kind::Panic)?;
        Some(panic.warning(&self.run, &self.plan))
    }

    /// Returns the reason that gives the run its verdict. Node errors may come before it.
    pub fn decisive_reason(&self) -> Option<&Reason> {
        self.results.why.decisive_reason()
    }

    /// Names the most important failure in a few words.
    pub fn main_failure(&self) -> String {
        let Some(finding) = self.failures().next() else {
            return "valid".to_owned();
        };
        let is_of_code = finding.kind() < Kind::UnusableRequest || finding.location().is_some();
        if let Some(reason) = self.decisive_reason()
            && (!is_of_code || matches!(finding, Finding::Rejected { .. }))
        {
            return reason.headline().to_owned();
        }
        let message = self.message_of_program(finding);
        let parts = [
            Some(finding.label()),
            finding
                .location()
                .map(|location| location.trim_end_matches(':')),
            finding.exception(),
            message.and_then(|message| message.lines().next()),
        ];
        Vec::from_iter(parts.into_iter().flatten()).join(": ")
    }

    /// Describes the problems that the reasons do not explain in full, if the run has any.
    pub fn problems(&self) -> Option<String> {
        let problem = self.detailed_problem().map(ToString::to_string);
        let all: Vec<String> = problem
            .into_iter()
            .chain(self.inquiry.notes.clone())
            .collect();
        (!all.is_empty()).then(|| all.join("\n"))
    }

    /// Explains why the run is not valid, in the lines of a terminal. Empty for a valid run.
    pub fn why(&self) -> String {
        self.why_without_trails() + &self.results.why.trail_lines()
    }

    fn why_without_trails(&self) -> String {
        let why = self
            .problem_as_why()
            .map(|(why, log)| format!("{why}\n{log}").trim_end().to_owned())
            .unwrap_or_else(|| self.results.why.brief());
        let parts = self.inquiry.notes.iter().cloned().chain([why]);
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
        let lines = &self.evidence_of_problem;
        why.extend(lines.iter().map(|line| format!("\n  {line}")));
        Some((why, problem.quoted_log().trim_end().to_owned()))
    }

    /// Returns the warnings of the run, without those that only repeat its reason, or follow from its errors.
    pub fn own_warnings(&self) -> &[String] {
        if matches!(
            self.results.why.lesson(),
            Some(Name::MalformedReply | Name::Unsupported)
        ) {
            &[]
        } else if self.shows_only_errors() {
            &self.run.warnings
        } else {
            &self.results.warnings
        }
    }

    /// Says how a test tries the change that makes its run valid. The number of a message is valid only in
    /// its own run, so the test needs the file with this run's schedule.
    pub fn way_to_remedy(&self, schedule: &Path) -> Option<String> {
        let change = quoted(&self.results.why.remedy.as_ref()?.to_string());
        let seed = self.seed;
        self.case.program.is_empty().then(|| {
            format!("To try the change of a message, set GLOMER_WHAT_IF={change} GLOMER_SEED={seed}, and add .schedule_file({schedule:?})")
        })
    }

    /// Returns the problems of a test's run beside those of its checkers, in sentences.
    pub(crate) fn objections(&self) -> Vec<String> {
        let Inquiry { trial, notes, .. } = &self.inquiry;
        let run = &trial.run;
        let mut objections = Vec::new();
        if trial.case.program.is_empty() {
            objections.extend(run.problem.iter().map(Problem::to_string));
            if run.node_errors.total() > 0 && trial.rules.errors == ErrorRule::Fail {
                objections.push(without_backtraces(&run.node_errors.to_string()));
            }
        }
        objections.extend(trial.failed_checks().into_iter().map(|check| check.text));
        objections.extend_from_slice(notes);
        objections
    }

    /// Returns the reasons for the verdict, the most important first.
    pub fn reasons(&self) -> impl Iterator<Item = &Reason> {
        self.results.why.reasons().iter()
    }
}
