//! Chooses the steps that a failure shows. A bug is usually something that the nodes did only once in that run.
//!
//! So each step has *features*, and its score is the count of its rarest one. Add no rule for a single bug: such rules
//! have not carried over to other protocols, and `steps.txt` has all steps.

use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap, HashSet};

use super::changes::ChangeKind;
use super::read::ReadTurn;
use super::{Input, Turn, Turns};
use crate::explanation::draft::Focus;
use crate::explanation::trail::{Sight, Trail};

/// Maximum number of rows, and of their lines in a terminal.
const MAX_ROWS: usize = 20;
const MAX_LINES: usize = 30;
/// The same for rows beside a trail or a diagram.
const FEW_LINES: usize = 12;
/// Maximum number of changes in a row, and of cited operations whose answers have one in any case.
const MAX_CHANGES: usize = 3;
const MAX_ANSWERS: usize = 6;
/// A feature with a higher count is routine. One example of it is enough.
const RARE: usize = 10;
/// A change that a function made more often may be one that it nearly always makes.
const FEW_CHANGES: usize = 4;

/// What ran. A restart or a timeout counts as a function of its own.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Actor<'a> {
    /// The source location or, for a program that names no function, the type of the message.
    function: &'a str,
    is_restart: bool,
    is_timeout: bool,
    /// What is routine in the run may be rare among the steps about the topics of a reason.
    is_on_topic: bool,
}

#[derive(Clone, PartialEq, Eq, Hash)]
enum Feature<'a> {
    Change(&'a str, &'a ChangeKind),
    Outcome {
        sent: BTreeSet<&'a str>,
        has_changed: bool,
        has_failed: bool,
    },
}

/// A step with its features: one for each change, and then its outcome.
struct Candidate<'a> {
    read: &'a ReadTurn,
    actor: Actor<'a>,
    features: Vec<Feature<'a>>,
}

impl<'a> Candidate<'a> {
    fn new(read: &'a ReadTurn) -> Candidate<'a> {
        let turn = &read.turn;
        let function = match (&turn.function, turn.cause()) {
            (Some(function), _) => &function.location,
            (None, Some(cause)) => &cause.kind,
            (None, None) => "",
        };
        let actor = Actor {
            function,
            is_restart: turn.input == Input::Restart,
            is_timeout: matches!(turn.input, Input::Timeout(_)),
            is_on_topic: read.is_on_topic,
        };

        let mut features: Vec<Feature<'_>> = read
            .kinds
            .iter()
            .map(|(field, kind)| Feature::Change(field, kind))
            .collect();
        features.push(Feature::Outcome {
            sent: turn.sent.iter().map(|sent| &*sent.kind).collect(),
            has_changed: !turn.changes.is_empty(),
            has_failed: turn.has_failed,
        });
        Candidate {
            read,
            actor,
            features,
        }
    }
}

/// How many steps each function took, and how many of them have each feature.
#[derive(Default)]
struct Counts<'a> {
    steps: HashMap<Actor<'a>, usize>,
    features: HashMap<(Actor<'a>, &'a Feature<'a>), usize>,
}

impl<'a> Counts<'a> {
    fn new(all: &'a [Candidate<'a>]) -> Counts<'a> {
        let mut counts = Counts::default();
        for Candidate {
            actor, features, ..
        } in all
        {
            *counts.steps.entry(*actor).or_default() += 1;
            for feature in features.iter().collect::<HashSet<_>>() {
                *counts.features.entry((*actor, feature)).or_default() += 1;
            }
        }
        counts
    }

    /// Returns the score of a step, and its rarest feature.
    fn rarest(&self, step: &'a Candidate<'a>) -> (usize, &'a Feature<'a>) {
        let counted = step
            .features
            .iter()
            .map(|feature| (self.features[&(step.actor, feature)], feature));
        counted
            .min_by_key(|(count, _)| *count)
            .expect("each step has an outcome")
    }

    /// Returns a step with its rarest changes first. Beside these, it lacks those that its function nearly always makes.
    fn row(&self, step: &'a Candidate<'a>) -> Turn {
        let turn = &step.read.turn;
        let count = |index: &usize| self.features[&(step.actor, &step.features[*index])];
        let is_usual = |index: &usize| {
            count(index) > FEW_CHANGES && count(index) * 10 >= self.steps[&step.actor] * 9
        };

        let mut changes: Vec<usize> = (0..turn.changes.len()).collect();
        changes.sort_by_key(count);
        if !changes.iter().all(is_usual) {
            changes.retain(|index| !is_usual(index));
        }
        changes.truncate(MAX_CHANGES);
        turn.abridged(&changes)
    }
}

/// Returns whether a step left the nodes as they were. An ignored message does not count, since it is often the bug.
fn is_passive(turn: &Turn) -> bool {
    let ignores_message = turn.cause().is_some() && turn.sent.is_empty();
    turn.changes.is_empty() && !sends_to_peer(turn) && !ignores_message
}

/// A service counts as a peer.
fn sends_to_peer(turn: &Turn) -> bool {
    turn.sent.iter().any(|sent| sent.operation.is_none())
}

/// Chooses among the steps up to a failure. Leaves out those that a trail shows.
pub(crate) fn choose(all: &[ReadTurn], has_states: bool, focus: &Focus, trails: &[Trail]) -> Turns {
    let all: Vec<Candidate<'_>> = all.iter().map(Candidate::new).collect();
    let counts = Counts::new(&all);
    let turns = || all.iter().map(|step| &step.read.turn);
    let is_silent = !turns().any(sends_to_peer);
    let trail_rows: Vec<_> = trails
        .iter()
        .filter(|trail| trail.sight != Sight::Messages || !has_states)
        .flat_map(Trail::main_rows)
        .collect();
    let is_in_trail = |turn: &Turn| {
        let mut shown = trail_rows
            .iter()
            .filter(|row| row.function == turn.function)
            .flat_map(|row| row.turns());
        shown.any(|shown| (shown.time, &shown.node) == (turn.time, &turn.node))
    };

    let failing = turns().position(|turn| turn.has_panicked || turn.breaks_invariant);
    // Of an operation without an answer, the step that got its last request.
    let answers = focus
        .operations
        .iter()
        .take(MAX_ANSWERS)
        .filter_map(|index| {
            turns().rposition(|turn| turn.messages().any(|quote| quote.operation == Some(*index)))
        });
    let needed: BTreeSet<usize> = answers.chain(failing).collect();

    let mut ranked: Vec<usize> = (0..all.len()).collect();
    ranked.sort_by_cached_key(|index| {
        let step = &all[*index];
        (
            !needed.contains(index),
            step.read.turn.time < 0,
            !step.actor.is_on_topic,
            counts.rarest(step).0,
            Reverse(*index),
        )
    });

    let mut room = if has_states && trail_rows.is_empty() {
        MAX_LINES
    } else {
        FEW_LINES
    };
    let mut examples = HashSet::new();
    let mut rows = Vec::new();
    for index in ranked {
        let step = &all[index];
        let (score, feature) = counts.rarest(step);
        let is_new = examples.insert((step.actor, feature));
        let turn = &step.read.turn;
        let is_repetition = !is_new && (score > RARE || turn.time < 0 || is_passive(turn));
        // A start without an effect may explain only why the nodes never talk.
        let is_idle_start = turn.time < 0 && turn.changes.is_empty() && turn.sent.is_empty();
        let is_dull = is_repetition || is_idle_start && !is_silent;
        if is_dull && !needed.contains(&index) || is_in_trail(turn) {
            continue;
        }

        let row = counts.row(step);
        let lines = row.height();
        if !needed.contains(&index) && (lines > room || rows.len() >= MAX_ROWS) {
            break;
        }
        room = room.saturating_sub(lines);
        rows.push((index, row));
    }

    rows.sort_by_key(|(index, _)| *index);
    Turns {
        left_out: all.len() - rows.len(),
        is_whole: has_states,
        rows: rows.into_iter().map(|(_, row)| row).collect(),
        ..Turns::default()
    }
}
