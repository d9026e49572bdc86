//! The sightings of a replay, in their order.

use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::sightings::{Seen, Sighting};
use glomer_runtime::internal::FollowedStep;

/// A point in a replay: the number of sightings up to it. Unlike a time, it orders the events of one instant.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Position(usize);

impl Position {
    /// Returns the point before the last sighting.
    pub(super) fn previous(self) -> Position {
        Position(self.0.saturating_sub(1))
    }
}

/// A sighting, with the position right after it.
#[derive(Clone, Copy)]
pub(super) struct Sighted<'a> {
    pub(super) position: Position,
    pub(super) time: i64,
    pub(super) node: &'a str,
    pub(super) seen: &'a Seen,
}

impl<'a> Sighted<'a> {
    pub(super) fn step(self) -> Option<&'a FollowedStep> {
        match self.seen {
            Seen::Step(step) => Some(step),
            _ => None,
        }
    }
}

#[derive(Clone, Copy)]
pub(super) struct Timeline<'a> {
    sightings: &'a [Sighting],
    nodes: &'a [String],
}

impl<'a> Timeline<'a> {
    pub(super) fn new(replay: &'a Run) -> Self {
        Timeline {
            sightings: &replay.sightings.all,
            nodes: &replay.schedule.nodes,
        }
    }

    pub(super) fn all(self) -> impl DoubleEndedIterator<Item = Sighted<'a>> {
        (0..self.sightings.len()).map(move |index| self.get(index))
    }

    /// Returns the sightings between two times, including both.
    pub(super) fn between(
        self,
        from: i64,
        until: i64,
    ) -> impl DoubleEndedIterator<Item = Sighted<'a>> {
        (self.end_of(from - 1).0..self.end_of(until).0).map(move |index| self.get(index))
    }

    /// Returns the position after all sightings of an instant.
    pub(super) fn end_of(self, time: i64) -> Position {
        Position(
            self.sightings
                .partition_point(|sighting| sighting.time <= time),
        )
    }

    fn get(self, index: usize) -> Sighted<'a> {
        let Sighting { time, node, seen } = &self.sightings[index];
        Sighted {
            position: Position(index + 1),
            time: *time,
            node: &self.nodes[*node],
            seen,
        }
    }
}
