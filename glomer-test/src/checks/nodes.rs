//! Finds what the driver saw of the nodes: an early end, errors, and checks or options without an effect.

use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::problem::Problem;
use glomer_engine::internal::engine::stderr::Panic;
use glomer_runtime::Error;

use super::finding::{Finding, Kind};

pub(super) fn findings(run: &Run, plan: &Plan) -> Vec<Finding> {
    let mut all = Vec::new();
    let panics = &run.stderr.panics;
    let fatal = run.problem.as_ref().and_then(|problem| {
        let has_ended = problem.has_ended_by_itself();
        panics
            .iter()
            .rfind(|panic| has_ended && problem.node.as_ref() == Some(&panic.node))
    });
    if let Some(problem) = &run.problem {
        all.push(Finding::EarlyEnd {
            kind: kind_of_early_end(run, problem),
            problem: Box::new(problem.clone()),
            panic: fatal.cloned(),
        });
    }
    if let Some(first) = run.node_errors.causes.first() {
        all.push(Finding::NodeErrors {
            place: first.place().map(str::to_owned),
        });
    }
    let is_other = |panic: &&Panic| fatal.is_none_or(|fatal| fatal.place != panic.place);
    if let Some(first) = panics.iter().find(is_other) {
        all.push(Finding::Panicked(first.clone()));
    }
    // After a failed check of `eventually`, the later ones do not run.
    if run.unsettled.is_none() {
        let idle = run
            .checked_states
            .iter()
            .find_map(|checked| checked.clone().err());
        if run.epilogue.has_unreadable_state {
            all.extend(idle.map(Finding::UnreadableState));
        } else {
            all.extend(idle.map(Finding::IdleInvariant));
        }
    }
    for name in plan.setting.choices.keys() {
        if !run.choices.contains_key(name) {
            all.push(Finding::UnusedOption(name.clone()));
        }
    }
    all.extend(run.doubts.iter().cloned().map(Finding::Reported));
    all.extend(run.impact.missed_file.clone().map(Finding::OutsideData));
    all.extend(
        run.impact
            .inherited_file
            .clone()
            .map(Finding::InheritedData),
    );
    all.extend(unasked(plan));
    all.extend(refused_message(run, plan));
    all
}

/// Finds nodes without a client. Only the clients of a custom workload ask other nodes.
fn unasked(plan: &Plan) -> Option<Finding> {
    let nodes = plan.setting.client_nodes();
    let clients = plan.setting.concurrency;
    // A history of another tool may not say how many clients it had.
    let lacks_clients = (1..nodes.len()).contains(&clients) && !plan.workload.is_custom();
    lacks_clients.then(|| Finding::Unasked(nodes[clients..].to_vec()))
}

/// Finds a message of a node that its receiver could not read. Other errors, such as timeouts, also happen to
/// correct nodes.
fn refused_message(run: &Run, plan: &Plan) -> Option<Finding> {
    let first = run
        .unhandled
        .iter()
        .map(|event| &event.error)
        .position(|error| {
            matches!(error.code, Error::MALFORMED_REQUEST | Error::NOT_SUPPORTED)
                && error
                    .sender
                    .as_ref()
                    .is_some_and(|sender| plan.setting.nodes.contains(sender))
        });
    first.map(Finding::RefusedMessage)
}

fn kind_of_early_end(run: &Run, problem: &Problem) -> Kind {
    if problem.breaks_invariant() {
        return Kind::BrokenInvariant;
    }
    // If the node reported an error, that error explains the refusal, and so ranks before it.
    let has_error = run
        .node_errors
        .causes
        .iter()
        .any(|cause| Some(&cause.node) == problem.node.as_ref());
    if problem.is_refused_start() && has_error {
        return Kind::RefusedStart;
    }
    if problem.is_violation() {
        return Kind::BrokenProtocol;
    }
    Kind::CutShort
}
