//! Replays a failed run, to see its [`Turns`].

use std::io;

use glomer_checkers_core::internal::ReasonExt;
use glomer_checkers_core::verdict::Reason;
use glomer_engine::internal::Follow;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::sightings::BEFORE_START;
use glomer_engine::workloads::Markers;
use glomer_runtime::internal::WHOLE_STATE;

use super::has_restart;
use super::trail::replay;
use crate::checks::finding::Finding;
use crate::explanation::collect::{cited, incident};
use crate::explanation::draft::Focus;
use crate::explanation::index::{Index, MAX_EVENTS};
use crate::explanation::trail::{Sight, Trail};
use crate::explanation::turns::choose::{Failure, MAX_ROWS, choose, choose_few};
use crate::explanation::turns::{Turns, read};
use crate::inquiry::Inquiry;
use crate::inquiry::budget::Budget;
use crate::judge::Trial;

/// Returns `None` if the run needs no turns, is too large for them, or its replay differs. `replayed` is an earlier
/// replay with all states, if there is one.
pub(super) fn turns(
    inquiry: &Inquiry,
    is_minimal: bool,
    replayed: Option<Run>,
    budget: &mut Budget<'_>,
) -> io::Result<Option<Turns>> {
    let trial = &inquiry.trial;
    let run = &trial.run;
    if is_explained(trial) || run.journal.count() > MAX_EVENTS {
        return Ok(None);
    }
    let why = inquiry.explanation();
    let Some((finding, reason)) = trial.failure().zip(why.decisive_reason()) else {
        return Ok(None);
    };
    let failure = kind_of_failure(run, finding, reason);

    // Beside a trail that reaches the wrong answer, and in a large run without a topic, only a few key turns are worth reading.
    let trails = &inquiry.experiments.trails[..];
    let is_large = run.schedule.operations.len() > MAX_ROWS;
    let needs_few = is_large && trial.topics().is_empty()
        || trails.first().is_some_and(Trail::reaches_witnesses);
    let needed = if (is_minimal || trial.rules.is_shrunk) && !is_large {
        needed_operations(run, trails)
    } else {
        Vec::new()
    };
    let has_key_turns =
        failure == Failure::Other || !is_large && has_restart(run) || !needed.is_empty();
    if needs_few && !(has_key_turns && trails.iter().any(|trail| trail.has_states)) {
        return Ok(None);
    }

    // A checker that misses something has no later operation to cite.
    let failed = time_of_failure(trial, reason);
    let end = if needs_few || failure == Failure::Turn {
        failed
    } else {
        failed.max(run.epilogue.cut.unwrap_or(i64::MAX))
    };
    let Some(replay) = replay_until(trial, failed, end, replayed, budget)? else {
        return Ok(None);
    };

    let index = Index::of_trial(trial, None);
    let all = read::turns(&replay, &index);
    let trails = match trails.first() {
        Some(trail) if trail.sight == Sight::Messages => &[],
        _ => trails,
    };
    let focus = Focus::new(reason);
    let turns = if needs_few {
        choose_few(&all, &focus, failure, trails, &needed)
    } else {
        choose(&all, &focus, failure, trails, &needed, &index)
    };
    Ok((!turns.is_empty()).then_some(turns))
}

/// Returns whether the reason suffices. The error of a handler that always fails has its source location.
fn is_explained(trial: &Trial) -> bool {
    trial.run.explains_itself()
        || trial.detailed_problem().is_some()
        || trial.shows_only_errors() && !trial.is_worth_keeping()
}

fn kind_of_failure(run: &Run, finding: &Finding, reason: &Reason) -> Failure {
    if incident::explained_by(run, reason).is_some() {
        return Failure::Turn;
    }
    match finding.first_symptom() {
        Some(stuck) if stuck.lacks.is_none() => Failure::Stuck,
        None if !reason.is_of_convergence() && run.unsettled.is_none() => Failure::Other,
        _ => Failure::MissingWrite,
    }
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

/// Returns a replay with the sightings until `end`, unless it differs from the run or has a gap before the time `failed`.
fn replay_until(
    trial: &Trial,
    failed: i64,
    end: i64,
    mut replayed: Option<Run>,
    budget: &mut Budget<'_>,
) -> io::Result<Option<Run>> {
    if replayed.is_none() {
        let follow = Follow {
            markers: Markers::default(),
            unmarked: Vec::new(),
            wanted: vec![WHOLE_STATE],
            during: BEFORE_START..=end,
            closely: Vec::new(),
        };
        replayed = replay(trial, &follow, budget)?;
    }
    let Some(mut run) = replayed else {
        return Ok(None);
    };

    // After a gap, a function would get the changes of others.
    let sightings = &mut run.sightings;
    let end = sightings.exact_until.map_or(end, |gap| end.min(gap - 1));
    sightings.all.retain(|sighting| sighting.time <= end);
    Ok((end >= failed).then_some(run))
}

/// Returns the operations of a smallest run that no trail shows. Its failure needs each, even if the reason cites few.
fn needed_operations(run: &Run, trails: &[Trail]) -> Vec<usize> {
    let shown: Vec<usize> = trails.iter().flat_map(Trail::operations).collect();
    let scheduled = run.pairs().into_iter().take(run.schedule.operations.len());
    scheduled
        .map(|(begun, _)| begun.index)
        .filter(|index| !shown.contains(index))
        .collect()
}
