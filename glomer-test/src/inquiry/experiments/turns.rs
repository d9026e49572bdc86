//! Replays a failed run, to see its [`Turns`].

use std::io;

use glomer_checkers_core::internal::ReasonExt;
use glomer_checkers_core::verdict::Reason;
use glomer_engine::internal::Follow;
use glomer_engine::internal::drivers::run::Run;

use super::trail::replay;
use crate::explanation::collect::{cited, incident};
use crate::explanation::draft::Focus;
use crate::explanation::index::{Index, MAX_EVENTS};
use crate::explanation::turns::choose::choose;
use crate::explanation::turns::{Turn, Turns, read};
use crate::explanation::words::states;
use crate::inquiry::Inquiry;
use crate::inquiry::budget::Budget;
use crate::judge::Trial;

/// Returns the chosen turns, and all. Returns `None` if the run is too large or too slow for them, or its replay
/// differs. `replayed` is an earlier replay with all states, if there is one.
pub(super) fn turns(
    inquiry: &Inquiry,
    mut replayed: Option<Run>,
    budget: &mut Budget<'_>,
) -> io::Result<Option<(Turns, Vec<Turn>)>> {
    let trial = &inquiry.trial;
    // A replay would wait again for a node that hangs.
    let problem = trial.detailed_problem();
    let is_slow = problem.is_some_and(|problem| !problem.has_ended_by_itself());
    if is_slow || trial.is_obvious() || trial.run.journal.count() > MAX_EVENTS {
        return Ok(None);
    }
    if replayed.is_none() {
        replayed = replay(trial, &Follow::states(), budget)?;
    }
    let Some(mut replay) = replayed else {
        return Ok(None);
    };

    // After a gap, a function would get the changes of others.
    let why = inquiry.explanation();
    // A node that has exited is explained by its log and its last messages.
    let reason = if problem.is_some() {
        None
    } else {
        why.decisive_reason()
    };
    let failed = reason.map_or(trial.run.end(), |reason| time_of_failure(trial, reason));
    if let Some(gap) = replay.sightings.exact_until {
        if gap <= failed {
            return Ok(None);
        }
        replay.sightings.all.retain(|sighting| sighting.time < gap);
    }

    let index = Index::of_trial(trial, None);
    let mut all = read::turns(&replay, &index);
    // A node without a handler of `init` only creates its state.
    all.retain(|read| read.turn.time >= 0 || read.turn.function.is_some());
    if all.is_empty() {
        return Ok(None);
    }

    let chosen = reason.map(|reason| {
        // A checker that misses something has no later operation to cite.
        let end = match incident::explained_by(&trial.run, reason) {
            Some(_) => failed,
            None => failed.max(trial.run.epilogue.cut.unwrap_or(i64::MAX)),
        };
        let before = &all[..all.partition_point(|read| read.turn.time <= end)];
        let first_states = read::first_states(&replay);
        let has_states = !first_states.is_empty();
        let trails = &inquiry.experiments.trails;
        Turns {
            recorded_until: replay.sightings.exact_until,
            always_different: states::differing_paths(&first_states),
            ..choose(before, has_states, &Focus::new(reason), trails)
        }
    });
    let all = all.into_iter().map(|read| read.turn).collect();
    Ok(Some((chosen.unwrap_or_default(), all)))
}

fn time_of_failure(Trial { run, plan, .. }: &Trial, reason: &Reason) -> i64 {
    if let Some(turn) = incident::explained_by(run, reason) {
        return turn.time;
    }
    // A reason that cites only the missing write is about all later reads.
    let mut operations = run
        .entries()
        .filter(|op| reason.operations().contains(&op.index));
    if reason.is_of_convergence() && operations.all(|op| plan.workload.is_write(op)) {
        return i64::MAX;
    }
    *cited::times(&Focus::new(reason), run).end()
}
