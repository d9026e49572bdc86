//! Liveness checks: finds nodes that are stuck after the faults have ended.

use glomer_engine::faults::Effect;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::workloads::{Echo, Workload};
use glomer_runtime::sim::Health;

use super::finding::Finding;
use super::symptom::Symptom;

/// Returns the findings of stuck nodes, and of a check of the states that did not hold in the end.
pub(super) fn findings(run: &Run, plan: &Plan) -> Vec<Finding> {
    let mut findings = Vec::new();
    findings.extend(run.unsettled.clone().map(Finding::Unsettled));
    findings.extend(stuck_nodes(run, plan));
    findings.extend(allowed_miss(run, plan));
    findings
}

/// Returns the finding for the first probe that a node missed although the workload allows that.
fn allowed_miss(run: &Run, plan: &Plan) -> Option<Finding> {
    let epilogue = &run.epilogue;
    let first = epilogue.first_isolated.as_ref()?;
    let lacks_write = epilogue.isolated > 0 && epilogue.stuck.is_empty();
    Some(match Symptom::new(first, run, plan) {
        Some(symptom) if lacks_write => Finding::NotReplicated(first.clone(), Box::new(symptom)),
        _ => Finding::ProbeMiss(first.clone()),
    })
}

fn stuck_nodes(run: &Run, plan: &Plan) -> Option<Finding> {
    let symptoms = symptoms(run, plan);
    if symptoms.is_empty() {
        return None;
    }
    Some(match run.epilogue.failed_failover().cloned() {
        Some(failover) => Finding::NoFailover { failover, symptoms },
        None => Finding::Stuck {
            is_excused: !plan.setting.requires_progress
                || may_be_followers(&symptoms, run, plan)
                || may_stop(run),
            symptoms,
        },
    })
}

/// Returns whether the stuck nodes may be correct followers, which refuse requests while another node serves.
fn may_be_followers(symptoms: &[Symptom], run: &Run, plan: &Plan) -> bool {
    !plan.workload.is_built_in(Echo::NAME)
        && run.epilogue.stuck.len() < plan.setting.client_nodes().len()
        && symptoms.iter().all(|symptom| symptom.is_refused)
}

/// Returns whether a correct cluster may have to stop, because it lost durable data. A panic that ended a node has a
/// finding of its own.
pub(super) fn may_stop(run: &Run) -> bool {
    let may_lack_data = run.schedule.effects().any(|effect| {
        matches!(
            effect,
            Effect::Wipe(_) | Effect::DiskHealth(_, Health::Lying)
        )
    });
    may_lack_data || !run.node_errors.ended.is_empty()
}

/// Returns one symptom for each stuck node, in the order of the clients' nodes.
fn symptoms(run: &Run, plan: &Plan) -> Vec<Symptom> {
    let mut symptoms: Vec<Symptom> = Vec::new();
    for home in &plan.setting.nodes {
        let stuck = run.epilogue.stuck.iter().find(|stuck| stuck.node == *home);
        let Some(symptom) = stuck.and_then(|stuck| Symptom::new(stuck, run, plan)) else {
            continue;
        };
        // The clients of several nodes may wait for the same one. The first of them to fail shows the most.
        match symptoms.iter_mut().find(|other| other.node == symptom.node) {
            Some(other) if symptom.start() < other.start() => *other = symptom,
            Some(_) => {}
            None => symptoms.push(symptom),
        }
    }
    symptoms
}
