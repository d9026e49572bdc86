//! Counts what clients got in a run, and why they lack results.

use std::collections::BTreeSet;

use super::expectations::Expectations;
use super::outages::Outages;
use crate::drivers::run::Run;
use crate::history::{Op, OpType, Process};
use crate::internal::{Answer, VerdictExt};
use crate::verdict::Verdict;

/// What clients got in a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Answers {
    /// Number of operations that ended.
    pub operations: u64,
    /// Number of those that have a result.
    pub results: u64,
    /// Whether an operation succeeded at a node. Some need only their client.
    pub has_success: bool,
    /// The functions that succeeded at least once.
    pub succeeded: BTreeSet<String>,
    /// The functions that never succeeded.
    pub failed: BTreeSet<String>,
    /// The operations of these functions, and of those that never succeeded in the final phase.
    pub missing: Missing,
    /// What the workload's checker says of a history that it neither accepts nor rejects.
    pub lack: Option<Lack>,
}

/// Numbers of operations that did not succeed, each under its first cause.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Missing {
    /// The node does not know the request, or the form of its reply.
    pub rejected: u64,
    /// The operation found no suitable data.
    pub no_data: u64,
    /// Faults had stopped the node or had left it without a majority, or the node was unavailable in a
    /// run with faults.
    pub cut_off: u64,
    /// Some fault was active.
    pub under_faults: u64,
    /// The node was unavailable, or transactions conflicted.
    pub refused: u64,
    /// Nothing explains the failure.
    pub unexplained: u64,
    /// Whether, in a run without faults, a node refused or ignored one of these operations after the first
    /// success. So it did not only wait for a first leader.
    pub has_late: bool,
    /// Whether any of these operations belongs to the final phase.
    pub has_final: bool,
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
    pub(super) fn of(run: &Run, verdict: &Verdict, expected: &Expectations) -> Answers {
        let mut answers = Answers {
            lack: match verdict.lacks_dependencies() {
                true => Some(Lack::Dependencies),
                false => verdict.is_inconclusive().then_some(Lack::Results),
            },
            ..Answers::default()
        };
        let mut failed: Vec<(&Op, Option<&Op>, Answer)> = Vec::new();
        let mut first_success: i64 = i64::MAX;
        let (mut succeeded, mut in_the_end) = (BTreeSet::<&str>::new(), BTreeSet::<&str>::new());
        for (invoked, completed) in run.history.pairs() {
            if invoked.process == Process::Nemesis {
                continue;
            }
            let answer = Answer::of(invoked, completed);
            if let (Answer::Success, Some(completed)) = (answer, completed) {
                answers.has_success = true;
                first_success = first_success.min(completed.time);
            }
            answers.operations += u64::from(completed.is_some());
            answers.results += u64::from(answer.is_result() || answer == Answer::NotAsked);
            if completed.is_some_and(|op| op.kind == OpType::Ok) {
                succeeded.insert(&invoked.f);
                in_the_end.extend(invoked.is_final.then_some(&*invoked.f));
            } else if answer != Answer::NotAsked {
                failed.push((invoked, completed, answer));
            }
        }
        failed.retain(|(op, ..)| match op.is_final {
            true => !in_the_end.contains(&*op.f),
            false => !succeeded.contains(&*op.f),
        });
        if !failed.is_empty() {
            let outages = Outages::of(run, expected);
            for (invoked, completed, answer) in failed {
                answers.missing.add(invoked, completed, answer, &outages);
                answers.missing.has_late |= invoked.time > first_success
                    && !matches!(answer, Answer::NoData | Answer::Conflict)
                    && !outages.exist();
                if !succeeded.contains(&*invoked.f) && !answers.failed.contains(&invoked.f) {
                    answers.failed.insert(invoked.f.clone());
                }
            }
        }
        answers.succeeded = succeeded.into_iter().map(str::to_owned).collect();
        answers
    }
}

impl Missing {
    fn add(&mut self, invoked: &Op, completed: Option<&Op>, answer: Answer, outages: &Outages<'_>) {
        self.has_final |= invoked.is_final;
        *match answer {
            Answer::Rejected => &mut self.rejected,
            Answer::NoData => &mut self.no_data,
            Answer::Unavailable if outages.exist() => &mut self.cut_off,
            _ if outages.hit(invoked, completed) => &mut self.cut_off,
            _ if outages.overlap(invoked, completed) => &mut self.under_faults,
            Answer::Unavailable | Answer::Conflict => &mut self.refused,
            _ => &mut self.unexplained,
        } += 1;
    }
}
