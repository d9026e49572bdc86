//! Finds inconclusive runs: nothing is wrong in them, but too little succeeded to show anything.

use std::collections::{BTreeMap, BTreeSet};

use super::expectations::Expectations;
use super::outages::Outages;
use super::verdicts::Verdicts;
use crate::drivers::run::Run;
use crate::edn::Edn;
use crate::history::{Op, OpType, Process};
use crate::internal::{VerdictExt, txn};
use crate::verdict::{Validity, Verdict};

/// Errors with which a node replies that the requested data does not exist or has another value.
const NO_DATA: [&str; 3] = ["key-does-not-exist", "precondition-failed", "txn-conflict"];

/// The error of a node that waits for others, such as for a new leader: its name, and the start of
/// the text that some workloads note instead.
const UNAVAILABLE: [&str; 2] = ["temporarily-unavailable", "indeterminate: error 11 "];

/// Errors that show that a node does not know a request or its reply, in the same two forms.
const REJECTED: [&str; 5] = [
    "not-supported",
    "malformed-request",
    "indeterminate: error 10 ",
    "indeterminate: error 12 ",
    "indeterminate: Malformed RPC response",
];

/// The operation that only replaces a client, and never succeeds.
const CRASH: &str = "crash";

/// Up to this number of operations of a function may all fail by chance.
const FEW: usize = 3;

/// The reason why a run shows nothing, although nothing is wrong in it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Inconclusive {
    /// Faults kept operations from succeeding.
    Outage,
    /// The run had too few operations to find suitable data.
    NoData,
    /// Transactions succeeded, but no two of them depend on each other.
    NoDependencies,
    /// Operations timed out or failed while no fault was active.
    NoReply,
}

impl Inconclusive {
    /// Returns why a run is inconclusive, or `None` if it is valid or something is wrong.
    pub(super) fn of(
        run: &Run,
        checked: &Verdicts,
        validity: Validity,
        asked_nothing: bool,
        expected: &Expectations,
    ) -> Option<Inconclusive> {
        if asked_nothing {
            return Some(Inconclusive::Outage);
        }
        let workload = &checked.workload;
        // Any other error says that the checker could not read the history.
        let is_unreadable = workload
            .error()
            .is_some_and(|it| !it.ends_with("shows nothing"));
        if validity == Validity::True && run.history.client_ops().next().is_some()
            || run.problem.is_some()
            || is_invalid(&checked.exceptions)
            || is_invalid(&checked.availability)
            || breaks_a_promise(run, workload)
            || is_unreadable && !is_invalid(&checked.stats)
        {
            return None;
        }
        let missing = missing_results(run);
        let completions = || missing.iter().filter_map(|(_, completed)| *completed);
        if completions().any(|op| has_error(op, &REJECTED)) {
            return None;
        }
        let outages = Outages::of(&run.history, expected);
        let unanswered = missing
            .iter()
            .filter(|(_, end)| !end.is_some_and(found_no_data));
        let (under_faults, others): (Vec<&Operation<'_>>, _) =
            unanswered.partition(|(invoked, completed)| outages.overlap(invoked, *completed));
        Some(
            if !others.is_empty() && others.len() >= under_faults.len() {
                Inconclusive::NoReply
            } else if !under_faults.is_empty() {
                Inconclusive::Outage
            } else if missing.is_empty() && lacks_dependencies(workload) && any_succeeded(run) {
                Inconclusive::NoDependencies
            } else {
                Inconclusive::NoData
            },
        )
    }
}

/// An invocation, and its completion if it has one.
type Operation<'a> = (&'a Op, Option<&'a Op>);

/// Returns whether the verdict of a workload's checker blames the nodes.
pub(super) fn breaks_a_promise(run: &Run, workload: &Verdict) -> bool {
    is_invalid(workload) && !lacks_dependencies(workload) && any_succeeded(run)
}

/// Returns whether the only problem of a run is that no operation depends on another, of transactions or
/// of logs.
pub(super) fn lacks_dependencies(workload: &Verdict) -> bool {
    let alone = Edn::list([Edn::kw("empty-transaction-graph")]);
    txn::lacks_dependencies(workload) || workload.get("bad-error-types") == Some(&alone)
}

/// Returns whether a correct node may have all missing results of a run: each of these operations found
/// no data or no leader, or met a fault. If the nodes gave other results, a function with
/// [few](FEW) operations needs no such excuse, apart from the final phase.
pub(super) fn is_excused(run: &Run, expected: &Expectations) -> bool {
    let outages = Outages::of(&run.history, expected);
    let allowed = if any_succeeded(run) { FEW } else { 0 };
    let mut unexcused: BTreeMap<&str, usize> = BTreeMap::new();
    missing_results(run)
        .into_iter()
        .all(|(invoked, completed)| {
            if completed.is_some_and(|op| has_error(op, &REJECTED)) {
                return false;
            }
            if completed.is_some_and(found_no_data) {
                return true;
            }
            let count = unexcused.entry(&invoked.f).or_default();
            let is_unavailable = completed.is_some_and(|op| has_error(op, &UNAVAILABLE));
            *count += usize::from(!is_unavailable && !outages.overlap(invoked, completed));
            !invoked.is_final && *count <= allowed
        })
}

/// Returns whether faults kept clients from asking anything: some function never succeeded, each of
/// its operations found too few nodes, or a node that was not available yet, and nothing else is
/// wrong.
pub(super) fn asked_nothing(run: &Run, checked: &Verdicts, expected: &Expectations) -> bool {
    let others = [
        &checked.exceptions,
        &checked.availability,
        &checked.workload,
    ];
    if run.problem.is_some() || others.into_iter().any(is_invalid) || !is_invalid(&checked.stats) {
        return false;
    }
    let outages = Outages::of(&run.history, expected);
    outages.exist()
        && failed_functions(run).all(|(invoked, completed)| {
            outages.hit(invoked, completed)
                || completed.is_some_and(|op| has_error(op, &UNAVAILABLE))
        })
}

/// Returns the operations of clients whose function never succeeded.
pub(super) fn failed_functions(run: &Run) -> impl Iterator<Item = Operation<'_>> {
    let succeeded = run.history.client_ops().filter(|op| op.kind == OpType::Ok);
    let succeeded: BTreeSet<&str> = succeeded.map(|op| op.f.as_str()).collect();
    let pairs = run.history.pairs().into_iter();
    pairs.filter(move |(invoked, _)| {
        invoked.process != Process::Nemesis
            && invoked.f != CRASH
            && !succeeded.contains(invoked.f.as_str())
    })
}

/// Returns the operations whose function never succeeded, or never in the final phase.
fn missing_results(run: &Run) -> Vec<Operation<'_>> {
    let pairs = run.history.pairs();
    let last = || pairs.iter().filter(|(op, _)| op.is_final && op.f != CRASH);
    let succeeded = last().filter(|(_, end)| end.is_some_and(|end| end.kind == OpType::Ok));
    let succeeded: BTreeSet<&str> = succeeded.map(|(op, _)| op.f.as_str()).collect();
    let last = last().filter(|(op, _)| !succeeded.contains(op.f.as_str()));
    let earlier = failed_functions(run).filter(|(op, _)| !op.is_final);
    earlier.chain(last.copied()).collect()
}

fn any_succeeded(run: &Run) -> bool {
    run.history.client_ops().any(|op| op.kind == OpType::Ok)
}

fn is_invalid(verdict: &Verdict) -> bool {
    verdict.validity() == Validity::False
}

/// Returns whether an operation ended with one of these errors: by its name, or the start of its text.
fn has_error(op: &Op, errors: &[&str]) -> bool {
    let error = op.error.as_ref();
    let first = error.and_then(Edn::as_seq).map_or(error, <[Edn]>::first);
    let text = first.and_then(Edn::name);
    text.is_some_and(|text| errors.iter().any(|error| text.starts_with(error)))
}

fn found_no_data(op: &Op) -> bool {
    op.kind == OpType::Fail && has_error(op, &NO_DATA)
}
