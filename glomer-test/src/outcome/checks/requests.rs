//! Finds requests that failed for no reason, although the nodes work in the end.

use std::time::Duration;

use super::answers::Answers;
use crate::drivers::run::Run;
use crate::faults::plan::Plan;
use crate::history::{Op, Process};
use crate::internal::{Answer, ScheduleExt, SettingExt};
use crate::outcome::judge::finding::{Finding, Requests};

/// A correct node may need this many mean latencies for an operation.
const LATENCIES: u32 = 20;

pub(super) fn findings(run: &Run, plan: &Plan, answers: &Answers) -> Vec<Finding> {
    let cast = plan.setting.cast();
    let (calm_until, is_own) = (first_fault(run), plan.workload.is_own());
    let explained: Duration = plan.latency.mean().saturating_mul(LATENCIES);
    // The reason of a stuck node, or of a run without any answer, says more.
    let doubts_timeouts: bool =
        run.epilogue.stuck.is_empty() && run.epilogue.former_doubts.is_none() && answers.has_answer;
    let (mut timeouts, mut rejections) = (Vec::<(&Op, &str)>::new(), Vec::<(&Op, &str)>::new());
    for (invoked, completed) in run.history.pairs() {
        if let (Process::Client(process), Some(end)) = (invoked.process, completed)
            && let Some(node) = cast.node(process)
        {
            let waited = Duration::from_nanos(end.time.abs_diff(invoked.time));
            match Answer::of(invoked, completed) {
                Answer::Timeout
                    if doubts_timeouts && end.time < calm_until && waited > explained =>
                {
                    timeouts.push((invoked, node))
                }
                Answer::Rejected if !is_own && answers.succeeded.contains(&invoked.f) => {
                    rejections.push((invoked, node))
                }
                _ => {}
            }
        }
    }
    let doubts = [
        any(&timeouts).map(Finding::TimedOut),
        any(&rejections).map(Finding::Unsupported),
    ];
    doubts.into_iter().flatten().collect()
}

/// Returns the time from which a fault may explain a timeout.
fn first_fault(run: &Run) -> i64 {
    let mut permanent = run.impact.faults.iter().filter(|it| it.began.is_none());
    if permanent.any(|it| it.disturbs()) || run.schedule.changes_messages() {
        return i64::MIN;
    }
    let is_harmless = |name: &str| {
        run.impact
            .faults
            .iter()
            .any(|it| it.name == name && !it.disturbs())
    };
    let faults = run.journal.faults().iter();
    faults
        .filter(|it| !is_harmless(&it.kind))
        .map(|it| it.start)
        .min()
        .unwrap_or(i64::MAX)
}

fn any(requests: &[(&Op, &str)]) -> Option<Requests> {
    let &(first, node) = requests.first()?;
    Some(Requests {
        count: requests.len(),
        first: Box::new(first.clone()),
        node: node.to_owned(),
    })
}
