//! Replays a failed run, to see its [`Turns`].

use std::io;

use glomer_checkers_core::internal::ReasonExt;
use glomer_engine::internal::Follow;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::sightings::BEFORE_START;
use glomer_engine::workloads::Markers;
use glomer_runtime::internal::WHOLE_STATE;

use super::has_restart;
use super::trail::replay;
use crate::explanation::collect::{cited, incident};
use crate::explanation::draft::Focus;
use crate::explanation::index::{Index, MAX_EVENTS};
use crate::explanation::trail::{Sight, Trail};
use crate::explanation::turns::choose::{Failure, MAX_ROWS, choose, choose_few};
use crate::explanation::turns::{Turns, read};
use crate::results::tested::Tested;
use crate::search::budget::Budget;

/// Returns `None` if the run needs no turns, is too large for them, or its replay differs. `replayed` is an earlier
/// replay with all states, if there is one.
pub(super) fn turns(
    tested: &Tested,
    is_minimal: bool,
    replayed: Option<Run>,
    budget: &mut Budget<'_>,
) -> io::Result<Option<Turns>> {
    let run = &tested.run;
    let Some((finding, reason)) = tested.failure().zip(tested.decisive_reason()) else {
        return Ok(None);
    };
    // The error of a handler that always fails has its source location.
    let is_explained = run.explains_itself()
        || tested.detailed_problem().is_some()
        || tested.shows_only_errors() && !tested.is_worth_keeping();
    if is_explained || run.journal.count() > MAX_EVENTS {
        return Ok(None);
    }

    let failed_turn = incident::explained_by(run, reason);
    let failure = match finding.first_symptom() {
        _ if failed_turn.is_some() => Failure::Turn,
        Some(stuck) if stuck.lacks.is_none() => Failure::Stuck,
        None if !reason.is_of_convergence() && run.unsettled.is_none() => Failure::Other,
        _ => Failure::MissingWrite,
    };
    let mut trails = &tested.results.why.trails[..];
    let is_large = run.schedule.operations.len() > MAX_ROWS;
    let needs_few = is_large || trails.first().is_some_and(Trail::reaches_witnesses);
    let is_smallest = is_minimal || tested.rules().is_shrunk;
    let needed = if is_smallest && !is_large {
        needed_operations(tested)
    } else {
        Vec::new()
    };
    let has_key_turns =
        failure == Failure::Other || !is_large && has_restart(run) || !needed.is_empty();
    if needs_few && !(has_key_turns && trails.iter().any(|trail| trail.has_states)) {
        return Ok(None);
    }

    let focus = Focus::new(reason);
    let mut operations = run
        .entries()
        .filter(|op| reason.operations().contains(&op.index));
    let failed = match &failed_turn {
        Some(turn) => turn.time,
        // A reason that cites only the missing write is about all later reads.
        None if reason.is_of_convergence()
            && operations.all(|op| tested.plan.workload.is_write(op)) =>
        {
            i64::MAX
        }
        None => *cited::times(&focus, run).end(),
    };
    // A checker that misses something has no later operation to cite.
    let end = if needs_few || failed_turn.is_some() {
        failed
    } else {
        failed.max(run.epilogue.cut.unwrap_or(i64::MAX))
    };

    let follow = Follow {
        markers: Markers::default(),
        unmarked: Vec::new(),
        wanted: vec![WHOLE_STATE],
        during: BEFORE_START..=end,
        closely: Vec::new(),
    };
    let replayed = match replayed {
        Some(replayed) => Some(replayed),
        None => replay(tested, &follow, budget)?,
    };
    let Some(mut sightings) = replayed.map(|replay| replay.sightings) else {
        return Ok(None);
    };
    // After a gap, a function would get the changes of others.
    let end = sightings.exact_until.map_or(end, |gap| end.min(gap - 1));
    if end < failed {
        return Ok(None);
    }

    sightings.all.retain(|sighting| sighting.time <= end);
    let index = Index::new(run, &tested.plan, None);
    let all = read::turns(&sightings.all, &run.schedule.nodes, index.traffic());
    if trails
        .first()
        .is_some_and(|trail| trail.sight == Sight::Messages)
    {
        trails = &[];
    }
    let turns = if needs_few {
        choose_few(&all, &focus, failure, trails, &needed)
    } else {
        choose(&all, &focus, failure, trails, &needed, &index)
    };
    Ok((!turns.is_empty()).then_some(turns))
}

/// Returns the operations of a smallest run that no trail shows. Its failure needs each, even if the reason cites few.
fn needed_operations(tested: &Tested) -> Vec<usize> {
    let run = &tested.run;
    let trails = tested.results.why.trails.iter();
    let shown: Vec<usize> = trails.flat_map(Trail::operations).collect();
    let scheduled = run.pairs().into_iter().take(run.schedule.operations.len());
    scheduled
        .map(|(begun, _)| begun.index)
        .filter(|index| !shown.contains(index))
        .collect()
}
