//! The events of the diagram that are not messages: timers, crashes, and the turn in which a node failed.

use std::collections::HashSet;

use glomer_engine::internal::drivers::run::Incident;
use glomer_engine::internal::engine::journal::{CrashEvent, EventKind, Journal, TimerEvent};

/// The start of the description of a timer that `#[every]` runs.
const PERIODIC: &str = "the periodic function ";

/// An event at a single node.
#[derive(Clone, Copy)]
pub(super) enum NodeEvent<'a> {
    Timer(&'a TimerEvent),
    Crash(&'a CrashEvent),
    Failure(&'a Incident),
}

impl<'a> NodeEvent<'a> {
    pub(super) fn time(self) -> i64 {
        match self {
            Self::Timer(timer) => timer.time,
            Self::Crash(event) => event.time,
            Self::Failure(incident) => incident.time,
        }
    }

    pub(super) fn node(self) -> &'a str {
        match self {
            Self::Timer(timer) => &timer.node,
            Self::Crash(event) => &event.node,
            Self::Failure(incident) => &incident.node,
        }
    }

    /// Returns whether this event precedes a network event of this time. A timer comes before the
    /// messages of its moment, which it may have sent, and a crash or a failure after them.
    pub(super) fn is_before(self, time: i64) -> bool {
        match self {
            Self::Timer(timer) => timer.time <= time,
            Self::Crash(event) => event.time < time,
            Self::Failure(incident) => incident.time < time,
        }
    }
}

/// Returns the events of nodes, in order.
///
/// Most runs of a periodic function do nothing, and would push the messages apart. So the diagram has
/// only those in whose moment the node sent a message or failed.
pub(super) fn from_journal<'a>(
    journal: &'a Journal,
    failed: Option<&'a Incident>,
) -> Vec<NodeEvent<'a>> {
    let is_periodic = |timer: &TimerEvent| timer.what.starts_with(PERIODIC);
    let periodic = journal.timers().iter().filter(|timer| is_periodic(timer));
    let last = periodic.clone().map(|timer| timer.time).max();
    let mut idle: HashSet<(i64, String)> = periodic
        .map(|timer| (timer.time, timer.node.clone()))
        .collect();
    let events = journal.all().take_while(|event| Some(event.time) <= last);
    for sent in events.filter(|event| event.kind == EventKind::Send) {
        idle.remove(&(sent.time, sent.src.to_string()));
    }
    if let Some(incident) = failed {
        idle.remove(&(incident.time, incident.node.clone()));
    }
    let is_idle =
        |timer: &TimerEvent| is_periodic(timer) && idle.contains(&(timer.time, timer.node.clone()));
    // Without the messages around them, timers would suggest that the network was silent.
    let is_truncated = journal.is_truncated();
    let end = if is_truncated {
        journal.last()
    } else {
        i64::MAX
    };
    let timers = journal.timers().iter();
    let timers = timers.filter(|timer| timer.time <= end && !is_idle(timer));
    let mut events: Vec<NodeEvent<'_>> = timers.map(NodeEvent::Timer).collect();
    let crashes = journal.crashes().iter().filter(|crash| crash.time <= end);
    events.extend(crashes.map(NodeEvent::Crash));
    events.extend(failed.map(NodeEvent::Failure));
    events.sort_by_key(|event| event.time());
    events
}
