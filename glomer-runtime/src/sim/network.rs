//! The simulated network: messages in flight, their latencies, and faults.

use super::changes::{Changes, MessageChange};
use super::connections::Connections;
use super::holds::{Holds, Waiting};
use super::passage::{Address, Dropped, Fate, MessageId, Passage};
use crate::latency::{Latency, nanos};
use crate::rng::{Rng, seed_at};
use std::cmp::Reverse;
use std::collections::{BinaryHeap, HashMap, VecDeque};
use std::fmt;
use std::hash::{BuildHasherDefault, Hasher};
use std::sync::Arc;
use std::time::Duration;

/// The role of a participant, which decides how the network treats its messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Role {
    /// A node of the system under test.
    Server,
    /// A client of the system. As in Maelstrom, its messages have no latency, which could hide
    /// anomalies, and are never lost or duplicated.
    Client,
    /// A service such as `lin-kv`. Its messages are like those of servers.
    Service,
}

/// The order in which messages arrive.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Delivery {
    /// Each message arrives after its own latency. Requests of clients arrive at once.
    #[default]
    OnTime,
    /// Each participant reads one message after the other, as in Maelstrom (`recv!` in its
    /// `net.clj`). The reader takes the message that is due first, and waits for it. All later
    /// messages arrive after that one, even if they are due earlier. Requests of clients wait, too.
    /// A partition drops a message if it exists when the reader takes the message.
    ///
    /// Use this to compare latencies with those of Maelstrom.
    InTurn,
}

/// How the network treats one message, in addition to the faults for all messages.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Handling {
    /// As usual.
    #[default]
    Usual,
    /// Drop it.
    Drop,
    /// Deliver it later by this duration.
    Delay(Duration),
    /// Hold it until [`Network::release`].
    Hold,
}

/// A message that [`Cluster::hold_next`](super::Cluster::hold_next) holds back until
/// [`Cluster::release`](super::Cluster::release).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Held(usize);

/// What the faults of a network did to a message when it was sent.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Treatment {
    /// The message is lost by chance.
    pub is_lost: bool,
    /// The message arrives twice.
    pub is_duplicated: bool,
    /// The message has a late copy.
    pub is_copied: bool,
    /// The link holds the message.
    pub is_held: bool,
    /// The message has a tail latency.
    pub is_late: bool,
    /// The arranged handling that applied to the message.
    pub arranged: Option<Held>,
}

/// The handling of the next message of a type on a link.
struct Interception {
    link: (Address, Address),
    kind: Box<str>,
    how: Handling,
    /// The message, after it was sent.
    message: Option<MessageId>,
}

impl fmt::Display for Handling {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Handling::Usual => f.write_str("as usual"),
            Handling::Drop => f.write_str("dropped"),
            Handling::Delay(by) => write!(f, "{by:?} late"),
            Handling::Hold => f.write_str("held"),
        }
    }
}

/// A simulated network with latency, reordering, loss and other faults. It follows Maelstrom's
/// model (its `net.clj`) and has more faults.
///
/// The network reads no clock and never waits: the caller passes the time. So the simulator uses it
/// in virtual time, and the workbench in real time, too. Times count from an arbitrary moment and
/// must not go back.
///
/// ```
/// use glomer_runtime::Rng;
/// use glomer_runtime::sim::{Latency, Network, Fate, Role, ms};
///
/// let mut net = Network::new(Latency::constant(ms(100)), Rng::seeded(42));
/// let a = net.add("n0", Role::Server);
/// let b = net.add("n1", Role::Server);
///
/// net.send(ms(0), a, b, "hello");
/// assert!(net.poll(ms(99)).is_none());
/// assert_eq!(net.next_due(), Some(ms(100)));
/// let event = net.poll(ms(100)).unwrap();
/// assert_eq!((event.message, event.fate), ("hello", Fate::Delivered));
/// ```
///
/// # Randomness
/// All random properties of a message depend only on the generator in [`new`](Network::new), on the
/// names at both ends of the link, and on the number of the message on this link. So other
/// participants and their messages have no influence. Turning on loss does not change latencies.
///
/// # Faults
/// A partition drops messages that arrive during it. So it drops messages that were in flight when
/// it began, and a message from its time arrives if the partition ends first. Maelstrom checks this
/// a little earlier; see [`Delivery::InTurn`].
pub struct Network<T> {
    endpoints: Vec<Endpoint>,
    names: HashMap<Arc<str>, Address, BuildHasherDefault<AddressHasher>>,
    latency: Latency,
    delivery: Delivery,
    links: HashMap<(Address, Address), Link, BuildHasherDefault<AddressHasher>>,
    stretch: f64,
    loss: f64,
    duplicate: f64,
    /// The probability that a message is late, and its longest delay.
    tail_latency: (f64, Duration),
    seed: u64,
    draws_by_time: bool,
    next_id: MessageId,
    next_order: u64,
    /// Messages in flight that are due in the order of sending. With a constant latency, these are
    /// all messages between servers.
    in_order: VecDeque<Arrival>,
    /// The other messages in flight, by the time when they are due.
    overtaking: BinaryHeap<Reverse<Arrival>>,
    /// The messages themselves, so that moving arrivals stays cheap.
    slots: Vec<Option<InFlight<T>>>,
    free: Vec<u32>,
    interceptions: Vec<Interception>,
    /// Messages that the network holds until their release.
    held: HashMap<MessageId, InFlight<T>>,
    holds: Holds<InFlight<T>>,
    /// `None` unless servers have connections.
    connections: Option<Connections>,
    changes: Changes<T>,
    last: Treatment,
}

impl<T> fmt::Debug for Network<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names = self.endpoints.iter().map(|endpoint| &endpoint.name);
        f.debug_struct("Network")
            .field("names", &names.collect::<Vec<_>>())
            .field("latency", &self.latency)
            .field("delivery", &self.delivery)
            .field("in_flight", &self.in_flight())
            .finish_non_exhaustive()
    }
}

/// A link in one direction.
struct Link {
    /// The latency of this link, if it has its own.
    latency: Option<Latency>,
    /// The seed of the last message. Each message has the next seed.
    seed: u64,
    /// The first seed, and the time of the last message. If the network draws by time, each instant starts from these.
    key: u64,
    instant: Option<Duration>,
}

/// A fast hash, since every message looks up its ends and its link. Collisions are no risk, since no
/// node chooses addresses or names.
#[derive(Default)]
struct AddressHasher(u64);

impl Hasher for AddressHasher {
    fn write_u32(&mut self, number: u32) {
        let mixed = (self.0 ^ u64::from(number)).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        self.0 = mixed ^ mixed >> 32;
    }

    fn write(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.write_u32((*byte).into());
        }
    }

    fn finish(&self) -> u64 {
        self.0
    }
}

struct Endpoint {
    name: Arc<str>,
    role: Role,
    /// The participant whose partitions and holds apply to this one. Only a client has another one.
    site: Address,
    /// The name from which the random numbers of its links follow.
    seed_name: Arc<str>,
    down: bool,
    /// One bit for each address, set if this participant does not accept its messages. Missing bits
    /// are 0.
    blocked: Vec<u64>,
    /// Whether the reader has taken a message, with [`Delivery::InTurn`].
    reading: bool,
    /// The messages that the reader has not taken yet, by the time when they are due.
    waiting: BinaryHeap<Reverse<Arrival>>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Arrival {
    due: u64,
    /// Breaks ties: the message that was sent first arrives first.
    order: u64,
    slot: u32,
}

struct InFlight<T> {
    id: MessageId,
    src: Address,
    dest: Address,
    message: T,
    sent: u64,
    /// Why the message will not arrive, if that is decided already.
    dropped: Option<Dropped>,
    /// Whether the reader of the receiver has taken it.
    taken: bool,
    /// Whether it arrives at its time even with [`Delivery::InTurn`], so that other messages do not wait for it.
    skips_reader: bool,
}

/// The random properties of a message.
#[derive(Default)]
struct Draws {
    lost: bool,
    /// The latency in nanoseconds.
    latency: u64,
    /// The latency of the duplicate, if there is one.
    again: Option<u64>,
}

impl<T> Network<T> {
    /// Creates an empty network. The latency applies between servers, and between servers and
    /// services.
    pub fn new(latency: Latency, rng: Rng) -> Network<T> {
        Network {
            endpoints: Vec::new(),
            names: HashMap::default(),
            latency,
            delivery: Delivery::default(),
            links: HashMap::default(),
            stretch: 1.0,
            loss: 0.0,
            duplicate: 0.0,
            tail_latency: (0.0, Duration::ZERO),
            seed: rng.next_u64(),
            draws_by_time: false,
            next_id: 0,
            next_order: 0,
            in_order: VecDeque::new(),
            overtaking: BinaryHeap::new(),
            slots: Vec::new(),
            free: Vec::new(),
            interceptions: Vec::new(),
            held: HashMap::new(),
            holds: Holds::default(),
            connections: None,
            changes: Changes::default(),
            last: Treatment::default(),
        }
    }

    /// Keys the random properties of each message by its link, its time, and its number within that instant.
    #[doc(hidden)]
    pub fn draw_by_time(&mut self) {
        self.draws_by_time = true;
    }

    /// Adds a participant.
    ///
    /// # Panics
    /// If the name is taken.
    #[track_caller]
    pub fn add(&mut self, name: &str, role: Role) -> Address {
        let address = Address(self.endpoints.len() as u32);
        let name: Arc<str> = name.into();
        let earlier = self.names.insert(Arc::clone(&name), address);
        assert!(
            earlier.is_none(),
            "{name:?} is already on this network; give every participant a name of its own"
        );
        self.endpoints.push(Endpoint {
            seed_name: Arc::clone(&name),
            name,
            role,
            site: address,
            down: false,
            blocked: Vec::new(),
            reading: false,
            waiting: BinaryHeap::new(),
        });
        address
    }

    /// Gives a new client links like those of a server, with latency and all faults. The client is on the
    /// side of `server` in each partition and hold. Its links draw their random numbers by `seed_name`.
    #[doc(hidden)]
    pub fn expose_client(&mut self, client: Address, server: Address, seed_name: &str) {
        let endpoint = &mut self.endpoints[client.index()];
        endpoint.site = server;
        endpoint.seed_name = seed_name.into();
    }

    /// Ends [`expose_client`](Network::expose_client) for all clients.
    #[doc(hidden)]
    pub fn shelter_clients(&mut self) {
        for (address, endpoint) in self.addresses().zip(&mut self.endpoints) {
            endpoint.site = address;
        }
    }

    /// Returns the server beside an [exposed](Network::expose_client) client, and any other address unchanged.
    #[doc(hidden)]
    pub fn site(&self, address: Address) -> Address {
        self.endpoints[address.index()].site
    }

    /// Returns the address of a name, or `None` if the name is not on this network.
    pub fn lookup(&self, name: &str) -> Option<Address> {
        self.names.get(name).copied()
    }

    /// Returns the name of an address.
    pub fn name(&self, address: Address) -> &str {
        &self.endpoints[address.index()].name
    }

    /// Returns the role of an address.
    pub fn role(&self, address: Address) -> Role {
        self.endpoints[address.index()].role
    }

    /// Returns all addresses, in the order in which they were added.
    pub fn addresses(&self) -> impl ExactSizeIterator<Item = Address> + use<T> {
        (0..self.endpoints.len() as u32).map(Address)
    }

    /// Returns the number of messages in flight. Duplicates count, and so do lost messages until
    /// they are due.
    pub fn in_flight(&self) -> usize {
        self.slots.len() - self.free.len() + self.changes.delayed()
    }

    /// Returns the number of sent messages, which is the [`MessageId`] of the next one.
    pub fn sent(&self) -> u64 {
        self.next_id
    }

    /// Returns what faults did to the last message that was sent.
    #[doc(hidden)]
    pub fn last_treatment(&self) -> Treatment {
        self.last
    }

    /// Returns when the next message arrives, or `None` if none is in flight.
    pub fn next_due(&self) -> Option<Duration> {
        let arrival = self.next_arrival();
        let arrival = arrival.map(|(arrival, _)| Duration::from_nanos(arrival.due));
        arrival.into_iter().chain(self.changes.next_due()).min()
    }

    /// Returns when the last message in flight is due. Held messages do not count.
    #[doc(hidden)]
    pub fn last_due(&self) -> Option<Duration> {
        let waiting = self.endpoints.iter().flat_map(|endpoint| &endpoint.waiting);
        let heaps = self.overtaking.iter().chain(waiting);
        let arrivals = heaps.map(|Reverse(arrival)| arrival).chain(&self.in_order);
        let dues = arrivals.map(|arrival| Duration::from_nanos(arrival.due));
        dues.chain(self.changes.last_due(|_| true)).max()
    }

    /// Returns the next arrival, and whether it is in `in_order`.
    fn next_arrival(&self) -> Option<(&Arrival, bool)> {
        let in_order = self.in_order.front().map(|arrival| (arrival, true));
        let overtaking = self.overtaking.peek();
        let overtaking = overtaking.map(|Reverse(arrival)| (arrival, false));
        in_order.into_iter().chain(overtaking).min()
    }

    /// Changes the fate of one message between two nodes. The random properties of all messages stay the
    /// same.
    pub fn change(&mut self, change: MessageChange) {
        self.changes.add(change);
    }

    /// Describes the changes to messages that no node has sent.
    pub fn unused_changes(&self) -> impl Iterator<Item = String> {
        self.changes.unused()
    }

    /// Drops these changes, so that later messages keep their fate.
    #[doc(hidden)]
    pub fn drop_unused_changes(&mut self) {
        self.changes.drop_unused();
    }

    /// Returns each [arranged](Network::arrange) handling, as its method with the type, and a complaint if it
    /// matched no message.
    pub(super) fn handlings(&self) -> impl Iterator<Item = (String, Option<String>)> {
        self.interceptions.iter().map(|rule| {
            let method = match rule.how {
                Handling::Drop => "drop_next",
                Handling::Delay(_) => "delay_next",
                Handling::Hold | Handling::Usual => "hold_next",
            };
            let [src, dest] = [rule.link.0, rule.link.1].map(|end| self.name(end));
            let kind = &rule.kind;
            let complaint = format!(
                "`{method}` matched no message: after the call, {src} sent no message of the type \
                 {kind:?} to {dest}; correct the type or the link, or remove the call"
            );
            // A release before the message has made its handling the usual one.
            let has_missed = rule.message.is_none() || rule.how == Handling::Usual;
            (format!("{method} {kind}"), has_missed.then_some(complaint))
        })
    }

    /// Sets the handling of the next message that is [sent as](Network::send_as) this type on a
    /// link. Other messages are not affected.
    pub fn arrange(&mut self, src: Address, dest: Address, kind: &str, how: Handling) -> Held {
        self.interceptions.push(Interception {
            link: (src, dest),
            kind: kind.into(),
            how,
            message: None,
        });
        Held(self.interceptions.len() - 1)
    }

    /// Returns whether an [arranged](Network::arrange) handling waits for a message of this type on a link.
    pub fn is_arranged(&self, src: Address, dest: Address, kind: &str) -> bool {
        let mut arranged = self.interceptions.iter();
        arranged
            .any(|rule| rule.message.is_none() && rule.link == (src, dest) && *rule.kind == *kind)
    }

    /// Delivers a [held](Handling::Hold) message at `now`. If the message has not been sent yet,
    /// its handling will be as usual.
    pub fn release(&mut self, now: Duration, held: Held) {
        let arranged = &mut self.interceptions[held.0];
        match arranged.message {
            Some(id) => {
                if let Some(flight) = self.held.remove(&id) {
                    self.enqueue(nanos(now), flight);
                } else if arranged.how == Handling::Hold && self.connections.is_some() {
                    let held = self.holds.release(arranged.link);
                    self.send_waiting(now, held);
                }
            }
            None => arranged.how = Handling::Usual,
        }
    }

    /// Gives each pair of servers a connection, as with TCP. Its messages arrive in order and once, however
    /// their latencies vary.
    ///
    /// The connection breaks when it drops a message, or when one of its ends goes down. Then it loses all
    /// messages in both directions, including those in flight, until [`reconnect`](Network::reconnect).
    pub fn use_connections(&mut self) {
        self.connections.get_or_insert_default();
    }

    /// Opens a new connection for each pair of servers whose connection broke, if both are ready and reach
    /// each other. Returns these pairs.
    pub fn reconnect(&mut self, is_ready: impl Fn(Address) -> bool) -> Vec<(Address, Address)> {
        let reaches = |src: Address, dest: Address| {
            is_ready(dest) && !self.endpoints[dest.index()].down && !self.is_blocked(src, dest)
        };
        let broken = self.connections.iter().flat_map(Connections::broken);
        let pairs: Vec<_> = broken
            .filter(|(a, b)| reaches(*a, *b) && reaches(*b, *a))
            .collect();
        if let Some(connections) = &mut self.connections {
            for (a, b) in &pairs {
                connections.open(*a, *b, self.next_id);
            }
        }
        pairs
    }

    /// Returns the connections of the network, if this link belongs to one.
    fn connection(&mut self, src: Address, dest: Address) -> Option<&mut Connections> {
        let has_one = self.connections.is_some() && self.is_between_servers(src, dest);
        if has_one {
            self.connections.as_mut()
        } else {
            None
        }
    }

    /// Drops an arriving message whose connection has broken, or breaks the connection that drops one.
    fn pass_connection(&mut self, mut passage: Passage<T>) -> Passage<T> {
        let Passage { src, dest, id, .. } = passage;
        if let Some(connections) = self.connection(src, dest) {
            match (connections.carries(src, dest, id), passage.fate) {
                (true, Fate::Dropped(_)) => connections.close(src, dest),
                (false, Fate::Delivered) => passage.fate = Fate::Dropped(Dropped::Connection),
                _ => {}
            }
        }
        passage
    }

    /// Holds all messages from `src` to `dest` from now on, until [`release_links`](Network::release_links).
    pub fn hold_link(&mut self, src: Address, dest: Address) {
        self.holds.hold((src, dest));
    }

    /// Ends all holds of links. Each held message then takes its latency.
    pub fn release_links(&mut self, now: Duration) {
        for link in self.holds.held_links() {
            let held = self.holds.release(link);
            self.send_waiting(now, held);
        }
    }

    /// Sets the probability that a message between servers gets a late copy, from the next message on. The
    /// copies so far then take their latencies. Default: 0.
    ///
    /// # Panics
    /// If `p` is not in `0.0..=1.0`.
    #[track_caller]
    pub fn set_late_copy(&mut self, now: Duration, p: f64) {
        self.holds.late_copy = probability("a late copy", p);
        let copies = self.holds.take_copies();
        self.send_waiting(now, copies);
    }

    fn send_waiting(&mut self, now: Duration, waiting: Waiting<InFlight<T>>) {
        for (latency, flight) in waiting {
            self.enqueue(nanos(now).saturating_add(latency), flight);
        }
    }

    /// Draws whether the last message of a link gets a late copy, without a change to other draws.
    fn gets_late_copy(&mut self, src: Address, dest: Address) -> bool {
        let p = self.holds.late_copy;
        let is_at_server = |end: Address| self.role(self.site(end)) == Role::Server;
        p > 0.0
            && src != dest
            && is_at_server(src)
            && is_at_server(dest)
            && Rng::seeded(!self.link(src, dest).seed).chance(p)
    }

    /// Sets the probability that a message is late, and its longest delay, from the next message on.
    #[doc(hidden)]
    #[track_caller]
    pub fn set_tail_latency(&mut self, p: f64, max: Duration) {
        self.tail_latency = (probability("a tail latency", p), max);
    }

    /// Draws the tail latency of the last message of a link in nanoseconds, without a change to other draws.
    fn draw_tail_latency(&mut self, src: Address, dest: Address) -> Option<u64> {
        let (p, max) = self.tail_latency;
        if p == 0.0 || self.is_client_link(src, dest) {
            return None;
        }
        let rng = Rng::named(self.link(src, dest).seed, &["tail latency"]);
        rng.chance(p).then(|| rng.below(nanos(max).max(1)))
    }

    fn is_between_servers(&self, src: Address, dest: Address) -> bool {
        src != dest && self.role(src) == Role::Server && self.role(dest) == Role::Server
    }

    /// Returns the next message that is due at `now` or earlier. Messages come in the order of
    /// their due times, and then in the order of sending. Call this until it returns `None`.
    pub fn poll(&mut self, now: Duration) -> Option<Passage<T>> {
        while let Some(passage) = self.next_passage(now) {
            let earliest = self.delay_in_front_of(&passage);
            if let Some(changed) = self.changes.apply(now, passage, earliest) {
                return Some(self.pass_connection(changed));
            }
        }
        let mut delayed = self.changes.poll(now)?;
        if delayed.fate == Fate::Delivered && self.endpoints[delayed.dest.index()].down {
            delayed.fate = Fate::Dropped(Dropped::Down);
        }
        Some(self.pass_connection(delayed))
    }

    /// Returns when the last delayed message arrives that is in front of this one on a connection.
    fn delay_in_front_of(&self, passage: &Passage<T>) -> Option<Duration> {
        let connections = self.connections.as_ref()?;
        let link = (passage.src, passage.dest);
        self.changes.last_due(|delayed| {
            (delayed.src, delayed.dest) == link
                && self.is_between_servers(link.0, link.1)
                && connections.carries(link.0, link.1, delayed.id)
        })
    }

    /// Returns the next message that is due, without its change.
    fn next_passage(&mut self, now: Duration) -> Option<Passage<T>> {
        let (first, in_order) = self.next_arrival()?;
        if first.due > nanos(now) {
            return None;
        }

        let Arrival { due, slot, .. } = if in_order {
            self.in_order.pop_front()?
        } else {
            self.overtaking.pop()?.0
        };
        let flight = self.slots[slot as usize].take()?;
        self.free.push(slot);

        let fate = if let Some(dropped) = flight.dropped {
            Fate::Dropped(dropped)
        } else if self.endpoints[flight.dest.index()].down {
            Fate::Dropped(Dropped::Down)
        } else if !flight.taken && self.is_blocked(flight.src, flight.dest) {
            Fate::Dropped(Dropped::Partition)
        } else {
            Fate::Delivered
        };
        if flight.taken {
            self.take(flight.dest, due);
        }

        Some(Passage {
            id: flight.id,
            src: flight.src,
            dest: flight.dest,
            message: flight.message,
            sent: Duration::from_nanos(flight.sent),
            due: Duration::from_nanos(due),
            fate,
        })
    }

    /// Drops messages from `src` when they arrive at `dest`, from now on. The other direction stays
    /// intact.
    pub fn block(&mut self, src: Address, dest: Address) {
        let blocked = &mut self.endpoints[dest.index()].blocked;
        let word = src.index() / 64;
        let bit = src.index() % 64;
        if blocked.len() <= word {
            blocked.resize(word + 1, 0);
        }
        blocked[word] |= 1 << bit;
    }

    /// Ends [`block`](Network::block) for a link.
    pub fn unblock(&mut self, src: Address, dest: Address) {
        if let Some(word) = self.endpoints[dest.index()]
            .blocked
            .get_mut(src.index() / 64)
        {
            *word &= !(1 << (src.index() % 64));
        }
    }

    /// Returns whether `dest` drops messages from `src`.
    pub fn is_blocked(&self, src: Address, dest: Address) -> bool {
        let src = self.site(src);
        let dest = self.site(dest);
        let blocked = &self.endpoints[dest.index()].blocked;
        blocked
            .get(src.index() / 64)
            .is_some_and(|word| word >> (src.index() % 64) & 1 == 1)
    }

    /// Blocks all links between different groups, in both directions. Addresses outside of the
    /// groups keep their links. Several partitions add up until [`heal`](Network::heal).
    pub fn partition<G: AsRef<[Address]>>(&mut self, groups: &[G]) {
        let words = self.endpoints.len().div_ceil(64);
        let mut everyone = vec![0_u64; words];
        let masks: Vec<Vec<u64>> = groups
            .iter()
            .map(|group| {
                let mut mask = vec![0_u64; words];
                for member in group.as_ref() {
                    mask[member.index() / 64] |= 1 << (member.index() % 64);
                }
                everyone
                    .iter_mut()
                    .zip(&mask)
                    .for_each(|(all, m)| *all |= m);
                mask
            })
            .collect();
        for (group, mask) in groups.iter().zip(&masks) {
            for member in group.as_ref() {
                let blocked = &mut self.endpoints[member.index()].blocked;
                blocked.resize(words, 0);
                for ((bits, all), members) in blocked.iter_mut().zip(&everyone).zip(mask) {
                    *bits |= all & !members;
                }
            }
        }
    }

    /// Ends all partitions and blocks. Other faults stay.
    pub fn heal(&mut self) {
        for endpoint in &mut self.endpoints {
            endpoint.blocked.clear();
        }
    }

    /// Takes an address down, like a process that dies. Messages that arrive are dropped.
    pub fn take_down(&mut self, address: Address) {
        self.endpoints[address.index()].down = true;
        if self.connections.is_some() && self.role(address) == Role::Server {
            for other in self.addresses() {
                if let Some(connections) = self.connection(address, other) {
                    connections.close(address, other);
                }
            }
        }
    }

    /// Brings an address up again. Messages that are still in flight will arrive.
    pub fn bring_up(&mut self, address: Address) {
        self.endpoints[address.index()].down = false;
    }

    /// Sets the probability that a message is lost, from the next message on. Default: 0.
    ///
    /// # Panics
    /// If `p` is not in `0.0..=1.0`.
    #[track_caller]
    pub fn set_loss(&mut self, p: f64) {
        self.loss = probability("loss", p);
    }

    /// Sets the probability that a message arrives twice, from the next message on. Each copy has
    /// its own latency. Default: 0.
    ///
    /// # Panics
    /// If `p` is not in `0.0..=1.0`.
    #[track_caller]
    pub fn set_duplicate(&mut self, p: f64) {
        self.duplicate = probability("duplicate", p);
    }

    /// Returns the probability that a message between servers is lost.
    pub fn loss(&self) -> f64 {
        self.loss
    }

    /// Returns the probability that a message between servers arrives twice.
    pub fn duplicate(&self) -> f64 {
        self.duplicate
    }

    /// Returns the latency of links without a latency of their own, multiplied by the factor of
    /// [`slow`](Network::slow).
    pub fn latency(&self) -> Latency {
        self.latency.times(self.stretch)
    }

    /// Multiplies all latencies by a factor, from now on. The factor replaces an earlier one.
    /// Maelstrom's slow network has the factor 10.
    ///
    /// # Panics
    /// If the factor is negative or not finite.
    #[track_caller]
    pub fn slow(&mut self, factor: f64) {
        assert!(
            factor.is_finite() && factor >= 0.0,
            "invalid factor {factor} for a slow network; give a number from 0 upwards"
        );
        self.stretch = factor;
    }

    /// Ends [`slow`](Network::slow).
    pub fn fast(&mut self) {
        self.stretch = 1.0;
    }

    /// Sets in which order messages arrive, from the next message on.
    pub fn set_delivery(&mut self, delivery: Delivery) {
        self.delivery = delivery;
    }

    /// Sets the latency of all links without a latency of their own, from the next message on.
    pub fn set_latency(&mut self, latency: Latency) {
        self.latency = latency;
    }

    /// Sets the latency of the link from `src` to `dest`, in this direction only. `None` resets it.
    /// This also applies to links of clients.
    pub fn set_link_latency(&mut self, src: Address, dest: Address, latency: Option<Latency>) {
        self.link(src, dest).latency = latency;
    }

    fn link(&mut self, src: Address, dest: Address) -> &mut Link {
        self.links.entry((src, dest)).or_insert_with(|| {
            let name = |address: Address| &*self.endpoints[address.index()].seed_name;
            let key = Rng::named(self.seed, &[name(src), name(dest)]).next_u64();
            Link {
                latency: None,
                seed: key,
                key,
                instant: None,
            }
        })
    }

    /// Returns whether the link belongs to a client that no fault reaches.
    fn is_client_link(&self, src: Address, dest: Address) -> bool {
        self.role(self.site(src)) == Role::Client || self.role(self.site(dest)) == Role::Client
    }

    /// Draws the random properties of the next message on a link.
    fn draw(&mut self, now: Duration, src: Address, dest: Address) -> Draws {
        let latency = self.latency;
        let stretch = self.stretch;
        let loss = self.loss;
        let duplicate = self.duplicate;
        let client = self.is_client_link(src, dest);
        if client && !self.links.contains_key(&(src, dest)) {
            return Draws::default();
        }

        let draws_by_time = self.draws_by_time;
        let link = self.link(src, dest);
        if draws_by_time && link.instant != Some(now) {
            link.instant = Some(now);
            link.seed = seed_at(link.key, now);
        }
        link.seed = link.seed.wrapping_add(1);
        let latency = match link.latency {
            None if client => Latency::default(),
            custom => custom.unwrap_or(latency),
        };

        let mut rng = Rng::seeded(link.seed);
        if loss == 0.0 && duplicate == 0.0 && !latency.is_random() {
            return Draws {
                latency: latency.sample_nanos(&mut rng, stretch),
                ..Draws::default()
            };
        }

        // The order of the draws does not depend on the current faults.
        let lost = rng.chance(loss);
        let twice = rng.chance(duplicate);
        let mut take = || latency.sample_nanos(&mut rng, stretch);
        Draws {
            lost: lost && !client,
            latency: take(),
            again: (twice && !client).then(take),
        }
    }

    fn enqueue(&mut self, due: u64, flight: InFlight<T>) {
        let InFlight {
            src, dest, sent, ..
        } = flight;
        let due = self
            .connection(src, dest)
            .map_or(due, |connection| connection.in_order(src, dest, due));

        let skips_reader = flight.skips_reader || flight.dropped.is_some();
        let slot = match self.free.pop() {
            Some(slot) => {
                self.slots[slot as usize] = Some(flight);
                slot
            }
            None => {
                self.slots.push(Some(flight));
                (self.slots.len() - 1) as u32
            }
        };

        let order = self.next_order;
        self.next_order += 1;
        let arrival = Arrival { due, order, slot };
        if self.delivery == Delivery::OnTime || skips_reader {
            return self.schedule(arrival);
        }

        let receiver = &mut self.endpoints[dest.index()];
        receiver.waiting.push(Reverse(arrival));
        if !receiver.reading {
            self.take(dest, sent);
        }
    }

    fn schedule(&mut self, arrival: Arrival) {
        match self.in_order.back() {
            Some(last) if *last > arrival => self.overtaking.push(Reverse(arrival)),
            _ => self.in_order.push_back(arrival),
        }
    }

    /// Lets a reader that is free at `now` take its next message.
    fn take(&mut self, dest: Address, now: u64) {
        let receiver = &mut self.endpoints[dest.index()];
        let next = receiver.waiting.pop();
        receiver.reading = next.is_some();
        let Some(Reverse(mut arrival)) = next else {
            return;
        };
        let index = arrival.slot as usize;
        let taken = self.slots[index].as_ref();
        let refused = taken.is_some_and(|flight| self.is_blocked(flight.src, dest));
        if let Some(flight) = &mut self.slots[index] {
            flight.taken = true;
            flight.dropped = refused.then_some(Dropped::Partition);
        }
        arrival.due = if refused { now } else { arrival.due.max(now) };
        self.schedule(arrival);
    }
}

impl<T: Clone> Network<T> {
    /// Sends a message and returns its number. Loss, duplication and latency are decided now.
    /// Whether the receiver accepts the message is decided when it arrives.
    pub fn send(&mut self, now: Duration, src: Address, dest: Address, message: T) -> MessageId {
        self.send_with_handling(now, src, dest, message, Handling::Usual)
    }

    /// Like [`send`](Network::send), for a message with a type. [`arrange`](Network::arrange) may
    /// have set its handling, which does not change the random properties of any message.
    pub fn send_as(
        &mut self,
        now: Duration,
        src: Address,
        dest: Address,
        kind: &str,
        message: T,
    ) -> MessageId {
        let mut arranged = self.interceptions.iter();
        let arranged = arranged.position(|rule| {
            rule.message.is_none() && rule.link == (src, dest) && *rule.kind == *kind
        });
        let how = arranged.map_or(Handling::Usual, |index| {
            self.interceptions[index].message = Some(self.next_id);
            self.interceptions[index].how
        });
        let id = self.send_with_handling(now, src, dest, message, how);
        self.last.arranged = if how == Handling::Usual {
            None
        } else {
            arranged.map(Held)
        };
        id
    }

    /// Sends a message that no fault loses, copies or delays. Later messages keep their random numbers.
    #[doc(hidden)]
    pub fn send_promptly(
        &mut self,
        now: Duration,
        src: Address,
        dest: Address,
        message: T,
    ) -> MessageId {
        let id = self.take_id(src, dest);
        self.changes.deliver(id);
        self.draw(now, src, dest);
        self.last = Treatment::default();
        let flight = InFlight {
            id,
            src,
            dest,
            message,
            sent: nanos(now),
            dropped: None,
            taken: false,
            skips_reader: false,
        };
        self.enqueue(nanos(now), flight);
        id
    }

    /// Returns the number of a new message, and counts the message on its link.
    fn take_id(&mut self, src: Address, dest: Address) -> MessageId {
        let id = self.next_id;
        self.next_id += 1;
        if !self.changes.is_empty() {
            let [from, to] = [src, dest].map(|address| &*self.endpoints[address.index()].name);
            self.changes.count(id, from, to);
        }
        id
    }

    /// Sends a message that gets lost.
    #[doc(hidden)]
    pub fn send_lost(
        &mut self,
        now: Duration,
        src: Address,
        dest: Address,
        message: T,
    ) -> MessageId {
        let id = self.send_with_handling(now, src, dest, message, Handling::Drop);
        self.last.is_lost = true;
        id
    }

    fn send_with_handling(
        &mut self,
        now: Duration,
        src: Address,
        dest: Address,
        message: T,
        how: Handling,
    ) -> MessageId {
        let id = self.take_id(src, dest);
        let sent = nanos(now);
        let Draws {
            lost,
            latency,
            again,
        } = self.draw(now, src, dest);
        let tail = self.draw_tail_latency(src, dest);
        self.last = Treatment {
            is_lost: lost,
            is_late: tail.is_some(),
            ..Treatment::default()
        };

        let (lost, late) = match how {
            Handling::Drop => (true, 0),
            Handling::Delay(by) => (lost, nanos(by)),
            _ => (lost, 0),
        };
        let late = late.saturating_add(tail.unwrap_or(0));
        let is_connected = self.connection(src, dest).is_some();
        let sent_late = sent.saturating_add(late);
        let due = sent_late.saturating_add(latency);
        let flight = InFlight {
            id,
            src,
            dest,
            message,
            sent,
            dropped: lost.then_some(Dropped::Loss),
            taken: false,
            skips_reader: tail.is_some() && !is_connected,
        };

        // A connection makes no copies, and later messages wait behind a held one.
        if how == Handling::Hold && is_connected {
            self.holds.hold((src, dest));
        }

        // The copy of a held message would pass the hold, and arrive before the message.
        let sites = (self.site(src), self.site(dest));
        let is_held = how == Handling::Hold || self.holds.queue_mut(sites).is_some();
        if !lost && !is_connected && !is_held && self.gets_late_copy(src, dest) {
            let copy = InFlight {
                message: flight.message.clone(),
                ..flight
            };
            self.holds.add_copy(latency, copy);
            self.last.is_copied = true;
        }

        if how == Handling::Hold && !lost && !is_connected {
            self.held.insert(id, flight);
        } else if let Some(held) = self.holds.queue_mut(sites) {
            held.push((late.saturating_add(latency), flight));
            self.last.is_held = true;
        } else if let Some(latency) = again
            && !lost
            && !is_connected
        {
            let again = sent_late.saturating_add(latency);
            let copy = InFlight {
                message: flight.message.clone(),
                ..flight
            };
            self.enqueue(due, flight);
            self.enqueue(again, copy);
            self.last.is_duplicated = true;
        } else {
            self.enqueue(due, flight);
        }
        id
    }
}

#[track_caller]
fn probability(what: &str, p: f64) -> f64 {
    assert!(
        (0.0..=1.0).contains(&p),
        "invalid probability {p} of {what}; give a number from 0.0 to 1.0"
    );
    p
}
