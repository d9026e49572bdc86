//! The last step of a delivery: the wait until a node handles a message.
//!
//! A message counts as received when it leaves the inbox, so the journal has the order in which
//! nodes handled their messages. A message waits for three things:
//!
//! - `init`, which is the first message of each incarnation.
//! - In virtual time, the end of a pause. In real time, the pipe of the process holds the message.
//! - In virtual time, a random delay. Nodes compute in no time there, so without the delay, no two
//!   operations on a single node would overlap. The messages of a [loop](super::loops) wait longer.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use glomer_runtime::Rng;
use glomer_runtime::sim::{Address, Dropped, Passage};
use rustc_hash::FxHashMap;

use super::clients::Owner;
use super::journal::EventKind;
use super::{Action, Engine, NodeState};

type Message = Passage<Arc<str>>;

/// The messages that have crossed the network, and that their nodes have not handled yet.
pub(super) struct Inboxes {
    /// `None` in real time.
    delay: Option<Delay>,
    /// Messages by the end of their delay, and then by their arrival.
    delayed: BTreeMap<(Duration, u64), Message>,
    arrivals: u64,
    nodes: Vec<Inbox>,
    /// Nodes that can handle their held messages again.
    opened: Vec<usize>,
}

#[derive(Clone, Default)]
struct Inbox {
    /// The client whose `init` the node has not handled yet.
    init: Option<Address>,
    /// Messages whose delay is over, and that wait for `init` or for the end of a pause.
    held: VecDeque<Message>,
    /// The latest end of a delay so far.
    last: Duration,
}

/// The random delays. Each link has its own random numbers, so other messages have no influence.
struct Delay {
    seed: u64,
    max: Duration,
    links: FxHashMap<(Sender, usize), Link>,
}

/// The sender of a message. A thread stays the same sender when it gets a new client.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Sender {
    /// A thread, and the node that it belongs to.
    Thread {
        thread: usize,
        home: usize,
    },
    SetUp,
    Other(Address),
}

struct Link {
    rng: Rng,
    /// The end of the last message's delay.
    last: Duration,
}

impl Inboxes {
    pub(super) fn new(nodes: usize) -> Inboxes {
        Inboxes {
            delay: None,
            delayed: BTreeMap::new(),
            arrivals: 0,
            nodes: vec![Inbox::default(); nodes],
            opened: Vec::new(),
        }
    }

    /// Delays each message by up to `max`, and holds the messages for paused nodes.
    pub(super) fn use_virtual_time(&mut self, seed: u64, max: Duration) {
        let links = FxHashMap::default();
        self.delay = Some(Delay { seed, max, links });
    }

    /// Holds the messages for a node until it has handled the `init` of this client.
    pub(super) fn wait_for_init(&mut self, node: usize, client: Address) {
        self.nodes[node].init = Some(client);
    }

    /// Notes that the pause of a node is over.
    pub(super) fn resume(&mut self, node: usize) {
        self.opened.push(node);
    }

    /// Returns when the next delay ends.
    pub(super) fn next_due(&self) -> Option<Duration> {
        self.delayed.first_key_value().map(|((due, _), _)| *due)
    }
}

impl Engine {
    /// Puts a message that has crossed the network into the inbox of its node.
    pub(super) fn reach_inbox(&mut self, now: Duration, message: Message) {
        let node = message.dest.index();
        let mut due = self.end_of_delay(now, &message, node);
        // Without latency, no message waits behind another one. Senders then race for the node, as their
        // threads do under Maelstrom, and only that race shows a read from a copy that lags behind.
        let keeps_order = self.script.keeps_order && !self.network.latency().mean().is_zero();
        let inboxes = &mut self.inboxes;
        let last = &mut inboxes.nodes[node].last;
        *last = due.max(*last);
        if keeps_order {
            due = *last;
        }
        inboxes.arrivals += 1;
        inboxes.delayed.insert((due, inboxes.arrivals), message);
    }

    /// Draws when the delay of a message ends. The messages of a link keep their order.
    fn end_of_delay(&mut self, now: Duration, message: &Message, node: usize) -> Duration {
        let src = message.src;
        let is_exact = self
            .inboxes
            .delay
            .as_ref()
            .is_some_and(|delay| delay.max.is_zero());
        let may_meet_timer = is_exact && !self.network.latency().mean().is_zero();
        let of_loop = self.loops.delay(message.id, node, may_meet_timer);
        let sender = match self.clients.owner(src) {
            Some(Owner::Thread(thread)) => Sender::Thread {
                thread,
                home: self.cast.node_index(thread),
            },
            Some(Owner::Init(_) | Owner::Setup(_)) => Sender::SetUp,
            None => Sender::Other(src),
        };
        let Some(delay) = self
            .inboxes
            .delay
            .as_mut()
            .filter(|delay| !delay.max.is_zero() || of_loop.is_some())
        else {
            return now;
        };
        let link = delay.links.entry((sender, node)).or_insert_with(|| {
            // These names stay the same when shrinking removes other parts of the run.
            let names = &self.names;
            let count = self.cast.client_nodes().len();
            let name = match sender {
                Sender::Thread { thread, home } => {
                    format!("client {} of {}", thread / count, names[home])
                }
                Sender::SetUp => "init".to_owned(),
                Sender::Other(src) => names[src.index()].to_string(),
            };
            Link {
                rng: Rng::named(delay.seed, &[&name, &names[node]]),
                last: Duration::ZERO,
            }
        });
        let max = u64::try_from(delay.max.as_nanos()).unwrap_or(u64::MAX - 1);
        let wait = Duration::from_nanos(link.rng.below(max + 1)) + of_loop.unwrap_or_default();
        link.last = now.saturating_add(wait).max(link.last);
        link.last
    }

    /// Delivers the messages that nodes handle now.
    pub(super) fn deliver_due(&mut self, now: Duration) {
        while let Some(node) = self.inboxes.opened.pop() {
            self.deliver_held(now, node);
        }
        while let Some(first) = self.inboxes.delayed.first_entry()
            && first.key().0 <= now
        {
            let message = first.remove();
            let node = message.dest.index();
            let init = &mut self.inboxes.nodes[node].init;
            if init.take_if(|client| *client == message.src).is_some() {
                self.inboxes.nodes[node].held.push_front(message);
                self.deliver_held(now, node);
            } else if self.handles_messages(node) {
                self.deliver(now, message);
            } else {
                self.inboxes.nodes[node].held.push_back(message);
            }
        }
    }

    fn handles_messages(&self, node: usize) -> bool {
        let is_paused = self.inboxes.delay.is_some() && self.nodes[node] == NodeState::Paused;
        !is_paused && self.inboxes.nodes[node].init.is_none()
    }

    fn deliver_held(&mut self, now: Duration, node: usize) {
        while self.handles_messages(node)
            && let Some(mut message) = self.inboxes.nodes[node].held.pop_front()
        {
            message.due = now;
            self.deliver(now, message);
        }
    }

    fn deliver(&mut self, now: Duration, message: Message) {
        self.record_end(now, EventKind::Recv, &message);
        self.note_received(now, &message);
        self.journal.count_delivery();
        if let Some(count) = &mut self.message_count {
            count.add_delivery(now, message.sent, message.message.len());
        }
        self.act(Action::Deliver {
            node: message.dest.index(),
            id: message.id,
            src: self.names[message.src.index()].clone(),
            body: message.message,
            due: message.due,
        });
    }

    /// Drops the messages that a node had not handled when it ended.
    pub(super) fn drop_inbox(&mut self, now: Duration, node: usize) {
        let mut lost = std::mem::take(&mut self.inboxes.nodes[node].held);
        let delayed = &mut self.inboxes.delayed;
        let delayed = delayed.extract_if(.., |_, message| message.dest.index() == node);
        lost.extend(delayed.map(|(_, message)| message));
        for message in lost {
            self.record_end(now, EventKind::Drop(Dropped::Down), &message);
        }
    }
}
