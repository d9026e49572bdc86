//! Finds nodes that made no progress after the faults had ended.

use std::collections::BTreeMap;

use crate::drivers::run::{Run, Unsettled};
use crate::faults::plan::Plan;
use crate::history::{Op, OpType, Process};
use crate::internal::{ReasonExt, SettingExt, counted, listed};
use crate::outcome::finding::{Finding, Kind};
use crate::outcome::incident::of_message;
use crate::outcome::states::with_states;
use crate::verdict::Reason;

/// Returns the findings if a node failed its probes, or a check of the states did not hold in the end.
pub(super) fn findings(run: &Run, plan: &Plan) -> impl Iterator<Item = Finding> {
    let nodes = plan.setting.nodes.len();
    let unsettled = run.unsettled.as_ref().map(|it| unsettled(it, nodes));
    unsettled.into_iter().chain(stuck_nodes(run, plan))
}

/// Returns the failure of the nodes whose last probes did not succeed.
fn stuck_nodes(run: &Run, plan: &Plan) -> Option<Finding> {
    if !plan.setting.requires_progress {
        return None;
    }
    let cast = plan.setting.cast();
    // For each node: its number of failed probes, and its last probe.
    let mut nodes: BTreeMap<&str, (usize, &Op, &Op)> = BTreeMap::new();
    for (invoked, completed) in run.history.pairs() {
        if let (true, Process::Client(process), Some(completed)) =
            (invoked.is_final, &invoked.process, completed)
        {
            let node = cast.node(*process)?;
            let before = nodes.get(node).map_or(0, |(failed, ..)| *failed);
            let failed = before + usize::from(completed.kind != OpType::Ok);
            nodes.insert(node, (failed, invoked, completed));
        }
    }
    nodes.retain(|_, (.., completed)| completed.kind != OpType::Ok);
    let (node, (failed, invoked, completed)) = nodes.first_key_value()?;
    let names: Vec<&str> = nodes.keys().copied().collect();
    let reason = Reason::new(format!(
        "{} made no progress after the faults ended",
        listed(&names)
    ));
    let error = completed
        .error
        .as_ref()
        .map(|error| format!(" with {error}"));
    let detail = format!(
        "On a calm network, after {} s to recover, {node} failed {}. The last `{}` ended at {:.3} s{}.",
        plan.recovery_time.as_secs_f64(),
        counted(*failed, "operation"),
        invoked.f,
        completed.time as f64 / 1e9,
        error.unwrap_or_default()
    );
    let mut reason = reason.of_kind(NO_PROGRESS).because(detail, [invoked.index]);
    reason.name_nodes(names);
    let reason = with_states(reason, &run.last_states, plan.setting.nodes.len());
    Some(Finding::new(Kind::NoProgress, reason))
}

const NO_PROGRESS: &str = "a node made no progress";

fn unsettled(check: &Unsettled, nodes: usize) -> Finding {
    let place: &String = &check.place;
    let origin = format!(" (`eventually` at {place}, after the faults ended)");
    let reason = with_states(of_message(&check.message, &origin), &check.states, nodes);
    Finding {
        place: Some(place.clone()),
        ..Finding::new(Kind::NoProgress, reason)
    }
}
