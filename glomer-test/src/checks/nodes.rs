//! Finds what the driver saw of the nodes: an early end, errors, and checks or options without an effect.

use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::problem::Problem;
use glomer_runtime::Error;
use glomer_runtime::internal::is_self_waking;

use crate::judge::finding::{Finding, Kind};

pub(super) fn findings(run: &Run, plan: &Plan) -> Vec<Finding> {
    let mut all: Vec<Finding> = run
        .problem
        .iter()
        .map(|problem| early_end(run, problem))
        .collect();
    all.extend(
        run.node_errors
            .causes
            .first()
            .map(|first| Finding::NodeErrors {
                place: first.place().map(str::to_owned),
            }),
    );
    let panic = run.journal.stderr.panics.first();
    all.extend(panic.cloned().map(Finding::Panicked));
    // After a failed check of `eventually`, the later ones do not run.
    let idle = run
        .checked_states
        .iter()
        .find_map(|checked| checked.clone().err());
    if run.unsettled.is_none() {
        all.extend(idle.map(Finding::IdleInvariant));
    }
    let reported = |what: &str, remedy: Option<&str>| Finding::Reported {
        what: what.to_owned(),
        remedy: remedy.map(str::to_owned),
    };
    let former = run.epilogue.former_doubts.iter().flatten();
    // A long computation wakes itself, too, so that warning is no caveat.
    let unused = run.node_errors.unused_functions.iter();
    for warning in unused.filter(|text| !is_self_waking(text)).chain(former) {
        // The node or an earlier version wrote the warning, with its remedy.
        let (what, remedy) = warning.split_once("; ").unzip();
        all.push(reported(what.unwrap_or(warning), remedy));
    }
    let options = plan
        .setting
        .choices
        .keys()
        .filter(|name| !run.choices.contains_key(*name));
    all.extend(options.cloned().map(Finding::UnusedOption));
    all.extend(run.doubts.iter().map(|caveat| reported(caveat, None)));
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

fn early_end(run: &Run, problem: &Problem) -> Finding {
    let mut causes = run.node_errors.causes.iter();
    let kind = match problem.kind {
        _ if problem.breaks_invariant() => Kind::BrokenInvariant,
        _ if problem.is_refused_start()
            && causes.any(|cause| Some(&cause.node) == problem.node.as_ref()) =>
        {
            Kind::RefusedStart
        }
        _ if problem.is_violation() => Kind::BrokenProtocol,
        _ => Kind::CutShort,
    };
    Finding::EarlyEnd {
        kind,
        problem: Box::new(problem.clone()),
    }
}
