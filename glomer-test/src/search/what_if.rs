//! Finds a message whose loss or delivery would make a failing run valid.

use std::cmp::Reverse;

use glomer_checkers_core::history::OpType;
use glomer_checkers_core::internal::{ReasonExt, Subject};
use glomer_checkers_core::verdict::Reason;
use glomer_engine::faults::plan::Plan;
use glomer_engine::faults::{ChangedFate, MessageChange};
use glomer_engine::internal::drivers::run::Run;
use glomer_runtime::internal::quoted;

use crate::explanation::Explanation;
use crate::explanation::traffic::{Message, Traffic};
use crate::results::tested::Tested;

/// Maximum number of messages whose other fate is tried.
const MAX_TRIED: usize = 50;

/// A change to a message after which a run is valid, and the sentence that says so.
#[derive(Debug)]
pub struct SavingChange {
    /// The change.
    pub change: MessageChange,
    /// Number of the message in the journal.
    message: u64,
    sentence: String,
}

impl SavingChange {
    /// Returns the change that gives a message the other fate. `number` is its number on its link.
    fn new(message: &Message<'_>, number: u64) -> SavingChange {
        let (fate, outcome) = if message.is_dropped() {
            (ChangedFate::Deliver, "delivered")
        } else {
            (ChangedFate::Drop, "lost")
        };
        let kind = &message.kind;
        let sent = &message.sent;
        let id = sent.id;
        let at = sent.time as f64 / 1e9;
        SavingChange {
            change: MessageChange::new(&sent.src, &sent.dest, number, fate),
            message: id,
            sentence: format!(
                "With the {kind} #{id} of {at:.3} s from {} to {} {outcome}, the run is valid.",
                sent.src, sent.dest
            ),
        }
    }

    /// Returns the change with this text, which an earlier search found for a stored run.
    pub fn named(run: &Run, plan: &Plan, text: &str) -> Option<SavingChange> {
        let traffic = Traffic::new(run, plan, |_| true);
        let all = changes(run, &traffic, 0..traffic.messages.len());
        all.into_iter()
            .find(|saving| saving.change.to_string() == text)
    }

    /// Adds the change to the explanation of a run. For a run of the command, names the option that tries it.
    pub(crate) fn explain(&self, why: &mut Explanation, is_of_command: bool) {
        let mut sentence = self.sentence.clone();
        if is_of_command {
            sentence += &format!(" Try it: --what-if {}", quoted(&self.change.to_string()));
        }
        why.amend(|mut reason| {
            reason.name_nodes([&*self.change.from, &*self.change.to]);
            reason
                .conclude(&sentence)
                .about([Subject::Sent(self.message)])
        });
        why.remedy = Some(self.change.clone());
    }
}

/// Returns the changes that may make a failing run valid, the most likely first.
///
/// The loss of almost any message shifts what follows, and so hides a rare failure. So a message
/// must concern the failure: it carried the missing value, it led to a subject of the reason, or a
/// fault affected it after the first cited operation began, at a node that the reason names.
pub(crate) fn candidates(tested: &Tested) -> Vec<SavingChange> {
    let run = &tested.run;
    let why = tested.reasons().nth(tested.results.why.decisive);
    // Each message takes about 1 kB here.
    const MAX_EVENTS: usize = 200_000;
    if run.journal.count() > MAX_EVENTS {
        return Vec::new();
    }
    let traffic = Traffic::new(run, &tested.plan, |_| true);
    let cited = why.map(Reason::operations).unwrap_or_default();
    let nodes = why.map(Reason::nodes).unwrap_or_default();
    let invoked = run
        .history
        .client_ops()
        .filter(|op| op.kind == OpType::Invoke);
    let begin = invoked
        .filter(|op| cited.is_empty() || cited.contains(&op.index))
        .map(|op| op.time)
        .min();

    let mut subjects = traffic.indices(&why.map(Reason::named_messages).unwrap_or_default());
    subjects.extend(traffic.for_operations(cited));
    let mut leading = traffic.causes(&subjects);
    leading.extend(subjects);
    let mut related = traffic.with_consequences(&traffic.select(|message| {
        message
            .operation
            .is_some_and(|index| cited.is_empty() || cited.contains(&index))
    }));
    related.extend(traffic.indices(why.map(Reason::messages).unwrap_or_default()));
    related.extend(&leading);

    let is_near = |message: &Message<'_>| {
        let is_named = |node: &String| *node == *message.sent.src || *node == *message.sent.dest;
        Some(message.last_time()) >= begin && (nodes.is_empty() || nodes.iter().any(is_named))
    };
    let ranked = traffic
        .messages
        .iter()
        .enumerate()
        .filter_map(|(index, message)| {
            let rank = match (message.is_affected(), related.contains(&index)) {
                // Nothing shows which of the operations of such a run the failure is about.
                _ if cited.is_empty() && !message.is_dropped() && !leading.contains(&index) => {
                    return None;
                }
                (true, true) => 0,
                (true, false) if is_near(message) => 1,
                (false, true) if leading.contains(&index) => 2,
                _ => return None,
            };
            Some((rank, !message.is_dropped(), Reverse(index)))
        });
    let mut ranked: Vec<_> = ranked.collect();
    ranked.sort_unstable();
    let mut changes = changes(run, &traffic, ranked.into_iter().map(|(.., index)| index.0));
    changes.truncate(MAX_TRIED);
    changes
}

/// Returns the changes to those of these messages that go from one node to another.
fn changes(
    run: &Run,
    traffic: &Traffic<'_>,
    indices: impl Iterator<Item = usize>,
) -> Vec<SavingChange> {
    let is_node = |name: &str| run.schedule.nodes.iter().any(|node| node == name);
    let numbers = run.journal.numbers_on_links();
    let messages = indices.map(|index| &traffic.messages[index]);
    messages
        .filter(|message| run.epilogue.cut.is_none_or(|cut| message.sent.time <= cut))
        .filter(|message| is_node(&message.sent.src) && is_node(&message.sent.dest))
        .filter_map(|message| Some(SavingChange::new(message, *numbers.get(&message.sent.id)?)))
        .collect()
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
