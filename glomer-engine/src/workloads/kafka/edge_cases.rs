//! The last reads of a thread's probes, on a third key with a single message. Its poll commits the first offset of a
//! log, which is usually 0. The thread then polls and lists it between two keys that nobody has sent to.
//!
//! A node that refuses such a request gets only a caveat. A node that replies must return the known key.

use std::collections::VecDeque;

use super::{Offsets, Op, assign, name, poll};
use crate::workloads::Unseen;

#[derive(Clone)]
pub(super) struct EdgeCases {
    key: u64,
    offset: i64,
    /// Another key, with a committed offset that the node has already listed.
    listed: (u64, i64),
    awaited: VecDeque<Awaited>,
}

/// What the node must return.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Awaited {
    /// A node may refuse unused keys, and the checker must not take the message for lost then.
    Message,
    MessageBesideUnused,
    OffsetBesideUnused,
    FirstOffset,
}

impl EdgeCases {
    /// Returns the third key of a thread. It ends with 1, so that it sorts between its neighbours even as a string.
    pub(super) fn key(highest_used: u64, thread: usize) -> Option<u64> {
        let tens = highest_used / 10 + 1 + thread as u64;
        Some(tens.checked_mul(10)? + 1)
    }

    pub(super) fn new(key: u64, offset: i64, listed: (u64, i64)) -> EdgeCases {
        EdgeCases {
            key,
            offset,
            listed,
            awaited: VecDeque::from([
                Awaited::Message,
                Awaited::MessageBesideUnused,
                Awaited::OffsetBesideUnused,
                Awaited::FirstOffset,
            ]),
        }
    }

    pub(super) fn remaining(&self) -> usize {
        self.awaited.len()
    }

    pub(super) fn awaits_message(&self) -> bool {
        self.awaited.front() == Some(&Awaited::Message)
    }

    pub(super) fn note_poll(&mut self, polled: &Offsets) {
        if let Some(Awaited::Message | Awaited::MessageBesideUnused) = self.awaited.front()
            && polled.get(&self.key) >= Some(&self.offset)
        {
            self.awaited.pop_front();
        }
    }

    /// Lets the listing go first. A node may refuse the poll for ever, and that must not excuse a wrong listing.
    pub(super) fn note_failed_poll(&mut self) {
        if self.awaited.get(1) == Some(&Awaited::OffsetBesideUnused) {
            self.awaited.swap(0, 1);
        }
    }

    pub(super) fn note_listing(&mut self, committed: &Offsets) {
        let (key, offset) = match self.awaited.front() {
            Some(Awaited::OffsetBesideUnused) => self.listed,
            Some(Awaited::FirstOffset) => (self.key, self.offset),
            _ => return,
        };
        if committed.get(&key) >= Some(&offset) {
            self.awaited.pop_front();
        }
    }

    /// Returns the next read of a client with the `assigned` keys.
    pub(super) fn unseen(
        &self,
        assigned: &[u64],
        count: u64,
        keeps_commits: bool,
    ) -> Option<(Op, Unseen)> {
        let EdgeCases { key, offset, .. } = *self;
        let awaited = *self.awaited.front()?;
        let poll_of = |keys: &[u64]| {
            if assigned.contains(&key) {
                return poll();
            }
            Op::assign_at(keys.iter().map(|key| (name(*key), 0_i64.into())).collect())
        };
        let message = format!("offset {offset} of key {}", name(key));
        let (op, example) = match awaited {
            Awaited::Message => (poll_of(&[key]), message),
            Awaited::MessageBesideUnused => (
                poll_of(&[key - 1, key, key + 1]),
                format!("{message} beside an unused key"),
            ),
            Awaited::OffsetBesideUnused => (
                assign([key - 1, self.listed.0, key + 1]),
                format!(
                    "the committed offset {} of key {} beside an unused key",
                    self.listed.1,
                    name(self.listed.0)
                ),
            ),
            Awaited::FirstOffset => (assign([key]), format!("the committed {message}")),
        };
        let unseen = Unseen {
            is_guaranteed: match awaited {
                Awaited::Message | Awaited::MessageBesideUnused => true,
                Awaited::OffsetBesideUnused => keeps_commits,
                // Without a committed offset, a client begins at the first one anyway.
                Awaited::FirstOffset => false,
            },
            is_edge_case: awaited != Awaited::Message,
            ..Unseen::new(count, example, [])
        };
        Some((op, unseen))
    }
}
