//! Messages and faults in words.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::listed;
use glomer_engine::internal::period::{Change, FaultPeriod};
use glomer_runtime::sim::Dropped;

pub(super) use crate::explanation::index::content::{content, ids};
use crate::explanation::index::traffic::{Message, Traffic};

/// Returns a string that is equal for messages with the same content, which reply to the same
/// content.
pub(super) fn likeness(traffic: &Traffic<'_>, message: &Message<'_>) -> String {
    let request = message
        .request
        .map(|index| content(&traffic.messages[index]));
    content(message) + &request.unwrap_or_default()
}

pub(super) fn dropped(why: Dropped, message: &Message<'_>) -> &'static str {
    match why {
        Dropped::Loss if message.is_disconnected => "lost with its connection",
        Dropped::Loss => "lost",
        Dropped::Partition => "dropped by a partition",
        Dropped::Down => "dropped, its receiver is down",
    }
}

/// Describes what a fault did: `n0 drops messages from n1`, `n2 killed`, `messages take 100 ms`.
pub fn effect(fault: &FaultPeriod) -> Option<String> {
    let amounts = fault.amounts.iter().map(ToString::to_string);
    changes(&fault.changes)
        .or_else(|| amounts.reduce(|text, part| format!("{text}; {part}")))
        .or_else(|| fault.detail.as_ref().map(nemesis_value))
}

/// Describes the changes to links and to the conditions of nodes, if there are any.
pub(super) fn changes(changes: &[Change]) -> Option<String> {
    let all = |names: &[String]| listed(&names.iter().map(String::as_str).collect::<Vec<_>>());
    let parts = changes.iter().filter_map(|change| match change {
        Change::Cut(node, from) => Some(format!("{node} drops messages from {}", all(from))),
        Change::Hold(node, from) => Some(format!("{node} waits for messages from {}", all(from))),
        Change::Node(node, condition) => Some(format!("{node} {}", condition.name())),
        Change::Speed(_) | Change::Loss | Change::Network => None,
    });
    parts.reduce(|text, part| format!("{text}; {part}"))
}

/// Describes a value of the nemesis: `n0 started; n1 already-running`, `deaf, one`.
pub fn nemesis_value(value: &Edn) -> String {
    match (value, value.as_seq()) {
        (Edn::Map(entries), _) => {
            let parts = entries
                .iter()
                .map(|(name, value)| format!("{} {}", plain(name), nemesis_value(value)));
            parts.collect::<Vec<String>>().join("; ")
        }
        (_, Some(items)) if items.iter().all(|item| item.name().is_some()) => {
            items.iter().map(plain).collect::<Vec<String>>().join(", ")
        }
        _ => plain(value),
    }
}

/// Returns a name without its colon or quotes, and any other value as EDN.
fn plain(value: &Edn) -> String {
    let name = value.name().filter(|name| !name.is_empty());
    name.map_or(value.to_string(), str::to_owned)
}
