//! Watches the traffic of a run for message loops and storms, and names the most frequent message.
//!
//! Three smaller parts stand beside the [`Watch`]: [`limits`] for memory, [`phase_length`] for phases that never end,
//! and [`unread`] for a quirk of Maelstrom.
//!
//! # Invariants
//!
//! - The watch changes a run in only two ways: by an [`Alarm`], and by the [delay](Watch::delay) of a message. Both
//!   need virtual time.
//! - It draws no random numbers and reads no clock, so the seed decides what it finds.
//! - Apart from one number for each message in flight, its memory is bounded.

pub mod limits;
pub mod loops;
pub(super) mod phase_length;
mod storm;
mod tally;
#[cfg(test)]
mod tests;
pub(crate) mod traffic;
pub(super) mod unread;

use std::sync::Arc;
use std::time::Duration;

use glomer_runtime::sim::{Address, Network, Passage, Role};

use self::loops::{DELAY, Loop, Loops};
use self::storm::{Excess, MessageCount};
use self::traffic::{Frequent, LOOP_ADVICE, Sent, Traffic};
use crate::engine::record::problem::{Limit, ProblemKind};
use crate::engine::record::shortcuts::Shortcuts;
use crate::workloads::text::excerpt;

/// What the engine tells the watch.
pub(crate) enum Event<'a> {
    /// A client is about to send a request.
    Request,
    /// A service is about to send a reply.
    Served(Address),
    /// A message from any sender has entered the network.
    Sent {
        id: u64,
        /// Who wrote it. A node may write any `src`.
        writer: Role,
        src: Address,
        dest: Address,
        body: Arc<str>,
    },
    Received(&'a Passage<Arc<str>>),
    Dropped(&'a Passage<Arc<str>>),
    /// An operation has timed out.
    Timeout {
        node: usize,
        function: &'a str,
    },
    /// An operation has succeeded.
    Success {
        node: usize,
        function: &'a str,
    },
    /// The nemesis has acted in the load phase.
    Fault,
    EndOfFault,
    /// The run ends all faults.
    Healing,
}

/// A message that a node has written, and that enters the network next.
pub(crate) struct Written<'a> {
    /// The node, whichever `src` the message has.
    pub(crate) node: usize,
    pub(crate) name: &'a str,
    pub(crate) dest: Address,
    pub(crate) line: &'a [u8],
    pub(crate) body: &'a str,
    /// Whether the run takes [shortcuts](Shortcuts) at this time. Without them, the watch looks for no loop.
    pub(crate) takes_shortcuts: bool,
}

#[derive(Debug)]
pub(crate) enum Alarm {
    /// The first loop of the run, which continues.
    Loop(Loop),
    /// The run must end.
    Storm(ProblemKind),
}

#[derive(Default)]
pub(crate) struct Watch {
    loops: Loops,
    traffic: Traffic,
    /// `None` in real time.
    count: Option<MessageCount>,
    /// The number of messages that an idle loop would send at full speed, for each delayed one.
    skipped: u64,
    /// Their sum.
    saved: u64,
}

impl Watch {
    /// With `idle_hop`, the time that a message takes on a busy link, the watch also delays idle loops.
    pub(crate) fn use_virtual_time(&mut self, nodes: usize, idle_hop: Option<Duration>) {
        self.loops.use_virtual_time(idle_hop.map(|_| nodes * nodes));
        self.skipped = idle_hop.map_or(0, |hop| DELAY.div_duration_f64(hop) as u64);
        self.count = Some(MessageCount::new(nodes));
    }

    pub(crate) fn observe<T>(&mut self, now: Duration, network: &Network<T>, event: Event<'_>) {
        match event {
            Event::Request => {
                if let Some(count) = &mut self.count {
                    count.add_request(now);
                }
            }
            Event::Served(service) => self.loops.note_served(now, network.sent(), service.index()),
            Event::Sent {
                id,
                writer,
                src,
                dest,
                body,
            } => self.traffic.add(Sent {
                writer,
                src,
                dest,
                body,
                is_looping: self.loops.is_looping(id),
            }),
            Event::Received(passage) => self.note_receipt(now, network, passage),
            Event::Dropped(passage) => self.loops.note_drop(passage.id),
            Event::Timeout { node, function } => self.loops.note_timeout(node, function),
            Event::Success { node, function } => self.loops.note_success(node, function),
            Event::Fault => self.loops.note_fault(),
            Event::EndOfFault => self.loops.note_end_of_fault(),
            Event::Healing => self.loops.note_healing(),
        }
    }

    fn note_receipt<T>(
        &mut self,
        now: Duration,
        network: &Network<T>,
        passage: &Passage<Arc<str>>,
    ) {
        let Passage { id, src, dest, .. } = *passage;
        match (network.role(dest), &mut self.count) {
            (Role::Client, _) => return,
            (Role::Server, Some(count)) => {
                count.add_delivery(now, passage.sent, passage.message.len());
                if self.loops.is_delayed_idle(id) {
                    count.add_skipped(self.skipped, passage.message.len());
                    self.saved += self.skipped;
                }
            }
            _ => {}
        }
        self.loops
            .note_receipt(now, id, network.role(src), dest.index(), &passage.message);
    }

    /// Counts a node's message. Only these can raise an alarm.
    pub(crate) fn check<T>(
        &mut self,
        now: Duration,
        network: &Network<T>,
        written: &Written<'_>,
    ) -> Option<Alarm> {
        let Written {
            node, dest, body, ..
        } = *written;
        if let Some(excess) = self.count.as_mut().and_then(|count| count.add(now, body)) {
            return self
                .describe_storm(network, excess, written.line)
                .map(Alarm::Storm);
        }
        if written.takes_shortcuts
            && network.role(dest) != Role::Client
            && self
                .loops
                .note_sent(now, network.sent(), node, network.name(dest), body)
        {
            return self.loop_at(node, written.name).map(Alarm::Loop);
        }
        None
    }

    fn describe_storm<T>(
        &self,
        network: &Network<T>,
        excess: Excess,
        line: &[u8],
    ) -> Option<ProblemKind> {
        match excess {
            Excess::Bytes(limit) => {
                let headline = format!(
                    "large messages flood the network: nodes sent more than the limit of {} MB within a \
                     second of virtual time; send fewer or smaller messages than {}",
                    limit / 1_000_000,
                    excerpt(line)
                );
                Some(Limit::Traffic.exceeded(headline))
            }
            Excess::Messages(limit) => {
                // A storm has long queues, so most replies among the last messages lack their requests.
                let request = self.traffic.most_frequent(network, |sent, fields| {
                    sent.writer == Role::Server && !fields.is_reply()
                });
                let frequent = request.or_else(|| self.most_frequent(network))?;
                Some(ProblemKind::Storm {
                    limit,
                    kind: frequent.kind,
                    line: frequent.example,
                })
            }
        }
    }

    /// Returns how much later than usual a node handles this message. Returns `None` if the run has had no delay.
    ///
    /// `may_meet_timer` says whether messages take some time, and nodes add no random time to that.
    pub(crate) fn delay(&self, id: u64, node: usize, may_meet_timer: bool) -> Option<Duration> {
        self.loops.delay(id, node, may_meet_timer)
    }

    /// Adds these delays to the shortcuts of a run that is over.
    pub(crate) fn add_shortcuts(&self, shortcuts: &mut Shortcuts) {
        self.loops.add_shortcuts(shortcuts);
        shortcuts.saved_messages = self.saved;
    }

    /// Returns the loop of a node, if it is in one.
    pub(crate) fn loop_at(&self, node: usize, name: &str) -> Option<Loop> {
        self.loops.at(node, name)
    }

    /// Returns whether a message loop continues, and none has raised an alarm.
    pub(crate) fn has_unreported_loop(&self, now: Duration) -> bool {
        self.loops.has_unreported_loop(now)
    }

    /// Returns the most frequent type among the last messages.
    pub(crate) fn most_frequent<T>(&self, network: &Network<T>) -> Option<Frequent> {
        self.traffic.most_frequent(network, |_, _| true)
    }

    /// Describes the message loop among the last messages, or else their flood, if the network `is_flooded`.
    pub(crate) fn describe_excess<T>(
        &self,
        network: &Network<T>,
        is_flooded: bool,
    ) -> Option<String> {
        let excess = match self.most_frequent_in_loops(network) {
            Some(message) => {
                format!("a message loop was under way, each copy causing the next: {message}")
            }
            None if is_flooded => format!(
                "messages flooded the network: {}",
                self.most_frequent(network)?
            ),
            None => return None,
        };
        Some(format!("{excess}. {LOOP_ADVICE}"))
    }

    /// Returns the most frequent type among those of the last messages that are looping.
    pub(crate) fn most_frequent_in_loops<T>(&self, network: &Network<T>) -> Option<Frequent> {
        self.traffic
            .most_frequent(network, |sent, _| sent.is_looping)
    }
}
