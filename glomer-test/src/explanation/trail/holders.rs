//! Where each node held a value, over the time of a replay.

use std::collections::{HashMap, HashSet};

use glomer_engine::internal::Follow;
use glomer_engine::internal::engine::sightings::Seen;
use glomer_runtime::internal::Holdings;

use super::timeline::{Position, Sighted, Timeline};
use super::{Event, Sight};

pub(super) struct Holders<'a> {
    /// For each node that showed a state, what it held from each position on. A node that is down keeps its last entry.
    history: HashMap<&'a str, Vec<(Position, Holdings)>>,
    changes: Vec<(Sighted<'a>, Event)>,
    sight: Sight,
}

impl<'a> Holders<'a> {
    /// Follows the marker with this index. `written` is the time at which its write began.
    pub(super) fn new(
        timeline: Timeline<'a>,
        follow: &Follow,
        marker: usize,
        written: i64,
    ) -> Self {
        let mut holders = Holders {
            history: HashMap::new(),
            changes: Vec::new(),
            sight: Sight::Messages,
        };

        // A restart shows its effect only in the next state of its node.
        let mut restarted = HashSet::new();
        for sighted in timeline.all() {
            if matches!(sighted.seen, Seen::Restart) {
                restarted.insert(sighted.node);
            }
            let Some(marked) = sighted.seen.holdings().and_then(|all| all.get(marker)) else {
                continue;
            };
            // The path of a field may have a marker as a key.
            let fields = marked.fields.iter();
            let holdings = Holdings {
                fields: fields
                    .map(|(path, count)| (follow.markers.unmark(path), *count))
                    .collect(),
                ..*marked
            };
            let has_restarted = restarted.remove(sighted.node);
            holders.add(sighted, holdings, has_restarted, written);
        }
        holders
    }

    fn add(
        &mut self,
        sighted: Sighted<'a>,
        mut after: Holdings,
        has_restarted: bool,
        written: i64,
    ) {
        let history = self.history.entry(sighted.node).or_default();
        let before = history
            .last()
            .map(|(_, held)| held.clone())
            .unwrap_or_default();
        if after.is_truncated {
            // A copy may only have moved into the missing end of the state.
            for (path, count) in &before.fields {
                let seen = after.fields.entry(path.clone()).or_default();
                *seen = *count.max(seen);
            }
        }
        history.push((sighted.position, after.clone()));

        if after.is_truncated && sighted.time >= written {
            self.sight = Sight::Truncated;
        } else if !after.fields.is_empty() && self.sight == Sight::Messages {
            self.sight = Sight::States;
        }

        let is_unchanged = before.fields == after.fields && before.disk == after.disk;
        if is_unchanged || matches!(sighted.seen, Seen::Initial(_)) {
            return;
        }
        let event = if has_restarted {
            Event::Restarted { before, after }
        } else {
            let is_late = matches!(sighted.seen, Seen::Late(_));
            Event::Changed {
                before,
                after,
                is_late,
            }
        };
        self.changes.push((sighted, event));
    }

    /// Returns each gain, move and loss of the value, oldest first.
    pub(super) fn changes(&self) -> &[(Sighted<'a>, Event)] {
        &self.changes
    }

    pub(super) fn sight(&self) -> Sight {
        self.sight
    }

    pub(super) fn has_any_state(&self) -> bool {
        !self.history.is_empty()
    }

    pub(super) fn has_state_of(&self, node: &str) -> bool {
        self.history.contains_key(node)
    }

    /// Returns what a node held at a position, if it had shown a state by then.
    pub(super) fn at(&self, node: &str, position: Position) -> Option<&Holdings> {
        let history = self.history.get(node)?;
        let count = history.partition_point(|(since, _)| *since <= position);
        history[..count].last().map(|(_, held)| held)
    }

    /// Returns those of the nodes that held the value in some way, such as on their disks. Returns `None` if the states
    /// cannot show that: some are truncated, or no node was ever seen to hold it in that way.
    pub(super) fn among(
        &self,
        nodes: &[String],
        position: Position,
        holds: impl Fn(&Holdings) -> bool,
    ) -> Option<Vec<String>> {
        let was_ever_seen = self.history.values().flatten().any(|(_, held)| holds(held));
        if self.sight == Sight::Truncated || !was_ever_seen {
            return None;
        }
        let holders = nodes
            .iter()
            .filter(|node| self.at(node, position).is_some_and(&holds));
        Some(holders.cloned().collect())
    }
}
