//! Finds out which [`suspects`] caused a failure: it repeats the run without each.

use std::io;
use std::time::Duration;

use glomer_engine::faults::{ChangedFate, MessageChange};
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::{Experiment, MessageOnLink};

use super::what_if::keeps_results;
use super::{Nodes, Purpose, run_unless_check_crashes};
use crate::explanation::collect::suspects::suspects;
use crate::explanation::draft::Focus;
use crate::explanation::experiments::Cause;
use crate::explanation::facts::Suspect;
use crate::explanation::index::Index;
use crate::results::Ending;
use crate::results::tested::Tested;

/// Returns the causes of a failure, at most one of each kind.
pub(super) fn causes(tested: &Tested, nodes: &dyn Nodes) -> io::Result<Vec<Cause>> {
    let Some(focus) = tested.decisive_reason().map(Focus::new) else {
        return Ok(Vec::new());
    };
    let index = Index::new(&tested.run, &tested.plan, None);
    let suspects = suspects(&focus, tested.results.why.names_kill_of_all, &index);
    let mut causes = Vec::new();
    for of_kind in suspects.chunk_by(Suspect::is_like) {
        // Each of two copies may be enough for the failure, so the earlier suspects stay out, too.
        let mut experiment = Experiment::default();
        for suspect in of_kind {
            let without_earlier = experiment.clone();
            take_out(suspect.cause(), &mut experiment, &tested.run);
            if !nodes.is_interrupted()
                && passes(tested, experiment.clone(), nodes)?
                && order_matters(suspect, tested, without_earlier, nodes)?
            {
                causes.push(suspect.cause());
                break;
            }
        }
    }
    for cause in &tested.results.why.unconfirmed {
        let mut experiment = Experiment::default();
        take_out(*cause, &mut experiment, &tested.run);
        if !causes.contains(cause) && !nodes.is_interrupted() && passes(tested, experiment, nodes)?
        {
            causes.push(*cause);
        }
    }
    Ok(causes)
}

fn take_out(cause: Cause, experiment: &mut Experiment, run: &Run) {
    match cause {
        Cause::Message(id) => experiment.prompt.extend(on_link(run, id)),
        Cause::LostMemory => experiment.keeps_memory = true,
        Cause::StaleReads => experiment.has_fresh_reads = true,
    }
}

/// A run that passes with a prompt message shows only that its delay matters, or that any change hides the failure.
/// If the message was overtaken, the run must also pass when the newer one waits for it, and fail when it is later still.
fn order_matters(
    suspect: &Suspect<'_>,
    tested: &Tested,
    experiment: Experiment,
    nodes: &dyn Nodes,
) -> io::Result<bool> {
    let Suspect::Overtaken { old, new, time } = suspect else {
        return Ok(true);
    };
    let fate = ChangedFate::Delay(Duration::from_nanos(time.abs_diff(new.sent.time) + 1));
    let passes_with_late = |id: u64| {
        let change = on_link(&tested.run, id)
            .map(|late| MessageChange::new(&late.from, &late.to, late.number, fate));
        passes(
            tested,
            Experiment {
                change,
                ..experiment.clone()
            },
            nodes,
        )
    };
    Ok(passes_with_late(new.sent.id)? && !passes_with_late(old.sent.id)?)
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
    // A small run may be inconclusive. That confirms a message, but the sentence on lost memory says "valid".
    let worst = if experiment.keeps_memory {
        Ending::Valid
    } else {
        Ending::Unknown
    };
    let mut plan = tested.plan.clone();
    plan.setting.experiment = Experiment {
        full_speed: plan.setting.experiment.full_speed,
        ..experiment
    };
    let tried = run_unless_check_crashes(nodes, tested.case.clone(), plan, Purpose::Experiment)?;
    Ok(tried.is_some_and(|tried| tried.ending() <= worst && keeps_results(tested, &tried)))
}
