//! Shortens trails: merges the equal rows of several nodes, and leaves out the rows that say least.

use std::collections::BTreeSet;

use super::{Event, Row, Trail};

/// Maximum number of rows of the first trail, and of the second.
const MAX_ROWS: [usize; 2] = [12, 8];
/// Maximum time between the turns of one row, in ns. The row shows only the first time.
const MAX_SPREAD: i64 = 100_000_000;

pub(super) fn summarize(mut trails: Vec<Trail>) -> Vec<Trail> {
    trails.retain(|trail| !trail.rows.is_empty());
    if let [first, rival] = &trails[..]
        && !adds_to(rival, first)
    {
        trails.pop();
    }
    for (trail, max) in trails.iter_mut().zip(MAX_ROWS) {
        merge(&mut trail.rows);
        trail.left_out = trail.rows.len().saturating_sub(max);
        keep_important(&mut trail.rows, max);
    }
    trails
}

/// Returns whether a rival write moved in a turn of its own after the first write had begun. An old value that
/// merely stayed says nothing.
fn adds_to(rival: &Trail, first: &Trail) -> bool {
    let start = first.rows[0].turn.time;
    let known: BTreeSet<_> = first
        .rows
        .iter()
        .map(|row| (row.turn.time, &row.turn.node))
        .collect();
    let mut turns = rival.rows.iter().map(|row| &row.turn);
    turns.any(|turn| turn.time >= start && !known.contains(&(turn.time, &turn.node)))
}

fn merge(rows: &mut Vec<Row>) {
    let kind = |row: &Row| {
        row.turn
            .message
            .as_ref()
            .map(|message| message.kind.clone())
    };
    rows.dedup_by(|next, row| {
        let is_equal = (&next.event, &next.function, kind(next))
            == (&row.event, &row.function, kind(row))
            && next.turn.time - row.turn.time <= MAX_SPREAD
            && row.turns().all(|turn| turn.node != next.turn.node);
        if is_equal {
            row.others.push(next.turn.clone());
        }
        is_equal
    });
}

/// The claim of a row to stay, the strongest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// The first row, and the replies.
    Frame,
    Loss,
    /// A change at a node that gave a cited reply.
    WitnessChange,
    /// A field lost the value, while the node kept another copy.
    Removal,
    WitnessMessage,
    Change,
    Message,
    /// A row like a later one of its node, or only another number of copies.
    Repetition,
}

fn keep_important(rows: &mut Vec<Row>, max: usize) {
    let replies = rows
        .iter()
        .filter(|row| matches!(row.event, Event::Replied { .. }));
    let witnesses: BTreeSet<&str> = replies.map(|row| &*row.turn.node).collect();
    let mut seen = BTreeSet::new();
    let mut ranked: Vec<(Rank, usize)> = Vec::new();
    // Of equal rows, the last one is the nearest to the wrong reply.
    for (index, row) in rows.iter().enumerate().rev() {
        let is_witness = row.turns().any(|turn| witnesses.contains(&*turn.node));
        let rank = match &row.event {
            _ if index == 0 => Rank::Frame,
            Event::Acknowledged { .. } | Event::Replied { .. } => Rank::Frame,
            Event::Received { .. } | Event::Missed if is_witness => Rank::WitnessMessage,
            Event::Received { .. } | Event::Missed => Rank::Message,
            Event::Changed { before, after, .. } | Event::Restarted { before, after } => {
                let fields = [before, after]
                    .map(|held| (BTreeSet::from_iter(held.fields.keys()), held.disk > 0));
                let is_count = fields[0] == fields[1] && !before.is_empty();
                let is_removal = !fields[0].0.is_subset(&fields[1].0);
                if is_count || !seen.insert((&row.turn.node, fields)) {
                    Rank::Repetition
                } else if row.event.is_loss() {
                    Rank::Loss
                } else if is_witness {
                    Rank::WitnessChange
                } else if is_removal {
                    Rank::Removal
                } else {
                    Rank::Change
                }
            }
        };
        ranked.push((rank, index));
    }

    ranked.sort_unstable();
    let kept: BTreeSet<usize> = ranked.iter().take(max).map(|(_, index)| *index).collect();
    *rows = kept.into_iter().map(|index| rows[index].clone()).collect();
}
