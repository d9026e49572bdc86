//! Finds what any node repeats while the cluster is stuck.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use crate::checks::{Scope, Symptom};
use crate::explanation::facts::Fact;
use crate::explanation::index::Index;
use crate::explanation::index::content::content;
use crate::explanation::index::traffic::Message;

/// Minimum number of messages in a row that a node has *kept* sending.
const REPEATS: usize = 3;

fn stuck_times(stuck: &Symptom, index: &Index<'_>) -> Range<i64> {
    let failover = index.run.epilogue.failed_failover();
    let healed = failover.and_then(|failover| failover.healed);
    stuck.first_try.max(index.complete_since())..healed.unwrap_or(i64::MAX)
}

/// Returns until when the cluster is known to have worked. A node that is stuck on one key or function still serves
/// others, so for it only the time before the run's first failure counts.
fn served_until(stuck: &Symptom, index: &Index<'_>) -> Option<i64> {
    let Index { run, plan, .. } = *index;
    let served = stuck.last_success(run, plan)?.time;
    if stuck.scope == Scope::Node {
        return Some(served);
    }
    let mut pairs = run.pairs().into_iter();
    let failed = pairs.find(|(begun, ended)| !plan.workload.answer(begun, *ended).is_result());
    Some(failed.map_or(served, |(begun, _)| served.min(begun.time)))
}

/// Returns the equal requests that kept getting equal replies, first the refused and the most frequent ones.
///
/// The probes repeat themselves, so what they cause does not count. Neither do heartbeats: their replies say nothing,
/// or they repeated themselves while the node still served.
pub(super) fn exchanges<'a>(stuck: &Symptom, index: &'a Index<'_>) -> Vec<Fact<'a>> {
    let traffic = index.traffic();
    let times = stuck_times(stuck, index);
    let served = served_until(stuck, index);
    let probes = traffic.select(|message| {
        message.operation.is_some() && index.run.epilogue.cut < Some(message.sent.time)
    });
    let of_probes = traffic.with_consequences(&probes);

    let mut groups: BTreeMap<_, Vec<[&Message<'_>; 2]>> = BTreeMap::new();
    for reply in traffic
        .messages
        .iter()
        .filter(|reply| !reply.involves_client())
    {
        if let Some(request) = reply.request.filter(|request| !of_probes.contains(request))
            && reply.arrivals().next().is_some()
            && content(reply) != reply.kind
        {
            let request = &traffic.messages[request];
            let key = (
                &request.sent.src,
                &request.sent.dest,
                content(request),
                content(reply),
            );
            groups.entry(key).or_default().push([request, reply]);
        }
    }

    let mut routine = BTreeSet::new();
    let mut found = Vec::new();
    for mut group in groups.into_values() {
        let [request, reply] = group[group.len() - 1];
        let while_serving = group
            .iter()
            .filter(|[request, _]| Some(request.sent.time) < served);
        // A node may serve from a reserve while it is being refused. But it then got that reserve from an earlier request.
        let is_alike = |other: &&Message<'_>| {
            (&other.sent.src, &other.kind, other.body.field("key"))
                == (&request.sent.src, &request.kind, request.body.field("key"))
        };
        let was_always_so = || {
            traffic
                .messages
                .iter()
                .find(is_alike)
                .is_some_and(|first| first.sent.id == group[0][0].sent.id)
        };
        if while_serving.count() >= REPEATS && (reply.kind != "error" || was_always_so()) {
            routine.insert((&request.kind, &reply.kind));
        }
        group.retain(|[request, _]| times.contains(&request.sent.time));
        if group.len() >= REPEATS && request.sent.time >= times.start.midpoint(stuck.last.time) {
            found.push((
                Vec::from_iter(group.iter().map(|[request, _]| *request)),
                group[group.len() - 1][1],
            ));
        }
    }
    found.retain(|(requests, reply)| !routine.contains(&(&requests[0].kind, &reply.kind)));
    found.sort_by_key(|(requests, reply)| (reply.kind != "error", Reverse(requests.len())));
    let facts = found.into_iter().map(|(requests, reply)| Fact::Repeated {
        requests,
        reply: Some(reply),
    });
    facts.collect()
}

/// Returns the messages that stuck nodes kept sending during the probes, and that made no receiver send anything.
/// A type is routine, like a heartbeat, if nodes that still serve send it in vain, too, or any node did so before.
pub(super) fn sent_in_vain<'a>(
    stuck: &Symptom,
    symptoms: &[Symptom],
    index: &'a Index<'_>,
) -> Vec<Fact<'a>> {
    let messages = &index.traffic().messages;
    let mut has_effect = vec![false; messages.len()];
    for message in messages {
        for cause in &message.causes {
            // What follows the timeout of a request is no effect at its receiver.
            has_effect[*cause] |= message.sent.src == messages[*cause].sent.dest;
        }
    }

    // For each type and link, the last messages in a row without an effect.
    let mut streaks: BTreeMap<_, Vec<&Message<'_>>> = BTreeMap::new();
    let times = stuck_times(stuck, index);
    let served = stuck.last_success(index.run, index.plan).map(|op| op.time);
    // For each type that nodes sent until then, whether any such message had an effect.
    let mut while_serving: BTreeMap<&str, bool> = BTreeMap::new();
    for (message, has_effect) in messages.iter().zip(has_effect) {
        let sent = &*message.sent;
        if Some(sent.time) < served && message.arrivals().next().is_some() {
            *while_serving.entry(&message.kind).or_default() |= has_effect;
        }
        let is_own =
            message.request.is_none() && !message.involves_client() && sent.src != sent.dest;
        if is_own && times.contains(&sent.time) && message.arrivals().next().is_some() {
            let streak = streaks
                .entry((&*message.kind, &*sent.src, &*sent.dest))
                .or_default();
            streak.push(message);
            if has_effect {
                streak.clear();
            }
        }
    }
    streaks.retain(|_, streak| streak.len() >= REPEATS);

    let serves = |node: &str| symptoms.iter().all(|symptom| symptom.node != node);
    let mut types: BTreeMap<_, Vec<&Message<'_>>> = BTreeMap::new();
    for ((kind, src, _), streak) in &streaks {
        let is_routine = while_serving.get(kind) == Some(&false)
            || streaks
                .keys()
                .any(|(other, src, _)| other == kind && serves(src));
        if !is_routine {
            types
                .entry((*src != stuck.node, kind, src))
                .or_default()
                .extend(streak);
        }
    }
    types
        .into_values()
        .map(|requests| Fact::Repeated {
            requests,
            reply: None,
        })
        .collect()
}
