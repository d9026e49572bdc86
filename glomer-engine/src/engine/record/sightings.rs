//! Records where a replay sees its markers, and limits the cost of looking.
//!
//! A look formats a node's whole state. So each node has a budget, and skips turns while that is spent. If its
//! holdings change meanwhile, the record has that gap, and a second replay can look [closely](Follow::closely).

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use glomer_runtime::internal::{Holdings, Look, StepRecord, WHOLE_STATE};

use crate::workloads::experiment::Follow;

/// The bytes of its states that a node may search at first, and in addition for each turn.
const FIRST_BYTES: usize = 8 << 20;
const BYTES_PER_TURN: usize = 2 << 10;
/// Maximum number of bytes that all nodes search.
const MAX_BYTES: usize = 2 << 30;
/// Maximum number of sightings. Steps that change nothing may fill only half of them.
const MAX_SIGHTINGS: usize = 200_000;
/// Maximum number of bytes of the whole states that steps keep.
const MAX_KEPT_BYTES: usize = 64 << 20;

/// The time of all sightings before the history begins, such as those of `init`.
pub const BEFORE_START: i64 = -1;

/// What a replay saw of its markers.
#[derive(Debug, Default)]
pub struct Sightings {
    /// The sightings, oldest first.
    pub all: Vec<Sighting>,
    /// The times in which holdings changed while their node skipped turns.
    pub gaps: Vec<RangeInclusive<i64>>,
    /// The last restart of each node that showed its state before and after it.
    pub restarts: BTreeMap<usize, Restart>,
    /// The time from which steps or their whole states may be missing.
    pub exact_until: Option<i64>,
    bytes: usize,
    kept_bytes: usize,
    nodes: BTreeMap<usize, Watched>,
}

/// The states of a node around a crash.
#[derive(Debug)]
pub struct Restart {
    /// The time at which the node was ready again, in ns.
    pub time: i64,
    /// The number of the step that made it so, if the node reports steps.
    pub step: Option<usize>,
    /// The last state before the crash, and the first one after it.
    pub states: [String; 2],
}

/// An event at a node.
#[derive(Debug)]
pub struct Sighting {
    /// Time in ns, on the scale of the history.
    pub time: i64,
    /// Index of the node.
    pub node: usize,
    /// The event.
    pub seen: Seen,
}

/// What happened at a node.
#[derive(Debug)]
pub enum Seen {
    /// The node had these holdings when it first looked.
    Initial(Vec<Holdings>),
    /// The node had these new holdings after a gap.
    Late(Vec<Holdings>),
    /// The node took a step. For a program that only shows its states, that is a whole turn.
    Step(AfterStep),
    /// The node started again.
    Restart,
}

/// What a node showed after a step.
#[derive(Debug, Default)]
pub struct AfterStep {
    /// The number of the step in the replay's journal, if the node reports steps.
    pub number: Option<usize>,
    /// The holdings, if they have changed.
    pub holdings: Option<Vec<Holdings>>,
    /// The whole state, if the replay wants it, and it has changed.
    pub state: Option<String>,
}

#[derive(Debug, Default)]
struct Watched {
    holdings: Option<Vec<Holdings>>,
    /// The time at which the node itself last looked.
    looked: Option<i64>,
    /// The bytes that the node has searched, less those that its turns have earned.
    spent: usize,
    /// The last state that the node showed, unless it has skipped a turn since.
    state: Option<String>,
    has_restarted: bool,
}

impl Sightings {
    /// Returns whether the replay exceeded a limit, so that later sightings are missing.
    pub fn is_incomplete(&self) -> bool {
        self.bytes > MAX_BYTES || self.all.len() > MAX_SIGHTINGS
    }
}

/// Takes the sightings of one moment of a replay.
#[derive(Debug)]
pub struct Lookout<'a> {
    follow: &'a Follow,
    sightings: &'a mut Sightings,
    time: i64,
}

impl<'a> Lookout<'a> {
    pub(crate) fn new(follow: &'a Follow, sightings: &'a mut Sightings, time: i64) -> Lookout<'a> {
        Lookout {
            follow,
            sightings,
            time,
        }
    }

    /// Returns the markers that a node follows in the turn that it begins, if any.
    pub(crate) fn begin_turn(&mut self, node: usize) -> &'a [u64] {
        if !self.follow.during.contains(&self.time) || self.sightings.is_incomplete() {
            return &[];
        }
        let looks_closely = self.looks_closely();
        let watched = self.sightings.nodes.entry(node).or_default();
        watched.spent = watched.spent.saturating_sub(BYTES_PER_TURN);
        // All steps need their states, so one node may use up the room for these.
        let is_in_budget = if self.follow.wanted.contains(&WHOLE_STATE) {
            watched.spent < MAX_KEPT_BYTES && self.sightings.kept_bytes < MAX_KEPT_BYTES
        } else {
            watched.spent < FIRST_BYTES
        };
        if is_in_budget || looks_closely {
            &self.follow.wanted
        } else {
            watched.state = None;
            self.sightings.exact_until.get_or_insert(self.time);
            &[]
        }
    }

    /// Adds what a node has searched in its turn.
    pub(crate) fn add_look(&mut self, node: usize, look: Look) {
        let looks_closely = self.looks_closely();
        self.sightings.bytes = self.sightings.bytes.saturating_add(look.bytes);
        let watched = self.sightings.nodes.entry(node).or_default();
        if !looks_closely {
            watched.spent = watched.spent.saturating_add(look.bytes);
        }

        match (look.before, watched.looked.replace(self.time)) {
            (Some(before), None) => self.add(node, Seen::Initial(before)),
            (Some(before), Some(since)) if watched.holdings.as_ref() != Some(&before) => {
                self.sightings.gaps.push(since..=self.time);
                self.add(node, Seen::Late(before));
            }
            _ => {}
        }
    }

    /// Takes what a node saw after the step with this number. Returns whether a sighting now refers to the step.
    pub(crate) fn add_step(&mut self, node: usize, number: usize, record: &mut StepRecord) -> bool {
        let mut step = AfterStep {
            number: Some(number),
            holdings: record.holdings.take(),
            state: record.state.take(),
        };
        if record.function.is_none() && step.holdings.is_none() && step.state.is_none() {
            return false;
        }

        let has_room = self.sightings.all.len() < MAX_SIGHTINGS / 2;
        let is_kept = step.holdings.is_some() || self.looks_closely() || has_room;
        if !is_kept {
            step.number = None;
        }
        self.add_whole_state(node, &mut step);
        if is_kept {
            self.add(node, Seen::Step(step));
        } else {
            self.sightings.exact_until.get_or_insert(self.time);
        }
        is_kept
    }

    /// Notes the state after a step. The step keeps it while there is room.
    fn add_whole_state(&mut self, node: usize, step: &mut AfterStep) {
        let Some(state) = step.state.take() else {
            return;
        };
        self.sightings.kept_bytes += state.len();
        if self.sightings.kept_bytes <= MAX_KEPT_BYTES {
            step.state = Some(state.clone());
        } else {
            self.sightings.exact_until.get_or_insert(self.time);
        }

        let watched = self.sightings.nodes.entry(node).or_default();
        let before = watched.state.replace(state.clone());
        if let (true, Some(before)) = (std::mem::take(&mut watched.has_restarted), before) {
            let restart = Restart {
                time: self.time,
                step: step.number,
                states: [before, state],
            };
            self.sightings.restarts.insert(node, restart);
        }
    }

    /// Searches the state that a program has shown after its turn, unless the program looks for markers itself.
    pub fn add_state(&mut self, node: usize, state: &str) {
        let watched = self.sightings.nodes.entry(node).or_default();
        if watched.looked.is_some() {
            return;
        }
        if self.follow.wanted.contains(&WHOLE_STATE) {
            let mut step = AfterStep {
                state: Some(state.to_owned()),
                ..AfterStep::default()
            };
            self.add_whole_state(node, &mut step);
            return self.add(node, Seen::Step(step));
        }
        // The clock protocol marks a truncated state in this way.
        let is_truncated = state.ends_with('…');
        let search = |marker: &u64| Holdings::in_state(state, is_truncated, &marker.to_string());
        let holdings = Some(self.follow.wanted.iter().map(search).collect());
        if holdings != watched.holdings {
            let step = AfterStep {
                holdings,
                ..AfterStep::default()
            };
            self.add(node, Seen::Step(step));
        }
    }

    pub(crate) fn add(&mut self, node: usize, seen: Seen) {
        let time = self.time;
        if time > *self.follow.during.end() || self.sightings.is_incomplete() {
            return;
        }
        let watched = self.sightings.nodes.entry(node).or_default();
        if let Some(holdings) = seen.holdings() {
            watched.holdings = Some(holdings.to_vec());
        } else if matches!(seen, Seen::Restart) {
            watched.holdings = None;
            watched.has_restarted = true;
            self.sightings.restarts.remove(&node);
        }
        self.sightings.all.push(Sighting { time, node, seen });
    }

    fn looks_closely(&self) -> bool {
        self.follow
            .closely
            .iter()
            .any(|times| times.contains(&self.time))
    }
}

impl Seen {
    /// Returns the number of the step in the replay's journal.
    pub fn step(&self) -> Option<usize> {
        match self {
            Seen::Step(step) => step.number,
            _ => None,
        }
    }

    /// Returns the node's new holdings, in the order of the markers.
    pub fn holdings(&self) -> Option<&[Holdings]> {
        match self {
            Seen::Initial(holdings) | Seen::Late(holdings) => Some(holdings),
            Seen::Step(step) => step.holdings.as_deref(),
            Seen::Restart => None,
        }
    }
}
