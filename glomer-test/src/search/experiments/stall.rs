//! Replays a run with a stuck node, to see [its functions and its states](Stall).

use std::io;

use glomer_engine::internal::Follow;
use glomer_engine::workloads::Markers;
use glomer_runtime::internal::WHOLE_STATE;

use crate::checks::finding::Finding;
use crate::explanation::experiments::Stall;
use crate::results::tested::Tested;
use crate::search::Nodes;
use crate::search::trail::replay;

/// Returns `None` if the failure is not that of a stuck node, or the replay differs.
pub(super) fn stall(tested: &Tested, nodes: &dyn Nodes) -> io::Result<Option<Stall>> {
    let symptom = tested.failures().next().and_then(Finding::first_symptom);
    let Some((symptom, reason)) = symptom.zip(tested.decisive_reason()) else {
        return Ok(None);
    };
    let messages = reason.named_messages();
    let events = tested.run.journal.all();
    let named = events.filter(|event| messages.contains(&event.id));
    let follow = Follow {
        markers: Markers::default(),
        unmarked: Vec::new(),
        wanted: vec![WHOLE_STATE],
        during: 0..=i64::MAX,
        closely: named.map(|event| event.time..=event.time).collect(),
    };
    let replayed = replay(tested, &follow, nodes)?;
    Ok(replayed.map(|run| Stall::new(&run, &symptom.node, &messages)))
}
