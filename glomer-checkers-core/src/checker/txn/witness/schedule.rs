//! A graph of events that keeps a topological order while edges come and go.
//!
//! Invariant: each edge points forward in the order. An edge that would point backward pulls its
//! source and the source's ancestors in front of its target (Marchetti-Spaccamela, Nanni and Rohnert,
//! "Maintaining a topological order under edge insertions", 1996). Such work touches only the events
//! between the two, so it stays local in a long history.

use std::collections::VecDeque;
use std::collections::hash_map::Entry;

use rustc_hash::FxHashMap;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    /// The transaction takes its snapshot.
    Start,
    Commit,
    /// The client gets its reply. A chain of these events gives real time in linear space.
    Reply,
}

/// A phase of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Event(usize);

impl Event {
    const PHASES: [Phase; 3] = [Phase::Start, Phase::Commit, Phase::Reply];

    pub(super) fn new(txn: usize, phase: Phase) -> Self {
        Self(txn * Self::PHASES.len() + phase as usize)
    }

    pub(super) fn txn(self) -> usize {
        self.0 / Self::PHASES.len()
    }

    pub(super) fn phase(self) -> Phase {
        Self::PHASES[self.0 % Self::PHASES.len()]
    }
}

pub(super) fn commit(txn: usize) -> Event {
    Event::new(txn, Phase::Commit)
}

/// Why one event precedes another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cause {
    SameTxn,
    RealTime,
    Session,
    /// The target read this version.
    Read(usize),
    /// Reads of a list show the source's version before this one.
    Listed(usize),
    /// The source wrote the first version of this choice, and the target the second.
    Overwrote(usize),
    /// The source read the first version of this choice, and the target wrote the second.
    Missed(usize),
}

impl Cause {
    pub(super) fn choice(self) -> Option<usize> {
        match self {
            Self::Overwrote(choice) | Self::Missed(choice) => Some(choice),
            _ => None,
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Edge {
    pub(super) from: Event,
    pub(super) to: Event,
    pub(super) cause: Cause,
}

/// The result of a backward search: each event that it reached, with the edge that it came by.
pub(super) type Reached = FxHashMap<Event, Edge>;

/// Follows the edges of a backward search from one event to another, or around a cycle.
pub(super) fn path(reached: &Reached, from: Event, to: Event) -> Vec<Edge> {
    let next = |edge: &Edge| (edge.to != to).then(|| reached[&edge.to]);
    std::iter::successors(Some(reached[&from]), next).collect()
}

pub(super) struct Schedule {
    pub(super) events: Vec<Event>,
    /// The work so far, in visits of an edge or an event.
    pub(super) steps: usize,
    positions: Vec<usize>,
    incoming: Vec<Vec<(Event, Cause)>>,
}

impl Schedule {
    pub(super) fn new(txns: usize) -> Self {
        let count = txns * Event::PHASES.len();
        Self {
            events: Vec::new(),
            steps: 0,
            positions: vec![usize::MAX; count],
            incoming: vec![Vec::new(); count],
        }
    }

    pub(super) fn position(&self, event: Event) -> usize {
        self.positions[event.0]
    }

    /// Adds an edge before [`sort`](Self::sort).
    pub(super) fn link(&mut self, from: Event, to: Event, cause: Cause) {
        if from != to {
            self.incoming[to.0].push((from, cause));
        }
    }

    /// Orders these events as given, as far as the edges allow, and their ancestors as late as
    /// possible. Returns a cycle if there is one.
    pub(super) fn sort(&mut self, roots: impl Iterator<Item = Event>) -> Result<(), Vec<Edge>> {
        let mut is_visited = vec![false; self.positions.len()];
        let mut stack = Vec::new();
        for root in roots {
            if !std::mem::replace(&mut is_visited[root.0], true) {
                stack.push((root, 0));
            }
            while let Some((to, next)) = stack.pop() {
                let Some(&(from, cause)) = self.incoming[to.0].get(next) else {
                    self.positions[to.0] = self.events.len();
                    self.events.push(to);
                    continue;
                };
                stack.push((to, next + 1));
                if !std::mem::replace(&mut is_visited[from.0], true) {
                    stack.push((from, 0));
                } else if self.position(from) == usize::MAX {
                    let reached = self.ancestors(&[Edge { from, to, cause }], 0);
                    return Err(path(&reached, to, to));
                }
            }
        }
        Ok(())
    }

    /// Returns a short cycle that these edges, which share their target, would close. The new edge
    /// comes last.
    pub(super) fn cycle(&mut self, edges: &[Edge]) -> Option<Vec<Edge>> {
        let target = edges.first()?.to;
        let reached = self.ancestors(edges, self.position(target));
        reached
            .contains_key(&target)
            .then(|| path(&reached, target, target))
    }

    /// Adds edges that share their target and close no cycle. Returns the first position that changed.
    pub(super) fn insert(&mut self, edges: &[Edge]) -> Option<usize> {
        let target = edges.first()?.to;
        let first = self.position(target);
        let reached = self.ancestors(edges, first);
        self.incoming[target.0].extend(edges.iter().map(|edge| (edge.from, edge.cause)));
        let last = reached.keys().map(|&event| self.position(event)).max()?;
        let (pulled, others): (Vec<Event>, Vec<Event>) = self.events[first..=last]
            .iter()
            .partition(|event| reached.contains_key(event));
        for (position, event) in (first..).zip(pulled.into_iter().chain(others)) {
            self.events[position] = event;
            self.positions[event.0] = position;
        }
        self.steps += last - first;
        Some(first)
    }

    /// Removes the edges that a choice added to an event. The order stays.
    pub(super) fn remove(&mut self, target: Event, choice: usize) {
        self.steps += self.incoming[target.0].len();
        self.incoming[target.0].retain(|(_, cause)| cause.choice() != Some(choice));
    }

    /// Searches backward from these edges, down to a position or until it reaches their target.
    fn ancestors(&mut self, edges: &[Edge], min_position: usize) -> Reached {
        let mut reached = Reached::default();
        let mut open: VecDeque<Edge> = edges.iter().copied().collect();
        while let Some(edge) = open.pop_front() {
            let to = edge.from;
            self.steps += 1;
            if self.position(to) < min_position {
                continue;
            }
            let Entry::Vacant(entry) = reached.entry(to) else {
                continue;
            };
            entry.insert(edge);
            if to == edges[0].to {
                break;
            }
            for &(from, cause) in &self.incoming[to.0] {
                // Edges that add no line to an explanation come first.
                if cause == Cause::SameTxn || cause == edge.cause {
                    open.push_front(Edge { from, to, cause });
                } else {
                    open.push_back(Edge { from, to, cause });
                }
            }
        }
        reached
    }
}
