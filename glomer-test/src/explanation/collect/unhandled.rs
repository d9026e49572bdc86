//! Finds the errors that no client saw.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use glomer_checkers_core::internal::Subject;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::drivers::unhandled::ErrorEvent;
use glomer_engine::internal::engine::journal::{EventKind, NetEvent};

use crate::explanation::draft::Focus;
use crate::explanation::facts::UnseenError;
use crate::trace::infer::is_error_of;

/// Returns the errors of a run: first those at the delivery of a message that the reason cites, and then those of
/// its nodes.
pub(super) fn errors<'a>(focus: &Focus, run: &'a Run) -> Vec<UnseenError<'a>> {
    if run.unhandled.is_empty() {
        return Vec::new();
    }
    let named = &focus.named;
    let cited: BTreeSet<&u64> = focus.marked.iter().chain(named).collect();
    let deliveries: Vec<NetEvent> = (run.journal.all())
        .filter(|event| event.kind == EventKind::Recv && cited.contains(&event.id))
        .map(|event| event.into_owned())
        .collect();
    let mut errors: Vec<(&ErrorEvent, Option<&NetEvent>)> = (run.unhandled.iter())
        .map(|event| {
            (
                event,
                deliveries
                    .iter()
                    .find(|delivery| is_error_of(&run.journal, event, delivery, delivery.time)),
            )
        })
        .collect();
    errors.sort_by_key(|(event, delivery)| {
        let is_named = delivery.map(|delivery| named.contains(&delivery.id));
        Reverse((is_named, focus.nodes.contains(&event.node)))
    });
    let errors = errors.into_iter().map(|(event, delivery)| {
        let delivery = delivery.map(|delivery| Subject::Ended(delivery.id, delivery.time));
        UnseenError { event, delivery }
    });
    errors.collect()
}
