//! Finds out which [`suspects`] caused a failure: it repeats the run without each.
//!
//! Most timeouts, duplicates and reordered messages do no harm, so an explanation blames one only if the run passes
//! without it. Likewise, it blames the disks only if the run passes when killed nodes keep their memory, and `seq-kv`
//! only if the run passes without stale reads.

use std::io;
use std::time::Duration;

use glomer_engine::faults::{ChangedFate, MessageChange};
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::{Experiment, MessageOnLink};

use crate::explanation::collect::suspects::suspects;
use crate::explanation::draft::Focus;
use crate::explanation::experiments::{Cause, Experiments};
use crate::explanation::facts::Suspect;
use crate::explanation::index::{Index, is_small};
use crate::results::Ending;
use crate::results::tested::Tested;
use crate::search::budget::Budget;
use crate::search::sameness::keeps_results;

/// Returns the causes of a failure, at most one of each kind, and the events that proved harmless.
pub(super) fn causes(tested: &Tested, budget: &mut Budget<'_>) -> io::Result<Experiments> {
    let mut found = Experiments::default();
    let Some(focus) = tested.decisive_reason().map(Focus::new) else {
        return Ok(found);
    };
    let index = Index::new(&tested.run, &tested.plan, None);
    let suspects = suspects(&focus, tested.results.why.names_kill_of_all, &index);
    let mut known: Vec<(Vec<Cause>, Option<bool>)> = Vec::new();
    let mut passes_without =
        |causes: &[Cause], budget: &mut Budget<'_>| -> io::Result<Option<bool>> {
            let mut causes = causes.to_vec();
            causes.dedup();
            if let Some((_, result)) = known.iter().find(|(earlier, _)| *earlier == causes) {
                return Ok(*result);
            }
            let result = passes(tested, without(&causes, &tested.run), budget)?;
            known.push((causes, result));
            Ok(result)
        };

    for of_kind in suspects.chunk_by(Suspect::is_like) {
        // Each of two copies may be enough for the failure, so the earlier suspects stay out, too.
        let taken_out = Vec::from_iter(of_kind.iter().map(Suspect::cause));
        for (index, suspect) in of_kind.iter().enumerate() {
            let without_earlier = without(&taken_out[..index], &tested.run);
            if passes_without(&taken_out[..=index], budget)? == Some(true)
                && order_matters(suspect, tested, without_earlier, budget)?
            {
                found.causes.push(suspect.cause());
                break;
            }
        }
    }

    let mut named = tested.results.why.possible_causes.clone();
    named.dedup();
    // In a long run, a change to one message shifts all that follows.
    named.retain(|cause| is_small(&tested.run) || !matches!(cause, Cause::Message(_)));
    for cause in named {
        match passes_without(&[cause], budget)? {
            Some(true) => found.causes.push(cause),
            Some(false) => found.harmless.push(cause),
            None => {}
        }
    }
    Ok(found)
}

fn without(causes: &[Cause], run: &Run) -> Experiment {
    let mut experiment = Experiment::default();
    for cause in causes {
        match cause {
            Cause::Message(id) => experiment.prompt.extend(on_link(run, *id)),
            Cause::LostMemory => experiment.keeps_memory = true,
            Cause::StaleReads => experiment.has_fresh_reads = true,
        }
    }
    experiment
}

/// A run that passes with a prompt message shows only that its delay matters, or that any change hides the failure.
/// If the message was overtaken, the run must also pass when the newer one waits for it, and fail when it is later still.
fn order_matters(
    suspect: &Suspect<'_>,
    tested: &Tested,
    experiment: Experiment,
    budget: &mut Budget<'_>,
) -> io::Result<bool> {
    let Suspect::Overtaken { old, new, time } = suspect else {
        return Ok(true);
    };
    let fate = ChangedFate::Delay(Duration::from_nanos(time.abs_diff(new.sent.time) + 1));
    let mut passes_with_late = |id: u64| {
        let change = on_link(&tested.run, id)
            .map(|late| MessageChange::new(&late.from, &late.to, late.number, fate));
        passes(
            tested,
            Experiment {
                change,
                ..experiment.clone()
            },
            budget,
        )
    };
    Ok(passes_with_late(new.sent.id)? == Some(true)
        && passes_with_late(old.sent.id)? == Some(false))
}

fn on_link(run: &Run, id: u64) -> Option<MessageOnLink> {
    let sent = run.journal.events().iter().find(|event| event.id == id)?;
    Some(MessageOnLink {
        from: sent.src.to_string(),
        to: sent.dest.to_string(),
        number: *run.journal.numbers_on_links().get(&id)?,
    })
}

/// Returns `None` if the experiment did not take place, or only hid the failure from the clients.
fn passes(
    tested: &Tested,
    experiment: Experiment,
    budget: &mut Budget<'_>,
) -> io::Result<Option<bool>> {
    // A small run may be inconclusive. That confirms a message, but the sentence on lost memory says "valid".
    let worst = if experiment.keeps_memory {
        Ending::Valid
    } else {
        Ending::Unknown
    };
    let mut plan = tested.plan.clone();
    plan.setting.experiment = Experiment {
        full_speed_since: plan.setting.experiment.full_speed_since,
        max_work: plan.setting.experiment.max_work,
        ..experiment
    };
    let tried = budget.experiment(tested.case.clone(), plan)?;
    Ok(tried.and_then(|tried| {
        let passes = tried.ending() <= worst;
        (!passes || keeps_results(tested, &tried)).then_some(passes)
    }))
}
