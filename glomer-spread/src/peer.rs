//! The knowledge of a node about another one.

use std::collections::VecDeque;
use std::time::Duration;

use super::holdings::{Holdings, Stream};
use super::timing::{MEASURE, Smoothed};

/// The number of stored pings. One is sent per second, so this is also the longest measurable round
/// trip in seconds.
const PINGS: usize = 8;

/// Another node, from the view of this one. Exists only for nodes that this one communicates with.
pub(super) struct Peer {
    /// The incarnation of the last message.
    pub(super) run: Option<u32>,
    /// The known length of each of this node's streams on the peer.
    has: Vec<u64>,
    /// Whether any node below the peer may lack something that the peer has.
    pub(super) busy: bool,
    /// Whether it expects news from this node.
    pub(super) joined: bool,
    /// The time since when it may lack something that this node has.
    pub(super) behind_since: Option<Duration>,
    /// The time of its last report.
    pub(super) reported_at: Duration,
    pub(super) heard_at: Duration,
    /// An unanswered question.
    pub(super) asked: Option<Asked>,
    /// The last digest that this node sent to it as `done`.
    pub(super) sent_done: Option<u64>,
    pub(super) round_trip: Smoothed,
    pinged_at: Option<Duration>,
    /// The last pings without a `pong`, and their times.
    pings: VecDeque<(u32, Duration)>,
    pong: Option<(u32, Duration)>,
}

/// A question that waits for an answer.
pub(super) struct Asked {
    /// The number of unanswered questions before it.
    pub(super) unanswered: u32,
    /// The time at which it counts as unanswered.
    pub(super) until: Duration,
}

impl Peer {
    pub(super) fn new(now: Duration) -> Self {
        Self {
            run: None,
            has: Vec::new(),
            busy: false,
            joined: false,
            behind_since: Some(now),
            reported_at: Duration::ZERO,
            heard_at: Duration::ZERO,
            asked: None,
            sent_done: None,
            round_trip: Smoothed::default(),
            pinged_at: None,
            pings: VecDeque::new(),
            pong: None,
        }
    }

    /// Notes the incarnation of a message. Returns whether it differs from the last one. Then
    /// nothing is known about the peer.
    ///
    /// A late message of an earlier incarnation discards the knowledge about the current one until
    /// its next message. So the two never mix.
    pub(super) fn meet(&mut self, run: u32, now: Duration) -> bool {
        if self.run == Some(run) {
            return false;
        }
        let known = self.run.replace(run).is_some();
        self.has.clear();
        self.busy = false;
        self.joined = false;
        self.behind_since.get_or_insert(now);
        self.sent_done = None;
        self.pong = None;
        known
    }

    /// Notes that the peer has a stream up to this length.
    pub(super) fn note(&mut self, index: usize, len: u64) {
        if self.has.len() <= index {
            self.has.resize(index + 1, 0);
        }
        self.has[index] = self.has[index].max(len);
    }

    /// Returns the known length of a stream on the peer.
    pub(super) fn has(&self, index: usize) -> u64 {
        self.has.get(index).copied().unwrap_or_default()
    }

    /// Returns the streams that the peer may not have completely.
    pub(super) fn lacks<'a, T>(
        &self,
        streams: &'a [Stream<T>],
    ) -> impl Iterator<Item = (usize, &'a Stream<T>)> {
        let indexed = streams.iter().enumerate();
        indexed.filter(|(index, stream)| self.has(*index) < stream.len())
    }

    /// Compares the peer's streams with those of this node.
    pub(super) fn compare<T>(&mut self, holdings: &Holdings<T>, now: Duration) {
        let lacks = self.lacks(holdings.streams()).next().is_some();
        self.behind_since = lacks.then(|| self.behind_since.unwrap_or(now));
    }

    /// Returns whether the peer and all nodes below it have everything that this node has.
    pub(super) fn is_settled(&self) -> bool {
        self.run.is_some() && self.behind_since.is_none() && !self.busy
    }

    // The round trip time.

    /// Returns a number to send as `ping`, if it is time for a measurement.
    pub(super) fn start_ping(&mut self, number: u32, now: Duration) -> Option<u32> {
        if self.pinged_at.is_some_and(|last| now < last + MEASURE) {
            return None;
        }
        self.pinged_at = Some(now);
        if self.pings.len() == PINGS {
            self.pings.pop_front();
        }
        self.pings.push_back((number, now));
        Some(number)
    }

    pub(super) fn take_ping(&mut self, number: u32, now: Duration) {
        self.pong = Some((number, now));
    }

    /// Returns the `pong` to send: a number, and its age in microseconds.
    pub(super) fn pong(&mut self, now: Duration) -> Option<(u32, u64)> {
        let (number, since) = self.pong.take()?;
        let held = now.saturating_sub(since).as_micros();
        Some((number, u64::try_from(held).unwrap_or(u64::MAX)))
    }

    /// Handles a `pong`, and returns the round trip time.
    pub(super) fn take_pong(
        &mut self,
        (number, held): (u32, u64),
        now: Duration,
    ) -> Option<Duration> {
        // Use a ping only once, because messages may be duplicated.
        let index = self.pings.iter().position(|(ping, _)| *ping == number)?;
        let (_, sent) = self.pings.remove(index)?;
        let sample = (now - sent).saturating_sub(Duration::from_micros(held));
        self.round_trip.sample(sample);
        Some(sample)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_round_trip_leaves_out_how_long_the_answer_was_kept() {
        let ms = Duration::from_millis;
        let mut here = Peer::new(ms(0));
        let mut there = Peer::new(ms(0));
        let first = here.start_ping(9, ms(0)).unwrap();
        assert_eq!(here.start_ping(10, ms(999)), None, "not so often");
        assert_eq!(here.start_ping(10, ms(1000)), Some(10));
        there.take_ping(first, ms(1100));
        let pong = there.pong(ms(1400)).unwrap();
        assert_eq!(there.pong(ms(1400)), None);
        assert_eq!(here.take_pong((8, 0), ms(1500)), None, "to another life");
        assert_eq!(here.take_pong(pong, ms(1500)), Some(ms(1200)));
        assert_eq!(here.take_pong(pong, ms(1500)), None, "twice");
    }

    #[test]
    fn a_new_life_has_nothing() {
        let now = Duration::ZERO;
        let mut peer = Peer::new(now);
        assert!(!peer.meet(1, now), "the first is no other");
        peer.note(2, 5);
        assert!(!peer.meet(1, now));
        assert_eq!((peer.has(2), peer.has(0), peer.has(9)), (5, 0, 0));
        assert!(peer.meet(2, now));
        assert_eq!(peer.has(2), 0);
        assert!(peer.behind_since.is_some());
    }
}
