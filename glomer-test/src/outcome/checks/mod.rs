//! The checks, which turn the record of a run into [findings](Finding). None of them knows the rules.

mod checkers;
mod malformed;
mod nodes;
mod progress;
mod requests;

use serde::{Deserialize, Serialize};

use super::answers::Answers;
use super::expectations::Expectations;
use super::finding::{Finding, Kind};
use super::verdicts::Verdicts;
use crate::drivers::run::Run;
use crate::faults::plan::Plan;
use crate::verdict::Reason;

/// A check of a `Test` that failed. Only the test has its code, so a stored run keeps this result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedCheck {
    /// The message of the assertion.
    pub text: String,
    /// The place of the assertion in the source. Earlier versions did not store it.
    pub place: Option<String>,
}

impl FailedCheck {
    pub(super) fn finding(&self) -> Finding {
        let mut lines = self.text.lines().filter(|line| !line.is_empty());
        let first: &str = lines.next().unwrap_or_default().trim_end_matches('.');
        let reason = Reason::new(match &self.place {
            Some(place) => format!("{first} (a check of the test at {place})"),
            None => first.to_owned(),
        });
        let reason = lines.fold(reason, |reason, line| reason.because(line, []));
        Finding {
            place: self.place.clone(),
            ..Finding::new(Kind::FailedCheck, reason)
        }
    }
}

/// Returns all findings of a run.
pub(super) fn findings(
    run: &Run,
    plan: &Plan,
    expected: &Expectations,
    checked: &Verdicts,
    answers: &Answers,
) -> Vec<Finding> {
    let mut findings: Vec<Finding> = nodes::findings(run, plan);
    findings.extend(malformed::finding(run, plan));
    findings.extend(checkers::findings(run, plan, expected, checked));
    // An early end leaves operations without a result, and skips the last checks.
    if run.problem.is_none() {
        findings.extend(progress::findings(run, plan));
        if answers.results < answers.operations {
            findings.extend(requests::findings(run, plan, answers));
        }
    }
    if answers.operations == 0 {
        let reason = Reason::new("clients performed no operation, so the run shows nothing");
        findings.push(Finding::new(Kind::NoOperation, reason));
    }
    findings
}
