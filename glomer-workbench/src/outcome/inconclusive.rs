//! Finds inconclusive runs: clients found no cluster that could reply, or no data.

use std::collections::BTreeSet;

use super::outages::Outages;
use super::results::{Expectations, Results};
use super::verdicts::Verdicts;
use crate::checker::txn::lacks_dependencies;
use crate::drivers::run::Run;
use crate::edn::Edn;
use crate::history::{Op, OpType, Process};
use crate::verdict::{Validity, Verdict};

/// Errors with which a node replies that the requested data does not exist or has another value.
const NO_DATA: [&str; 3] = ["key-does-not-exist", "precondition-failed", "txn-conflict"];

/// The error of a node that waits for others, such as for a new leader: its name, and the start of
/// the text that some workloads note instead.
const UNAVAILABLE: [&str; 2] = ["temporarily-unavailable", "indeterminate: error 11 "];

/// The reason why a run shows nothing, although nothing is wrong in it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Inconclusive {
    /// Faults kept clients from [asking](asked_nothing) anything.
    Outage,
    /// Some function never succeeded: each of its operations found no suitable data, or too few nodes.
    NoData,
    /// Transactions succeeded, but no two of them depend on each other.
    NoDependencies,
}

impl Inconclusive {
    /// Returns why a run is inconclusive, or `None` if it is valid or something is wrong.
    pub(super) fn of(
        run: &Run,
        results: &Results,
        expected: &Expectations,
    ) -> Option<Inconclusive> {
        if results.asked_nothing {
            return Some(Inconclusive::Outage);
        }
        let checked = &results.checked;
        let lacks_dependencies = lacks_dependencies(&checked.workload);
        if run.problem.is_some()
            || is_invalid(&checked.exceptions)
            || is_invalid(&checked.availability)
            || is_invalid(&checked.workload) && !lacks_dependencies
            || !is_invalid(&checked.stats) && !lacks_dependencies
        {
            return None;
        }
        if !is_invalid(&checked.stats) && run.history.client_ops().any(|op| op.kind == OpType::Ok) {
            return Some(Inconclusive::NoDependencies);
        }
        let outages = Outages::of(&run.history, expected);
        let found_nothing = failed_functions(run).all(|(invoked, completed)| {
            completed.is_some_and(found_no_data) || outages.hit(invoked, completed)
        });
        found_nothing.then_some(Inconclusive::NoData)
    }
}

/// Returns whether faults kept clients from asking anything: some function never succeeded, each of
/// its operations found too few nodes, or a node that was not available yet, and nothing else is
/// wrong.
pub(super) fn asked_nothing(run: &Run, checked: &Verdicts, expected: &Expectations) -> bool {
    let [exceptions, availability, workload] = [
        &checked.exceptions,
        &checked.availability,
        &checked.workload,
    ]
    .map(is_invalid);
    if run.problem.is_some()
        || exceptions
        || availability
        || workload
        || !is_invalid(&checked.stats)
    {
        return false;
    }
    let outages = Outages::of(&run.history, expected);
    outages.exist()
        && failed_functions(run).all(|(invoked, completed)| {
            outages.hit(invoked, completed) || completed.is_some_and(was_unavailable)
        })
}

fn was_unavailable(op: &Op) -> bool {
    let [name, text] = UNAVAILABLE;
    let noted = op.error.as_ref().and_then(Edn::name);
    error_code(op) == Some(name) || noted.is_some_and(|noted| noted.starts_with(text))
}

/// Returns the name of the error with which an operation ended.
fn error_code(op: &Op) -> Option<&str> {
    op.error.as_ref()?.as_seq()?.first()?.name()
}

fn is_invalid(verdict: &Verdict) -> bool {
    verdict.validity() == Validity::False
}

/// Returns the operations of clients whose function never succeeded.
fn failed_functions(run: &Run) -> impl Iterator<Item = (&Op, Option<&Op>)> {
    let succeeded = run.history.client_ops().filter(|op| op.kind == OpType::Ok);
    let succeeded: BTreeSet<&str> = succeeded.map(|op| op.f.as_str()).collect();
    let pairs = run.history.pairs().into_iter();
    pairs.filter(move |(invoked, _)| {
        invoked.process != Process::Nemesis && !succeeded.contains(invoked.f.as_str())
    })
}

fn found_no_data(op: &Op) -> bool {
    op.kind == OpType::Fail && error_code(op).is_some_and(|code| NO_DATA.contains(&code))
}
