//! Messages and faults in words.

use std::borrow::Cow;

use glomer_runtime::sim::Dropped;

use crate::edn::Edn;
use crate::engine::readable;
use crate::internal::listed;
use crate::internal::period::FaultPeriod;
use crate::outcome::traffic::{Message, Traffic};

/// The fields that only connect a reply with its request.
const IDS: [&str; 2] = ["msg_id", "in_reply_to"];

/// The results of a fault for nodes that it left as they were.
const UNCHANGED: [&str; 3] = ["already-running", "already-dead", "not-paused"];

/// Returns the type of a message and its fields, without its ids: `decide tx=7 commit=true`.
pub(super) fn content(message: &Message<'_>) -> String {
    match readable(&message.sent.body) {
        // The journal may have only the start of a body.
        Cow::Borrowed(body) if body.ends_with('}') => {
            message.kind.clone() + &fields(message, |name| !IDS.contains(&name))
        }
        other => other.into_owned(),
    }
}

/// Returns a text that is equal for messages with the same content, which reply to the same content.
pub(super) fn likeness(traffic: &Traffic<'_>, message: &Message<'_>) -> String {
    let request = message.request.map(|it| content(&traffic.messages[it]));
    content(message) + &request.unwrap_or_default()
}

/// Returns the ids of a message, each behind a space.
pub(super) fn ids(message: &Message<'_>) -> String {
    fields(message, |name| IDS.contains(&name))
}

fn fields(message: &Message<'_>, is_shown: impl Fn(&str) -> bool) -> String {
    let fields = message
        .body
        .fields
        .iter()
        .filter(|(name, _)| is_shown(name));
    let fields = fields.map(|(name, value)| {
        let value = serde_json::to_string(value).unwrap_or_else(|_| value.to_string());
        format!(" {name}={value}")
    });
    fields.collect::<String>().replace(char::is_control, " ")
}

pub(super) fn dropped(why: Dropped) -> &'static str {
    match why {
        Dropped::Loss => "lost",
        Dropped::Partition => "dropped by a partition",
        Dropped::Down => "dropped, its receiver is down",
    }
}

/// Returns whether a fault changed something. A kill of a dead node does not.
pub(super) fn has_effect(fault: &FaultPeriod<'_>) -> bool {
    fault.detail.is_none_or(|detail| !effect(detail).is_empty())
}

/// Describes the value of a fault in a history: `n0 drops messages from n1`, `n2 killed`.
pub(super) fn effect(value: &Edn) -> String {
    let entries = match (value, value.as_seq()) {
        (Edn::Map(entries), _) | (_, Some([_, Edn::Map(entries)])) => entries,
        (Edn::Float(_), _) => return format!("each message with probability {value}"),
        _ => return plain(value),
    };
    let is_held = value.as_seq().and_then(|it| it.first()?.name()) == Some("held");
    let verb = if is_held { "waits for" } else { "drops" };
    let is_unchanged = |state: &Edn| match state.as_seq() {
        Some(others) => others.is_empty(),
        None => state.name().is_some_and(|name| UNCHANGED.contains(&name)),
    };
    let changed = entries.iter().filter(|(_, state)| !is_unchanged(state));
    let parts = changed.map(|(node, state)| {
        let node = node.name().unwrap_or_default();
        match state.as_seq() {
            Some(others) => {
                let others: Vec<&str> = others.iter().filter_map(Edn::name).collect();
                format!("{node} {verb} messages from {}", listed(&others))
            }
            None => format!("{node} {}", plain(state)),
        }
    });
    parts.collect::<Vec<_>>().join("; ")
}

/// Returns a name without its colon or quotes, and any other value as EDN.
fn plain(value: &Edn) -> String {
    value.name().map_or(value.to_string(), str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fault_is_described_with_its_number() {
        assert_eq!(effect(&Edn::map([("factor", 10.into())])), "factor 10");
        assert_eq!(effect(&0.5.into()), "each message with probability 0.5");
    }
}
