//! Looks for markers after each step of a node, for the trail of a write.
//!
//! A marker is an unmistakable number that a replay sends in place of a client's value. Only that replay runs
//! this code. So it must create no standard hash table, which would shift the seeded keys of the node's tables.

use super::step::Look;
use super::{Holdings, Shown, occurrences};
use crate::core::{Contents, Write};
use crate::node::Node;

/// The length after which a state is truncated.
const MAX_STATE_BYTES: usize = 1 << 20;

/// Asks a node for the text of its states, in place of a marker.
pub const WHOLE_STATE: u64 = u64::MAX;

pub(super) struct Following {
    markers: Vec<String>,
    holdings: Option<Vec<Holdings>>,
    /// The last state that a step has shown, if the driver wants states.
    shown: Option<String>,
}

impl Following {
    pub(super) fn new(markers: &[u64]) -> Following {
        Following {
            markers: markers.iter().map(u64::to_string).collect(),
            holdings: None,
            shown: markers.contains(&WHOLE_STATE).then(String::new),
        }
    }
}

impl<S: 'static> Node<S> {
    /// Returns the state for an explanation, which needs all its fields.
    pub(crate) fn long_state(&self) -> Option<Shown> {
        self.registry.show(&**self.states.first()?, MAX_STATE_BYTES)
    }

    /// Returns the holdings and the state, each only if it has changed and the driver wants it.
    pub(super) fn look_after_step(
        &self,
        following: &mut Following,
        look: &mut Look,
    ) -> (Option<Vec<Holdings>>, Option<String>) {
        let (holdings, state) = self.look(following, look);
        let state =
            state.filter(|state| following.shown.as_ref().is_some_and(|shown| shown != state));
        if state.is_some() {
            following.shown.clone_from(&state);
        }
        (holdings, state)
    }

    /// Returns the holdings if they have changed, and the text of the state.
    pub(super) fn look(
        &self,
        following: &mut Following,
        look: &mut Look,
    ) -> (Option<Vec<Holdings>>, Option<String>) {
        // A node that is still reading its disk has not lost what it lacks.
        if !self.core.life.is_ready() {
            return (None, None);
        }
        let Some(state) = self.long_state() else {
            return (None, None);
        };
        look.bytes += state.text.len() + self.disk(Contents::size).unwrap_or(0);

        let holdings = following.markers.iter().map(|marker| Holdings {
            disk: self.disk(|disk| copies_on(disk, marker)).unwrap_or(0),
            ..Holdings::in_state(&state.text, state.is_truncated, marker)
        });
        let holdings = Some(holdings.collect());
        if holdings == following.holdings {
            return (None, Some(state.text));
        }
        following.holdings.clone_from(&holdings);
        (holdings, Some(state.text))
    }
}

fn copies_on(disk: &Contents, marker: &str) -> usize {
    let count = |text| occurrences(text, marker).count();
    let copies = disk.writes().map(|write| match write {
        Write::Put { key, value } => count(key) + count(value),
        Write::Append { entry, .. } => count(entry),
        Write::Remove { .. } | Write::Cut { .. } => 0,
    });
    copies.sum()
}
