//! The last step of a delivery: the wait until a node handles a message.
//!
//! A message counts as received when it leaves the inbox, so the journal has the order in which
//! nodes handled their messages. A message waits for three things:
//!
//! - `init`, which is the first message of each incarnation.
//! - In virtual time, the end of a pause, after which the links come in any order. In real time, the pipe of the
//!   process holds the message. Overdue timers always run first, because the runtime guarantees that to nodes.
//! - In virtual time, a random delay. Nodes compute in no time there, so without the delay, no two
//!   operations on a single node would overlap. The messages of a message loop wait longer.
//!
//! Invariant: each message leaves once, and the messages of a link keep their order.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use glomer_checkers_core::internal::Cast;
use glomer_runtime::Rng;
use glomer_runtime::internal::RandomStream;
use glomer_runtime::sim::{Address, Passage};
use rustc_hash::FxHashMap;

type Message = Passage<Arc<str>>;

/// The messages that have crossed the network, and that their nodes have not handled yet.
pub(crate) struct Inboxes {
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
    draws_by_time: bool,
    max: Duration,
    links: FxHashMap<(Sender, usize), Link>,
}

/// The sender of a message. A thread stays the same sender when it gets a new client.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Sender {
    Thread(usize),
    SetUp,
    Other(Address),
}

impl Sender {
    /// Returns a name that stays the same when shrinking removes other parts of the run.
    pub(crate) fn name(self, names: &[Arc<str>], cast: &Cast) -> String {
        match self {
            Sender::Thread(thread) => {
                let number = thread / cast.client_nodes().len();
                format!("client {number} of {}", names[cast.node_index(thread)])
            }
            Sender::SetUp => "init".to_owned(),
            Sender::Other(src) => names[src.index()].to_string(),
        }
    }
}

struct Link {
    random: RandomStream,
    /// The end of the last message's delay.
    last: Duration,
}

/// Ranks the messages that wait on one link. A node handles lower ranks first.
struct Backlog {
    rng: Rng,
    rank: u64,
    /// Whether the node reads all messages of the link at once, without those of other links in between.
    is_one_read: bool,
}

impl Backlog {
    const MAX_GAP: u64 = 1_000_000;

    fn new(rng: Rng) -> Backlog {
        Backlog {
            rank: rng.range(1..Backlog::MAX_GAP),
            is_one_read: rng.chance(0.5),
            rng,
        }
    }

    fn next_rank(&mut self) -> u64 {
        let rank = self.rank;
        if !self.is_one_read {
            self.rank += self.rng.below(Backlog::MAX_GAP);
        }
        rank
    }
}

impl Inboxes {
    pub(crate) fn new(nodes: usize) -> Inboxes {
        Inboxes {
            delay: None,
            delayed: BTreeMap::new(),
            arrivals: 0,
            nodes: vec![Inbox::default(); nodes],
            opened: Vec::new(),
        }
    }

    /// Delays each message by up to `max`, and holds the messages for paused nodes.
    pub(crate) fn use_virtual_time(&mut self, seed: u64, draws_by_time: bool, max: Duration) {
        self.delay = Some(Delay {
            seed,
            draws_by_time,
            max,
            links: FxHashMap::default(),
        });
    }

    /// Holds the messages for a node until it has handled the `init` of this client.
    pub(crate) fn wait_for_init(&mut self, node: usize, client: Address) {
        self.nodes[node].init = Some(client);
    }

    /// Notes that the pause of a node is over.
    pub(crate) fn resume(&mut self, node: usize) {
        self.opened.push(node);
    }

    /// Interleaves the links of a node's held messages at random, as a process reads its sockets after a pause.
    /// `rng_of` returns the random numbers of a sender, or `None` if its messages come first, as `init` must.
    pub(crate) fn shuffle(&mut self, node: usize, rng_of: impl Fn(Address) -> Option<Rng>) {
        let mut links: FxHashMap<Address, Option<Backlog>> = FxHashMap::default();
        let mut ranked: Vec<(u64, Message)> = Vec::new();
        for message in self.nodes[node].held.drain(..) {
            let link = links.entry(message.src);
            let backlog = link.or_insert_with(|| rng_of(message.src).map(Backlog::new));
            ranked.push((backlog.as_mut().map_or(0, Backlog::next_rank), message));
        }

        // The sort is stable, and the ranks of a link never fall.
        ranked.sort_by_key(|(rank, _)| *rank);
        let messages = ranked.into_iter().map(|(_, message)| message);
        self.nodes[node].held.extend(messages);
    }

    /// Returns when the next delay ends.
    pub(crate) fn next_due(&self) -> Option<Duration> {
        self.delayed.first_key_value().map(|((due, _), _)| *due)
    }

    /// Returns whether the time is virtual, and nodes add no random delay.
    pub(crate) fn is_exact(&self) -> bool {
        self.delay.as_ref().is_some_and(|delay| delay.max.is_zero())
    }

    /// Draws when the delay of the next message on a link ends. `names` names the two ends of a new link.
    pub(crate) fn end_of_delay(
        &mut self,
        now: Duration,
        link: (Sender, usize),
        extra: Option<Duration>,
        names: impl FnOnce() -> [String; 2],
    ) -> Duration {
        let delay = self.delay.as_mut();
        let Some(delay) = delay.filter(|delay| !delay.max.is_zero() || extra.is_some()) else {
            return now;
        };
        let link = delay.links.entry(link).or_insert_with(|| {
            let [sender, receiver] = names();
            let rng = Rng::named(delay.seed, &[&sender, &receiver]);
            Link {
                random: RandomStream::keyed(rng, delay.draws_by_time),
                last: Duration::ZERO,
            }
        });

        let max = u64::try_from(delay.max.as_nanos()).unwrap_or(u64::MAX - 1);
        let wait =
            Duration::from_nanos(link.random.at(now).below(max + 1)) + extra.unwrap_or_default();
        link.last = now.saturating_add(wait).max(link.last);
        link.last
    }

    /// Adds a message whose delay ends at `due`. With `keeps_order`, it also waits for those of other links.
    pub(crate) fn add(&mut self, message: Message, due: Duration, keeps_order: bool) {
        let last = &mut self.nodes[message.dest.index()].last;
        *last = due.max(*last);
        let due = if keeps_order { *last } else { due };
        self.arrivals += 1;
        self.delayed.insert((due, self.arrivals), message);
    }

    /// Takes the next message that a node handles now.
    pub(crate) fn take_due(
        &mut self,
        now: Duration,
        is_paused: impl Fn(usize) -> bool,
    ) -> Option<Message> {
        let is_virtual = self.delay.is_some();
        let is_open =
            |inbox: &Inbox, node: usize| inbox.init.is_none() && !(is_virtual && is_paused(node));
        loop {
            while let Some(&node) = self.opened.last() {
                let inbox = &mut self.nodes[node];
                if is_open(inbox, node)
                    && let Some(mut message) = inbox.held.pop_front()
                {
                    message.due = now;
                    return Some(message);
                }
                self.opened.pop();
            }

            let first = self.delayed.first_entry();
            let message = first.filter(|first| first.key().0 <= now)?.remove();
            let node = message.dest.index();
            let inbox = &mut self.nodes[node];
            if inbox.init == Some(message.src) {
                inbox.init = None;
                inbox.held.push_front(message);
                self.opened.push(node);
            } else if is_open(inbox, node) {
                return Some(message);
            } else {
                inbox.held.push_back(message);
            }
        }
    }

    /// Takes all messages that a node has not handled.
    pub(crate) fn take_all(&mut self, node: usize) -> VecDeque<Message> {
        let mut messages = std::mem::take(&mut self.nodes[node].held);
        let delayed = &mut self.delayed;
        let delayed = delayed.extract_if(.., |_, message| message.dest.index() == node);
        messages.extend(delayed.map(|(_, message)| message));
        messages
    }
}
