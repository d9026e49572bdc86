//! The events of the diagram that are not messages: timers, crashes, and the turn in which a node failed.

use glomer_engine::internal::drivers::run::Incident;
use glomer_engine::internal::engine::journal::{CrashEvent, Journal, TimerEvent};
use glomer_test::internal::busy_timers;
use glomer_test::internal::stored::page_input::FailedTurn;

/// An event at a single node.
#[derive(Clone, Copy)]
pub(super) enum NodeEvent<'a> {
    /// With its index in the journal.
    Timer(usize, &'a TimerEvent),
    Crash(&'a CrashEvent),
    Failure(&'a Incident),
}

impl<'a> NodeEvent<'a> {
    pub(super) fn time(self) -> i64 {
        match self {
            Self::Timer(_, timer) => timer.time,
            Self::Crash(event) => event.time,
            Self::Failure(incident) => incident.time,
        }
    }

    pub(super) fn node(self) -> &'a str {
        match self {
            Self::Timer(_, timer) => &timer.node,
            Self::Crash(event) => &event.node,
            Self::Failure(incident) => &incident.node,
        }
    }

    /// Returns whether this event precedes a network event of this time. A timer comes before the
    /// messages of its moment, which it may have sent, and a crash or a failure after them.
    pub(super) fn is_before(self, time: i64) -> bool {
        match self {
            Self::Timer(_, timer) => timer.time <= time,
            Self::Crash(event) => event.time < time,
            Self::Failure(incident) => incident.time < time,
        }
    }
}

/// Returns the events of nodes, in order.
///
/// Most runs of a periodic function do nothing, and would push the messages apart. So the diagram has
/// only those that sent a message or failed.
pub(super) fn from_journal<'a>(
    journal: &'a Journal,
    failed: Option<&'a FailedTurn>,
) -> Vec<NodeEvent<'a>> {
    let mut busy = busy_timers(journal);
    busy.extend(failed.and_then(|turn| turn.timer));
    // Without the messages around them, timers would suggest that the network was silent.
    let is_truncated = journal.is_truncated();
    let end = if is_truncated {
        journal.last()
    } else {
        i64::MAX
    };
    let timers = journal.timers().iter().enumerate();
    let timers = timers
        .filter(|(index, timer)| timer.time <= end && (!timer.is_periodic || busy.contains(index)));
    let mut events = Vec::from_iter(timers.map(|(index, timer)| NodeEvent::Timer(index, timer)));
    let crashes = journal.crashes().iter().filter(|crash| crash.time <= end);
    events.extend(crashes.map(NodeEvent::Crash));
    events.extend(failed.map(|turn| NodeEvent::Failure(&turn.incident)));
    events.sort_by_key(|event| event.time());
    events
}
