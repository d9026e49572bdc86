//! Counts what clients got in a run, and what the probes say of the functions that never succeeded.

use std::collections::BTreeSet;

use glomer_checkers_core::history::{Op, OpType};
use glomer_checkers_core::internal::VerdictExt;
use glomer_checkers_core::verdict::Verdict;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::Answer;
use glomer_engine::internal::drivers::run::Run;

/// What clients got during the main phase.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Answers {
    /// Number of operations that ended.
    pub operations: u64,
    /// Number of those that have a result.
    pub results: u64,
    /// Whether a node performed an operation, or found no data for one.
    pub has_answer: bool,
    /// Whether an operation timed out.
    pub has_timeout: bool,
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
    /// Whether the operations are those of a schedule.
    pub is_replay: bool,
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

/// How the operations of a history ended.
struct Outcomes<'a> {
    /// The functions that succeeded.
    succeeded: BTreeSet<&'a str>,
    /// The functions that succeeded in the final phase.
    succeeded_finally: BTreeSet<&'a str>,
    /// The time of the first success, or `i64::MAX`.
    first_success: i64,
    /// The invocations of the operations that did not succeed.
    failed: Vec<(&'a Op, Answer)>,
}

impl Answers {
    /// Counts the operations of a run. `verdict` is that of the workload's checker.
    pub(crate) fn new(run: &Run, plan: &Plan, verdict: &Verdict, is_replay: bool) -> Answers {
        let succeeded_in_epilogue: BTreeSet<&str> = run
            .epilogue
            .history
            .client_ops()
            .filter(|op| op.kind == OpType::Ok)
            .map(|op| &*op.f)
            .collect();
        let mut answers = Answers {
            is_replay,
            lack: Lack::new(verdict),
            has_faults: !run.schedule.message_changes.is_empty()
                || run.impact.faults.iter().any(|fault| fault.disturbs()),
            is_refuted_by_probes: run.epilogue.refuted.is_some()
                && !succeeded_in_epilogue.is_empty(),
            ..Answers::default()
        };

        let mut outcomes = answers.count_operations(run, plan);
        // The epilogue retries the final operations that failed.
        outcomes.succeeded_finally.extend(&succeeded_in_epilogue);
        answers.note_missing(&outcomes);
        answers.succeeded = outcomes.succeeded.into_iter().map(str::to_owned).collect();

        let unserved: Vec<&String> = answers
            .failed
            .iter()
            .filter(|f| !succeeded_in_epilogue.contains(f.as_str()))
            .collect();
        answers.probes = Probes::new(run, plan, &answers, &unserved);
        answers
    }

    fn count_operations<'a>(&mut self, run: &'a Run, plan: &Plan) -> Outcomes<'a> {
        let is_custom = plan.workload.is_custom();
        let mut outcomes = Outcomes {
            succeeded: BTreeSet::new(),
            succeeded_finally: BTreeSet::new(),
            first_success: i64::MAX,
            failed: Vec::new(),
        };
        for (invoked, completed) in run.history.pairs() {
            let answer = plan.workload.answer(invoked, completed);
            self.operations += u64::from(completed.is_some());
            self.results += u64::from(answer.is_result() || answer == Answer::NotAsked);
            let answer = match answer {
                // A custom workload may expect these errors without saying so.
                Answer::Unexamined(_) if is_custom => Answer::NoData,
                answer => answer,
            };
            self.has_answer |= answer.is_result();
            self.has_timeout |= answer == Answer::Timeout;
            if let (Answer::Success, Some(completed)) = (answer, completed) {
                outcomes.first_success = outcomes.first_success.min(completed.time);
            }
            if completed.is_some_and(|op| op.kind == OpType::Ok) {
                outcomes.succeeded.insert(&invoked.f);
                if invoked.is_final {
                    outcomes.succeeded_finally.insert(&invoked.f);
                }
            } else if answer != Answer::NotAsked {
                outcomes.failed.push((invoked, answer));
            }
        }
        outcomes
    }

    /// Notes the functions that never succeeded, at all or in the final phase, and how their operations ended.
    fn note_missing(&mut self, outcomes: &Outcomes<'_>) {
        for &(op, answer) in &outcomes.failed {
            let never_succeeded = !outcomes.succeeded.contains(&*op.f);
            let lacks_final = op.is_final && !outcomes.succeeded_finally.contains(&*op.f);
            // Single operations also fail on correct nodes.
            if !never_succeeded && !lacks_final {
                continue;
            }
            if never_succeeded {
                self.failed.insert(op.f.clone());
            }
            self.lacks_final |= lacks_final;
            self.fails_after_success |= op.time > outcomes.first_success
                && !matches!(answer, Answer::NoData | Answer::Conflict);
            self.missing = self.missing.max(Some(Missing::new(answer)));
        }
    }

    /// Returns whether the checker saw no operation that succeeded. It may reject a history for that alone.
    pub(crate) fn checked_no_success(&self) -> bool {
        self.succeeded.is_empty() && !self.is_refuted_by_probes
    }

    /// Returns whether nodes do not know a function.
    pub(crate) fn is_rejected(&self) -> bool {
        self.missing == Some(Missing::Rejected)
    }
}

impl Missing {
    fn new(answer: Answer) -> Missing {
        match answer {
            Answer::Rejected => Missing::Rejected,
            Answer::NoData => Missing::NoData,
            Answer::Unavailable | Answer::Conflict => Missing::Refused,
            _ => Missing::Failed,
        }
    }
}

impl Lack {
    fn new(verdict: &Verdict) -> Option<Lack> {
        if verdict.lacks_dependencies() {
            return Some(Lack::Dependencies);
        }
        verdict.is_inconclusive().then_some(Lack::Results)
    }
}

impl Probes {
    /// `unserved` has the functions that succeeded neither during nor after the main phase.
    fn new(run: &Run, plan: &Plan, answers: &Answers, unserved: &[&String]) -> Probes {
        let epilogue = &run.epilogue;
        let client_nodes = plan.setting.client_nodes().len();
        // The probes of a node end with the first that misses its deadline. So if all nodes are stuck, some
        // functions may have had no probe.
        let are_all_stuck = epilogue.stuck.len() >= client_nodes && !epilogue.had_outage();

        if unserved.is_empty() {
            let has_failed = !answers.failed.is_empty() && answers.missing > Some(Missing::NoData);
            if are_all_stuck && has_failed {
                return Probes::Failed;
            }
            if epilogue.has_probed {
                return Probes::Passed;
            }
            return Probes::Absent;
        }
        // A node without a client may be the only one that serves requests.
        if plan.setting.concurrency < client_nodes {
            return Probes::Absent;
        }

        let is_try_of_stuck_node = |op: &Op| {
            epilogue
                .stuck
                .iter()
                .any(|stuck| stuck.tries.contains(&op.index))
        };
        let is_stuck_on_unserved = epilogue
            .history
            .client_ops()
            .any(|op| is_try_of_stuck_node(op) && unserved.contains(&&op.f));
        if are_all_stuck || is_stuck_on_unserved {
            Probes::Failed
        } else {
            Probes::Absent
        }
    }
}
