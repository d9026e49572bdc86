//! Messages and faults in words.

use std::collections::BTreeMap;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::listed;
use glomer_engine::internal::period::{Change, FaultPeriod};
use glomer_runtime::driver::is_service;
use glomer_runtime::sim::Dropped;

pub(super) use crate::explanation::index::content::{content, ids};
use crate::trace::{Message, Trace};

/// Returns a string that is equal for messages with the same content, which reply to the same
/// content.
pub(super) fn likeness(trace: &Trace, message: &Message) -> String {
    let request = message.request.map(|index| content(&trace.messages[index]));
    content(message) + &request.unwrap_or_default()
}

pub(super) fn dropped(why: Dropped) -> &'static str {
    match why {
        Dropped::Connection => "lost with its connection",
        Dropped::Partition => "dropped by a partition",
        Dropped::Down => "dropped, its receiver is down",
        _ => "lost",
    }
}

/// Describes what a fault did: `n0 is cut off from n1 and n2`, `n2 killed`, `messages take 100 ms`.
pub fn effect(fault: &FaultPeriod) -> Option<String> {
    let amounts = fault.amounts.iter().map(ToString::to_string);
    changes(&fault.changes)
        .or_else(|| amounts.reduce(|text, part| format!("{text}; {part}")))
        .or_else(|| fault.detail.as_ref().map(nemesis_value))
}

/// Describes the changes to links and to the conditions of nodes, if there are any.
pub(super) fn changes(changes: &[Change]) -> Option<String> {
    let mut cuts = Links::new();
    let mut holds = Links::new();
    let mut conditions = Vec::new();
    for change in changes {
        match change {
            Change::Cut(node, from) => add_links(&mut cuts, node, from),
            Change::Hold(node, from) => add_links(&mut holds, node, from),
            Change::Node(node, condition) => {
                conditions.push(format!("{node} {}", condition.name()))
            }
            Change::Speed(_) | Change::Loss | Change::Network => {}
        }
    }

    let cuts = sides(&cuts).map(|(receivers, senders, is_mutual)| {
        let verb = match (is_mutual, receivers.len()) {
            (true, 1) => "is cut off from",
            (true, _) => "are cut off from",
            (false, 1) => "drops messages from",
            (false, _) => "drop messages from",
        };
        format!("{} {verb} {}", side(receivers), side(senders))
    });
    let holds = sides(&holds).map(|(receivers, senders, is_mutual)| {
        let [to, from] = [receivers, senders].map(listed);
        if is_mutual {
            format!("messages from {to} to {from}, and back, are held")
        } else {
            format!("messages from {from} to {to} are held")
        }
    });
    let parts = cuts.chain(holds).chain(conditions);
    parts.reduce(|text, part| format!("{text}; {part}"))
}

/// Names one side of a partition. The services are always on the same side.
fn side(names: &[&str]) -> String {
    let (services, mut nodes): (Vec<&str>, Vec<&str>) =
        names.iter().partition(|name| is_service(name));
    nodes.extend((!services.is_empty()).then_some("the services"));
    listed(&nodes)
}

/// For each group of senders, the nodes that do not get their messages.
type Links<'a> = BTreeMap<Vec<&'a str>, Vec<&'a str>>;

fn add_links<'a>(links: &mut Links<'a>, node: &'a str, from: &'a [String]) {
    let senders = from.iter().map(String::as_str).collect();
    links.entry(senders).or_default().push(node);
}

/// Returns the receivers and the senders of each group, and whether the opposite direction is affected, too. Such a pair
/// appears once, with its smaller side first.
fn sides<'a>(links: &'a Links<'a>) -> impl Iterator<Item = (&'a [&'a str], &'a [&'a str], bool)> {
    links.iter().filter_map(|(senders, receivers)| {
        let is_mutual = links.get(receivers) == Some(senders);
        let is_first = (receivers.len(), receivers) < (senders.len(), senders);
        (!is_mutual || is_first).then_some((&receivers[..], &senders[..], is_mutual))
    })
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
