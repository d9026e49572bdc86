//! The passes that remove parts from one failing script.

use std::ops::Range;

use glomer_engine::internal::{AnyWorkload, Script};

use super::budget::{Budget, Tried};
use super::short_runs::Origin;
use super::suspects::{Reduction, Suspects};
use super::{FEW_PARTS, REMAINING_TIME, SOME_PARTS, parts};

/// Number of parts into which the first steps split the operations and the faults.
const LARGE_PARTS: usize = 8;
/// Number of seeds with which a smaller script must pass before it counts as passing.
const REDRAWS: usize = 8;
/// Maximum number of seeds for the cited operations alone.
const RACE_SEEDS: usize = 2_000;
/// The shortest prefix that is tried has the length of the run, halved this many times, or more often if it would still
/// have many parts.
const HALVINGS: u32 = 6;
/// Number of runs that then bisect the end.
const BISECTIONS: usize = 3;
/// A pass makes progress if it removes one of this many parts.
const PROGRESS: usize = 5;
/// Minimum number of runs without progress before a pass gives up.
const PATIENT_RUNS: u64 = 30;

/// A run that fails in the same way.
#[derive(Debug)]
pub(super) struct Failing<T> {
    pub(super) script: Script,
    pub(super) suspects: Suspects,
    pub(super) turns: u64,
    /// The result of the run; `None` for the original one.
    pub(super) outcome: Option<T>,
}

/// Runs a script. The first argument is the number of the thread.
pub(super) type Attempt<'a, T> = Box<dyn Fn(usize, Script) -> Tried<Failing<T>> + Sync + 'a>;

/// Shrinks one failing run.
pub(super) struct Shrinker<'a, T> {
    pub(super) smallest: Failing<T>,
    /// The short run with which it began, if any.
    pub(super) origin: Option<Origin>,
    workload: &'a AnyWorkload,
    attempt: Attempt<'a, T>,
    /// Whether the last pass has tried each removal.
    pub(super) is_minimal: bool,
    /// Whether a smaller script gets one run, instead of one for each of [`REDRAWS`] seeds.
    keeps_seed: bool,
    /// The number of parts when the current pass began, or last made progress.
    milestone: usize,
}

impl<'a, T: Send> Shrinker<'a, T> {
    pub(super) fn new(
        first: Failing<T>,
        workload: &'a AnyWorkload,
        attempt: Attempt<'a, T>,
    ) -> Shrinker<'a, T> {
        Shrinker {
            milestone: parts(&first.script),
            smallest: first,
            origin: None,
            is_minimal: false,
            workload,
            attempt,
            keeps_seed: true,
        }
    }

    /// Returns the smallest script with the result of its run, unless it is the original one.
    pub(super) fn into_smallest(self) -> Option<(Script, T)> {
        Some((self.smallest.script, self.smallest.outcome?))
    }

    pub(super) fn script(&self) -> &Script {
        &self.smallest.script
    }

    pub(super) fn parts(&self) -> usize {
        parts(self.script())
    }

    /// Removes what the reason does not point to, and the end of the run. Each step takes one run, because slow
    /// nodes have time for only a few dozen.
    pub(super) fn cut(&mut self, budget: &mut Budget<'_>) {
        self.renew_patience(budget);
        for reduction in Reduction::BEFORE_PREFIX {
            self.reduce(budget, reduction);
        }
        self.find_prefix(budget);
        for reduction in Reduction::AFTER_PREFIX {
            self.reduce(budget, reduction);
        }
    }

    fn reduce(&mut self, budget: &mut Budget<'_>, reduction: Reduction) {
        let smaller = self
            .smallest
            .suspects
            .reduce(reduction, self.script(), self.workload);
        if let Some(smaller) = smaller.filter(|script| *script != *self.script()) {
            self.fails(budget, &smaller);
        }
    }

    /// Tries the cited operations alone with many seeds. A rare race needs the other operations only because they
    /// decide its latencies.
    pub(super) fn redraw_cited(&mut self, budget: &mut Budget<'_>) {
        let cited = self.smallest.suspects.as_race(self.script());
        if let Some(cited) = cited.filter(|cited| parts(cited) < self.parts()) {
            budget.allow(budget.patience());
            self.race(budget, |index| {
                (index < RACE_SEEDS).then(|| redrawn(cited.clone(), index))
            });
        }
    }

    /// Finds the shortest failing prefix. A final read or a probe may show a bug long after it took effect, and the
    /// same bug may show at any earlier end. The prefixes double, so together they cost one whole run.
    fn find_prefix(&mut self, budget: &mut Budget<'_>) {
        if self.parts() <= FEW_PARTS {
            return;
        }
        let whole = self.script().clone();
        let max = HALVINGS.max((self.parts() / LARGE_PARTS).max(1).ilog2());
        self.first(budget, |index| {
            let halvings = max
                .checked_sub(index as u32)
                .filter(|halvings| *halvings > 0)?;
            Some(whole.until(whole.time_limit / (1 << halvings)))
        });

        let mut passes = self.script().time_limit / 2;
        for _ in 0..BISECTIONS {
            let middle = (passes + self.script().time_limit) / 2;
            if middle < self.script().time_limit
                && !self.fails(budget, &self.script().until(middle))
            {
                passes = middle;
            }
        }
    }

    /// Removes parts, with the seed of the smallest script. The run then stays the same up to the removed part.
    pub(super) fn remove(&mut self, budget: &mut Budget<'_>) {
        self.keeps_seed = true;
        self.renew_patience(budget);
        // Halves of both come first, since each run without them is faster.
        self.leave_out_faults(budget, 2);
        self.leave_out_operations(budget, 2);
        let mut before = usize::MAX;
        while (FEW_PARTS + 1..before).contains(&self.parts()) {
            before = self.parts();
            self.leave_out_faults(budget, LARGE_PARTS);
            self.leave_out_operations(budget, LARGE_PARTS);
        }
        self.leave_out_all(budget);
    }

    /// Removes the parts that the failure needs only with this seed, because they decide the latencies of others.
    /// For the planted bug `counter-loses-adds`, that halves the operations.
    pub(super) fn remove_with_other_seeds(&mut self, budget: &mut Budget<'_>) {
        self.keeps_seed = false;
        self.renew_patience(budget);
        self.leave_out_all(budget);
    }

    /// Leaves out faults, clients, operations, nodes and the time after them, until no more can be left out.
    fn leave_out_all(&mut self, budget: &mut Budget<'_>) {
        loop {
            let before = self.script().clone();
            self.leave_out_faults(budget, usize::MAX);
            let threads = |script: &Script| script.used_threads().len();
            self.leave_out(budget, usize::MAX, threads, Script::without_threads);
            self.leave_out_operations(budget, usize::MAX);
            self.leave_out_nodes(budget);
            let end = self.script().last() + REMAINING_TIME;
            if end < self.script().time_limit {
                let shorter = Script {
                    time_limit: end,
                    ..self.script().clone()
                };
                self.fails(budget, &shorter);
            }
            let stays = Script {
                seed: before.seed,
                ..self.script().clone()
            };
            if stays == before || budget.is_over() {
                self.is_minimal = !budget.is_over();
                return;
            }
        }
    }

    fn leave_out_faults(&mut self, budget: &mut Budget<'_>, parts: usize) {
        self.leave_out(
            budget,
            parts,
            Script::removable_faults,
            Script::without_faults,
        );
    }

    fn leave_out_operations(&mut self, budget: &mut Budget<'_>, parts: usize) {
        let workload = self.workload;
        let without = |script: &Script, removed| script.without_operations(removed, workload);
        self.leave_out(budget, parts, |script| script.operations.len(), without);
    }

    /// Leaves out as many parts as possible: first all, then halves, quarters and so on, down to this number
    /// of parts.
    fn leave_out(
        &mut self,
        budget: &mut Budget<'_>,
        parts: usize,
        count: impl Fn(&Script) -> usize,
        without: impl Fn(&Script, Range<usize>) -> Script + Sync,
    ) {
        let mut size = count(self.script());
        let least = (size / parts).max(1);
        while size >= least && !budget.is_over() {
            let mut from = 0;
            let mut any = false;
            loop {
                let whole = self.script().clone();
                let all = count(&whole);
                // With the same seed, late parts go first, since the run before them stays the same.
                let is_backwards = self.keeps_seed;
                let found = self.first(budget, |index| {
                    let begin = Some(from + index * size).filter(|begin| *begin < all)?;
                    let end = (begin + size).min(all);
                    let removed = if is_backwards {
                        all - end..all - begin
                    } else {
                        begin..end
                    };
                    Some(without(&whole, removed))
                });
                let Some(index) = found else { break };
                from += index * size;
                any = true;
            }
            if size > 1 || !any {
                size /= 2;
            }
        }
    }

    /// Leaves out as many nodes as possible, starting with the last.
    fn leave_out_nodes(&mut self, budget: &mut Budget<'_>) {
        let mut untried = self.script().cast.nodes().len();
        loop {
            let whole = self.script().clone();
            let is_removable = |node: &usize| whole.cast.client_nodes() != [*node];
            let nodes: Vec<usize> = (0..untried).rev().filter(is_removable).collect();
            let found = self.first(budget, |index| Some(whole.without_node(*nodes.get(index)?)));
            let Some(index) = found else { return };
            untried = nodes[index];
        }
    }

    /// Runs a smaller script. If it fails, it becomes the smallest so far.
    fn fails(&mut self, budget: &mut Budget<'_>, candidate: &Script) -> bool {
        let one = |index| (index == 0).then(|| candidate.clone());
        self.first(budget, one).is_some()
    }

    /// Runs several scripts and returns the index of the first that fails, which becomes the
    /// smallest so far.
    fn first(
        &mut self,
        budget: &mut Budget<'_>,
        candidate: impl Fn(usize) -> Option<Script> + Sync,
    ) -> Option<usize> {
        let seeds = if self.keeps_seed { 1 } else { REDRAWS };
        let redraw = |index| Some(redrawn(candidate(index / seeds)?, index % seeds));
        let index = self.race(budget, redraw)?;

        // A smaller script may fail earlier, and all that follows its violation is then needless.
        if let Some(shorter) =
            self.smallest
                .suspects
                .reduce(Reduction::LaterTime, self.script(), self.workload)
            && parts(&shorter) < self.parts()
        {
            self.race(budget, |index| (index == 0).then(|| shorter.clone()));
        }
        Some(index / seeds)
    }

    fn race(
        &mut self,
        budget: &mut Budget<'_>,
        candidate: impl Fn(usize) -> Option<Script> + Sync,
    ) -> Option<usize> {
        let attempt = &self.attempt;
        let (index, failing) =
            budget.race(|thread, index| Some(attempt(thread, candidate(index)?)))?;
        budget.note(&failing.script);
        self.smallest = failing;
        if self.parts() <= self.milestone - self.milestone.div_ceil(PROGRESS) {
            self.renew_patience(budget);
        }
        Some(index)
    }

    /// Gives the current pass the turns in which it must make progress. A removal shifts all later elections, so a
    /// long run of a consensus protocol may keep all its parts, however long the pass tries.
    fn renew_patience(&mut self, budget: &mut Budget<'_>) {
        self.milestone = self.parts();
        if self.milestone <= SOME_PARTS {
            budget.allow(u64::MAX);
        } else {
            budget.allow(budget.patience().max(self.smallest.turns * PATIENT_RUNS));
        }
    }
}

/// Returns a script with a later seed.
fn redrawn(mut script: Script, later_by: usize) -> Script {
    script.seed = script.seed.wrapping_add(later_by as u64);
    script
}
