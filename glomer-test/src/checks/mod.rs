//! The checks, which turn the record of a run into [findings](Finding). The judge weighs these.

pub mod answers;
mod checkers;
pub mod dirty_writes;
pub mod finding;
mod nodes;
mod progress;
mod requests;
mod symptom;
pub mod unserved;
pub mod verdicts;

use glomer_checkers_core::internal::Name;
use glomer_checkers_core::verdict::Validity;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use serde::{Deserialize, Serialize};

use self::answers::Answers;
pub(crate) use self::checkers::follows_power_loss;
use self::finding::Finding;
pub use self::symptom::Symptom;
pub(crate) use self::symptom::{Scope, name_of_rejection};
use self::verdicts::Verdicts;
use crate::case::rules::Denied;

/// A check of a `Test` or a target of a challenge that failed. Only these have its code, so a stored run keeps
/// this result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedCheck {
    /// The message of the assertion.
    pub text: String,
    /// The source location of the assertion. Earlier versions did not store it.
    pub place: Option<String>,
    /// For a missed latency, the slowest value at its last node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub slowest: Option<Arrival>,
}

/// The moment at which a value reached a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Arrival {
    /// The value, as messages have it.
    pub value: String,
    /// The node.
    pub node: String,
    /// The time in ns.
    pub time: i64,
    /// The number of the message that brought the value. Earlier versions did not store it.
    #[serde(default)]
    pub message: Option<u64>,
}

/// Returns all findings of a run.
pub(super) fn findings(
    run: &Run,
    plan: &Plan,
    checked: &Verdicts,
    answers: &Answers,
    denied: &Denied,
) -> Vec<Finding> {
    // A late value that fails the run needs the checker's reason, which cites the final read.
    let denies_late = denied.contains(&Name::Late);
    let mut findings = nodes::findings(run, plan);
    findings.extend(checkers::findings(run, plan, checked, denies_late));
    // An early end leaves operations without a result, and skips the last checks.
    if run.problem.is_none() {
        findings.extend(progress::findings(run, plan));
        if !denies_late {
            findings.extend(run.epilogue.late.clone().map(Finding::Late));
        }
        if checked.workload.validity() == Validity::True {
            findings.extend(dirty_writes::finding(run, plan));
        }
        if answers.results < answers.operations {
            findings.extend(requests::findings(run, plan, answers));
        }
    }
    if answers.operations == 0 {
        findings.push(Finding::NoOperation);
    }
    if run.epilogue.shortcuts.delayed_idle_loops {
        findings.push(Finding::DelayedLoop(run.epilogue.unfinished_loop.clone()));
    }
    findings.extend(
        run.epilogue
            .unfinished_loop
            .clone()
            .map(Finding::MessageLoop),
    );
    findings.extend(run.epilogue.late_reply.clone().map(Finding::DeferredReply));
    findings
}
