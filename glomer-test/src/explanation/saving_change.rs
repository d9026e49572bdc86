//! The change to a message with which a failing run is valid.

use glomer_checkers_core::internal::{ReasonExt, Subject};
use glomer_engine::faults::{ChangedFate, MessageChange};
use glomer_engine::internal::drivers::run::Run;

use crate::explanation::Explanation;
use crate::judge::Trial;
use crate::trace::{Message, Trace};

/// A change to a message after which a run is valid, and the sentence that says so.
#[derive(Clone, Debug)]
pub struct SavingChange {
    /// The change.
    pub change: MessageChange,
    /// Number of the message in the journal.
    message: u64,
    sentence: String,
}

impl SavingChange {
    /// Returns the change that gives a message the other fate. `number` is its number on its link.
    fn new(message: &Message, number: u64) -> SavingChange {
        let (fate, outcome) = if message.is_dropped() {
            (ChangedFate::Deliver, "arrives")
        } else {
            (ChangedFate::Drop, "is lost")
        };
        let kind = &message.kind;
        let sent = &message.sent;
        let id = sent.id;
        let at = sent.time.max(0) as f64 / 1e9;
        SavingChange {
            change: MessageChange::new(&sent.src, &sent.dest, number, fate),
            message: id,
            sentence: format!(
                "If the {kind} #{id} from {} to {} at {at:.3} s {outcome}, the run passes.",
                sent.src, sent.dest
            ),
        }
    }

    /// Returns the change with this text, which an earlier search found for a stored run.
    pub fn named(trial: &Trial, text: &str) -> Option<SavingChange> {
        let trace = trial.trace();
        let all = changes(&trial.run, &trace, 0..trace.messages.len());
        all.into_iter()
            .find(|saving| saving.change.to_string() == text)
    }

    /// Adds the change to the explanation of a run. `glomer explain` says how to try it, which needs the stored schedule.
    pub(crate) fn explain(&self, why: &mut Explanation) {
        why.amend(why.decisive, |mut reason| {
            reason.name_nodes([&*self.change.from, &*self.change.to]);
            reason
                .conclude(&self.sentence)
                .with_subjects([Subject::Sent(self.message)])
        });
        why.remedy = Some(self.change.clone());
    }
}

/// Returns the changes to those of these messages that go from one node to another.
pub(crate) fn changes(
    run: &Run,
    trace: &Trace,
    indices: impl Iterator<Item = usize>,
) -> Vec<SavingChange> {
    let is_node = |name: &str| run.schedule.nodes.iter().any(|node| node == name);
    let numbers = run.journal.numbers_on_links();
    let messages = indices.map(|index| &trace.messages[index]);
    messages
        .filter(|message| run.epilogue.cut.is_none_or(|cut| message.sent.time <= cut))
        .filter(|message| is_node(&message.sent.src) && is_node(&message.sent.dest))
        .filter_map(|message| Some(SavingChange::new(message, *numbers.get(&message.sent.id)?)))
        .collect()
}
