//! Finds requests that failed for no reason, although the nodes work in the end.

use std::time::Duration;

use glomer_checkers_core::history::Process;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::{Answer, ScheduleExt, SettingExt};

use super::answers::Answers;
use crate::judge::finding::{Finding, Requests};

/// A correct node may need this many mean latencies for an operation.
const LATENCIES: u32 = 20;

pub(super) fn findings(run: &Run, plan: &Plan, answers: &Answers) -> Vec<Finding> {
    let cast = plan.setting.cast();
    let (fault_free_until, is_custom) = (first_fault(run), plan.workload.is_own());
    let explained = plan.latency.mean().saturating_mul(LATENCIES);
    // The reason of a stuck node, or of a run without any answer, says more.
    let reports_timeouts =
        run.epilogue.stuck.is_empty() && run.epilogue.former_doubts.is_none() && answers.has_answer;
    // A panic has a finding of its own. A fault excuses no error 13, because many runs begin with a
    // fault.
    let reports_crashes = run.epilogue.former_doubts.is_none() && run.node_errors.total() == 0;
    let [mut timeouts, mut crashes, mut rejections]: [Option<Requests>; 3] = Default::default();
    for (invoked, completed) in run.history.pairs() {
        if let (Process::Client(process), Some(end)) = (invoked.process, completed)
            && let Some(node) = cast.node(process)
        {
            let waited = Duration::from_nanos(end.time.abs_diff(invoked.time));
            let alike = match Answer::new(invoked, completed) {
                Answer::Timeout
                    if reports_timeouts && end.time < fault_free_until && waited > explained =>
                {
                    &mut timeouts
                }
                Answer::Crash if reports_crashes => &mut crashes,
                Answer::Rejected if !is_custom && answers.succeeded.contains(&invoked.f) => {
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
    let caveats = [
        timeouts.map(Finding::TimedOut),
        crashes.map(Finding::CrashReplies),
        rejections.map(Finding::Unsupported),
    ];
    caveats.into_iter().flatten().collect()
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
