//! Searches for an order of each key's writes that explains all reads.
//!
//! This is Papadimitriou's polygraph ("The serializability of concurrent database updates", 1979). For
//! two versions of a key, "A first" puts the writer and the readers of A before the writer of B. If one
//! order closes a cycle, the other is forced.
//!
//! All pairs of versions would be quadratic, so the search looks only at those that go wrong. It sweeps
//! through a [`Schedule`], which begins in the order of completion. At a write that replaces a version
//! too early, it chooses an order for that pair, and resumes at the first event that moved. If neither
//! order is possible, it reverses the latest guess that the two cycles depend on.
//!
//! Invariants: the events before the cursor satisfy the model, and each active choice follows from the
//! history and the guesses that it lists. So a cycle that depends on no guess refutes the model.

use std::collections::BTreeSet;

use super::history::CompactHistory;
use super::rules::Isolation;
use super::schedule::{Cause, Edge, Event, Phase, Schedule, commit};
use super::versions::Versions;
use super::visibility::missed_write;

/// The step limit of a search is this, plus [`STEPS_PER_ACCESS`] for each read and write.
const BASE_STEPS: usize = 100_000_000;
const STEPS_PER_ACCESS: usize = 1_000;

/// The decision that one version of a key precedes another.
pub(super) struct Choice {
    pub(super) first: usize,
    pub(super) second: usize,
    pub(super) basis: Basis,
    /// The guesses that the choice depends on, in ascending order.
    guesses: Vec<usize>,
}

pub(super) enum Basis {
    /// The history shows the order.
    Known,
    Guess,
    /// These edges lead from the first version's writer to the second version's writer, or to a
    /// transaction that read the second version.
    Forced {
        path: Vec<Edge>,
        reader: Option<usize>,
    },
    /// Guessing the other order led to this cycle.
    Reversed(Vec<Edge>),
}

impl Basis {
    fn edges(&self) -> &[Edge] {
        match self {
            Self::Known | Self::Guess => &[],
            Self::Forced { path, .. } | Self::Reversed(path) => path,
        }
    }
}

pub(super) enum Outcome {
    Found(Vec<Event>),
    /// A cycle, and the choices that its edges refer to.
    Refuted(Vec<Edge>, Vec<Choice>),
    OutOfSteps,
}

/// A cycle, as an error.
type Conflict = Vec<Edge>;

/// Completes a schedule that has the known edges.
pub(super) fn search(
    history: &CompactHistory,
    versions: &Versions,
    isolation: Isolation,
    schedule: Schedule,
) -> Outcome {
    let accesses: usize = history.txns.iter().map(|txn| txn.accesses.len()).sum();
    let search = Search {
        history,
        versions,
        isolation,
        schedule,
        max_steps: BASE_STEPS + STEPS_PER_ACCESS * accesses,
        choices: Vec::new(),
        active: Vec::new(),
        cursor: 0,
        installed: (0..history.keys.len()).map(|key| vec![key]).collect(),
        undo: Vec::new(),
    };
    search.run()
}

struct Search<'a> {
    history: &'a CompactHistory,
    versions: &'a Versions,
    isolation: Isolation,
    schedule: Schedule,
    max_steps: usize,
    /// All choices so far, including retracted ones, which a proof may still cite.
    choices: Vec<Choice>,
    /// The choices whose edges are in the schedule, in ascending order.
    active: Vec<usize>,
    cursor: usize,
    /// For each key, the versions that commit before the cursor.
    installed: Vec<Vec<usize>>,
    /// The position and the key of each installed version.
    undo: Vec<(usize, usize)>,
}

impl Search<'_> {
    fn run(mut self) -> Outcome {
        while let Some(&event) = self.schedule.events.get(self.cursor) {
            if self.schedule.steps > self.max_steps {
                return Outcome::OutOfSteps;
            }
            let mut result = self.visit(event);
            while let Err(cycle) = result {
                let Some(guess) = self.guesses(&cycle).pop() else {
                    let cycle = self.refute_directly(&cycle).err().unwrap_or(cycle);
                    return Outcome::Refuted(cycle, self.choices);
                };
                self.retract(guess);
                let Choice { first, second, .. } = self.choices[guess];
                result = self.choose(second, first, Basis::Reversed(cycle));
            }
        }
        Outcome::Found(self.schedule.events)
    }

    /// Moves the cursor past an event, or orders a pair of versions that is wrong there.
    fn visit(&mut self, event: Event) -> Result<(), Conflict> {
        let versions = self.versions;
        let txn = event.txn();
        self.schedule.steps += 1;
        if event.phase() == Phase::Commit {
            if self.isolation.reads_snapshots() {
                for &second in &versions.writes[txn] {
                    let installed = &self.installed[versions.all[second].key];
                    let first = installed[installed.len() - 1];
                    if !self.holds(first, second) {
                        return self
                            .deduce(first, second)
                            .unwrap_or_else(|| self.guess(first, second));
                    }
                }
            } else if let Some((missed, read, mut path)) = missed_write(
                versions,
                self.isolation,
                &mut self.schedule,
                &self.installed,
                txn,
            ) {
                if versions.is_known_order(read, missed) {
                    let cause = Cause::Missed(self.record(read, missed, Basis::Known));
                    path.push(Edge {
                        from: event,
                        to: path[0].from,
                        cause,
                    });
                    return Err(path);
                }
                return self.choose(
                    missed,
                    read,
                    Basis::Forced {
                        path,
                        reader: Some(txn),
                    },
                );
            }
            for &version in &versions.writes[txn] {
                let key = versions.all[version].key;
                self.installed[key].push(version);
                self.undo.push((self.cursor, key));
            }
        }
        self.cursor += 1;
        Ok(())
    }

    /// Returns the edges that the next choice would add for this order, grouped by their target.
    fn edges(&self, first: usize, second: usize) -> [Vec<Edge>; 2] {
        let first = &self.versions.all[first];
        let choice = self.choices.len();
        let writer = self.writer(second);
        let overwrote = first.writer.map(|earlier| Edge {
            from: commit(earlier),
            to: self.isolation.write(writer),
            cause: Cause::Overwrote(choice),
        });
        let readers = if self.isolation.reads_snapshots() {
            &first.readers[..]
        } else {
            &[]
        };
        let missed = readers
            .iter()
            .filter(|&&reader| reader != writer)
            .map(|&reader| Edge {
                from: self.isolation.start(reader),
                to: commit(writer),
                cause: Cause::Missed(choice),
            });
        [overwrote.into_iter().collect(), missed.collect()]
    }

    fn writer(&self, version: usize) -> usize {
        self.versions.all[version]
            .writer
            .expect("an initial version never comes second")
    }

    /// Returns whether the schedule already agrees with this order.
    fn holds(&mut self, first: usize, second: usize) -> bool {
        self.schedule.steps += 1 + self.versions.all[first].readers.len();
        let mut edges = self.edges(first, second).into_iter().flatten();
        edges.all(|edge| self.schedule.position(edge.from) < self.schedule.position(edge.to))
    }

    /// Returns the cycle that this order would close.
    fn cycle(&mut self, first: usize, second: usize) -> Option<Vec<Edge>> {
        self.edges(first, second)
            .iter()
            .find_map(|edges| self.schedule.cycle(edges))
    }

    /// Orders two versions, unless both orders are possible.
    fn deduce(&mut self, one: usize, other: usize) -> Option<Result<(), Conflict>> {
        let orders = [(one, other), (other, one)];
        for (first, second) in orders {
            if self.versions.is_known_order(first, second) {
                return Some(self.choose(first, second, Basis::Known));
            }
        }
        orders.into_iter().find_map(|(first, second)| {
            let mut path = self.cycle(second, first)?;
            let closing = path.pop()?;
            let reader = matches!(closing.cause, Cause::Missed(_)).then(|| closing.from.txn());
            Some(self.choose(first, second, Basis::Forced { path, reader }))
        })
    }

    /// Orders two versions by the midpoints of their transactions.
    fn guess(&mut self, one: usize, other: usize) -> Result<(), Conflict> {
        let mut pair = [one, other];
        pair.sort_by_key(|&version| {
            let txn = &self.history.txns[self.writer(version)];
            txn.start.midpoint(txn.end)
        });
        self.choose(pair[0], pair[1], Basis::Guess)
    }

    /// Adds the edges of an order, and moves the cursor back to the first event that they displace.
    fn choose(&mut self, first: usize, second: usize, basis: Basis) -> Result<(), Conflict> {
        let edges = self.edges(first, second);
        let cycle = self.cycle(first, second);
        let choice = self.record(first, second, basis);
        if let Some(cycle) = cycle {
            return Err(cycle);
        }
        self.active.push(choice);
        for edges in edges {
            self.schedule.steps += size_of_val(&edges[..]);
            if let Some(position) = self.schedule.insert(&edges) {
                self.cursor = self.cursor.min(position);
            }
        }
        while let Some((_, key)) = self.undo.pop_if(|(position, _)| *position >= self.cursor) {
            self.installed[key].pop();
        }
        Ok(())
    }

    fn record(&mut self, first: usize, second: usize, basis: Basis) -> usize {
        let choice = self.choices.len();
        let mut guesses = self.guesses(basis.edges());
        match basis {
            Basis::Guess => guesses.push(choice),
            Basis::Reversed(_) => drop(guesses.pop()),
            Basis::Known | Basis::Forced { .. } => {}
        }
        // Each stored byte counts as a step, so the step limit bounds memory, too.
        self.schedule.steps +=
            size_of::<Choice>() + size_of_val(basis.edges()) + size_of_val(&guesses[..]);
        self.choices.push(Choice {
            first,
            second,
            basis,
            guesses,
        });
        choice
    }

    fn guesses(&self, edges: &[Edge]) -> Vec<usize> {
        let choices = edges.iter().filter_map(|edge| edge.cause.choice());
        let guesses = choices.flat_map(|choice| &self.choices[choice].guesses);
        BTreeSet::from_iter(guesses.copied()).into_iter().collect()
    }

    /// Takes back a guess, and the choices that depend on it.
    fn retract(&mut self, guess: usize) {
        let earlier = self.active.partition_point(|&choice| choice < guess);
        for choice in self.active.split_off(earlier) {
            self.schedule.steps += 1;
            if self.choices[choice].guesses.binary_search(&guess).is_ok() {
                self.remove_edges(choice);
            } else {
                self.active.push(choice);
            }
        }
    }

    fn remove_edges(&mut self, choice: usize) {
        let writer = self.writer(self.choices[choice].second);
        self.schedule.remove(self.isolation.write(writer), choice);
        self.schedule.remove(commit(writer), choice);
    }

    /// Tries to replace a proof by cases with a chain of forced orders, which a person can follow.
    fn refute_directly(&mut self, cycle: &[Edge]) -> Result<(), Conflict> {
        let cited = premises(cycle, &self.choices, Basis::edges);
        let cited = cited.iter().map(|&choice| &self.choices[choice]);
        if !cited
            .clone()
            .any(|choice| matches!(choice.basis, Basis::Reversed(_)))
        {
            return Ok(());
        }
        let pairs =
            cited.map(|&Choice { first, second, .. }| (first.min(second), first.max(second)));
        let mut open: BTreeSet<(usize, usize)> = pairs.collect();
        for choice in std::mem::take(&mut self.active) {
            self.remove_edges(choice);
        }
        loop {
            let count = open.len();
            for (one, other) in open.clone() {
                if let Some(result) = self.deduce(one, other) {
                    result?;
                    open.remove(&(one, other));
                }
            }
            if open.len() == count || self.schedule.steps > self.max_steps {
                return Ok(());
            }
        }
    }
}

/// Returns the choices that these edges depend on, each after its own premises. `follow` returns
/// the edges that support a choice.
pub(super) fn premises(
    edges: &[Edge],
    choices: &[Choice],
    follow: fn(&Basis) -> &[Edge],
) -> BTreeSet<usize> {
    let mut found = BTreeSet::new();
    let mut open = edges.to_vec();
    while let Some(edge) = open.pop() {
        if let Some(choice) = edge.cause.choice()
            && found.insert(choice)
        {
            open.extend(follow(&choices[choice].basis));
        }
    }
    found
}

/// Returns whether a refutation depends on an edge with this cause.
pub(super) fn cites(cause: Cause, cycle: &[Edge], choices: &[Choice]) -> bool {
    let cited = premises(cycle, choices, Basis::edges);
    let edges = cited
        .iter()
        .flat_map(|&choice| choices[choice].basis.edges());
    edges.chain(cycle).any(|edge| edge.cause == cause)
}
