//! Finds requests that failed although no fault explains it.

use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::epilogue::SentRequest;
use glomer_engine::internal::{Answer, ScheduleExt, SettingExt};

use super::answers::Answers;
use crate::judge::finding::{Finding, Requests};

pub(super) fn findings(run: &Run, plan: &Plan, answers: &Answers) -> Vec<Finding> {
    let cast = plan.setting.cast();
    let fault_free_until = first_fault(run);
    let is_custom = plan.workload.is_custom();
    // The reason of a stuck node, or of a run without any answer, says more.
    let reports_timeouts =
        run.epilogue.stuck.is_empty() && run.epilogue.former_doubts.is_none() && answers.has_answer;
    // A panic has a finding of its own. A fault excuses no error 13, because many runs begin with a
    // fault.
    let reports_crashes = run.epilogue.former_doubts.is_none() && run.node_errors.total() == 0;
    let [mut timeouts, mut crashes, mut rejections, mut unfinished]: [Option<Requests>; 4] =
        Default::default();
    let mut unanswered: Vec<SentRequest> = Vec::new();
    for (invoked, completed) in run.history.pairs() {
        if let Some(end) = completed
            && let Some(node) = cast.node_of(invoked, completed)
        {
            // The effects of disk faults, and of faults over NATS, are known only after the run.
            let overdue = &run.epilogue.unanswered;
            if end.time < fault_free_until
                && let Ok(index) =
                    overdue.binary_search_by_key(&invoked.index, |request| request.operation)
            {
                unanswered.push(overdue[index].clone());
            }
            let alike = match Answer::new(invoked, completed) {
                Answer::Timeout if reports_timeouts && end.time < fault_free_until => &mut timeouts,
                Answer::Unfinished => &mut unfinished,
                Answer::Crash if reports_crashes => &mut crashes,
                Answer::Rejected
                    if !is_custom
                        && run.epilogue.unusable.is_empty()
                        && answers.succeeded.contains(&invoked.f) =>
                {
                    &mut rejections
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
    }
    let has_latency = !plan.latency.mean().is_zero();
    let timeouts = timeouts.map(|requests| Finding::TimedOut {
        requests,
        has_latency,
    });
    let caveats = [
        unfinished.map(Finding::Unfinished),
        unanswered
            .first()
            .map(|first| Finding::Unanswered {
                count: unanswered.len(),
                first: first.clone(),
            })
            .or(timeouts),
        crashes.map(Finding::CrashReplies),
        rejections.map(Finding::Unsupported),
    ];
    // An operation that never succeeded has a finding of its own.
    let unusable = run.epilogue.unusable.iter().filter(|requests| {
        let invoked = run.history.0.get(requests.first.operation);
        invoked.is_some_and(|op| answers.succeeded.contains(&op.f))
    });
    let unusable = unusable.cloned().map(Finding::Unusable);
    unusable.chain(caveats.into_iter().flatten()).collect()
}

/// Returns the time from which a fault may explain a timeout.
fn first_fault(run: &Run) -> i64 {
    let mut permanent = run
        .impact
        .faults
        .iter()
        .filter(|fault| fault.began.is_none());
    if permanent.any(|fault| fault.disturbs()) || run.schedule.changes_messages() {
        return i64::MIN;
    }
    let is_harmless = |name: &str| {
        run.impact
            .faults
            .iter()
            .any(|fault| fault.name == name && !fault.disturbs())
    };
    let faults = run.journal.faults().iter();
    faults
        .filter(|fault| !is_harmless(&fault.kind))
        .map(|fault| fault.start)
        .min()
        .unwrap_or(i64::MAX)
}
