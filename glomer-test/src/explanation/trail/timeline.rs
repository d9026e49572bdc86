//! The sightings of a replay, in their order.

use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::sightings::{Seen, Sighting};
use glomer_engine::internal::engine::steps::Step;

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
    /// The step after which the node looked, if it reports steps.
    pub(super) step: Option<&'a Step>,
}

#[derive(Clone, Copy)]
pub(super) struct Timeline<'a>(pub(super) &'a Run);

impl<'a> Timeline<'a> {
    pub(super) fn all(self) -> impl DoubleEndedIterator<Item = Sighted<'a>> {
        (0..self.0.sightings.all.len()).map(move |index| self.get(index))
    }

    /// Returns the sighting after the step that sent a message.
    pub(super) fn sender_of(self, message: u64) -> Option<Sighted<'a>> {
        let number = self.0.journal.steps.sender_of(message)?;
        self.all()
            .find(|sighted| sighted.seen.step() == Some(number))
    }

    /// Returns the position after all sightings of an instant.
    pub(super) fn end_of(self, time: i64) -> Position {
        Position(
            self.0
                .sightings
                .all
                .partition_point(|sighting| sighting.time <= time),
        )
    }

    fn get(self, index: usize) -> Sighted<'a> {
        let Sighting { time, node, seen } = &self.0.sightings.all[index];
        Sighted {
            position: Position(index + 1),
            time: *time,
            node: &self.0.schedule.nodes[*node],
            seen,
            step: seen.step().map(|number| &self.0.journal.steps[number]),
        }
    }
}
