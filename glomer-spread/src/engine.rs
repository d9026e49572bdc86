//! The protocol state of one node, and its reactions to messages.
//!
//! The protocol is anti-entropy (Demers et al. 1987) along a tree that repairs itself. Every node
//! computes the same order of the nodes, and derives its parent and children from that order and
//! from the nodes that it can reach. A new value goes to a hub, which batches values, appends them
//! to its *stream*, and pushes them down the tree. Neighbors compare version vectors (the length of
//! each stream), and request what the push missed.
//!
//! It rests on three invariants:
//!
//! - A stream is append-only and has one writer, a single incarnation of a node. Its length counts
//!   only the prefix without gaps, so two nodes with the same length hold the same prefix.
//! - A new value stays in the `Intake`, and is retried, until the node sees it in a stream. A value
//!   may end up in two streams, which is harmless in a set. So two hubs at once cost only messages,
//!   and no election is needed.
//! - A node goes silent only when its version vector has the digest that the root announced, and
//!   the root announces only after its whole tree has caught up.
//!
//! `glomer-spread/DESIGN.md` has the convergence argument and the costs.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::holdings::{Holdings, StreamId};
use super::intake::Intake;
use super::news::{Fact, Limits, News, Part, WINDOW, fact};
use super::order::Order;
use super::peer::Peer;
use super::storage::Storage;
use super::timing::{
    DEFAULT_JITTER, DEFAULT_ROUND_TRIP, DEFAULT_TIMEOUT, HELLO_DELAY, STRETCH, Smoothed, Typical,
};
use glomer_runtime::internal::room_for_fields;
use glomer_runtime::{Context, Error, Message, Timer};

/// The number of gathering times without news after which the load counts as low.
const QUIET: u32 = 4;

/// The number of children that a hub asks for a first round trip.
const FIRST_PINGS: usize = 2;

/// The state of a [`Spread`](super::Spread) that has started.
///
/// The module `duties` contains the periodic work.
pub(super) struct Engine<T> {
    pub(super) order: Order,
    /// The random number of this incarnation of the node.
    pub(super) run: u32,
    pub(super) holdings: Holdings<T>,
    pub(super) intake: Intake<T>,
    pub(super) storage: Storage,
    pub(super) limits: Limits,
    pub(super) peers: BTreeMap<u32, Peer>,
    /// The nodes that did not answer lately.
    pub(super) out_of_reach: BTreeSet<u32>,

    // The roles follow from the order and from `out_of_reach`.
    pub(super) roles_changed: bool,
    /// The node that sends news to this one; `None` for the root.
    pub(super) parent: Option<u32>,
    pub(super) parent_since: Duration,
    /// The node that puts this node's values into a stream; `None` if it does so itself.
    pub(super) hub: Option<u32>,
    /// The nodes that this one sends news to, sorted. It makes sure that they have everything.
    pub(super) children: Vec<u32>,

    /// The round trip times to all neighbors.
    round_trip: Smoothed,
    typical_round_trip: Typical,
    /// The time of the last new value, of this node or another.
    news_at: Duration,
    /// The time of the last change of the holdings.
    pub(super) changed_at: Duration,
    /// The streams that grew since the last report to the parent.
    pub(super) unreported: BTreeSet<usize>,
    pub(super) unreported_since: Duration,
    /// The time at which to send a first report to the parent.
    pub(super) hello_at: Option<Duration>,
    pub(super) reported_busy: bool,
    /// The number of polls to the parent since the last change.
    pub(super) polls: u32,
    /// The digest of the holdings that all nodes are known to have.
    pub(super) done: Option<u64>,
    /// The messages to send at the end of this step, by receiver.
    drafts: BTreeMap<u32, News<T>>,
    /// The timer for the next duty.
    alarm: Option<Timer>,
    next_ping: u32,
}

impl<T> Engine<T>
where
    T: Ord + Clone + Serialize + DeserializeOwned,
{
    pub(super) fn start(cx: &Context) -> Self {
        Self::start_with(cx, Storage::default(), Holdings::new(), Vec::new())
    }

    /// Starts with the values on the disk, and stores all values there from now on.
    pub(super) fn start_stored(cx: &Context) -> Result<Self, Error> {
        let (storage, holdings, loose) = Storage::load(cx, Self::limits(cx))?;
        Ok(Self::start_with(cx, storage, holdings, loose))
    }

    fn limits(cx: &Context) -> Limits {
        Limits::new(room_for_fields(cx, News::<T>::TYPE))
    }

    /// Returns whether values are stored on the disk.
    pub(super) fn is_stored(&self) -> bool {
        self.storage.is_on_disk()
    }

    fn start_with(cx: &Context, storage: Storage, holdings: Holdings<T>, loose: Vec<T>) -> Self {
        let now = cx.now();
        let rng = cx.rng();
        let hello = HELLO_DELAY.mul_f64(rng.unit());
        let mut engine = Self {
            order: Order::new(cx),
            run: rng.next_u64() as u32,
            holdings,
            intake: Intake::new(),
            storage,
            limits: Self::limits(cx),
            peers: BTreeMap::new(),
            out_of_reach: BTreeSet::new(),
            roles_changed: false,
            parent: None,
            parent_since: now,
            hub: None,
            children: Vec::new(),
            round_trip: Smoothed::default(),
            typical_round_trip: Typical::default(),
            news_at: now,
            changed_at: now,
            unreported: BTreeSet::new(),
            unreported_since: now,
            hello_at: None,
            reported_busy: false,
            polls: 0,
            done: None,
            drafts: BTreeMap::new(),
            alarm: None,
            next_ping: rng.next_u64() as u32,
        };
        for value in loose {
            engine.intake.push(value, now);
        }
        engine.assign_roles(now);
        // After a restart, the parent may have news for this node.
        engine.hello_at = engine.parent.map(|_| now + hello);
        engine.work(cx);
        engine
    }

    pub(super) fn insert(&mut self, cx: &Context, value: T) -> bool {
        let now = cx.now();
        if !self.holdings.insert(value.clone()) {
            return false;
        }
        self.storage.value(cx, &value);
        // With a low load, gathering saves no messages. So send the value directly to all nodes.
        let quiet = now >= self.news_at + QUIET * self.gathering_time();
        let known = self.typical_round_trip.get().is_some();
        if self.hub.is_some() && self.order.is_star() && quiet && known {
            self.send_to_all(vec![value], now);
        } else {
            self.intake.push(value, now);
        }
        self.news_at = now;
        self.work(cx);
        true
    }

    /// Handles a message from another node, or the alarm of this one.
    pub(super) fn receive(&mut self, cx: &Context, news: News<T>) {
        let now = cx.now();
        if news.alarm {
            if cx.sender() == cx.node_id() {
                self.alarm = None;
                self.work(cx);
            }
            return;
        }
        let Some(from) = self.order.rank(cx, cx.sender()) else {
            return;
        };
        if from == self.order.me() {
            return;
        }
        let is_other = self.peer(from, now).meet(news.run, now);
        self.roles_changed |= is_other;
        if is_other && self.parent == Some(from) {
            // After a restart, the parent has forgotten all reports.
            self.join(now);
        }
        let was_away = self.mark_reachable(from, now);
        let peer = self.peer(from, now);
        if let Some(ping) = news.ping {
            peer.take_ping(ping, now);
        }
        if let Some(pong) = news.pong
            && let Some(sample) = peer.take_pong(pong, now)
        {
            self.round_trip.sample(sample);
            self.typical_round_trip.sample(sample);
        }
        if news.leave || (news.up && !self.peer(from, now).joined) {
            self.peer(from, now).joined = news.up;
            self.roles_changed = true;
        }
        if self.roles_changed {
            self.assign_roles(now);
        }
        for part in news.parts {
            self.take_part(from, news.run, part, now);
        }
        for value in news.take {
            if self.holdings.insert(value.clone()) {
                self.news_at = now;
                self.intake.push(value, now);
            }
        }
        for (owner, run, start) in news.want {
            self.answer_want(from, StreamId { owner, run }, start);
        }
        self.take_facts(from, &news.have, news.all, now);
        if news.up || news.all {
            self.take_report(from, news.busy, news.all, now);
        }
        if was_away && !news.all && self.is_child(from) {
            // Messages between the two were lost while the node was away.
            self.ask(cx, from);
        }
        if let Some(done) = news.done {
            self.done = Some(done);
        }
        if news.ask {
            self.answer(from, now);
        }
        self.work(cx);
    }

    // Incoming messages.

    /// Notes a sign of life. Returns whether the node was out of reach.
    fn mark_reachable(&mut self, from: u32, now: Duration) -> bool {
        let peer = self.peer(from, now);
        peer.heard_at = now;
        peer.asked = None;
        peer.round_trip.reset_backoff();
        let was_away = self.out_of_reach.remove(&from);
        self.roles_changed |= was_away;
        if was_away && from < self.order.me() {
            // The nodes after it may be reachable too. It is responsible for them.
            self.out_of_reach.retain(|rank| *rank < from);
        }
        was_away
    }

    fn take_part(&mut self, from: u32, run: u32, part: Part<T>, now: Duration) {
        let (owner, run) = part.of.unwrap_or((from, run));
        if part.values.is_empty() {
            return;
        }
        let Some(end) = part.at.checked_add(part.values.len() as u64) else {
            return;
        };
        let index = self.holdings.index_or_insert(StreamId { owner, run });
        self.peer(from, now).note(index, end);
        let (old, new) = self.holdings.extend(index, part.at, part.values, now);
        if let Some(end) = self.holdings.end_after_gap(index) {
            let ask_at = now + self.grace(from);
            self.holdings.note_source(index, end, from, ask_at);
        }
        if new > old {
            self.storage.grew(index, old, now);
            self.news_at = now;
            for value in self.holdings.streams()[index].from(old) {
                self.intake.acknowledge(value, now);
            }
            self.changed(index, now);
            if !part.to_all {
                self.forward(index, old, Some(from));
            }
        } else if end <= old && !part.to_all && self.parent != Some(from) {
            // The sender feeds this node in vain.
            self.draft(from).leave = true;
        }
    }

    fn take_facts(&mut self, from: u32, facts: &[Fact], all: bool, now: Duration) {
        let ask_at = if all { now } else { now + self.grace(from) };
        for (owner, run, len) in facts.iter().copied() {
            let index = self.holdings.index_or_insert(StreamId { owner, run });
            self.peer(from, now).note(index, len);
            self.holdings.note_source(index, len, from, ask_at);
        }
    }

    fn take_report(&mut self, from: u32, busy: bool, all: bool, now: Duration) {
        let in_flight = self.timeout(from);
        let is_child = self.is_child(from);
        let peer = self.peers.entry(from).or_insert_with(|| Peer::new(now));
        peer.reported_at = now;
        peer.busy = busy;
        peer.compare(&self.holdings, now);
        if !is_child || peer.behind_since.is_none() {
            return;
        }
        // Recent additions may still be in flight.
        let missing: Vec<Fact> = peer
            .lacks(self.holdings.streams())
            .filter(|(_, stream)| all || now >= stream.extended_at + in_flight)
            .map(|(_, stream)| fact(stream.id, stream.len()))
            .collect();
        if !missing.is_empty() {
            self.draft(from).have.extend(missing);
        }
    }

    // Outgoing messages.

    /// Appends values to the stream of this node.
    fn append(&mut self, values: Vec<T>, now: Duration) -> (usize, u64) {
        let index = self.holdings.index_or_insert(StreamId {
            owner: self.order.me(),
            run: self.run,
        });
        for value in &values {
            self.intake.acknowledge(value, now);
        }
        let end = self.holdings.streams()[index].len();
        let (old, _) = self.holdings.extend(index, end, values, now);
        self.storage.grew(index, old, now);
        self.changed(index, now);
        (index, old)
    }

    /// Appends values to the stream of this node, and sends them to its children.
    pub(super) fn send_to_children(&mut self, values: Vec<T>, now: Duration) {
        let (index, start) = self.append(values, now);
        self.forward(index, start, None);
        if self.typical_round_trip.get().is_none() {
            for child in self.children.clone().into_iter().take(FIRST_PINGS) {
                self.draft(child).ask = true;
            }
        }
    }

    /// Appends values to the stream of this node, and sends them to all nodes.
    pub(super) fn send_to_all(&mut self, values: Vec<T>, now: Duration) {
        let (index, start) = self.append(values, now);
        for rank in 0..self.order.len() {
            if rank != self.order.me() && !self.out_of_reach.contains(&rank) {
                let parts = self.parts(index, start).map(|part| Part {
                    to_all: true,
                    ..part
                });
                let parts: Vec<_> = parts.collect();
                self.draft(rank).parts.extend(parts);
            }
        }
    }

    /// Sends the new part of a stream to the children that lack it.
    fn forward(&mut self, index: usize, start: u64, except: Option<u32>) {
        let len = self.holdings.streams()[index].len();
        let mut receivers = Vec::new();
        for child in &self.children {
            let has = self.peers.get(child).map_or(0, |peer| peer.has(index));
            if has < len && Some(*child) != except && !self.out_of_reach.contains(child) {
                receivers.push((*child, has.max(start)));
            }
        }
        for (child, start) in receivers {
            let parts: Vec<_> = self.parts(index, start).collect();
            self.draft(child).parts.extend(parts);
        }
    }

    fn parts(&self, index: usize, start: u64) -> impl Iterator<Item = Part<T>> {
        let stream = &self.holdings.streams()[index];
        let is_local = stream.id.owner == self.order.me() && stream.id.run == self.run;
        let of = (!is_local).then_some(stream.id);
        Part::pieces(of, start, stream.from(start), self.limits)
    }

    fn answer_want(&mut self, from: u32, id: StreamId, start: u64) {
        let index = self.holdings.index_or_insert(id);
        let parts: Vec<_> = self.parts(index, start).take(WINDOW).collect();
        if !parts.is_empty() {
            self.draft(from).parts.extend(parts);
        }
    }

    /// Answers a question with the version vector of this node.
    fn answer(&mut self, from: u32, now: Duration) {
        self.peer(from, now).sent_done = None;
        self.report_all(from);
    }

    pub(super) fn report_all(&mut self, to: u32) {
        let facts = self.facts();
        let busy = self.is_busy();
        let draft = self.draft(to);
        draft.have = facts;
        draft.all = true;
        draft.busy = busy;
    }

    pub(super) fn facts(&self) -> Vec<Fact> {
        let streams = self.holdings.streams().iter();
        streams
            .filter(|stream| stream.len() > 0)
            .map(|stream| fact(stream.id, stream.len()))
            .collect()
    }

    // State changes.

    fn changed(&mut self, index: usize, now: Duration) {
        self.changed_at = now;
        self.polls = 0;
        if self.parent.is_some() {
            if self.unreported.is_empty() {
                self.unreported_since = now;
            }
            self.unreported.insert(index);
        }
        for child in &self.children {
            if let Some(peer) = self.peers.get_mut(child) {
                peer.behind_since.get_or_insert(now);
            }
        }
    }

    /// Schedules a full report to the parent.
    pub(super) fn join(&mut self, now: Duration) {
        let streams = self.holdings.streams().iter().enumerate();
        let held = streams.filter(|(_, stream)| stream.len() > 0);
        self.unreported = held.map(|(index, _)| index).collect();
        self.hello_at = Some(now);
        self.polls = 0;
    }

    pub(super) fn peer(&mut self, rank: u32, now: Duration) -> &mut Peer {
        self.peers.entry(rank).or_insert_with(|| Peer::new(now))
    }

    pub(super) fn is_child(&self, rank: u32) -> bool {
        self.children.binary_search(&rank).is_ok()
    }

    /// Returns whether any node below this one may lack something that it has.
    pub(super) fn is_busy(&self) -> bool {
        let settled = |child| self.peers.get(child).is_some_and(Peer::is_settled);
        !self.children.iter().all(settled)
    }

    /// Returns the message to a node that is being written.
    pub(super) fn draft(&mut self, to: u32) -> &mut News<T> {
        let run = self.run;
        self.drafts.entry(to).or_insert_with(|| News::new(run))
    }

    // Times.

    /// Returns how long a hub gathers values.
    pub(super) fn gathering_time(&self) -> Duration {
        let round_trip = self.typical_round_trip.get();
        round_trip.unwrap_or(DEFAULT_ROUND_TRIP).mul_f64(STRETCH)
    }

    /// Returns the timeout for an answer.
    pub(super) fn timeout(&self, rank: u32) -> Duration {
        let peer = self.peers.get(&rank);
        peer.and_then(|peer| peer.round_trip.timeout())
            .or(self.round_trip.timeout())
            .unwrap_or(DEFAULT_TIMEOUT)
    }

    /// Returns how long to wait for a missing part. Messages can overtake each other, so it may
    /// still arrive.
    fn grace(&self, rank: u32) -> Duration {
        let peer = self.peers.get(&rank);
        peer.and_then(|peer| peer.round_trip.jitter())
            .or(self.round_trip.jitter())
            .unwrap_or(DEFAULT_JITTER)
    }

    // The end of a step.

    /// Stores the values that are due, and sends the messages of this step. Adds reports and pings
    /// for their receivers.
    pub(super) fn send(&mut self, cx: &Context, now: Duration) {
        self.storage.streams(cx, &self.holdings);
        for (to, mut news) in std::mem::take(&mut self.drafts) {
            if self.parent == Some(to) {
                let unreported = std::mem::take(&mut self.unreported);
                if !news.all {
                    let streams = self.holdings.streams();
                    let grown = unreported.into_iter().map(|index| &streams[index]);
                    news.have
                        .extend(grown.map(|stream| fact(stream.id, stream.len())));
                }
                news.busy = self.is_busy();
                news.up = true;
                self.reported_busy = news.busy;
                self.hello_at = None;
            }
            let is_neighbour = self.parent == Some(to) || self.is_child(to);
            let ping = self.next_ping;
            let peer = self.peer(to, now);
            news.pong = peer.pong(now);
            if is_neighbour {
                news.ping = peer.start_ping(ping, now);
                self.next_ping = ping.wrapping_add(u32::from(news.ping.is_some()));
            }
            let name = self.order.name(cx, to);
            for message in news.split(self.limits) {
                cx.send(name, message);
            }
        }
    }

    /// Sets the timer for the next duty.
    pub(super) fn set_alarm(&mut self, cx: &Context, next: Option<Duration>) {
        let Some(next) = next else { return };
        if self.alarm.as_ref().is_none_or(|alarm| next < alarm.due()) {
            let mut alarm = News::<T>::new(self.run);
            alarm.alarm = true;
            let delay = next.saturating_sub(cx.now());
            self.alarm = Some(cx.timer(delay, alarm));
        }
    }
}
