//! The strategies that shrink one failing script. Each gets a slice of the budget, and another one after each progress.

use std::collections::HashSet;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::Range;
use std::{io, iter};

use glomer_engine::internal::{AnyWorkload, Script};

use super::short_runs::Origin;
use super::suspects::{Reduction, Suspects};
use super::{READABLE_SIZE, REMAINING_TIME, parts};
use crate::search::budget::{Budget, Milestone, Tried};

/// The sizes of the clusters that are tried first, if they have at most half of the nodes.
const FEW_NODES: [usize; 3] = [2, 3, 5];
/// Number of operations and faults up to which each removal is tried with other seeds.
const SMALL_SIZE: usize = 15;
/// Number of chunks into which the first steps split the operations and the faults.
const LARGE_CHUNKS: usize = 8;
/// Number of seeds with which a smaller script must pass before it counts as passing.
const REDRAWS: usize = 8;
/// Maximum number of seeds for the cited operations alone.
const RACE_SEEDS: usize = 2_000;
/// The shortest prefix that is tried has the length of the run, halved this many times, or more often if it would still
/// be large.
const HALVINGS: u32 = 6;
/// Number of runs that then bisect the end.
const BISECTIONS: usize = 3;

/// A run that fails in the same way.
#[derive(Debug)]
pub(super) struct Failing<T> {
    pub(super) script: Script,
    pub(super) suspects: Suspects,
    pub(super) work: u64,
    /// The result of the run; `None` for the original one.
    pub(super) outcome: Option<T>,
}

/// A run to try.
#[derive(Debug)]
pub(super) struct Candidate {
    pub(super) script: Script,
    pub(super) has_probes: bool,
}

impl Candidate {
    fn fingerprint(script: &Script, has_probes: bool) -> u64 {
        let mut hasher = DefaultHasher::new();
        (format!("{script:?}"), has_probes).hash(&mut hasher);
        hasher.finish()
    }
}

/// Runs a candidate. The first argument is the number of the thread.
pub(super) type Attempt<'a, T> =
    Box<dyn Fn(usize, Candidate) -> io::Result<Tried<Failing<T>>> + Sync + 'a>;

/// Shrinks one failing run.
pub(super) struct Shrinker<'a, T> {
    pub(super) smallest: Failing<T>,
    /// The short run with which it began, if any.
    pub(super) origin: Option<Origin>,
    /// Whether each single removal from the smallest script has passed.
    pub(super) is_minimal: bool,
    workload: &'a AnyWorkload,
    attempt: Attempt<'a, T>,
    /// The fingerprints of all candidates that have run.
    tried: HashSet<u64>,
    /// The number of seeds that the current strategy tries for each script.
    seeds: usize,
    slice: u64,
    milestone: Milestone,
}

impl<'a, T: Send> Shrinker<'a, T> {
    pub(super) fn new(
        first: Failing<T>,
        workload: &'a AnyWorkload,
        attempt: Attempt<'a, T>,
    ) -> Shrinker<'a, T> {
        let fingerprint = Candidate::fingerprint(&first.script, first.suspects.has_probes);
        Shrinker {
            smallest: first,
            origin: None,
            is_minimal: false,
            workload,
            attempt,
            tried: HashSet::from([fingerprint]),
            seeds: 1,
            slice: 0,
            milestone: Milestone::NONE,
        }
    }

    pub(super) fn script(&self) -> &Script {
        &self.smallest.script
    }

    pub(super) fn size(&self) -> usize {
        parts(self.script())
    }

    fn begin(&mut self, budget: &mut Budget<'_>, slice: u64, seeds: usize) {
        self.slice = slice;
        self.seeds = seeds;
        self.milestone = Milestone::NONE;
        self.milestone.advance(&self.smallest.script);
        budget.allow(slice);
    }

    /// Gives each way of removing things its turn.
    pub(super) fn round(&mut self, budget: &mut Budget<'_>, slice: u64) {
        self.cut(budget, slice);
        self.remove(budget, slice.saturating_mul(2));

        // The failure may need something only with this seed, because it decides the latencies of the rest. For the
        // planted bug `counter-loses-adds`, other seeds halve the operations.
        if self.is_minimal && self.size() <= SMALL_SIZE {
            let slices = if self.size() > READABLE_SIZE { 4 } else { 1 };
            self.begin(budget, slice.saturating_mul(slices), REDRAWS);
            self.leave_out_all(budget);
        }
    }

    /// Removes what the reason does not point to, and the end of the run. Each step takes a few runs at most.
    fn cut(&mut self, budget: &mut Budget<'_>, slice: u64) {
        self.begin(budget, slice, 1);

        let nodes = self.script().cast.nodes().len();
        let counts = FEW_NODES.into_iter().filter(|count| 2 * count <= nodes);
        let suspects = &self.smallest.suspects;
        let clusters =
            Vec::from_iter(counts.map(|count| suspects.with_nodes(count, self.script())));
        self.adopt_first(budget, clusters.into_iter());

        // The user's own operations explain a failure better than the probes do.
        let cited = self.reduced(Reduction::OtherOperations);
        self.adopt(budget, cited.into_iter().enumerate(), false);
        self.reduce(budget, Reduction::Everything);
        self.reduce(budget, Reduction::OtherOperations);

        self.find_prefix(budget);
        self.adopt(budget, iter::once((0, self.script().clone())), false);
        for reduction in Reduction::AFTER_PREFIX {
            self.reduce(budget, reduction);
        }
    }

    fn reduced(&self, reduction: Reduction) -> Option<Script> {
        let suspects = &self.smallest.suspects;
        suspects.reduce(reduction, self.script(), self.workload)
    }

    fn reduce(&mut self, budget: &mut Budget<'_>, reduction: Reduction) {
        self.adopt_first(budget, self.reduced(reduction).into_iter());
    }

    /// Finds the shortest failing prefix. A final read or a probe may show a bug long after it took effect, and the
    /// same bug may show at any earlier end. The prefixes double, so together they cost one whole run.
    fn find_prefix(&mut self, budget: &mut Budget<'_>) {
        if self.size() <= READABLE_SIZE {
            return self.reduce(budget, Reduction::LaterTime);
        }
        let whole = self.script().clone();
        let max = HALVINGS.max((self.size() / LARGE_CHUNKS).max(1).ilog2());
        let halved = (1..=max).map(|halvings| whole.time_limit / (1 << halvings));
        let at_violation = self.reduced(Reduction::LaterTime);
        let mut ends = Vec::from_iter(halved.chain(at_violation.map(|script| script.time_limit)));
        ends.sort();
        self.adopt_first(budget, ends.into_iter().map(|end| whole.until(end)));

        let mut passes = self.script().time_limit / 2;
        for _ in 0..BISECTIONS {
            let middle = (passes + self.script().time_limit) / 2;
            let prefix = self.script().until(middle);
            // A shorter time alone is no progress, and would give the next round new prefixes.
            if parts(&prefix) == self.size()
                || self.adopt_first(budget, iter::once(prefix)).is_none()
            {
                passes = middle;
            }
        }
    }

    /// Tries the cited operations alone with many seeds. A rare race needs the other operations only because they
    /// decide its latencies.
    pub(super) fn redraw_cited(&mut self, budget: &mut Budget<'_>, slice: u64) {
        let cited = self.smallest.suspects.as_race(self.script());
        if let Some(cited) = cited.filter(|cited| parts(cited) < self.size()) {
            self.begin(budget, slice, RACE_SEEDS);
            self.adopt_first(budget, iter::once(cited));
        }
    }

    /// Removes chunks, with the seed of the smallest script. The run then stays the same up to the removed chunk.
    fn remove(&mut self, budget: &mut Budget<'_>, slice: u64) {
        // The strategies with cheaper runs come first.
        if self.smallest.work > slice {
            return;
        }
        self.begin(budget, slice, 1);

        // Halves of both come first, since each run without them is faster.
        self.leave_out_faults(budget, 2);
        self.leave_out_operations(budget, 2);
        while self.size() > READABLE_SIZE {
            let before = self.size();
            self.leave_out_faults(budget, LARGE_CHUNKS);
            self.leave_out_operations(budget, LARGE_CHUNKS);
            if self.size() == before {
                break;
            }
        }
        self.leave_out_all(budget);
    }

    /// Leaves out faults, clients, operations, nodes and the time after them, until no more can be left out.
    fn leave_out_all(&mut self, budget: &mut Budget<'_>) {
        while !budget.is_over() {
            let before = self.script().clone();
            let threads = |script: &Script| script.used_threads().len();
            let nodes = |script: &Script| script.cast.nodes().len();
            self.leave_out_faults(budget, usize::MAX);
            self.leave_out(budget, usize::MAX, threads, Script::without_threads);
            self.leave_out_operations(budget, usize::MAX);
            self.leave_out(budget, usize::MAX, nodes, Script::without_nodes);

            let end = self.script().last() + REMAINING_TIME;
            if end < self.script().time_limit {
                let shorter = Script {
                    time_limit: end,
                    ..self.script().clone()
                };
                self.adopt_first(budget, iter::once(shorter));
            }
            if *self.script() == before && !budget.is_over() {
                self.is_minimal = true;
                return;
            }
        }
    }

    fn leave_out_faults(&mut self, budget: &mut Budget<'_>, chunks: usize) {
        let count = Script::removable_faults;
        self.leave_out(budget, chunks, count, Script::without_faults);
    }

    fn leave_out_operations(&mut self, budget: &mut Budget<'_>, chunks: usize) {
        let workload = self.workload;
        let without = |script: &Script, removed| script.without_operations(removed, workload);
        self.leave_out(budget, chunks, |script| script.operations.len(), without);
    }

    /// Leaves out as many items as possible: first all, then halves, quarters and so on, down to this number
    /// of chunks.
    fn leave_out(
        &mut self,
        budget: &mut Budget<'_>,
        chunks: usize,
        count: impl Fn(&Script) -> usize,
        without: impl Fn(&Script, Range<usize>) -> Script + Sync,
    ) {
        // With the same seed, late chunks go first, since the run before them stays the same.
        let is_backwards = self.seeds == 1;
        let mut length = count(self.script());
        let min_length = (length / chunks).max(1);
        while length >= min_length && !budget.is_over() {
            let mut from = 0;
            let mut has_removed = false;
            loop {
                let whole = self.script().clone();
                let all = count(&whole);
                let scripts = (from..all).step_by(length).map(|begin| {
                    let end = (begin + length).min(all);
                    let removed = if is_backwards {
                        all - end..all - begin
                    } else {
                        begin..end
                    };
                    without(&whole, removed)
                });
                let Some(index) = self.adopt_first(budget, scripts) else {
                    break;
                };
                from += index * length;
                has_removed = true;
            }
            if length > 1 || !has_removed {
                length /= 2;
            }
        }
    }

    /// Runs scripts until one fails, which becomes the smallest. Returns its index.
    fn adopt_first(
        &mut self,
        budget: &mut Budget<'_>,
        scripts: impl Iterator<Item = Script> + Send,
    ) -> Option<usize> {
        let seeds = self.seeds as u64;
        let current = self.script().clone();
        let smaller = scripts.enumerate().filter(|(_, script)| *script != current);
        let redrawn = smaller.flat_map(|(index, script)| {
            (0..seeds).map(move |offset| {
                let seed = script.seed.wrapping_add(offset);
                (
                    index,
                    Script {
                        seed,
                        ..script.clone()
                    },
                )
            })
        });
        let index = self.adopt(budget, redrawn, self.smallest.suspects.has_probes)?;

        // A smaller script may fail earlier, and all that follows its violation is then needless.
        let shorter = self.reduced(Reduction::LaterTime);
        let shorter = shorter.filter(|shorter| parts(shorter) < self.size());
        let has_probes = self.smallest.suspects.has_probes;
        self.adopt(budget, shorter.into_iter().enumerate(), has_probes);
        Some(index)
    }

    /// Runs those of these scripts that have not run yet, until one fails. Returns its number.
    fn adopt(
        &mut self,
        budget: &mut Budget<'_>,
        scripts: impl Iterator<Item = (usize, Script)> + Send,
        has_probes: bool,
    ) -> Option<usize> {
        let mut fingerprints = Vec::new();
        let candidates = scripts.filter_map(|(number, script)| {
            let fingerprint = Candidate::fingerprint(&script, has_probes);
            if self.tried.contains(&fingerprint) || fingerprints.contains(&fingerprint) {
                return None;
            }
            fingerprints.push(fingerprint);
            Some((number, Candidate { script, has_probes }))
        });

        let runs_before = budget.runs();
        let attempt = &self.attempt;
        let found = budget.race(candidates, |thread, (number, candidate)| {
            Ok(attempt(thread, candidate)?.map(|failing| (number, failing)))
        });
        let runs = (budget.runs() - runs_before) as usize;
        self.tried.extend(&fingerprints[..runs]);

        let (number, failing) = found?;
        budget.note(&failing.script, failing.work);
        if self.milestone.advance(&failing.script) {
            budget.allow(self.slice);
        }
        self.smallest = failing;
        self.is_minimal = false;
        Some(number)
    }
}
