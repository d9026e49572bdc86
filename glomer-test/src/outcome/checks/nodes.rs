//! Finds what the driver saw of the nodes: an early end, errors, and checks or options without an effect.

use crate::drivers::run::Run;
use crate::engine::problem::Problem;
use crate::faults::plan::Plan;
use crate::internal::listed;
use crate::outcome::finding::{Finding, Kind};
use crate::outcome::incident;
use crate::verdict::Reason;

pub(super) fn findings(run: &Run, plan: &Plan) -> Vec<Finding> {
    let problem = run.problem.as_ref().map(|problem| early_end(run, problem));
    let former = run.epilogue.former_doubts.iter().flatten();
    let unused = run
        .node_errors
        .unused_functions
        .iter()
        .chain(former)
        .map(|warning| {
            // The node or an earlier version wrote the warning, with its remedy.
            let reason = match warning.split_once("; ") {
                Some((what, remedy)) => Reason::new(what).because(remedy, []),
                None => Reason::new(warning),
            };
            Finding::new(Kind::Doubt, reason)
        });
    let options = plan.setting.choices.keys();
    let options = options.filter(|name| !run.choices.contains_key(*name));
    let options = options.map(|name| {
        let reason = Reason::new(format!("no node offered the option `{name}`"));
        Finding::new(Kind::UnusedOption, reason)
    });
    let doubts = run.doubts.iter().map(Reason::new).chain(unasked(plan));
    let doubts = doubts.map(|reason| Finding::new(Kind::Doubt, reason));
    let single = [problem, errors(run), idle_invariant(run)];
    let single = single.into_iter().flatten();
    single.chain(unused).chain(options).chain(doubts).collect()
}

/// Returns the reason for nodes without a client. Only the clients of a user's workload ask other nodes.
fn unasked(plan: &Plan) -> Option<Reason> {
    let (nodes, clients) = (&plan.setting.nodes, plan.setting.concurrency);
    let unasked: Vec<&str> = nodes.iter().skip(clients).map(String::as_str).collect();
    // A history of another tool may not say how many clients it had.
    if clients == 0 || unasked.is_empty() || plan.workload.is_own() {
        return None;
    }
    let reason = Reason::new(match unasked.len() {
        ..=3 => format!("no client asked {}", listed(&unasked)),
        count => format!("no client asked {count} of the {} nodes", nodes.len()),
    });
    let remedy: String = format!("Raise the concurrency from {clients} to {}.", nodes.len());
    Some(reason.because(remedy, []))
}

fn early_end(run: &Run, problem: &Problem) -> Finding {
    let mut causes = run.node_errors.causes.iter();
    let kind = match problem.name() {
        "invariant" => Kind::BrokenInvariant,
        "init-failed" | "setup-failed"
            if causes.any(|cause| Some(&cause.node) == problem.node.as_ref()) =>
        {
            Kind::RefusedStart
        }
        _ if problem.is_violation() => Kind::BrokenProtocol,
        _ => Kind::CutShort,
    };
    Finding {
        name: problem.name().to_owned(),
        place: problem.place().map(str::to_owned),
        ..Finding::new(kind, incident::of_problem(run, problem))
    }
}

/// Returns the errors of nodes. Another run may have them on other nodes and in other numbers.
fn errors(run: &Run) -> Option<Finding> {
    let first = run.node_errors.causes.first()?;
    Some(Finding {
        name: "node-error".to_owned(),
        place: first.place().map(str::to_owned),
        ..Finding::new(Kind::NodeError, incident::of_errors(run))
    })
}

fn idle_invariant(run: &Run) -> Option<Finding> {
    let mut idle = run.checked_states.iter().filter_map(|it| it.as_ref().err());
    // After a failed check of `eventually`, the later ones do not run.
    let why: &String = idle.next().filter(|_| run.unsettled.is_none())?;
    let reason = Reason::new("an invariant checked no state");
    let reason = reason.because(format!("{}.", why.trim_end_matches('.')), []);
    Some(Finding::new(Kind::IdleInvariant, reason))
}
