//! Finds out which [suspects](crate::explanation::suspects) caused a failure: it repeats the run without each.

use std::io;

use glomer_checkers_core::history::OpType;
use glomer_checkers_core::verdict::Validity;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::{Experiment, MessageOnLink};

use super::{Nodes, Purpose, run_unless_check_crashes};
use crate::explanation::suspects::Cause;
use crate::results::Ending;
use crate::results::tested::Tested;

/// Returns the run with the causes of its failure, at most one of each kind.
pub(super) fn with_causes(tested: Tested, nodes: &dyn Nodes) -> Tested {
    // If runs differ, a valid one says nothing about the experiment.
    let is_repeatable = tested.can_run_again() && tested.run.timing.unrepeatable().is_none();
    if tested.results.validity != Validity::False || !is_repeatable {
        return tested;
    }
    match causes(&tested, nodes) {
        Ok(causes) if causes.is_empty() => tested,
        Ok(causes) => tested.amended(|_, remarks| remarks.causes = causes),
        // A full disk must not hide the failure.
        Err(error) => tested.amended(|_, remarks| {
            remarks.warnings.push(format!(
                "the run could not be repeated, so its explanation may lack a cause: {error}"
            ));
        }),
    }
}

fn causes(tested: &Tested, nodes: &dyn Nodes) -> io::Result<Vec<Cause>> {
    let suspects = tested.results.why.suspects(&tested.run, &tested.plan);
    let mut causes = Vec::new();
    for of_kind in suspects.chunk_by(|one, other| one.kind == other.kind) {
        // Each of two copies may be enough for the failure, so the earlier suspects stay out, too.
        let mut experiment = Experiment::default();
        for suspect in of_kind {
            match suspect.cause {
                Cause::Message(id) => experiment.prompt.extend(on_link(&tested.run, id)),
                Cause::LostMemory => experiment.keeps_memory = true,
            }
            if !nodes.is_interrupted() && passes(tested, experiment.clone(), nodes)? {
                causes.push(suspect.cause);
                break;
            }
        }
    }
    Ok(causes)
}

fn on_link(run: &Run, id: u64) -> Option<MessageOnLink> {
    let sent = run.journal.events().iter().find(|event| event.id == id)?;
    Some(MessageOnLink {
        from: sent.src.to_string(),
        to: sent.dest.to_string(),
        number: *run.journal.numbers_on_links().get(&id)?,
    })
}

fn passes(tested: &Tested, experiment: Experiment, nodes: &dyn Nodes) -> io::Result<bool> {
    let mut plan = tested.plan.clone();
    plan.setting.experiment = experiment;
    let tried = run_unless_check_crashes(nodes, tested.case.clone(), plan, Purpose::Experiment)?;
    // A small run may be inconclusive. But with fewer results, the experiment may only hide the failure.
    Ok(tried.is_some_and(|tried| {
        tried.ending() < Ending::Invalid && successes(&tried.run) >= successes(&tested.run)
    }))
}

/// Counts the successful operations of the schedule. Final reads are retried anyway.
fn successes(run: &Run) -> usize {
    let scheduled = run
        .history
        .pairs()
        .into_iter()
        .take(run.schedule.operations.len());
    scheduled
        .filter(|(_, end)| end.is_some_and(|end| end.kind == OpType::Ok))
        .count()
}
