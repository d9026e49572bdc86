//! Finds a message whose loss or delivery would make a failing run valid.

use super::journal_body::JournalBody;
use super::results::Results;
use crate::drivers::run::Run;
use crate::engine::foreign_kind;
use crate::engine::journal::{EventKind, NetEvent, involves_client};
use crate::faults::{ChangedFate, MessageChange};
use crate::history::OpType;
use crate::internal::{Subject, quoted};

/// Maximum number of messages whose other fate is tried.
const MOST_TRIED: usize = 50;

/// A change to a message after which a run is valid, and the sentence that says so.
#[derive(Debug)]
pub struct SavingChange {
    /// The change.
    pub change: MessageChange,
    pub(crate) sentence: String,
    /// The number of the message in the journal.
    message: u64,
}

impl SavingChange {
    /// Adds the option that tries the change, for a run of the command.
    pub fn with_option(mut self) -> SavingChange {
        let word = quoted(&self.change.to_string());
        self.sentence += &format!(" Try it: --what-if {word}");
        self
    }

    /// Adds the change to the explanation of a run.
    pub fn explain(self, results: &mut Results) {
        results.explain(&self.sentence, Subject::Sent(self.message));
        results.why.remedy = Some(self.change);
    }
}

/// Looks for a change to a single message that makes a failing run valid: first the delivery of each
/// dropped message, then the loss of each delivered one. `is_valid` repeats the run with a change.
///
/// # Errors
/// Those of `is_valid`.
pub(crate) fn saving_change<E>(
    run: &Run,
    mut is_valid: impl FnMut(&MessageChange) -> Result<bool, E>,
) -> Result<Option<SavingChange>, E> {
    for saving in changes(run).into_iter().take(MOST_TRIED) {
        if is_valid(&saving.change)? {
            return Ok(Some(saving));
        }
    }
    Ok(None)
}

/// Returns whether fewer operations have a result after a change. Then the change hides the failure
/// from clients and says nothing of its cause, as when it drops a forwarded request.
pub(crate) fn silences_operations(before: &Run, after: &Run) -> bool {
    let count = |run: &Run, kind| {
        run.history
            .client_ops()
            .filter(|op| op.kind == kind)
            .count()
    };
    count(after, OpType::Ok) < count(before, OpType::Ok)
        || count(after, OpType::Info) > count(before, OpType::Info)
}

/// Returns changes to single messages between nodes.
pub fn changes(run: &Run) -> Vec<SavingChange> {
    let nodes = &run.schedule.nodes;
    let is_node = |name: &str| nodes.iter().any(|node| node == name);
    let events = run.journal.events();
    let numbers = run.journal.numbers_on_links();
    let mut sent = Vec::new();
    for event in events.iter().filter(|event| event.kind == EventKind::Send) {
        let (from, to) = (&*event.src, &*event.dest);
        if involves_client(from, to) || !is_node(from) || !is_node(to) {
            continue;
        }
        sent.push((event, numbers[&event.id]));
    }
    let fate_of = |id: u64| {
        events
            .iter()
            .find(|event| event.id == id && event.kind != EventKind::Send)
    };
    let change = |(event, number): &(&NetEvent, u64), fate, outcome| {
        let kind =
            foreign_kind(&event.body).unwrap_or_else(|| JournalBody::parse(&event.body).kind);
        let kind = kind.replace(char::is_control, " ");
        let at = event.time as f64 / 1e9;
        SavingChange {
            change: MessageChange::new(&event.src, &event.dest, *number, fate),
            message: event.id,
            sentence: format!(
                "With the {kind} of {at:.3} s from {} to {} {outcome}, the run is valid.",
                event.src, event.dest
            ),
        }
    };
    let was_dropped = |(event, _): &&(&NetEvent, u64)| {
        fate_of(event.id).is_some_and(|end| matches!(end.kind, EventKind::Drop(_)))
    };
    let dropped = sent.iter().filter(was_dropped);
    let arrived = sent.iter().filter(|message| !was_dropped(message));
    let delivered = dropped.map(|message| change(message, ChangedFate::Deliver, "delivered"));
    let lost = arrived.map(|message| change(message, ChangedFate::Drop, "lost"));
    delivered.chain(lost).collect()
}
