//! The periods in which links or nodes of a cluster did not work, for the report of a failed test.

use std::collections::VecDeque;
use std::time::Duration;

/// The number of periods that a cluster keeps.
const KEPT: usize = 1_000;

/// A period in which links or a node did not work.
#[derive(Clone, Debug)]
pub struct Outage {
    /// What did not work.
    pub kind: OutageKind,
    /// The start of the period.
    pub start: Duration,
    /// The end of the period, if it has ended.
    pub stop: Option<Duration>,
}

/// What does not work. A number stands for a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OutageKind {
    /// The network drops messages from the first group to the second one.
    OneWay([Vec<String>; 2]),
    /// The network drops messages between two groups.
    Partition([Vec<String>; 2]),
    /// A node does not run.
    Down(usize),
    /// A node is paused.
    Paused(usize),
}

/// The last outages of a cluster, oldest first.
#[derive(Default)]
pub(super) struct Outages(VecDeque<Outage>);

impl Outages {
    /// Begins an outage, unless the same one is active.
    pub(super) fn begin(&mut self, now: Duration, kind: OutageKind) {
        if self.active().any(|outage| outage.kind == kind) {
            return;
        }
        if self.0.len() == KEPT {
            let oldest = self.0.iter().position(|outage| outage.stop.is_some());
            self.0.remove(oldest.unwrap_or(0));
        }
        self.0.push_back(Outage {
            kind,
            start: now,
            stop: None,
        });
    }

    pub(super) fn end(&mut self, now: Duration, kind: &OutageKind) {
        if let Some(outage) = self.active().find(|outage| outage.kind == *kind) {
            outage.stop = Some(now);
        }
    }

    /// Ends all partitions.
    pub(super) fn heal(&mut self, now: Duration) {
        for outage in self.active() {
            if matches!(
                outage.kind,
                OutageKind::OneWay(_) | OutageKind::Partition(_)
            ) {
                outage.stop = Some(now);
            }
        }
    }

    pub(super) fn to_vec(&self) -> Vec<Outage> {
        self.0.iter().cloned().collect()
    }

    fn active(&mut self) -> impl Iterator<Item = &mut Outage> {
        self.0.iter_mut().filter(|outage| outage.stop.is_none())
    }
}
