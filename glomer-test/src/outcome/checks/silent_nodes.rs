//! Finds nodes that gave no results, or stopped to give them, while no fault was active.
//!
//! No checker shows them: an operation without a result breaks no promise.

use std::collections::BTreeMap;

use super::requests::{Request, Requests};
use crate::drivers::run::Run;
use crate::faults::plan::Plan;
use crate::history::Op;
use crate::internal::{Answer, ScheduleExt, counted};
use crate::outcome::finding::{Finding, Kind};
use crate::outcome::judge::FAILED_BY_CHANCE;
use crate::outcome::outages::Outages;
use crate::verdict::Reason;

/// Number of operations that may fail by chance.
const FEW: usize = FAILED_BY_CHANCE as usize;

/// Minimum time for which a node gave no more results, in ns. A correct node may take a few seconds to
/// recover from a fault.
const STALL: i64 = 5_000_000_000;

/// Number of operations of a function that may fail in a row on all nodes together.
const IN_A_ROW: usize = 10;

/// A correct node may need this many mean latencies for an operation.
const LATENCIES: u128 = 20;

/// The longest wait for a reply that the network explains, in ns. With loss, it explains any.
#[derive(Clone, Copy)]
struct Excused(u128);

impl Excused {
    fn of(run: &Run, plan: &Plan) -> Excused {
        let loses: bool = plan.p_loss.is_some_and(|p| p > 0.0) || run.schedule.changes_messages();
        Excused(match loses {
            true => u128::MAX,
            false => LATENCIES * plan.latency.mean().as_nanos(),
        })
    }

    fn covers(self, request: &Request<'_>) -> bool {
        u128::from(request.end.abs_diff(request.invoked.time)) <= self.0
    }
}

pub(super) fn findings(
    run: &Run,
    plan: &Plan,
    outages: &Outages<'_>,
    Requests { nodes, results }: &Requests<'_>,
) -> Vec<Finding> {
    let excused = Excused::of(run, plan);
    let silent = nodes.iter().filter_map(|(node, requests)| {
        never_answered(node, requests, results, excused)
            .or_else(|| stalled(node, requests))
            .or_else(|| lacks_a_function(node, requests, results))
            .or_else(|| unread(node, requests, results))
    });
    let silent = silent.map(|reason| Finding::new(Kind::SilentNode, reason));
    let mut findings: Vec<Finding> = silent.collect();
    if findings.is_empty() && !results.is_empty() {
        findings.extend(stalled_function(nodes).or_else(|| timeouts(outages, nodes, excused)));
        findings.extend(
            nodes
                .iter()
                .find_map(|(node, requests)| last_timeouts(node, requests)),
        );
    }
    findings
}

/// Returns the reason for a node without any result. `results` has the operations of all nodes with one.
fn never_answered(
    node: &str,
    requests: &[Request<'_>],
    results: &[&Op],
    excused: Excused,
) -> Option<Reason> {
    if results.is_empty() || requests.iter().any(|it| it.answer.is_result()) {
        return None;
    }
    let is_mute: bool = requests.iter().all(|it| it.answer == Answer::Timeout);
    let first: &Request<'_> = match is_mute && are_enough_timeouts(requests, excused) {
        true => requests.first()?,
        false => first_of_enough_failures(requests)?,
    };
    let count: String = counted(requests.len(), "operation");
    let reason = match is_mute {
        true => Reason::new(format!("{node} replied to no request")).because(
            format!("Its {count} timed out, while other nodes gave results."),
            [],
        ),
        false => Reason::new(format!("{node} gave no result for any of its {count}"))
            .because("Other nodes gave results.", []),
    };
    Some(reason.citing([first.invoked.index]))
}

/// Returns whether these timeouts are more than bad luck. Each blocks a client, so a short run has few.
fn are_enough_timeouts(timeouts: &[Request<'_>], excused: Excused) -> bool {
    let reachable: usize = timeouts.iter().filter(|it| !it.is_cut_off).count();
    let is_undisturbed = |it: &Request<'_>| it.is_calm && !excused.covers(it);
    reachable > IN_A_ROW || timeouts.len() > 1 && timeouts.iter().all(is_undisturbed)
}

/// Returns the first failure without a fault, if such failures are more than bad luck.
fn first_of_enough_failures<'r, 'a>(failures: &'r [Request<'a>]) -> Option<&'r Request<'a>> {
    let calm: Vec<&Request<'_>> = failures.iter().filter(|it| it.is_calm).collect();
    let (first, last) = (*calm.first()?, calm.last()?);
    // Between two faults, a correct node may not have the time to recover.
    let had_time: bool = calm.len() == failures.len() || last.end - first.invoked.time >= STALL;
    (last.invoked.is_final || calm.len() > FEW && had_time).then_some(first)
}

fn stalled(node: &str, requests: &[Request<'_>]) -> Option<Reason> {
    let last: usize = requests.iter().rposition(|it| it.answer.is_result())?;
    let results = requests.iter().filter(|it| it.answer.is_result());
    let time: f64 = results.map(|it| it.end).max()? as f64 / 1e9;
    let failed: Vec<&Request<'_>> = requests[last + 1..]
        .iter()
        .filter(|it| it.is_calm)
        .collect();
    let (first, end) = (
        failed.first()?.invoked,
        failed.iter().map(|it| it.end).max()?,
    );
    (failed.len() > FEW && end - first.time >= STALL).then(|| {
        let count: String = counted(failed.len(), "operation");
        Reason::new(format!("{node} completed nothing after {time:.1} s"))
            .because(format!("It failed {count} while no fault was active."), [])
            .citing([first.index])
    })
}

/// Returns the reason for a function that always fails at a node, and works at others.
fn lacks_a_function(node: &str, requests: &[Request<'_>], results: &[&Op]) -> Option<Reason> {
    let mut functions: BTreeMap<&str, Vec<&Request<'_>>> = BTreeMap::new();
    for request in requests.iter().filter(|it| it.is_calm) {
        functions
            .entry(&request.invoked.f)
            .or_default()
            .push(request);
    }
    functions.retain(|f, calls| {
        calls.len() > FEW + 1
            && !calls.iter().any(|it| it.answer.is_result())
            && results.iter().any(|op| op.f == *f)
    });
    let first: usize = functions
        .values()
        .map(|calls| calls[0].invoked.index)
        .min()?;
    let names: Vec<String> = functions.keys().map(|f| format!("`{f}`")).collect();
    let (names, count) = (names.join(" or "), functions.values().flatten().count());
    let reason = Reason::new(format!(
        "{node} completed no {names}, while other nodes did"
    ));
    let reason = reason.because(format!("It failed {count} while no fault was active."), []);
    Some(reason.citing([first]))
}

/// Returns the reason for a node without a result in the final phase, if other nodes have one.
fn unread(node: &str, requests: &[Request<'_>], results: &[&Op]) -> Option<Reason> {
    let last = || {
        requests
            .iter()
            .filter(|it| it.invoked.is_final && !it.is_cut_off)
    };
    let first = last().next()?;
    (!last().any(|it| it.answer.is_result()) && results.iter().any(|op| op.is_final)).then(|| {
        let text = format!(
            "the final read from {node} failed, so the run does not show what {node} holds in the end"
        );
        Reason::new(text).citing([first.invoked.index])
    })
}

/// Returns the finding for timeouts that neither a fault nor the latency explains.
fn timeouts(
    outages: &Outages<'_>,
    nodes: &BTreeMap<&str, Vec<Request<'_>>>,
    excused: Excused,
) -> Option<Finding> {
    let timeouts = nodes.iter().flat_map(|(node, requests)| {
        let timeouts = requests.iter().filter(|it| {
            it.answer == Answer::Timeout
                && outages.first().is_none_or(|fault| it.end < fault)
                && !excused.covers(it)
        });
        timeouts.map(move |it| (it.invoked, *node))
    });
    let timeouts: Vec<(&Op, &str)> = timeouts.collect();
    let (first, node) = timeouts.iter().min_by_key(|(op, _)| op.index)?;
    (timeouts.len() > FEW).then(|| {
        let reason = Reason::new(format!(
            "{} operations timed out without a fault",
            timeouts.len()
        ));
        let (f, time) = (&first.f, first.time as f64 / 1e9);
        let text = format!("First, {node} did not reply to the `{f}` of {time:.3} s.");
        Finding::new(Kind::Doubt, reason.because(text, [first.index]))
    })
}

/// Returns the finding for a function that has stopped to work on all nodes.
fn stalled_function(nodes: &BTreeMap<&str, Vec<Request<'_>>>) -> Option<Finding> {
    let mut functions: BTreeMap<&str, Vec<&Request<'_>>> = BTreeMap::new();
    for request in nodes.values().flatten() {
        functions
            .entry(&request.invoked.f)
            .or_default()
            .push(request);
    }
    functions.into_iter().find_map(|(f, mut calls)| {
        let results = calls.iter().filter(|it| it.answer.is_result());
        let last: i64 = results.map(|it| it.end).max()?;
        calls.retain(|it| it.is_calm && it.invoked.time > last);
        let first = calls
            .iter()
            .map(|it| it.invoked)
            .min_by_key(|op| op.index)?;
        let end: i64 = calls.iter().map(|it| it.end).max()?;
        (calls.len() > IN_A_ROW && end - first.time >= STALL).then(|| {
            let (time, count) = (last as f64 / 1e9, calls.len());
            let reason = Reason::new(format!("no `{f}` had a result after {time:.1} s"));
            let reason = reason.because(format!("{count} failed while no fault was active."), []);
            Finding::new(Kind::SilentNode, reason.citing([first.index]))
        })
    })
}

/// Returns the finding for a node whose last two requests timed out. A client that waits 5 s for each reply
/// has no time for more.
fn last_timeouts(node: &str, requests: &[Request<'_>]) -> Option<Finding> {
    let [first, second] = requests.last_chunk()?;
    let timed_out = |it: &Request<'_>| it.is_calm && it.answer == Answer::Timeout;
    (timed_out(first) && timed_out(second)).then(|| {
        let reason = Reason::new(format!("{node} stopped to reply"));
        let text = "Its last two operations timed out while no fault was active.";
        let reason = reason.because(text, [first.invoked.index, second.invoked.index]);
        Finding::new(Kind::LastRequestsTimedOut, reason)
    })
}
