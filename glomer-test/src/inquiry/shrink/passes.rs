//! The passes that shrink one failing schedule.

use std::collections::HashSet;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::Range;
use std::{io, iter};

use glomer_engine::faults::schedule::Schedule;
use glomer_engine::internal::AnyWorkload;

use super::short_runs::Origin;
use super::suspects::{Reduction, Suspects};
use super::{READABLE_SIZE, REMAINING_TIME, parts};
use crate::inquiry::budget::{Budget, Tried};

/// The sizes of the clusters that are tried first, if they have at most half of the nodes.
const FEW_NODES: [usize; 3] = [2, 3, 5];
/// Number of operations and faults up to which each removal is tried with other seeds.
const SMALL_SIZE: usize = 15;
/// The least and the most seeds with which such a removal must pass before it counts as passing.
const MIN_REDRAWS: u64 = 8;
const MAX_REDRAWS: u64 = 64;
/// The shortest prefix that is tried has the length of the run, halved this many times, or more often if it would still
/// be large.
const HALVINGS: u32 = 6;

/// A run that fails in the same way.
#[derive(Debug)]
pub(super) struct Failing<T> {
    pub(super) schedule: Schedule,
    pub(super) suspects: Suspects,
    pub(super) work: u64,
    /// The result of the run; `None` for the original one.
    pub(super) outcome: Option<T>,
}

/// A run to try.
#[derive(Debug)]
pub(super) struct Candidate {
    pub(super) schedule: Schedule,
    pub(super) has_probes: bool,
}

impl Candidate {
    fn fingerprint(schedule: &Schedule, has_probes: bool) -> u64 {
        let mut hasher = DefaultHasher::new();
        (format!("{schedule:?}"), has_probes).hash(&mut hasher);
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
    /// Whether each single removal from the smallest schedule has passed.
    pub(super) is_minimal: bool,
    workload: &'a AnyWorkload,
    attempt: Attempt<'a, T>,
    /// The fingerprints of all candidates that have run.
    tried: HashSet<u64>,
    /// The number of seeds that the current pass tries for each schedule.
    seeds: u64,
    /// Whether [`cut`](Shrinker::cut) has had the budget to finish.
    is_cut: bool,
}

impl<'a, T: Send> Shrinker<'a, T> {
    pub(super) fn new(
        first: Failing<T>,
        workload: &'a AnyWorkload,
        attempt: Attempt<'a, T>,
    ) -> Shrinker<'a, T> {
        let fingerprint = Candidate::fingerprint(&first.schedule, first.suspects.has_probes);
        Shrinker {
            smallest: first,
            origin: None,
            is_minimal: false,
            workload,
            attempt,
            tried: HashSet::from([fingerprint]),
            seeds: 1,
            is_cut: false,
        }
    }

    pub(super) fn schedule(&self) -> &Schedule {
        &self.smallest.schedule
    }

    pub(super) fn size(&self) -> usize {
        parts(self.schedule())
    }

    /// Removes all that the failure does not need, within this much work.
    pub(super) fn reduce(&mut self, budget: &mut Budget<'_>, work: u64) {
        budget.allow(work);
        if !self.is_cut {
            self.cut(budget);
            self.is_cut = !budget.is_over();
        }
        self.leave_out_uncited(budget);
        self.leave_out_all(budget);
    }

    /// Tries each removal from a small schedule with other seeds. The failure may need a part only because that decides
    /// a latency. Returns whether the schedule has changed.
    pub(super) fn redraw(&mut self, budget: &mut Budget<'_>, work: u64) -> bool {
        if !self.is_minimal || self.size() > SMALL_SIZE {
            return false;
        }
        let before = self.schedule().clone();
        budget.allow(work);
        // Delta debugging tries about two removals for each operation and fault.
        let work_of_seed = 2 * self.size() as u64 * self.smallest.work;
        self.seeds = (work / work_of_seed.max(1)).clamp(MIN_REDRAWS, MAX_REDRAWS);
        self.leave_out_all(budget);
        self.seeds = 1;
        *self.schedule() != before
    }

    /// Removes what the reason does not point to, and the end of the run. Each step takes a few runs at most, and those
    /// with the smallest runs come first.
    fn cut(&mut self, budget: &mut Budget<'_>) {
        let nodes = self.schedule().nodes.len();
        let clusters: Vec<Schedule> = FEW_NODES
            .into_iter()
            .filter(|count| 2 * count <= nodes)
            .map(|count| self.smallest.suspects.with_nodes(count, self.schedule()))
            .collect();
        self.adopt_first(budget, clusters.into_iter());

        // The user's own operations explain a failure better than the probes do.
        let cited = self.reduced(Reduction::OtherOperations);
        self.adopt(budget, cited.into_iter().enumerate(), false);
        self.apply(budget, Reduction::Everything);
        self.apply(budget, Reduction::OtherOperations);
        self.apply(budget, Reduction::OtherKeys);
        self.apply(budget, Reduction::LaterTime);

        // A prefix may cite other operations, and need no probes.
        self.find_prefix(budget);
        self.adopt(budget, iter::once((0, self.schedule().clone())), false);
        self.apply(budget, Reduction::OtherOperations);
        self.apply(budget, Reduction::OtherKeys);
        self.apply(budget, Reduction::FailedOperations);
    }

    fn reduced(&self, reduction: Reduction) -> Option<Schedule> {
        let suspects = &self.smallest.suspects;
        suspects.reduce(reduction, self.schedule(), self.workload)
    }

    fn apply(&mut self, budget: &mut Budget<'_>, reduction: Reduction) {
        self.adopt_first(budget, self.reduced(reduction).into_iter());
    }

    /// Finds the shortest failing prefix. A final read or a probe may show a bug long after it took effect, and the
    /// same bug may show at any earlier end. The prefixes double, so together they cost one whole run.
    fn find_prefix(&mut self, budget: &mut Budget<'_>) {
        if self.size() <= READABLE_SIZE {
            return;
        }
        let whole = self.schedule().clone();
        let max = HALVINGS.max((self.size() / READABLE_SIZE).ilog2());
        let prefixes = (1..=max)
            .rev()
            .map(|halvings| whole.until(whole.time_limit / (1 << halvings)));
        self.adopt_first(budget, prefixes);
    }

    /// Leaves out operations that the reason does not cite. Each chunk with a cited one would be a wasted run, and
    /// without this pass, shrinking takes two fifths more work.
    fn leave_out_uncited(&mut self, budget: &mut Budget<'_>) {
        let workload = self.workload;
        let cited = self.smallest.suspects.operations.clone();
        let uncited = |schedule: &Schedule| -> Vec<usize> {
            let indices = 0..schedule.operations.len();
            indices
                .filter(|index| !cited.contains(&schedule.operations[*index]))
                .collect()
        };
        let without = |schedule: &Schedule, chunk: Range<usize>| {
            schedule.without_operations(&uncited(schedule)[chunk], workload)
        };
        self.leave_out(budget, |schedule| uncited(schedule).len(), without);
    }

    /// Leaves out the idle end, faults, operations and nodes, until no more can be left out.
    fn leave_out_all(&mut self, budget: &mut Budget<'_>) {
        let workload = self.workload;
        let without_operations = |schedule: &Schedule, chunk: Range<usize>| {
            schedule.without_operations(&chunk.collect::<Vec<_>>(), workload)
        };

        while !budget.is_over() {
            let end = self.schedule().last() + REMAINING_TIME;
            if end < self.schedule().time_limit {
                let mut shorter = self.schedule().clone();
                shorter.time_limit = end;
                self.adopt_first(budget, iter::once(shorter));
            }

            let before = self.schedule().clone();
            self.leave_out(budget, Schedule::removable_faults, Schedule::without_faults);
            self.leave_out(
                budget,
                |schedule| schedule.operations.len(),
                without_operations,
            );
            self.leave_out(
                budget,
                |schedule| schedule.nodes.len(),
                Schedule::without_nodes,
            );
            if *self.schedule() == before && !budget.is_over() {
                self.is_minimal = true;
                return;
            }
        }
    }

    /// Leaves out as many items as possible: first all, then halves, quarters and so on. Late chunks go first, since
    /// the run before them stays the same.
    fn leave_out(
        &mut self,
        budget: &mut Budget<'_>,
        count: impl Fn(&Schedule) -> usize,
        without: impl Fn(&Schedule, Range<usize>) -> Schedule + Sync,
    ) {
        let mut length = count(self.schedule());
        while length > 0 && !budget.is_over() {
            // The number of items at the end that have had their try.
            let mut kept = 0;
            loop {
                let whole = self.schedule().clone();
                let ends = (1..=count(&whole).saturating_sub(kept))
                    .rev()
                    .step_by(length);
                let schedules = ends.map(|end| without(&whole, end.saturating_sub(length)..end));
                match self.adopt_first(budget, schedules) {
                    Some(index) => kept += index * length,
                    None => break,
                }
            }
            length = if length == 1 { 0 } else { length.div_ceil(2) };
        }
    }

    /// Runs schedules until one fails, which becomes the smallest. Returns its index.
    fn adopt_first(
        &mut self,
        budget: &mut Budget<'_>,
        schedules: impl Iterator<Item = Schedule> + Send,
    ) -> Option<usize> {
        let seeds = self.seeds;
        let current = self.schedule().clone();
        let smaller = schedules
            .enumerate()
            .filter(|(_, schedule)| *schedule != current);
        let redrawn = smaller.flat_map(|(index, schedule)| {
            (0..seeds).map(move |offset| {
                let seed = schedule.seed.wrapping_add(offset);
                (index, schedule.with_seed(seed))
            })
        });
        let index = self.adopt(budget, redrawn, self.smallest.suspects.has_probes)?;

        // A smaller schedule may fail earlier, and all that follows its violation is then needless.
        let shorter = self.reduced(Reduction::LaterTime);
        let shorter = shorter.filter(|shorter| parts(shorter) < self.size());
        let has_probes = self.smallest.suspects.has_probes;
        self.adopt(budget, shorter.into_iter().enumerate(), has_probes);
        Some(index)
    }

    /// Runs those of these schedules that have not run yet, until one fails. Returns its number.
    fn adopt(
        &mut self,
        budget: &mut Budget<'_>,
        schedules: impl Iterator<Item = (usize, Schedule)> + Send,
        has_probes: bool,
    ) -> Option<usize> {
        let mut fingerprints = Vec::new();
        let candidates = schedules.filter_map(|(number, schedule)| {
            let fingerprint = Candidate::fingerprint(&schedule, has_probes);
            if self.tried.contains(&fingerprint) || fingerprints.contains(&fingerprint) {
                return None;
            }
            fingerprints.push(fingerprint);
            Some((
                number,
                Candidate {
                    schedule,
                    has_probes,
                },
            ))
        });

        let runs_before = budget.runs();
        let attempt = &self.attempt;
        let found = budget.race(candidates, |thread, (number, candidate)| {
            Ok(attempt(thread, candidate)?.map(|failing| (number, failing)))
        });
        let runs = (budget.runs() - runs_before) as usize;
        self.tried.extend(&fingerprints[..runs]);

        let (number, failing) = found?;
        budget.note(&failing.schedule, failing.work);
        self.smallest = failing;
        self.is_minimal = false;
        Some(number)
    }
}
