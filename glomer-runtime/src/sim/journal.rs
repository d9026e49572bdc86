//! The events of a cluster.

use super::network::Network;
use super::packet::Packet;
use super::passage::{Dropped, Fate, MessageId};
use super::recorder::{RecordedEvent, Recorder};
use crate::log::Record;
use serde_json::json;
use std::borrow::Cow;
use std::fmt;
use std::time::Duration;

/// The events of a cluster, oldest first; see [`Cluster::journal`](super::Cluster::journal).
///
/// It displays as one line of JSON for each event. Equal runs display the same:
///
/// ```
/// # use glomer_runtime::sim::{Cluster, secs};
/// # #[derive(Default)]
/// # struct State;
/// # #[glomer_runtime::handler("echo", reply = "echo")]
/// # fn echo(_: &State, echo: u64) -> u64 { echo }
/// let run = || {
///     let mut cluster = Cluster::<State>::new(3).seed(7).record_all().start();
///     cluster.set_loss(0.5);
///     cluster.run_for(secs(10));
///     cluster.journal().to_string()
/// };
/// assert_eq!(run(), run());
/// ```
///
/// By default, a cluster keeps the last 1000 events with at most 4 MiB of lines.
/// [`record_all`](super::Builder::record_all) makes it keep all.
#[derive(Clone, Copy)]
pub struct Journal<'a> {
    pub(super) recorder: &'a Recorder,
    pub(super) network: &'a Network<Packet>,
}

impl fmt::Debug for Journal<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.entries()).finish()
    }
}

/// An event.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Entry<'a> {
    /// When it happened.
    pub at: Duration,
    /// What happened.
    pub what: EntryKind<'a>,
}

/// The kind of an event.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum EntryKind<'a> {
    /// A node, a service or a client sent a message.
    Sent {
        /// The number of the message.
        id: MessageId,
        /// The sender.
        src: &'a str,
        /// The receiver.
        dest: &'a str,
        /// The message.
        line: Cow<'a, str>,
    },
    /// A message was delivered or dropped.
    Arrived {
        /// The number of the message.
        id: MessageId,
        /// The sender.
        src: &'a str,
        /// The receiver.
        dest: &'a str,
        /// The message.
        line: Cow<'a, str>,
        /// Whether it was delivered.
        fate: Fate,
    },
    /// The test passed a line to a node without the network.
    Injected {
        /// The node.
        dest: &'a str,
        /// The line, which need not be a message.
        line: Cow<'a, str>,
    },
    /// A node wrote a log record.
    Logged {
        /// The node.
        node: &'a str,
        /// The record.
        record: &'a Record,
    },
    /// The test injected or ended a fault.
    Fault(&'a str),
}

impl<'a> Journal<'a> {
    /// Returns the events that the cluster has kept.
    pub fn entries(&self) -> impl DoubleEndedIterator<Item = Entry<'a>> + use<'a> {
        let network = self.network;
        self.recorder.events.iter().map(move |(at, event)| Entry {
            at: *at,
            what: event.view(network),
        })
    }

    /// Returns the number of earlier events, which the cluster has dropped.
    pub fn forgotten(&self) -> u64 {
        self.recorder.forgotten
    }
}

impl fmt::Display for Journal<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.forgotten() > 0 {
            writeln!(f, "{}", json!({"forgotten": self.forgotten()}))?;
        }
        for Entry { at, what } in self.entries() {
            write!(f, "{{\"at\":{}", at.as_nanos())?;
            match what {
                EntryKind::Sent { id, line, .. } => write!(f, ",\"sent\":{id},\"message\":{line}")?,
                EntryKind::Arrived { id, line, fate, .. } => {
                    let fate = describe(fate);
                    write!(f, ",\"{fate}\":{id},\"message\":{line}")?;
                }
                EntryKind::Injected { dest, line } => {
                    write!(f, ",\"injected\":{},\"into\":{}", json!(line), json!(dest))?;
                }
                EntryKind::Logged { node, record } => {
                    let text = json!(record.text);
                    write!(f, ",\"{}\":{text},\"by\":{}", record.level, json!(node))?;
                }
                EntryKind::Fault(text) => write!(f, ",\"fault\":{}", json!(text))?,
            }
            writeln!(f, "}}")?;
        }
        Ok(())
    }
}

pub(super) fn describe(fate: Fate) -> &'static str {
    match fate {
        Fate::Delivered => "delivered",
        Fate::Dropped(Dropped::Loss | Dropped::Connection) => "lost",
        Fate::Dropped(Dropped::Partition) => "partitioned",
        Fate::Dropped(Dropped::Down) => "down",
    }
}

impl RecordedEvent {
    /// Returns the event with names instead of addresses.
    pub(super) fn view<'a>(&'a self, network: &'a Network<Packet>) -> EntryKind<'a> {
        let line = |packet: &'a Packet| String::from_utf8_lossy(packet.line());
        match self {
            RecordedEvent::Sent {
                id,
                src,
                dest,
                packet,
            } => EntryKind::Sent {
                id: *id,
                src: network.name(*src),
                dest: network.name(*dest),
                line: line(packet),
            },
            RecordedEvent::Arrived {
                id,
                src,
                dest,
                packet,
                fate,
            } => EntryKind::Arrived {
                id: *id,
                src: network.name(*src),
                dest: network.name(*dest),
                line: line(packet),
                fate: *fate,
            },
            RecordedEvent::Injected { dest, packet } => EntryKind::Injected {
                dest: network.name(*dest),
                line: line(packet),
            },
            RecordedEvent::Logged { node, record } => EntryKind::Logged {
                node: network.name(*node),
                record,
            },
            RecordedEvent::Fault(text) => EntryKind::Fault(text),
        }
    }
}
