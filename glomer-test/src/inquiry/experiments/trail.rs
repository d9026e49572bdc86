//! Replays a failed run with markers, for the [trails](crate::explanation::trail) of its writes.
//!
//! A value such as 1 occurs all over a state. So the replay sends a number of six or seven digits in place of each
//! value of the cited key, and looks for that number in the text of states and messages.

use std::io;

use glomer_checkers_core::history::OpType;
use glomer_engine::internal::Follow;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::workloads::Markers;

use crate::checks::finding::{Finding, Kind};
use crate::explanation::Explanation;
use crate::explanation::trail::writes::{CitedWrite, cited_writes};
use crate::explanation::trail::{Trail, rows};
use crate::inquiry::budget::Budget;
use crate::inquiry::sameness::has_same_events;
use crate::judge::Trial;

/// Returns the trails of the writes that the failure cites. That takes one replay, or two for large states.
pub(super) fn trails(
    trial: &Trial,
    why: &Explanation,
    budget: &mut Budget<'_>,
) -> io::Result<Vec<Trail>> {
    let is_violation = trial.failure().map(Finding::kind) == Some(Kind::BrokenPromise);
    let Some(reason) = why.decisive_reason().filter(|_| is_violation) else {
        return Ok(Vec::new());
    };
    let writes = cited_writes(reason, &trial.run, &trial.plan.workload);
    let Some(mut follow) = to_follow(&writes) else {
        return Ok(Vec::new());
    };

    let mut replayed = replay(trial, &follow, budget)?;
    // A failed request may have taken effect.
    if replayed.is_none() && !std::mem::take(&mut follow.unmarked).is_empty() {
        replayed = replay(trial, &follow, budget)?;
    }
    if let Some(first) = replayed.take_if(|run| !run.sightings.gaps.is_empty()) {
        let sightings = &first.sightings;
        let changes = sightings
            .all
            .iter()
            .filter(|sighting| sighting.seen.holdings().is_some());
        follow
            .closely
            .extend(changes.map(|change| change.time..=change.time));
        follow.closely.extend(sightings.gaps.iter().cloned());
        replayed = replay(trial, &follow, budget)?.or(Some(first));
    }
    Ok(replayed.map_or(Vec::new(), |run| rows::trails(&writes, &follow, &run)))
}

fn to_follow(writes: &[CitedWrite<'_>]) -> Option<Follow> {
    let mut markers = Markers::default();
    let wanted = writes
        .iter()
        .map(|write| markers.add(&write.key, &write.value));
    let wanted = wanted.collect::<Option<_>>()?;
    let start = writes.iter().map(|write| write.writer.begun.time).min()?;
    let end = writes.iter().map(|write| write.end).max()?;
    let operations = writes
        .iter()
        .flat_map(|write| write.witnesses.iter().chain([&write.writer]));
    // A `cas` that failed with the value fails without it, too, and then leaves no copies that pose as the write.
    let lookalikes = writes.iter().flat_map(|write| &write.lookalikes);
    let failed = lookalikes
        .filter(|op| op.has_ended_as(OpType::Fail))
        .map(|op| op.begun.index);
    let unmarked = failed.filter(|index| {
        writes
            .iter()
            .all(|write| write.writer.begun.index != *index)
    });
    Some(Follow {
        markers,
        unmarked: unmarked.collect(),
        wanted,
        during: start..=end,
        closely: operations.map(|op| op.begun.time..=op.end()).collect(),
    })
}

/// Returns the replay, unless the markers changed the run, as they do for a node that stores a `u8`.
pub(super) fn replay(
    trial: &Trial,
    follow: &Follow,
    budget: &mut Budget<'_>,
) -> io::Result<Option<Run>> {
    let mut plan = trial.plan.clone();
    plan.experiment.follow = Some(follow.clone());
    let marked = budget.replay(trial.case.clone(), plan)?;
    let usable = marked
        .filter(|marked| !marked.run.sightings.is_incomplete() && has_same_events(trial, marked));
    Ok(usable.map(|marked| marked.run))
}
