//! Quotes the errors that no client saw.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use glomer_checkers_core::internal::{ReasonExt, Subject};
use glomer_checkers_core::verdict::Reason;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::drivers::unhandled::ErrorEvent;
use glomer_engine::internal::engine::journal::{EventKind, NetEvent};
use serde::{Deserialize, Serialize};

use super::{Explanation, LINES, seconds};

/// Maximum number of errors that a reason quotes.
const MAX_SHOWN: usize = 2;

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

impl Explanation {
    /// Adds the errors that are nearest to the first reason. Passing runs have the `routine` ones, too.
    pub(crate) fn quote_errors(&mut self, run: &Run, routine: &BTreeSet<ErrorKind>) {
        if run.unhandled.is_empty() {
            return;
        }
        let Some(first) = self.reasons.first() else {
            return;
        };
        for (event, delivery) in nearest(run, first, routine) {
            let when = event.time.map(|time| format!("At {}, ", seconds(time)));
            let sentence = format!(
                "{}{} had {}",
                when.unwrap_or_default(),
                event.node,
                event.error
            );
            self.explain(&format!("{}.", sentence.trim_end_matches('.')), delivery);
            self.reasons[0].name_nodes([&*event.node]);
            self.quoted.push(event.clone());
        }
        // A brief explanation would truncate the quotes.
        if self.reasons[0].lines().len() + 1 >= LINES {
            self.leading = self.leading.max(1);
        }
    }
}

/// Returns errors with different functions or codes: first those at the delivery of a message that the reason
/// cites, each with that delivery, and then those of its nodes.
fn nearest<'a>(
    run: &'a Run,
    reason: &Reason,
    routine: &BTreeSet<ErrorKind>,
) -> Vec<(&'a ErrorEvent, Option<Subject>)> {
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
    // A routine error still matters if it is the fate of a cited message.
    errors.retain(|(event, delivery)| {
        delivery.is_some() || !routine.contains(&ErrorKind::new(event))
    });
    let mut kinds = BTreeSet::new();
    errors.retain(|(event, _)| kinds.insert(ErrorKind::new(event)));
    let errors = errors.into_iter().take(MAX_SHOWN);
    errors
        .map(|(event, delivery)| {
            (
                event,
                delivery.map(|delivery| Subject::Ended(delivery.id, delivery.time)),
            )
        })
        .collect()
}
