//! Connections between servers, as with TCP: messages keep their order, and a failure loses all later ones.

use std::collections::{BTreeMap, BTreeSet};

use super::passage::{Address, MessageId};

/// The two ends of a connection, the lower address first.
type Pair = (Address, Address);

/// The connections of a network. Each pair of servers begins with one.
#[derive(Default)]
pub(super) struct Connections {
    /// When the last message of each link is due, in nanoseconds.
    last_due: BTreeMap<(Address, Address), u64>,
    /// The first message of the pairs that have connected again.
    first_message: BTreeMap<Pair, MessageId>,
    broken: BTreeSet<Pair>,
}

fn pair(one: Address, other: Address) -> Pair {
    (one.min(other), one.max(other))
}

impl Connections {
    /// Returns when the next message of a link arrives: not before the one in front of it.
    pub(super) fn in_order(&mut self, src: Address, dest: Address, due: u64) -> u64 {
        let last = self.last_due.entry((src, dest)).or_default();
        *last = due.max(*last);
        *last
    }

    /// Returns whether the connection that took a message is still open.
    pub(super) fn carries(&self, src: Address, dest: Address, message: MessageId) -> bool {
        let pair = pair(src, dest);
        !self.broken.contains(&pair)
            && self
                .first_message
                .get(&pair)
                .is_none_or(|first| *first <= message)
    }

    pub(super) fn close(&mut self, one: Address, other: Address) {
        self.broken.insert(pair(one, other));
    }

    pub(super) fn broken(&self) -> impl Iterator<Item = Pair> {
        self.broken.iter().copied()
    }

    /// Opens a new connection, which carries the messages from `first` on.
    pub(super) fn open(&mut self, one: Address, other: Address, first: MessageId) {
        self.broken.remove(&pair(one, other));
        self.first_message.insert(pair(one, other), first);
        self.last_due.remove(&(one, other));
        self.last_due.remove(&(other, one));
    }
}
