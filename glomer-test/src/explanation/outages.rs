//! Explains failures during and after the outages that end a run: failovers and the crash of all nodes.

use std::collections::BTreeSet;

use glomer_checkers_core::history::Op;
use glomer_checkers_core::internal::{ReasonExt, Subject};
use glomer_checkers_core::verdict::Reason;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::epilogue::{Epilogue, Failover};

use super::seconds;
use super::traffic::{Message, Traffic};

/// Maximum number of dropped message types that a reason names.
const MAX_TYPES: usize = 2;

pub(crate) fn final_crash(epilogue: &Epilogue, time: i64) -> String {
    format!(
        "At {}, all nodes {} right after an acknowledged write.",
        seconds(time),
        crashed(epilogue)
    )
}

fn crashed(epilogue: &Epilogue) -> &'static str {
    if epilogue.drops_unsynced {
        "lost power"
    } else {
        "were killed"
    }
}

/// Describes the conditions under which the run ended, as the start of a sentence.
pub(super) fn conditions(epilogue: &Epilogue) -> String {
    match (epilogue.power_loss, &epilogue.failover) {
        (Some(time), _) => format!(
            "After all nodes {} at {} and restarted",
            crashed(epilogue),
            seconds(time)
        ),
        (
            None,
            Some(Failover {
                node,
                healed: Some(time),
                is_to_blame: false,
                ..
            }),
        ) => {
            format!(
                "After {node} was cut off and the network healed at {}",
                seconds(*time)
            )
        }
        (None, Some(Failover { node, .. })) => format!("Without {node}"),
        (None, None) => "On a healed network".to_owned(),
    }
}

/// Begins the reason of a failed failover. `stuck` says which nodes are stuck on what.
pub(super) fn no_failover(failover: &Failover, stuck: &str) -> Reason {
    let node = &failover.node;
    let start = seconds(failover.start);
    let cut = if failover.is_one_way {
        "could send to its peers, but received nothing from them"
    } else {
        "was cut off from its peers in both directions"
    };
    let mut reason = Reason::new(format!("the cluster cannot do without {node}: {stuck}"))
        .because(format!("From {start}, {node} {cut}."), []);
    reason.name_nodes([node.as_str()]);
    reason
}

/// Adds the evidence that the lost node was the cause: this stuck node served again after the failover.
pub(super) fn with_recovery(reason: Reason, failover: &Failover, node: &str, run: &Run) -> Reason {
    let Some(healed) = failover.healed.map(seconds) else {
        return reason;
    };
    let mut text = format!("Once the network healed at {healed}, {node} served again.");
    if !run.last_states.is_empty() {
        text += " The states below are from after that.";
    }
    reason.because(text, [])
}

/// Adds what the other nodes sent to the lost one since this last try began, and what it still sent them.
pub(super) fn with_waits(
    mut reason: Reason,
    failover: &Failover,
    last_try: &Op,
    run: &Run,
    plan: &Plan,
) -> Reason {
    let lost = &*failover.node;
    let times = last_try.time..failover.healed.unwrap_or(i64::MAX);
    let traffic = Traffic::new(run, plan, |event| times.contains(&event.time));
    let requests = traffic.messages.iter().filter(|message| {
        message.request.is_none()
            && !message.involves_client()
            && message.sent.src != message.sent.dest
    });
    let is_peer = |name: &str| plan.setting.nodes.iter().any(|node| node == name);
    let is_in_vain = |message: &&Message<'_>| *message.sent.dest == *lost && message.is_dropped();
    let own = traffic.with_consequences(&traffic.for_operations(&[last_try.index]));
    let own = own.into_iter().map(|index| &traffic.messages[index]);
    let mut dropped: Vec<&Message<'_>> = own.filter(is_in_vain).collect();
    if dropped.is_empty() {
        // A timer may send what a request has queued.
        dropped.extend(requests.clone().filter(is_in_vain));
    }
    // A process may handle several messages in one turn, so any of these types may be the awaited one.
    let mut types = BTreeSet::new();
    dropped.retain(|message| types.insert(&message.kind));
    for Message { sent, kind, .. } in dropped.into_iter().take(MAX_TYPES) {
        let text = format!(
            "{} still turned to {lost}: its `{kind}` of {} was dropped.",
            sent.src,
            seconds(sent.time)
        );
        reason = reason.because(text, []).about([Subject::Sent(sent.id)]);
    }
    let heard = requests.clone().find(|message| {
        *message.sent.src == *lost
            && is_peer(&message.sent.dest)
            && message.arrivals().next().is_some()
    });
    if let Some(Message { sent, kind, .. }) = heard {
        let text = format!(
            "{lost} still looked alive: {} got its `{kind}` of {}.",
            sent.dest,
            seconds(sent.time)
        );
        reason = reason.because(text, []).about([Subject::Sent(sent.id)]);
    }
    match plan.setting.nodes.len() {
        2 => reason.because(
            "One of two nodes is no majority. If the protocol needs one, test three nodes.",
            [],
        ),
        _ => reason,
    }
}
