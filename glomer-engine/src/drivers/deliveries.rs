//! The random delay before a node handles a message.
//!
//! Nodes in virtual time compute in no time. Without a delay, every operation on a single node
//! would start and end in the same instant, and no two operations would ever overlap.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::sync::Arc;
use std::time::Duration;

use glomer_runtime::Rng;
use rustc_hash::FxHashMap;

use crate::engine::wire;

/// A message that has arrived at a node, which has not handled it yet.
#[derive(Debug)]
pub struct ArrivedMessage {
    /// Number of the receiving node.
    pub node: usize,
    /// Number of the message.
    pub id: u64,
    /// Name of the sender.
    pub src: Arc<str>,
    /// Body in JSON.
    pub body: Arc<str>,
}

impl ArrivedMessage {
    /// Appends the message as a line for the node, whose name is `dest`.
    pub fn write(&self, output: &mut Vec<u8>, dest: &str) {
        wire::write(output, self.id, &self.src, dest, &self.body);
    }
}

/// Messages that have arrived and wait for their random delay.
///
/// The delay follows from the link of a message and its number on that link, so that it does not
/// depend on other messages. Messages of a link keep their order.
#[derive(Debug)]
pub struct DelayedDeliveries {
    seed: u64,
    most: Duration,
    links: FxHashMap<(Arc<str>, usize), LinkDelays>,
    /// Slots of `deliveries`, ordered by the time at which the message is due and then by arrival.
    waiting: BinaryHeap<Reverse<(Duration, u64, usize)>>,
    deliveries: Vec<Option<ArrivedMessage>>,
    free: Vec<usize>,
    arrived: u64,
}

/// The random numbers of a link, and the time at which its last message is due.
#[derive(Debug)]
struct LinkDelays {
    rng: Rng,
    last: Duration,
}

impl DelayedDeliveries {
    /// Creates an empty queue, in which each message waits for up to `most`.
    pub fn new(seed: u64, most: Duration) -> DelayedDeliveries {
        DelayedDeliveries {
            seed,
            most,
            links: FxHashMap::default(),
            waiting: BinaryHeap::new(),
            deliveries: Vec::new(),
            free: Vec::new(),
            arrived: 0,
        }
    }

    /// Adds a message that arrives now on this lane, at a node whose name is `dest`.
    pub fn arrive(&mut self, now: Duration, lane: Arc<str>, dest: &str, delivery: ArrivedMessage) {
        let mut due = now;
        if !self.most.is_zero() {
            let seed = self.seed;
            let link = self.links.entry((lane, delivery.node));
            let link = link.or_insert_with_key(|(lane, _)| LinkDelays {
                rng: Rng::named(seed, &[lane, dest]),
                last: Duration::ZERO,
            });
            let most = u64::try_from(self.most.as_nanos()).unwrap_or(u64::MAX - 1);
            let wait = Duration::from_nanos(link.rng.below(most + 1));
            due = now.saturating_add(wait).max(link.last);
            link.last = due;
        }
        let slot = self.free.pop().unwrap_or_else(|| {
            self.deliveries.push(None);
            self.deliveries.len() - 1
        });
        self.deliveries[slot] = Some(delivery);
        self.arrived += 1;
        self.waiting.push(Reverse((due, self.arrived, slot)));
    }

    /// Returns the next message that is due.
    pub fn next(&mut self, now: Duration) -> Option<ArrivedMessage> {
        while self.deadline().is_some_and(|due| due <= now) {
            let Reverse((_, _, slot)) = self.waiting.pop()?;
            self.free.push(slot);
            let delivery = self.deliveries[slot].take();
            if delivery.is_some() {
                return delivery;
            }
        }
        None
    }

    /// Returns when the next message is due. It may have been
    /// [forgotten](DelayedDeliveries::forget).
    pub fn deadline(&self) -> Option<Duration> {
        self.waiting.peek().map(|Reverse((due, ..))| *due)
    }

    /// Removes the messages for a node, for example when the node dies.
    pub fn forget(&mut self, node: usize) {
        for delivery in &mut self.deliveries {
            delivery.take_if(|delivery| delivery.node == node);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    /// Returns all messages with the times at which they are due.
    fn drain(deliveries: &mut DelayedDeliveries) -> Vec<(Duration, u64)> {
        let mut given = Vec::new();
        while let Some(due) = deliveries.deadline() {
            given.extend(deliveries.next(due).map(|delivery| (due, delivery.id)));
        }
        given
    }

    fn arrive(deliveries: &mut DelayedDeliveries, at: Duration, src: &str, node: usize, id: u64) {
        let delivery = ArrivedMessage {
            node,
            id,
            src: src.into(),
            body: "{}".into(),
        };
        deliveries.arrive(at, src.into(), &format!("n{node}"), delivery);
    }

    #[test]
    fn what_others_do_does_not_change_a_links_times_and_its_order_is_kept() {
        let mut alone = DelayedDeliveries::new(7, 2 * MS);
        for id in 0..100 {
            arrive(&mut alone, MS * id as u32 / 4, "n1", 0, id);
        }
        let alone = drain(&mut alone);
        assert!(alone.iter().map(|(_, id)| *id).eq(0..100));
        let waits = |(due, id): &(Duration, u64)| *due - MS * *id as u32 / 4;
        assert!(alone.iter().map(waits).all(|wait| wait <= 2 * MS));
        assert!(alone.iter().map(waits).any(|wait| wait > MS));

        let mut among_others = DelayedDeliveries::new(7, 2 * MS);
        for id in 0..100 {
            arrive(&mut among_others, MS * id as u32 / 4, "n2", 0, 1_000 + id);
            arrive(&mut among_others, MS * id as u32 / 4, "n1", 0, id);
            arrive(&mut among_others, MS * id as u32 / 4, "n1", 3, 2_000 + id);
        }
        let mut same = drain(&mut among_others);
        assert!(same.is_sorted_by_key(|(due, _)| *due));
        same.retain(|(_, id)| *id < 1_000);
        assert_eq!(same, alone);
    }

    #[test]
    fn without_latency_all_come_at_once_and_in_order() {
        let mut none = DelayedDeliveries::new(7, Duration::ZERO);
        for id in 0..10 {
            arrive(&mut none, MS, "n1", id as usize % 3, id);
        }
        assert!(drain(&mut none).into_iter().eq((0..10).map(|id| (MS, id))));
    }

    #[test]
    fn what_waits_for_a_dead_node_is_forgotten() {
        let mut some = DelayedDeliveries::new(7, MS);
        for id in 0..10 {
            arrive(&mut some, MS, "n1", id as usize % 2, id);
        }
        some.forget(1);
        arrive(&mut some, 3 * MS, "n1", 1, 10);
        let left: Vec<u64> = drain(&mut some).into_iter().map(|(_, id)| id).collect();
        assert_eq!(left.len(), 6);
        assert_eq!(left[5], 10);
        assert!(left[..5].iter().all(|id| id % 2 == 0));
    }
}
