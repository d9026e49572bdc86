//! Finds requests that failed although no fault explains it.

use std::collections::BTreeSet;

use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::epilogue::SentRequest;
use glomer_engine::internal::{Answer, SettingExt};
use glomer_engine::workloads::{Echo, Workload};

use super::answers::Answers;
use super::finding::{Finding, Requests};
use super::progress::may_stop;
use super::unserved::unserved;

pub(super) fn findings(
    run: &Run,
    plan: &Plan,
    answers: &Answers,
    requires_replies: bool,
) -> Vec<Finding> {
    let mut findings = Vec::new();
    for requests in &run.epilogue.unusable {
        // An operation that never succeeded has a finding of its own.
        let invoked = run.history.0.get(requests.first.operation);
        if invoked.is_some_and(|op| answers.succeeded.contains(&op.f)) {
            findings.push(Finding::Unusable(requests.clone()));
        }
    }

    let failures = Failures::new(run, plan, answers);
    findings.extend(failures.endless.map(Finding::Endless));
    findings.extend(failures.unfinished.map(Finding::Unfinished));
    // A new leader may drop requests, but an echo needs no other node.
    let is_echo = plan.workload.is_built_in(Echo::NAME);
    let must_reply = plan.setting.requires_progress && (requires_replies || is_echo);
    // A reply that never came says more than one that may only have been late.
    if must_reply && let Some(dropped) = dropped(&failures.unanswered, run, plan) {
        findings.push(dropped);
    } else if let Some(&first) = failures.unanswered.first() {
        findings.push(Finding::Unanswered {
            count: failures.unanswered.len(),
            first: first.clone(),
        });
    } else if let Some(requests) = failures.timeouts {
        findings.push(Finding::TimedOut {
            requests,
            has_latency: !plan.latency.mean().is_zero(),
        });
    }
    findings.extend(failures.crashes.map(Finding::CrashReplies));
    findings.extend(failures.rejections.map(Finding::Unsupported));
    findings.extend(refusals(run, plan).map(|requests| Finding::Refused {
        requests,
        has_latency: !plan.latency.mean().is_zero(),
    }));
    findings
}

/// Returns those of the unanswered requests whose node had begun to serve.
fn dropped(unanswered: &[&SentRequest], run: &Run, plan: &Plan) -> Option<Finding> {
    let unserved: BTreeSet<usize> = unserved(run, plan)
        .iter()
        .map(|op| op.invoked.index)
        .collect();
    let mut dropped = unanswered
        .iter()
        .filter(|request| unserved.contains(&request.operation));
    Some(Finding::Dropped {
        first: SentRequest::clone(dropped.next()?),
        count: 1 + dropped.count(),
    })
}

/// Returns the requests that nodes refused before any fault. Conflicts and failed preconditions are no refusals.
fn refusals(run: &Run, plan: &Plan) -> Option<Requests> {
    // A custom workload may expect errors, and the reason of a stuck node says more.
    if plan.workload.is_custom() || !run.epilogue.stuck.is_empty() {
        return None;
    }
    let fault_free_until = first_fault(run);
    let mut refused = unserved(run, plan);
    refused.retain(|op| {
        matches!(op.answer, Answer::Unavailable | Answer::Error)
            && op.completed.time < fault_free_until
    });

    let first = refused.first()?;
    let cast = plan.setting.cast();
    Some(Requests {
        count: refused.len(),
        first: Box::new(first.invoked.clone()),
        node: cast
            .node_of(first.invoked, Some(first.completed))?
            .to_owned(),
        error: first.completed.error.clone(),
    })
}

/// The failed requests that neither a fault nor another finding explains, by the way in which they failed.
#[derive(Default)]
struct Failures<'a> {
    unanswered: Vec<&'a SentRequest>,
    timeouts: Option<Requests>,
    endless: Option<Requests>,
    unfinished: Option<Requests>,
    crashes: Option<Requests>,
    rejections: Option<Requests>,
}

impl<'a> Failures<'a> {
    fn new(run: &'a Run, plan: &Plan, answers: &Answers) -> Failures<'a> {
        let epilogue = &run.epilogue;
        let cast = plan.setting.cast();
        let fault_free_until = first_fault(run);
        // The reason of a stuck node, or of a run without any answer, says more.
        let reports_timeouts = epilogue.stuck.is_empty() && answers.has_answer;
        // A panic has a finding of its own. A fault excuses no error 13, because many runs begin with a
        // fault.
        let reports_crashes = run.node_errors.total() == 0;
        // A custom workload may expect rejections, and an unusable request type has a finding of its own.
        let reports_rejections = !plan.workload.is_custom() && epilogue.unusable.is_empty();
        // A client that retries never ends at a node that has rightly stopped.
        let reports_endless = !may_stop(run, plan);

        let mut failures = Failures::default();
        for (invoked, completed) in run.history.pairs() {
            let Some(end) = completed else {
                continue;
            };
            let Some(node) = cast.node_of(invoked, completed) else {
                continue;
            };
            // The effects of disk faults, and of faults over NATS, are known only after the run.
            let is_fault_free = end.time < fault_free_until;
            if is_fault_free
                && let Ok(index) = epilogue
                    .unanswered
                    .binary_search_by_key(&invoked.index, |request| request.operation)
            {
                failures.unanswered.push(&epilogue.unanswered[index]);
            }
            let alike = match Answer::new(invoked, completed) {
                Answer::Timeout if reports_timeouts && is_fault_free => &mut failures.timeouts,
                Answer::Unfinished
                    if reports_endless && epilogue.endless.contains(&invoked.index) =>
                {
                    &mut failures.endless
                }
                Answer::Unfinished => &mut failures.unfinished,
                Answer::Crash if reports_crashes => &mut failures.crashes,
                Answer::Rejected
                    if reports_rejections && answers.succeeded.contains(&invoked.f) =>
                {
                    &mut failures.rejections
                }
                _ => continue,
            };
            let requests = alike.get_or_insert_with(|| Requests {
                count: 0,
                first: Box::new(invoked.clone()),
                node: node.to_owned(),
                error: end.error.clone(),
            });
            requests.count += 1;
        }
        failures
    }
}

/// Returns the time from which a fault may explain a timeout.
fn first_fault(run: &Run) -> i64 {
    let faults = &run.impact.faults;
    // A fault that disturbed the run without a beginning, such as constant loss, was active all the time.
    let has_permanent_fault = faults
        .iter()
        .any(|fault| fault.began.is_none() && fault.disturbs());
    if has_permanent_fault
        || run.epilogue.has_outside_loss
        || !run.schedule.message_changes.is_empty()
    {
        return i64::MIN;
    }
    let is_harmless = |name: &str| {
        faults
            .iter()
            .any(|fault| fault.name == name && !fault.disturbs())
    };
    run.journal
        .faults()
        .iter()
        .filter(|period| !is_harmless(&period.kind))
        .map(|period| period.start)
        .min()
        .unwrap_or(i64::MAX)
}
