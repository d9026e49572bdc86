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

pub(super) fn findings(run: &Run, plan: &Plan, answers: &Answers) -> Vec<Finding> {
    let mut findings = Vec::new();
    for requests in &run.epilogue.unusable {
        // An operation that never succeeded has a finding of its own.
        let invoked = run.history.0.get(requests.first.operation);
        if invoked.is_some_and(|op| answers.succeeded.contains(&op.f)) {
            findings.push(Finding::Unusable(requests.clone()));
        }
    }

    let failures = Failures::new(run, plan, answers);
    // A client that retries never ends at a node that has rightly stopped.
    findings.extend(failures.endless.map(|requests| Finding::Endless {
        requests,
        is_excused: may_stop(run),
    }));
    findings.extend(failures.unfinished.map(Finding::Unfinished));
    findings.extend(unanswered(&failures.unanswered, run, plan));
    findings.extend(failures.crashes.map(Finding::CrashReplies));
    findings.extend(failures.rejections.map(Finding::Unsupported));
    findings
}

/// Returns a finding for the unanswered requests whose node had begun to serve, and one for the others.
fn unanswered(requests: &[&SentRequest], run: &Run, plan: &Plan) -> Vec<Finding> {
    if requests.is_empty() {
        return Vec::new();
    }
    let unserved = unserved(run, plan);
    let at_serving: BTreeSet<usize> = unserved.iter().map(|op| op.index).collect();
    // A new leader may drop requests, but an echo needs no other node.
    let is_excused = !plan.setting.requires_progress || !plan.workload.is_built_in(Echo::NAME);
    let finding = |had_served: bool| {
        let mut alike = requests
            .iter()
            .filter(|request| at_serving.contains(&request.operation) == had_served);
        Some(Finding::Unanswered {
            first: SentRequest::clone(alike.next()?),
            count: 1 + alike.count(),
            had_served,
            is_excused,
        })
    };
    [true, false].into_iter().filter_map(finding).collect()
}

/// The failed requests that neither a fault nor another finding explains, by the way in which they failed.
#[derive(Default)]
struct Failures<'a> {
    unanswered: Vec<&'a SentRequest>,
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
        // A panic has a finding of its own. A fault excuses no error 13, because many runs begin with a
        // fault.
        let reports_crashes = run.node_errors.total() == 0;
        // A custom workload may expect rejections, and an unusable request type has a finding of its own.
        let reports_rejections = !plan.workload.is_custom() && epilogue.unusable.is_empty();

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
                Answer::Unfinished if epilogue.endless.contains(&invoked.index) => {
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
