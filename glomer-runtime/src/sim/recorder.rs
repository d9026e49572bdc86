//! Records the events of a cluster.

use super::packet::Packet;
use super::passage::{Address, Fate, MessageId};
use crate::log::Record;
use std::collections::VecDeque;
use std::time::Duration;

/// The limit of kept lines, in bytes.
const KEPT_BYTES: usize = 4 << 20;

/// The limit of kept events.
const KEPT_EVENTS: usize = 1_000;

/// Stores events in little memory: with addresses instead of names, and shared lines.
#[derive(Default)]
pub(super) struct Recorder {
    pub(super) events: VecDeque<(Duration, RecordedEvent)>,
    bytes: usize,
    pub(super) forgotten: u64,
    all: bool,
}

pub(super) enum RecordedEvent {
    Sent {
        id: MessageId,
        src: Address,
        dest: Address,
        packet: Packet,
    },
    Arrived {
        id: MessageId,
        src: Address,
        dest: Address,
        packet: Packet,
        fate: Fate,
    },
    Injected {
        dest: Address,
        packet: Packet,
    },
    Logged {
        node: Address,
        record: Record,
    },
    Fault(String),
}

impl Recorder {
    /// Creates a recorder that keeps all events, or only the last ones.
    pub(super) fn new(all: bool) -> Recorder {
        Recorder {
            all,
            ..Recorder::default()
        }
    }

    pub(super) fn record(&mut self, at: Duration, event: RecordedEvent) {
        if !self.all {
            self.bytes += event.bytes();
            while self.events.len() >= KEPT_EVENTS || self.bytes > KEPT_BYTES {
                let Some((_, oldest)) = self.events.pop_front() else {
                    break;
                };
                self.bytes -= oldest.bytes();
                self.forgotten += 1;
            }
        }
        self.events.push_back((at, event));
    }

    /// Returns the number of all events so far.
    pub(super) fn count(&self) -> u64 {
        self.forgotten + self.events.len() as u64
    }
}

impl RecordedEvent {
    fn bytes(&self) -> usize {
        match self {
            RecordedEvent::Sent { packet, .. }
            | RecordedEvent::Arrived { packet, .. }
            | RecordedEvent::Injected { packet, .. } => packet.len(),
            RecordedEvent::Logged { record, .. } => record.text.len(),
            RecordedEvent::Fault(text) => text.len(),
        }
    }

    pub(super) fn parties(&self) -> impl Iterator<Item = Address> + use<> {
        let (first, second) = match self {
            RecordedEvent::Sent { src, dest, .. } | RecordedEvent::Arrived { src, dest, .. } => {
                (Some(*src), Some(*dest))
            }
            RecordedEvent::Injected { dest, .. } => (Some(*dest), None),
            RecordedEvent::Logged { node, .. } => (Some(*node), None),
            RecordedEvent::Fault(_) => (None, None),
        };
        first.into_iter().chain(second)
    }
}
