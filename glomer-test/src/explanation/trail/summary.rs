//! Shortens trails: merges the equal rows of several nodes, and leaves out the rows that say least.

use std::collections::BTreeSet;

use glomer_engine::internal::engine::journal::{EventKind, Journal, NetEvent};

use super::{Event, Reply, Row, Trail};

/// Maximum number of rows of the first trail, and of the second.
const MAX_ROWS: [usize; 2] = [12, 8];
/// Maximum time between the turns of one row, in ns. The row shows only the first time.
const MAX_SPREAD: i64 = 100_000_000;

pub(super) fn summarize(mut trails: Vec<Trail>, journal: &Journal) -> Vec<Trail> {
    trails.retain(|trail| !trail.rows.is_empty());
    if let [first, rival] = &trails[..]
        && !adds_to(rival, first)
    {
        trails.pop();
    }
    for (trail, max) in trails.iter_mut().zip(MAX_ROWS) {
        merge(&mut trail.rows, journal);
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

/// A row shows only its first time, so it takes no turn whose node sent or got another message since then.
fn merge(rows: &mut Vec<Row>, journal: &Journal) {
    let is_quiet = |next: &Row, since: i64| {
        let mut between = journal
            .since(since)
            .take_while(|event| event.time < next.turn.time);
        !between
            .any(|event| happens_at(&event, &next.turn.node) && Some(event.id) != next.message())
    };
    let kind = |row: &Row| {
        row.turn
            .message
            .as_ref()
            .map(|message| message.kind.clone())
    };
    rows.dedup_by(|next, row| {
        let is_equal = (&next.event, &next.function, next.lookalike, kind(next))
            == (&row.event, &row.function, row.lookalike, kind(row))
            && next.turn.time - row.turn.time <= MAX_SPREAD
            && row.turns().all(|turn| turn.node != next.turn.node)
            && is_quiet(next, row.turn.time);
        if is_equal {
            row.others.push(next.turn.clone());
        }
        is_equal
    });
}

fn happens_at(event: &NetEvent, node: &str) -> bool {
    match event.kind {
        EventKind::Send => *event.src == *node,
        EventKind::Recv => *event.dest == *node,
        EventKind::Drop(_) => false,
    }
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
    // A node is cleared until it last answered with the value, before the last reply without it.
    let last_bad = rows
        .iter()
        .rposition(|row| matches!(row.event, Event::Replied { reply, .. } if reply != Reply::With));
    let last_bad = last_bad.unwrap_or(0);
    let mut cleared = BTreeSet::new();
    let mut ranked: Vec<(bool, Rank, usize)> = Vec::new();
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
                if is_count || !seen.insert((&row.turn.node, fields)) {
                    Rank::Repetition
                } else if row.event.is_loss() {
                    Rank::Loss
                } else if is_witness {
                    Rank::WitnessChange
                } else if row.event.is_removal() {
                    Rank::Removal
                } else {
                    Rank::Change
                }
            }
        };
        // A value that was lost from the disk may still be read from memory.
        let is_cleared = rank > Rank::Loss && row.turns().all(|turn| cleared.contains(&turn.node));
        ranked.push((is_cleared, rank, index));
        if matches!(
            row.event,
            Event::Replied {
                reply: Reply::With,
                ..
            }
        ) && index < last_bad
        {
            cleared.extend(row.turns().map(|turn| &turn.node));
        }
    }

    ranked.sort_unstable();
    let kept: BTreeSet<usize> = ranked.iter().take(max).map(|(.., index)| *index).collect();
    *rows = kept.into_iter().map(|index| rows[index].clone()).collect();
}
