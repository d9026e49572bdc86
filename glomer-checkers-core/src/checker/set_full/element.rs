//! The facts about an element that decide whether it is lost.

use crate::history::typed::Moment;

const NS_PER_MS: i64 = 1_000_000;

/// An element that a client tried to add.
pub(super) struct Element<'h, E> {
    pub(super) value: &'h E,
    pub(super) known: Option<Known>,
    /// The start of the last read that returns it.
    pub(super) last_present: Option<Moment>,
    /// The start of the last read that lacks it.
    pub(super) last_absent: Option<Moment>,
    /// The start of the first final read that lacks it, although it was known before all final
    /// reads.
    pub(super) not_final: Option<Moment>,
    /// The start of the first attempt to add it, if all attempts failed.
    pub(super) refused: Option<Moment>,
}

/// Elements that were read before anybody added them.
pub(super) struct MadeUp<'h, E> {
    pub(super) first: &'h E,
    /// The start of the first read that returned one.
    pub(super) read: Moment,
    pub(super) is_added_later: bool,
    pub(super) count: usize,
}

/// The time from which on an element is known.
#[derive(Clone, Copy, Debug)]
pub(super) struct Known {
    pub(super) at: Moment,
    pub(super) by_a_read: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Durability {
    Stable { latency: i64 },
    Lost { latency: i64 },
    NeverRead,
}

impl<E> Element<'_, E> {
    /// Copies the facts to another value.
    pub(super) fn with_value<'o, Other>(&self, value: &'o Other) -> Element<'o, Other> {
        Element {
            value,
            known: self.known,
            last_present: self.last_present,
            last_absent: self.last_absent,
            not_final: self.not_final,
            refused: self.refused,
        }
    }

    /// Returns whether the element is guaranteed to exist, but a client does not find it.
    pub(super) fn is_lost(&self) -> bool {
        self.not_final.is_some() || matches!(self.durability(), Durability::Lost { .. })
    }

    /// Returns what became of the element, by the rules of Jepsen.
    pub(super) fn durability(&self) -> Durability {
        let nanoseconds = |moment: Moment| moment.time.as_nanos() as i64;
        let known = self.known.map(|known| known.at);
        let known_at = known.map_or(0, nanoseconds);
        // The time from when the element was known to the start of a read, in milliseconds.
        let latency = |read: Option<Moment>| {
            let moment = read.map_or(0, |read| nanoseconds(read) + 1);
            (moment - known_at).max(0) / NS_PER_MS
        };
        if self.last_present > self.last_absent {
            Durability::Stable {
                latency: latency(self.last_absent),
            }
        } else if self.last_absent.is_some() && known.is_some() && known < self.last_absent {
            Durability::Lost {
                latency: latency(self.last_present),
            }
        } else {
            Durability::NeverRead
        }
    }
}
