//! Replays a run with a stuck node, to see [its functions and its states](Stall).

use std::io;

use glomer_engine::internal::Follow;
use glomer_engine::internal::drivers::run::Run;

use super::trail::replay;
use crate::checks::finding::Finding;
use crate::explanation::Explanation;
use crate::explanation::experiments::Stall;
use crate::inquiry::budget::Budget;
use crate::judge::Trial;

/// Also returns the replay, which has the turns, too. Returns `None` if no node is stuck, or the replay differs.
pub(super) fn stall(
    trial: &Trial,
    why: &Explanation,
    budget: &mut Budget<'_>,
) -> io::Result<Option<(Stall, Run)>> {
    let symptom = trial.failures().next().and_then(Finding::first_symptom);
    let Some((symptom, reason)) = symptom.zip(why.decisive_reason()) else {
        return Ok(None);
    };
    let messages = reason.named_messages();
    let events = trial.run.journal.all();
    let named = events.filter(|event| messages.contains(&event.id));
    let follow = Follow {
        closely: named.map(|event| event.time..=event.time).collect(),
        ..Follow::states()
    };
    let replayed = replay(trial, &follow, budget)?;
    Ok(replayed.map(|run| (Stall::new(&run, &symptom.node, &messages), run)))
}
