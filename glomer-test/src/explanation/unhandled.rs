//! Finds the errors that no client saw.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use glomer_checkers_core::internal::Subject;
use glomer_checkers_core::verdict::Reason;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::drivers::unhandled::ErrorEvent;
use glomer_engine::internal::engine::journal::{EventKind, NetEvent};
use serde::{Deserialize, Serialize};

use super::facts::Fact;

/// What the errors of one kind have in common.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ErrorKind {
    function: Option<String>,
    code: u32,
}

impl ErrorKind {
    pub(crate) fn new(event: &ErrorEvent) -> ErrorKind {
        ErrorKind {
            function: event.error.function.clone(),
            code: event.error.code,
        }
    }
}

/// Returns the errors of a run: first those at the delivery of a message that the reason cites, and then those of
/// its nodes.
pub(super) fn facts<'a>(reason: &Reason, run: &'a Run) -> Vec<Fact<'a>> {
    if run.unhandled.is_empty() {
        return Vec::new();
    }
    let named = reason.named_messages();
    let cited: BTreeSet<&u64> = reason.messages().iter().chain(&named).collect();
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
                    .find(|delivery| event.follows(delivery, delivery.time)),
            )
        })
        .collect();
    errors.sort_by_key(|(event, delivery)| {
        let is_named = delivery.map(|delivery| named.contains(&delivery.id));
        Reverse((is_named, reason.nodes().contains(&event.node)))
    });
    let facts = errors.into_iter().map(|(event, delivery)| {
        let delivery = delivery.map(|delivery| Subject::Ended(delivery.id, delivery.time));
        Fact::Error(event, delivery)
    });
    facts.collect()
}
