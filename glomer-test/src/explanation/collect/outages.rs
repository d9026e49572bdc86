//! The facts of a failed failover.

use glomer_engine::internal::engine::epilogue::Failover;

use crate::checks::Symptom;
use crate::explanation::facts::Fact;
use crate::explanation::index::Index;
use crate::explanation::index::traffic::Message;

/// Returns what the other nodes sent to the lost one since the last try began, what it still sent them, and
/// whether the stuck node served again afterwards.
pub(super) fn facts<'a>(
    failover: &Failover,
    stuck: &'a Symptom,
    index: &'a Index<'_>,
) -> Vec<Fact<'a>> {
    let lost = &*failover.node;
    let nodes = &index.plan.setting.nodes;
    let traffic = index.traffic();
    let times = stuck.last.time..failover.healed.unwrap_or(i64::MAX);
    let requests = traffic.messages.iter().filter(|message| {
        times.contains(&message.sent.time)
            && message.request.is_none()
            && !message.involves_client()
            && message.sent.src != message.sent.dest
    });

    let is_in_vain = |message: &&Message<'_>| {
        times.contains(&message.sent.time) && *message.sent.dest == *lost && message.is_dropped()
    };
    let own = traffic.with_consequences(&traffic.for_operations(&[stuck.last.index]));
    let own = own.into_iter().map(|index| &traffic.messages[index]);
    let mut dropped: Vec<&Message<'_>> = own.filter(is_in_vain).collect();
    if dropped.is_empty() {
        // A timer may send what a request has queued.
        dropped.extend(requests.clone().filter(is_in_vain));
    }
    // A process may handle several messages in one turn, so any of these may be the awaited one.
    let mut facts = Vec::from_iter(dropped.into_iter().map(Fact::TurnedTo));

    let heard = requests.clone().find(|message| {
        *message.sent.src == *lost
            && nodes.iter().any(|node| **node == *message.sent.dest)
            && message.arrivals().next().is_some()
    });
    facts.extend(heard.map(Fact::LookedAlive));
    facts.extend((nodes.len() == 2).then_some(Fact::NoMajority));
    facts.extend(failover.healed.map(|time| Fact::Recovered {
        node: &stuck.node,
        healed: time,
        has_states: !index.run.last_states.is_empty(),
    }));
    facts
}
