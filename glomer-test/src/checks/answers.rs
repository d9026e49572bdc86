//! Counts what clients got in a run, and what the probes say of the functions that never succeeded.

use std::collections::BTreeSet;

use glomer_checkers_core::history::{Op, OpType};
use glomer_checkers_core::internal::VerdictExt;
use glomer_checkers_core::verdict::Verdict;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::{Answer, ScheduleExt};

/// What clients got during the main phase.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Answers {
    /// Number of operations that ended.
    pub operations: u64,
    /// Number of those that have a result.
    pub results: u64,
    /// Whether a node performed an operation, or found no data for one.
    pub has_answer: bool,
    /// The functions that succeeded at least once.
    pub succeeded: BTreeSet<String>,
    /// The functions that never succeeded.
    pub failed: BTreeSet<String>,
    /// The worst end of an operation of these functions, and of those that never succeeded in the final phase.
    pub missing: Option<Missing>,
    /// Whether a function never succeeded in the final phase, even when clients retried it.
    pub lacks_final: bool,
    /// Whether a node refused or ignored a missing operation after the first success. So it did not only wait
    /// for a first leader.
    pub fails_after_success: bool,
    /// Whether a fault affected a message, a disk or a process.
    pub has_faults: bool,
    /// What the probes say of the functions that never succeeded.
    pub probes: Probes,
    /// Whether the checker rejects the history only together with the probes.
    pub is_refuted_by_probes: bool,
    /// What the workload's checker says of a history that it neither accepts nor rejects.
    pub lack: Option<Lack>,
}

/// The end of an operation that did not succeed, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Missing {
    /// The operation found no suitable data.
    NoData,
    /// The node was unavailable, or transactions conflicted.
    Refused,
    /// The operation timed out, or got another error.
    Failed,
    /// The node does not know the request, or the form of its reply.
    Rejected,
}

/// What the probes say of the functions that never succeeded in the main phase.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Probes {
    /// The run had no probes, or none of such a function.
    #[default]
    Absent,
    /// Each of them works on a healed network.
    Passed,
    /// One of them does not.
    Failed,
}

/// What a history lacks, in the view of its checker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lack {
    /// Suitable operations that succeeded.
    Results,
    /// Operations that depend on each other.
    Dependencies,
}

impl Answers {
    /// Counts the operations of a run. `verdict` is that of the workload's checker.
    pub(crate) fn new(run: &Run, plan: &Plan, verdict: &Verdict) -> Answers {
        let mut answers = Answers {
            lack: if verdict.lacks_dependencies() {
                Some(Lack::Dependencies)
            } else {
                verdict.is_inconclusive().then_some(Lack::Results)
            },
            has_faults: run.schedule.changes_messages()
                || run.impact.faults.iter().any(|fault| fault.disturbs()),
            ..Answers::default()
        };
        let is_custom = plan.workload.is_custom();
        let mut failed: Vec<(&Op, Answer)> = Vec::new();
        let mut first_success: i64 = i64::MAX;
        let later = run
            .epilogue
            .history
            .client_ops()
            .filter(|op| op.kind == OpType::Ok);
        let later: BTreeSet<&str> = later.map(|op| &*op.f).collect();
        answers.is_refuted_by_probes = run.epilogue.refuted.is_some() && !later.is_empty();
        let mut succeeded = BTreeSet::<&str>::new();
        let mut in_the_end = later.clone();
        for (invoked, completed) in run.history.pairs() {
            let answer = plan.workload.answer(invoked, completed);
            answers.operations += u64::from(completed.is_some());
            answers.results += u64::from(answer.is_result() || answer == Answer::NotAsked);
            let answer = match answer {
                // A custom workload may expect these errors without saying so.
                Answer::Unexamined(_) if is_custom => Answer::NoData,
                answer => answer,
            };
            answers.has_answer |= answer.is_result();
            if let (Answer::Success, Some(completed)) = (answer, completed) {
                first_success = first_success.min(completed.time);
            }
            if completed.is_some_and(|op| op.kind == OpType::Ok) {
                succeeded.insert(&invoked.f);
                in_the_end.extend(invoked.is_final.then_some(&*invoked.f));
            } else if answer != Answer::NotAsked {
                failed.push((invoked, answer));
            }
        }
        for (op, answer) in failed {
            let lacks_final = op.is_final && !in_the_end.contains(&*op.f);
            if !succeeded.contains(&*op.f) {
                answers.failed.insert(op.f.clone());
            } else if !lacks_final {
                continue;
            }
            answers.lacks_final |= lacks_final;
            answers.fails_after_success |=
                op.time > first_success && !matches!(answer, Answer::NoData | Answer::Conflict);
            answers.missing = answers.missing.max(Some(match answer {
                Answer::Rejected => Missing::Rejected,
                Answer::NoData => Missing::NoData,
                Answer::Unavailable | Answer::Conflict => Missing::Refused,
                _ => Missing::Failed,
            }));
        }
        answers.succeeded = succeeded.into_iter().map(str::to_owned).collect();
        let unserved: Vec<&String> = answers
            .failed
            .iter()
            .filter(|f| !later.contains(f.as_str()))
            .collect();
        answers.probes = Probes::new(run, plan, &answers, &unserved);
        answers
    }

    /// Returns whether the checker saw no operation that succeeded. It may reject a history for that alone.
    pub(crate) fn checked_no_success(&self) -> bool {
        self.succeeded.is_empty() && !self.is_refuted_by_probes
    }

    /// Returns whether nodes do not know a function.
    pub(crate) fn is_rejected(&self) -> bool {
        self.missing == Some(Missing::Rejected)
    }

    /// Returns whether Maelstrom's rule must stand in for probes: a function never succeeded, and neither a
    /// fault nor missing data may be the cause.
    pub(crate) fn is_unexplained(&self) -> bool {
        self.probes == Probes::Absent && !self.has_faults && self.missing > Some(Missing::NoData)
    }
}

impl Probes {
    /// `unserved` has the functions that succeeded neither during nor after the main phase.
    fn new(run: &Run, plan: &Plan, answers: &Answers, unserved: &[&String]) -> Probes {
        let epilogue = &run.epilogue;
        let is_stuck_on = |op: &Op| {
            epilogue
                .stuck
                .iter()
                .any(|stuck| stuck.tries.contains(&op.index))
        };
        // The probes of a node end with the first that misses its deadline.
        let are_all_stuck =
            epilogue.stuck.len() >= plan.setting.client_nodes().len() && !epilogue.had_outage();
        let mut tries = epilogue.history.client_ops().filter(|op| is_stuck_on(op));
        let has_failed = !answers.failed.is_empty() && answers.missing > Some(Missing::NoData);
        match unserved {
            [] if are_all_stuck && has_failed => Probes::Failed,
            [] if epilogue.has_probed => Probes::Passed,
            // A node without a client may be the only one that serves requests.
            _ if plan.setting.concurrency < plan.setting.client_nodes().len() => Probes::Absent,
            [_, ..] if are_all_stuck || tries.any(|op| unserved.contains(&&op.f)) => Probes::Failed,
            _ => Probes::Absent,
        }
    }
}
