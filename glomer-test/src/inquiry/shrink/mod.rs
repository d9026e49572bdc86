//! Shrinks a failing run to a small one that fails in the same way.
//!
//! Random draws are keyed by time, so the removal of an operation leaves unrelated messages as they were. Shrinking
//! relies on that:
//!
//! 1. Cut the run: try a few nodes, what the reason cites, and the shortest failing prefix.
//! 2. Remove operations, faults and nodes by delta debugging (Zeller and Hildebrandt, Simplifying and Isolating
//!    Failure-Inducing Input, 2002). Each accepted candidate is cut at its violation.
//! 3. Once little remains, try each removal with other seeds, too.
//! 4. Look for the same failure in a short run with fewer nodes, and shrink that. The removal of a fault may still
//!    change all later elections, and each candidate of a long run is slow.
//!
//! Either run could use up any budget, so the original and the short runs take turns, with slices that double. No
//! schedule runs twice, so each turn continues where the last one stopped.
//!
//! A failure shrinks more slowly if its draws are not keyed by time, because each removal then changes all later ones.
//! That holds for a schedule before version 12, and for timeouts that a library draws from its own generator.
//!
//! The end of faults, the recovery time and the final phase stay, since correct nodes fail without them. The
//! smaller runs have probes only if the failure needs them, or if the probes alone show it and the cited
//! operations alone do not.
//!
//! Invariant: a candidate replaces the best schedule only after it has run and shown the
//! same bug, as `sameness.rs` defines it. So shrinking can stop at any time and still return a counterexample to
//! the same check. The result is at best a local minimum: no single removal failed with the seeds that were tried.
//!
//! The limit only ends the rounds, so a higher one never gives a larger result. Candidates run in parallel, but the
//! first failing one in their order wins. So for deterministic nodes, the result depends on neither the thread count nor
//! the machine, unless the user or the real-time limit interrupts the search.

mod cache;
mod frequency;
mod passes;
pub mod replays;
mod result;
mod runner;
mod short_runs;
mod suspects;

use std::time::Duration;

use glomer_engine::faults::schedule::Schedule;

use self::passes::Shrinker;
pub use self::result::{NotShrunk, Shrunk, Smallest, is_complete};
use super::budget::Budget;
use super::limits::Limits;

/// Number of operations and faults up to which a run is easy to read.
const READABLE_SIZE: usize = 8;
/// The first slice, in [units](Limits::unit). Most failures need less.
const FIRST_SLICE: u64 = 8;
/// Maximum number of failing short runs that are shrunk to their end.
const MAX_SHORT_RUNS: usize = 5;
/// Time for which a smaller run continues after its last operation or fault.
const REMAINING_TIME: Duration = Duration::from_millis(1);

/// Shrinks the original run, and some of the failing short runs. Returns the shrinker with the smallest result.
fn shrink<'a, T: Send>(
    original: Shrinker<'a, T>,
    budget: &mut Budget<'_>,
    mut next_short_run: impl FnMut(&mut Budget<'_>, &Shrinker<'a, T>) -> Option<Shrinker<'a, T>>,
) -> Shrinker<'a, T> {
    let mut best = original;
    let mut slice = FIRST_SLICE * budget.limits().unit;
    let mut short_runs = 0;
    budget.note(best.schedule(), best.smallest.work);

    loop {
        let runs_before = budget.runs();
        best.reduce(budget, slice);
        // What the long original has cost is no reason to leave a run hard to read.
        let work = if best.size() > READABLE_SIZE {
            slice
        } else {
            slice.min(worthwhile_work(&best, budget))
        };
        if best.redraw(budget, work) {
            best.reduce(budget, slice);
        }

        let is_readable = budget.limits().ends_when_readable && best.size() <= READABLE_SIZE;
        if best.is_minimal && (is_readable || worthwhile_work(&best, budget) == 0) {
            return best;
        }

        budget.allow(slice);
        if best.size() > READABLE_SIZE
            && short_runs < MAX_SHORT_RUNS
            && let Some(mut other) = next_short_run(budget, &best)
        {
            other.reduce(budget, slice);
            short_runs += usize::from(other.is_minimal);
            if other.size() < best.size() {
                best = other;
            }
        }

        let has_tried_all = best.is_minimal && budget.runs() == runs_before;
        if has_tried_all || budget.is_exhausted() {
            return best;
        }
        slice = slice.saturating_mul(2);
    }
}

/// Returns how much more work a smaller run is worth, once no single removal helps. The longer the run is to read,
/// the longer the user will wait.
fn worthwhile_work<T: Send>(best: &Shrinker<'_, T>, budget: &Budget<'_>) -> u64 {
    let limits = budget.limits();
    if !limits.ends_when_readable {
        return u64::MAX;
    }
    let excess = best.size().saturating_sub(READABLE_SIZE) as u64;
    ((1 + 2 * excess) * limits.unit).saturating_sub(budget.spent())
}

/// Returns the size of a schedule: the number of its operations and faults.
pub fn parts(schedule: &Schedule) -> usize {
    schedule.operations.len() + schedule.removable_faults()
}

#[cfg(test)]
mod tests;
