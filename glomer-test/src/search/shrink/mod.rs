//! Shrinks a failing run to the smallest one that fails in the same way, by delta debugging over
//! scripts (Zeller and Hildebrandt, Simplifying and Isolating Failure-Inducing Input, 2002).
//!
//! 1. Large reductions come first, each with one run of the same seed. They remove all but the probes, the operations
//!    that the reason does not cite, the time after the failure, other keys and other clients. Then they remove all faults
//!    and all operations, or halves, quarters and eighths of them.
//! 2. If much remains, other seeds show whether the failure is rare. A rare failure needs certain latencies, and
//!    each removed message changes those of the later messages on its link. So shrinking keeps the seed, and removes
//!    the end of the run and then random stretches of time.
//! 3. It tries to remove each remaining operation, fault, client and node, with several seeds.
//! 4. If more than a few parts remain and other seeds fail too, it starts again with several seeds for each step,
//!    and keeps the smaller result.
//!
//! The smaller runs have probes only if the failure needs them, or if the probes alone show it and the cited
//! operations alone do not.
//!
//! Invariant: a candidate replaces the best script only after it has run and failed in the same
//! way, with the same ending and the same [`Identity`](crate::checks::finding::Identity). So
//! shrinking can stop at any time and still return a counterexample to the same check. The result
//! is at best a local minimum: no single removal failed with the seeds that were tried.
//!
//! Candidates run in parallel, but the first failing one in their order wins, and the budget counts
//! node turns. So for deterministic nodes, the result depends on neither the thread count nor the
//! machine, unless the user or the real-time limit interrupts the search.

mod frequency;
mod race;
pub mod replays;
mod result;
mod stretch;
mod suspects;

use std::ops::Range;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use std::{mem, thread};

use glomer_engine::faults::schedule::Schedule;
use glomer_engine::internal::{AnyWorkload, Script};
use glomer_runtime::Rng;

use self::race::Race;
pub use self::result::{NotShrunk, Shrunk, Smallest};
use self::stretch::{draw_stretch, without_stretch};
use self::suspects::{Reduction, Suspects};

/// Number of turns that processes take within the default limit.
pub const TURNS: u64 = 1_000_000;
/// The same for nodes in this process, which need no pipes.
pub(crate) const TURNS_IN_PROCESS: u64 = 10 * TURNS;
/// The default limit.
pub(crate) const USUAL_LIMIT: Duration = Duration::from_secs(30);
/// Minimum limit of real time for nodes whose turns count. Shrinking reaches it only if handlers block or are
/// slow.
const PATIENCE: Duration = Duration::from_secs(300);
/// Number of parts into which the first steps split the operations and the faults.
const LARGE_PARTS: usize = 8;
/// Number of seeds with which a smaller script must pass before it counts as passing.
const REDRAWS: usize = 8;
/// A failure is rare unless two of this many other seeds show it with the same script.
const OTHER_SEEDS: usize = 6;
/// Number of runs without fewer operations or faults, after which the search for stretches of time ends.
const STRETCH_RUNS: u64 = 1_000;
/// Number of operations and faults that is too small to be worth the search for stretches of time.
const FEW_PARTS: usize = 6;
/// Number of operations and faults that is too small to be worth a second search.
const FEWEST_PARTS: usize = 3;
/// Time for which a smaller run continues after its last operation or fault.
const REMAINING_TIME: Duration = Duration::from_millis(1);

/// The result of a run with a smaller script.
#[derive(Debug)]
struct Tried<T> {
    /// Number of turns that its nodes had.
    turns: u64,
    /// Result of the run, if it fails in the same way.
    outcome: Option<T>,
}

/// The limits of a search.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// Maximum number of node turns. The result depends on this number, not on the speed of the
    /// machine.
    pub turns: u64,
    /// Maximum duration in real time.
    pub time: Duration,
    /// Number of parallel runs.
    pub threads: usize,
}

impl Limits {
    /// Returns the limits for a time that the user gave, and for nodes that take `usual_turns` within the default
    /// limit. The real time may be ten times as long.
    pub fn within(limit: Duration, usual_turns: u64, threads: usize) -> Limits {
        Limits {
            turns: (usual_turns as f64 * limit.div_duration_f64(USUAL_LIMIT)) as u64,
            time: limit.saturating_mul(10).max(PATIENCE),
            threads,
        }
    }
}

/// Shrinks a failing script. It leaves out operations, faults, clients, nodes, and the time after
/// the last of them. For a rare failure, it also leaves out stretches of time. The end of faults, the
/// recovery time and the final phase stay, since correct nodes fail without them.
///
/// `attempt` runs a script; its first argument is the number of the thread.
fn shrink<T: Send>(
    script: &Script,
    suspects: &Suspects,
    workload: &AnyWorkload,
    limits: Limits,
    is_interrupted: impl Fn() -> bool + Sync,
    attempt: impl Fn(usize, &Script) -> Tried<T> + Sync,
) -> Result<Shrunk<T>, NotShrunk> {
    let began = Instant::now();
    let mut shrinker = Shrinker {
        smallest: script.clone(),
        outcome: None,
        workload,
        keeps_seed: true,
        attempt,
        is_interrupted: || is_interrupted() || began.elapsed() >= limits.time,
        limits,
        is_over: false,
        runs: 0,
    };
    // Each smaller script first gets one run, since slow nodes have time for only a few dozen.
    shrinker.leave_out_large_parts(suspects);
    if parts(&shrinker.smallest) > FEW_PARTS && shrinker.check_if_rare() {
        shrinker.shrink_rare_failure();
    } else {
        shrinker.leave_out_all();
    }
    shrinker.keeps_seed = false;
    shrinker.leave_out_all();
    let is_smallest = !shrinker.is_over;
    if is_smallest && parts(&shrinker.smallest) > FEWEST_PARTS {
        shrinker.start_again(script);
    }
    let whole = Schedule::from(script.clone());
    Ok(Shrunk {
        schedule: shrinker.smallest.into(),
        outcome: shrinker
            .outcome
            .ok_or_else(|| NotShrunk::new(&whole, is_smallest))?,
        before: whole.size(),
        runs: shrinker.runs,
        took: began.elapsed(),
        is_smallest,
        is_remembered: false,
        is_interrupted: is_interrupted(),
        frequency: None,
    })
}

/// Returns the number of operations and faults.
pub fn parts(script: &Script) -> usize {
    script.operations.len() + script.removable_faults()
}

struct Shrinker<'a, T, A, I> {
    /// The smallest failing script so far, and the result of its run.
    smallest: Script,
    outcome: Option<T>,
    workload: &'a AnyWorkload,
    /// Whether a smaller script gets one run, instead of one for each of [`REDRAWS`] seeds.
    keeps_seed: bool,
    attempt: A,
    is_interrupted: I,
    /// The remaining limits.
    limits: Limits,
    is_over: bool,
    runs: u64,
}

impl<T, A, I> Shrinker<'_, T, A, I>
where
    T: Send,
    A: Fn(usize, &Script) -> Tried<T> + Sync,
    I: Fn() -> bool + Sync,
{
    /// Leaves out what the reason does not point to, and then large parts of the faults and the operations.
    fn leave_out_large_parts(&mut self, suspects: &Suspects) {
        for reduction in Reduction::ALL {
            let smaller = suspects.reduce(reduction, &self.smallest, self.workload);
            if let Some(smaller) = smaller.filter(|script| *script != self.smallest) {
                self.fails(&smaller);
            }
        }
        // Halves of both come first, since each run without them is faster.
        self.leave_out_faults(2);
        self.leave_out_operations(2);
        let mut before = usize::MAX;
        while (FEW_PARTS + 1..before).contains(&parts(&self.smallest)) {
            before = parts(&self.smallest);
            self.leave_out_faults(LARGE_PARTS);
            self.leave_out_operations(LARGE_PARTS);
        }
    }

    /// Shrinks the whole script once more, with several seeds for each step, and keeps the
    /// smaller result. Steps with one seed may have kept operations only because they decide the
    /// latencies of others: for the planted bug `counter-loses-adds`, they leave 4 operations, and
    /// this search leaves 2.
    fn start_again(&mut self, whole: &Script) {
        let first = (
            mem::replace(&mut self.smallest, whole.clone()),
            self.outcome.take(),
        );
        if first.0 != *whole && !self.check_if_rare() {
            self.end_early();
            for parts in [2, LARGE_PARTS] {
                self.leave_out_faults(parts);
                self.leave_out_operations(parts);
            }
            self.leave_out_all();
        }
        if self.is_over || parts(&first.0) <= parts(&self.smallest) {
            (self.smallest, self.outcome) = first;
        }
    }

    /// Runs other seeds, and returns whether the failure needs luck with the seed, such as rare
    /// latencies.
    fn check_if_rare(&mut self) -> bool {
        let whole = self.smallest.clone();
        let other = |index| (index < OTHER_SEEDS).then(|| redrawn(whole.clone(), index + 1));
        let Some((first, ..)) = self.race(other) else {
            return true;
        };
        self.race(|index| other(first + 1 + index)).is_none()
    }

    /// Shrinks a failure that other seeds hardly show, so runs with them would use up the limit.
    ///
    /// With the same seed, a run stays the same up to the first removed part, and often similar after it.
    /// When no part can be left out, a run without a stretch of time may fail, and need other parts.
    fn shrink_rare_failure(&mut self) {
        let mut fewest = usize::MAX;
        let mut last_run = 0;
        loop {
            self.bisect_end();
            self.leave_out_all();
            if parts(&self.smallest) < fewest {
                fewest = parts(&self.smallest);
                last_run = self.runs + STRETCH_RUNS;
            }
            if fewest <= FEW_PARTS || !self.leave_out_stretch(last_run) {
                break;
            }
        }
    }

    /// Leaves out a random stretch of time. Tries until the search has had `last_run` runs.
    fn leave_out_stretch(&mut self, last_run: u64) -> bool {
        let whole = self.smallest.clone();
        let workload = self.workload;
        let runs = self.runs;
        let found = self.first(|index| {
            let run = Some(runs + index as u64).filter(|run| *run < last_run)?;
            let rng = Rng::named(run, &["stretch"]);
            let stretch = draw_stretch(whole.time_limit, &rng);
            let shorter = without_stretch(&whole, stretch, workload);
            // With this seed, the failure may need the start of the run, which decides who leads.
            Some(redrawn(
                shorter,
                if rng.chance(0.25) { run as usize } else { 0 },
            ))
        });
        found.is_some()
    }

    /// Leaves out faults, clients, operations, nodes and the time after them, until no more can be left out.
    fn leave_out_all(&mut self) {
        loop {
            let before = self.smallest.clone();
            self.leave_out_faults(usize::MAX);
            let threads = |script: &Script| script.used_threads().len();
            self.leave_out(usize::MAX, threads, Script::without_threads);
            self.leave_out_operations(usize::MAX);
            self.leave_out_nodes();
            let end = self.smallest.last() + REMAINING_TIME;
            if end < self.smallest.time_limit {
                let shorter = Script {
                    time_limit: end,
                    ..self.smallest.clone()
                };
                self.fails(&shorter);
            }
            let stays = Script {
                seed: before.seed,
                ..self.smallest.clone()
            };
            if stays == before || self.is_over {
                return;
            }
        }
    }

    /// Runs a smaller script. If it fails, it becomes the smallest so far.
    fn fails(&mut self, candidate: &Script) -> bool {
        let one = |index| (index == 0).then(|| candidate.clone());
        self.first(one).is_some()
    }

    /// Runs several scripts and returns the index of the first that fails, which becomes the
    /// smallest so far.
    fn first(&mut self, candidate: impl Fn(usize) -> Option<Script> + Sync) -> Option<usize> {
        let seeds = if self.keeps_seed { 1 } else { REDRAWS };
        let (index, script, outcome) =
            self.race(|index| Some(redrawn(candidate(index / seeds)?, index % seeds)))?;
        self.smallest = script;
        self.outcome = Some(outcome);
        Some(index / seeds)
    }

    /// Runs each script once, and returns the first that fails, with its index and its result. The runs are
    /// parallel, but the result is the same as for one run after the other.
    fn race(
        &mut self,
        candidate: impl Fn(usize) -> Option<Script> + Sync,
    ) -> Option<(usize, Script, T)> {
        if self.is_over {
            return None;
        }
        let race = Mutex::new(Race::new(self.limits.turns));
        let attempt = &self.attempt;
        let is_interrupted = &self.is_interrupted;
        let run = |thread| {
            loop {
                // This line holds the lock only while it takes the next run.
                let next = locked(&race).next();
                let script = next.and_then(&candidate);
                let (Some(index), Some(script)) = (next, script) else {
                    return;
                };
                if is_interrupted() {
                    locked(&race).is_interrupted = true;
                    return;
                }
                let Tried { turns, outcome } = attempt(thread, &script);
                let found = outcome.map(|outcome| (index, script, outcome));
                locked(&race).end(index, turns, found);
            }
        };
        match self.limits.threads {
            0 | 1 => run(0),
            threads => thread::scope(|scope| {
                let run = &run;
                for thread in 0..threads {
                    scope.spawn(move || run(thread));
                }
            }),
        }
        let race = race.into_inner().unwrap_or_else(PoisonError::into_inner);
        let (runs, left, found) = race.result();
        self.runs += runs;
        self.limits.turns = left;
        self.is_over = left == 0 || found.is_none() && (self.is_interrupted)();
        found
    }

    fn leave_out_faults(&mut self, parts: usize) {
        self.leave_out(parts, Script::removable_faults, Script::without_faults);
    }

    fn leave_out_operations(&mut self, parts: usize) {
        let workload = self.workload;
        let without = |script: &Script, removed| script.without_operations(removed, workload);
        self.leave_out(parts, |script| script.operations.len(), without);
    }

    /// Leaves out as many parts as possible: first all, then halves, quarters and so on, down to this number
    /// of parts.
    fn leave_out(
        &mut self,
        parts: usize,
        count: impl Fn(&Script) -> usize,
        without: impl Fn(&Script, Range<usize>) -> Script + Sync,
    ) {
        let mut size = count(&self.smallest);
        let least = (size / parts).max(1);
        while size >= least && !self.is_over {
            let mut from = 0;
            let mut any = false;
            loop {
                let whole = self.smallest.clone();
                let all = count(&whole);
                // With the same seed, late parts go first, since the run before them stays the same.
                let is_backwards = self.keeps_seed;
                let found = self.first(|index| {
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

    /// Leaves out the end of the run, as much as possible in steps of an eighth. Shorter runs take less of
    /// the limits.
    fn end_early(&mut self) {
        let whole = self.smallest.clone();
        self.first(|index| {
            let part = index as u32 + 1;
            (part < 8).then(|| whole.until(whole.time_limit * part / 8))
        });
    }

    /// Leaves out the end of the run by bisection, which needs the same seed for each run.
    fn bisect_end(&mut self) {
        let length = self.smallest.time_limit;
        for part in [2, 4, 8, 16, 32] {
            let end = self.smallest.time_limit - length / part;
            self.fails(&self.smallest.until(end));
        }
    }

    /// Leaves out as many nodes as possible, starting with the last.
    fn leave_out_nodes(&mut self) {
        let mut untried = self.smallest.cast.nodes().len();
        loop {
            let whole = self.smallest.clone();
            let is_removable = |node: &usize| whole.cast.client_nodes() != [*node];
            let nodes: Vec<usize> = (0..untried).rev().filter(is_removable).collect();
            let found = self.first(|index| Some(whole.without_node(*nodes.get(index)?)));
            let Some(index) = found else { return };
            untried = nodes[index];
        }
    }
}

/// Returns a script with a later seed.
fn redrawn(mut script: Script, later_by: usize) -> Script {
    script.seed = script.seed.wrapping_add(later_by as u64);
    script
}

fn locked<T>(race: &Mutex<Race<T>>) -> MutexGuard<'_, Race<T>> {
    // Runs never panic while they hold the lock.
    race.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests;
