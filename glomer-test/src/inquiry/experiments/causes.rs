//! Finds out which [`suspects`] caused a failure: it repeats the run without each.
//!
//! Most timeouts, duplicates and reordered messages do no harm, so an explanation blames one only if the run passes
//! without it. Likewise, it blames the disks only if the run passes when killed nodes keep their memory, and `seq-kv`
//! only if the run passes without stale reads. It names crashes only if the run needs each of its faults.

use std::io;
use std::time::Duration;

use glomer_engine::faults::{ChangedFate, MessageChange};
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::{Experiment, MessageOnLink};

use crate::explanation::Explanation;
use crate::explanation::collect::suspects::suspects;
use crate::explanation::draft::Focus;
use crate::explanation::experiments::Cause;
use crate::explanation::facts::Suspect;
use crate::explanation::index::Index;
use crate::inquiry::base::Base;
use crate::inquiry::budget::Budget;
use crate::inquiry::sameness::{keeps_results, shows_same_bug};
use crate::judge::Ending;
use crate::judge::Trial;

/// Maximum number of faults of which each is left out in turn.
const MAX_FAULTS: usize = 12;
/// The further delay of a timed-out or copied message in its control.
const CONTROL_DELAY: Duration = Duration::from_micros(100);

/// Returns the causes of a failure, at most one of each kind.
pub(super) fn causes(
    trial: &Trial,
    why: &Explanation,
    is_minimal: bool,
    budget: &mut Budget<'_>,
) -> io::Result<Vec<Cause>> {
    let run = &trial.run;
    let index = Index::of_trial(trial, None);
    let suspects = why.decisive_reason().map_or(Vec::new(), |reason| {
        suspects(&Focus::new(reason), why.names_kill_of_all, &index)
    });

    let mut found = Vec::new();
    for of_kind in suspects.chunk_by(Suspect::is_like) {
        // Each of two copies may be enough for the failure, so the earlier suspects stay out, too.
        let taken_out: Vec<Cause> = of_kind.iter().map(Suspect::cause).collect();
        for (index, suspect) in of_kind.iter().enumerate() {
            if passes(trial, without(&taken_out[..=index], run), budget)? == Some(true)
                && survives_control(suspect, trial, without(&taken_out[..index], run), budget)?
            {
                found.push(suspect.cause());
                break;
            }
        }
    }

    // This comes last, because it may use up the budget of a large run.
    let has_crash = has_restart(run) || !run.journal.crashes().is_empty();
    if has_crash && (is_minimal || needs_each_fault(trial, budget)?) {
        found.push(Cause::EachFault);
    }
    Ok(found)
}

/// Returns whether the removal of any single fault ends the failure, as in the replay of a smallest run.
fn needs_each_fault(trial: &Trial, budget: &mut Budget<'_>) -> io::Result<bool> {
    let Some(schedule) = trial.schedule() else {
        return Ok(false);
    };
    if schedule.removable_faults() > MAX_FAULTS {
        return Ok(false);
    }

    let base = Base::new(trial);
    // The first indices are the nodes' options and the final crash, which only follows the faults.
    let first = schedule.choices.len() + usize::from(schedule.final_crash.is_some());
    for index in first..schedule.removable_faults() {
        let Some((case, plan)) = base.input(schedule.without_faults(index..index + 1)) else {
            return Ok(false);
        };
        let tried = budget.experiment(case, plan)?;
        if tried.is_none_or(|tried| shows_same_bug(trial, &tried)) {
            return Ok(false);
        }
    }
    Ok(true)
}

fn without(causes: &[Cause], run: &Run) -> Experiment {
    let mut experiment = Experiment::default();
    for cause in causes {
        match cause {
            Cause::Message(id) => experiment.prompt.extend(on_link(run, *id)),
            Cause::LostMemory => experiment.keeps_memory = true,
            Cause::StaleReads => experiment.has_fresh_reads = true,
            Cause::EachFault => unreachable!("faults are removed from the schedule"),
        }
    }
    experiment
}

/// A run that passes with a prompt message shows only that its fate matters, or that any change hides the failure. So the
/// run must still fail when the message is later still. If the message was overtaken, the run must also pass when the
/// newer one waits for it.
fn survives_control(
    suspect: &Suspect<'_>,
    trial: &Trial,
    experiment: Experiment,
    budget: &mut Budget<'_>,
) -> io::Result<bool> {
    let Cause::Message(id) = suspect.cause() else {
        return Ok(true);
    };
    let mut passes_with_late = |id: u64, delay: Duration| {
        let change = on_link(&trial.run, id).map(|late| {
            MessageChange::new(&late.from, &late.to, late.number, ChangedFate::Delay(delay))
        });
        passes(
            trial,
            Experiment {
                change,
                ..experiment.clone()
            },
            budget,
        )
    };

    let (late, delay) = match suspect {
        Suspect::Overtaken { new, time, .. } => {
            let delay = Duration::from_nanos(time.abs_diff(new.sent.time) + 1);
            if passes_with_late(new.sent.id, delay)? != Some(true) {
                return Ok(false);
            }
            (id, delay)
        }
        // A later request would draw another latency for its reply, which might then come in time.
        Suspect::Timeout {
            reply: Some(reply), ..
        } => (reply.sent.id, CONTROL_DELAY),
        // A delay would change the latencies of both replies. The record shows what the service did with each copy.
        Suspect::CopiedRequest(_) => return Ok(true),
        _ => (id, CONTROL_DELAY),
    };
    Ok(passes_with_late(late, delay)? == Some(false))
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
    trial: &Trial,
    experiment: Experiment,
    budget: &mut Budget<'_>,
) -> io::Result<Option<bool>> {
    // A small run may be inconclusive. That confirms a message, but the sentence on lost memory says "valid".
    let worst = if experiment.keeps_memory {
        Ending::Valid
    } else {
        Ending::Unknown
    };
    let mut plan = trial.plan.clone();
    plan.experiment = Experiment {
        full_speed_since: plan.experiment.full_speed_since,
        max_work: plan.experiment.max_work,
        ..experiment
    };
    let tried = budget.experiment(trial.case.clone(), plan)?;
    Ok(tried.and_then(|tried| {
        let passes = tried.ending() <= worst;
        (!passes || keeps_results(trial, &tried)).then_some(passes)
    }))
}

fn has_restart(run: &Run) -> bool {
    let mut faults = run.journal.faults().iter();
    faults.any(|fault| run.schedule.nodes.iter().any(|node| fault.killed(node)))
}
