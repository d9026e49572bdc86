//! The periodic duties of a node, and when each is due:
//!
//! - Put its values into a stream.
//! - Request missing parts of streams.
//! - Report to its parent, and check that the parent is alive.
//! - Check that its children have everything that it has.
//! - Announce when all nodes have everything, and rest.
//! - Store values of other nodes on the disk, if it has one.

use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::engine::Engine;
use super::news::fact;
use super::peer::{Asked, Peer};
use super::timing::{
    GAP_QUESTIONS, MAX_UNANSWERED, POLL, POLL_DOUBLINGS, PROBE, REPORT_DELAY, REPORT_WHEN_QUIET,
};
use glomer_runtime::Context;

impl<T> Engine<T>
where
    T: Ord + Clone + Serialize + DeserializeOwned,
{
    /// Does everything that is due, and sends the resulting messages.
    pub(super) fn work(&mut self, cx: &Context) {
        let now = cx.now();
        loop {
            if self.roles_changed {
                self.assign_roles(now);
            }
            self.pass_on_values(cx, now);
            self.watch(cx, now);
            if !self.roles_changed {
                break;
            }
        }
        self.fill_gaps(now);
        self.report(now);
        self.announce_done(now);
        self.send(cx, now);
        let next = [
            self.values_due(),
            self.watch_due(),
            self.gaps_due(),
            self.report_due(),
            self.done_due(),
            self.storage.due(),
        ];
        self.set_alarm(cx, next.into_iter().flatten().min());
    }

    /// Determines the parent, the hub and the children.
    pub(super) fn assign_roles(&mut self, now: Duration) {
        self.roles_changed = false;
        let me = self.order.me();
        let in_reach = |rank: &u32| !self.out_of_reach.contains(rank);
        let parent = self.order.parents_of(me).find(in_reach);
        let hub = (0..me).find(in_reach);
        let mut children = self.order.children(|rank| !in_reach(&rank));
        let joined = self.peers.iter().filter(|(_, peer)| peer.joined);
        children.extend(joined.map(|(rank, _)| *rank).filter(in_reach));
        if parent.is_none() {
            // The root also feeds the nodes before it, which are out of reach. No other node does.
            children.extend(0..me);
        }
        children.retain(|child| parent != Some(*child));
        children.sort_unstable();
        children.dedup();
        for rank in children.iter().chain(&parent) {
            let peer = self.peers.entry(*rank).or_insert_with(|| Peer::new(now));
            peer.compare(&self.holdings, now);
        }
        self.children = children;
        if self.hub != hub {
            self.hub = hub;
            self.intake.take_back(now);
        }
        if self.parent != parent {
            if let Some(former) = self.parent
                && !self.out_of_reach.contains(&former)
            {
                self.draft(former).leave = true;
            }
            self.parent = parent;
            self.parent_since = now;
            match parent {
                Some(_) => self.join(now),
                None => {
                    self.unreported.clear();
                    self.hello_at = None;
                }
            }
        }
    }

    // Put values into a stream.

    fn values_due(&self) -> Option<Duration> {
        let gather = self.gathering_time();
        match self.hub {
            None => self.intake.flush_at(gather),
            Some(_) => {
                let due = [self.intake.hand_over_at(gather), self.intake.overdue_at()];
                due.into_iter().flatten().min()
            }
        }
    }

    fn pass_on_values(&mut self, cx: &Context, now: Duration) {
        if self.values_due().is_none_or(|due| due > now) {
            return;
        }
        let gather = self.gathering_time();
        let Some(hub) = self.hub else {
            let values = self.intake.flush(now);
            if !values.is_empty() {
                self.send_to_children(values, now);
            }
            return;
        };
        let hub_heard_at = self.peer(hub, now).heard_at;
        let is_star = self.order.is_star();
        let overdue = self.intake.overdue(hub_heard_at, is_star, now);
        if !overdue.given_up.is_empty() {
            // The hub did not process these values.
            if is_star {
                self.send_to_all(overdue.given_up, now);
                self.look_for_hubs(cx);
            } else {
                // The next report tells the parent about them.
                self.send_to_children(overdue.given_up, now);
            }
        }
        if !overdue.again.is_empty() {
            for (value, round) in overdue.again {
                self.intake.expect(value.clone(), round, now);
                self.draft(hub).take.push(value);
            }
            if self.peer(hub, now).asked.is_none() {
                self.ask(cx, hub);
            }
        }
        if self.intake.hand_over_at(gather).is_some_and(|at| at <= now) {
            let values = self.intake.hand_over(gather, now);
            if !values.is_empty() {
                self.draft(hub).take.extend(values);
            }
        }
    }

    /// Checks whether possible hubs are alive, if they have been silent lately.
    fn look_for_hubs(&mut self, cx: &Context) {
        let now = cx.now();
        for rank in 0..self.order.me() {
            let silent_since = now.saturating_sub(self.timeout(rank));
            let peer = self.peer(rank, now);
            let silent = peer.heard_at < silent_since && peer.asked.is_none();
            if silent && !self.out_of_reach.contains(&rank) {
                self.ask(cx, rank);
            }
        }
    }

    // Request missing parts of streams.

    fn gaps_due(&self) -> Option<Duration> {
        self.holdings.gaps().map(|(_, gap)| gap.ask_at).min()
    }

    fn fill_gaps(&mut self, now: Duration) {
        let due: Vec<usize> = self
            .holdings
            .gaps()
            .filter(|(_, gap)| gap.ask_at <= now)
            .map(|(index, _)| index)
            .collect();
        for index in due {
            let Some(gap) = self.holdings.gap_mut(index) else {
                continue;
            };
            if gap.asked >= GAP_QUESTIONS {
                // No reachable node has the missing part. Other nodes may also lack the values
                // after it, so put them into a stream again. Skip those that are in another stream,
                // since the hub ignores them.
                for value in self.holdings.give_up(index) {
                    self.intake.push(value, now);
                }
                continue;
            }
            let source = gap.source;
            let asked = gap.asked;
            gap.asked += 1;
            let source = self.useful_source(index, source);
            let timeout = self.timeout(source);
            let wait = (timeout * (1 << asked)).min(PROBE).max(timeout);
            if let Some(gap) = self.holdings.gap_mut(index) {
                gap.ask_at = now + wait;
            }
            let stream = &self.holdings.streams()[index];
            let want = fact(stream.id, stream.len());
            self.draft(source).want.push(want);
        }
    }

    /// Returns whom to ask for more of a stream. That is `source` until it has sent all that it has,
    /// and then the reachable node that has the most.
    fn useful_source(&self, index: usize, source: u32) -> u32 {
        let len = self.holdings.streams()[index].len();
        self.peers
            .iter()
            .filter(|(_, peer)| peer.has(index) > len)
            .filter(|(rank, _)| **rank == source || !self.out_of_reach.contains(rank))
            .max_by_key(|(rank, peer)| (**rank == source, peer.has(index)))
            .map_or(source, |(rank, _)| *rank)
    }

    // Report to the parent.

    fn report_due(&self) -> Option<Duration> {
        let since = self.unreported_since;
        let news = (!self.unreported.is_empty())
            .then(|| (since + REPORT_DELAY).min(self.changed_at + REPORT_WHEN_QUIET));
        self.hello_at.into_iter().chain(news).min()
    }

    fn report(&mut self, now: Duration) {
        let Some(parent) = self.parent else { return };
        let no_longer_busy = self.reported_busy && !self.is_busy();
        if no_longer_busy || self.report_due().is_some_and(|at| at <= now) {
            self.draft(parent);
        }
    }

    // Check that the parent is alive, and that the children have everything.

    /// Returns whether this node has no work left: it has everything that all nodes have, and
    /// nothing more.
    fn is_at_rest(&self) -> bool {
        let all_know = self.parent.is_none() || self.done == Some(self.holdings.digest());
        all_know && self.intake.is_empty() && self.holdings.is_whole()
    }

    /// Returns when to ask a node for a sign of life and for its version vector.
    fn contact_due(&self, rank: u32) -> Option<Duration> {
        let peer = self.peers.get(&rank)?;
        let mut due = None;
        if self.is_child(rank) && !peer.is_settled() {
            // Give the child time to report by itself.
            due = Some(match peer.behind_since {
                Some(since) => {
                    let at_the_latest = since.max(peer.reported_at) + REPORT_DELAY;
                    let when_quiet = self.changed_at.max(peer.reported_at) + REPORT_WHEN_QUIET;
                    at_the_latest.min(when_quiet) + self.timeout(rank)
                }
                None => peer.reported_at + POLL,
            });
        }
        if self.parent == Some(rank) && !self.is_at_rest() {
            let since = peer.heard_at.max(self.changed_at).max(self.parent_since);
            let poll = since + POLL * (1 << self.polls.min(POLL_DOUBLINGS));
            due = Some(due.map_or(poll, |due| due.min(poll)));
        }
        match &peer.asked {
            Some(asked) if due.is_some() || asked.unanswered < MAX_UNANSWERED => Some(asked.until),
            _ => due,
        }
    }

    fn watched(&self) -> Vec<u32> {
        let asked = self.peers.iter().filter(|(_, peer)| peer.asked.is_some());
        let mut watched: Vec<u32> = asked.map(|(rank, _)| *rank).collect();
        watched.extend(self.parent);
        watched.extend(&self.children);
        watched.sort_unstable();
        watched.dedup();
        watched
    }

    fn watch_due(&self) -> Option<Duration> {
        let due = self.watched().into_iter();
        due.filter_map(|rank| self.contact_due(rank)).min()
    }

    fn watch(&mut self, cx: &Context, now: Duration) {
        for rank in self.watched() {
            if self.contact_due(rank).is_some_and(|due| due <= now) {
                if self.parent == Some(rank) {
                    self.polls += 1;
                }
                self.ask(cx, rank);
            }
        }
    }

    /// Asks a node for its version vector, and sends that of this node, unless the other one seems
    /// unreachable.
    pub(super) fn ask(&mut self, cx: &Context, rank: u32) {
        let now = cx.now();
        let timeout = self.timeout(rank);
        let asked = self.peer(rank, now).asked.take();
        let unanswered = asked.map_or(0, |asked| asked.unanswered + 1);
        if unanswered == MAX_UNANSWERED {
            self.peer(rank, now).round_trip.back_off();
        }
        if unanswered >= MAX_UNANSWERED && self.out_of_reach.insert(rank) {
            self.peer(rank, now).joined = false;
            self.roles_changed = true;
        }
        // Ask less often the longer the silence lasts. Add a random delay, so that not all nodes
        // ask at once.
        let backoff = timeout * (1 << unanswered.saturating_sub(1).min(8));
        let wait = backoff.min(PROBE).max(timeout);
        let wait = wait.mul_f64(1.0 + cx.rng().unit() / 4.0);
        self.peer(rank, now).asked = Some(Asked {
            unanswered,
            until: now + wait,
        });
        self.draft(rank).ask = true;
        if unanswered < MAX_UNANSWERED {
            self.report_all(rank);
        }
    }

    // Announce that all nodes have everything.

    /// Returns whether this node rests, and all nodes below it have what it has.
    fn is_done(&self) -> bool {
        !self.is_busy() && self.is_at_rest()
    }

    fn uninformed(&self) -> impl Iterator<Item = u32> {
        let digest = self.holdings.digest();
        let sent = move |child: &u32| self.peers.get(child).map(|peer| peer.sent_done);
        let children = self.children.iter().copied();
        children.filter(move |child| sent(child) != Some(Some(digest)))
    }

    fn done_due(&self) -> Option<Duration> {
        let is_due = self.uninformed().next().is_some() && self.is_done();
        // Wait, because a new value would make the announcement wrong.
        is_due.then_some(self.changed_at + REPORT_WHEN_QUIET)
    }

    fn announce_done(&mut self, now: Duration) {
        if self.done_due().is_none_or(|due| due > now) {
            return;
        }
        let digest = self.holdings.digest();
        let uninformed: Vec<u32> = self.uninformed().collect();
        for child in uninformed {
            self.peer(child, now).sent_done = Some(digest);
            self.draft(child).done = Some(digest);
        }
    }
}
