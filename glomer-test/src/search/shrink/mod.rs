//! Shrinks a failing run to a small one that fails in the same way.
//!
//! No strategy suits every failure, and each could use up any budget. So shrinking proceeds in rounds. Each strategy
//! gets a slice of the budget, the cheapest first, and the slices double until the run is easy to read:
//!
//! 1. Cut the run: try a few nodes, what the reason cites, and the shortest failing prefix.
//! 2. Remove faults, operations, clients and nodes by delta debugging (Zeller and Hildebrandt, Simplifying and
//!    Isolating Failure-Inducing Input, 2002). Each accepted candidate is cut at its violation.
//! 3. Once little remains, try each removal with other seeds, too.
//! 4. Try the cited operations alone with other seeds.
//! 5. Look for the same failure in a short run with fewer nodes, and shrink that. In a consensus protocol, each removal
//!    shifts all later elections, so a long run hardly shrinks.
//!
//! A strategy keeps its turn while it makes progress. No script runs twice, so in the next round, the strategy continues
//! where it stopped.
//!
//! The end of faults, the recovery time and the final phase stay, since correct nodes fail without them. The
//! smaller runs have probes only if the failure needs them, or if the probes alone show it and the cited
//! operations alone do not.
//!
//! Invariant: a candidate replaces the best script only after it has run and shown the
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

use glomer_engine::internal::Script;

use self::passes::Shrinker;
pub use self::result::{NotShrunk, Shrunk, Smallest, is_complete};
use super::budget::Budget;
pub use super::limits::{Headway, Limits};

/// Number of operations and faults up to which a run is easy to read.
const READABLE_SIZE: usize = 6;
/// Maximum number of failing short runs that are shrunk to their end.
const MAX_SHORT_RUNS: usize = 5;
/// Time for which a smaller run continues after its last operation or fault.
const REMAINING_TIME: Duration = Duration::from_millis(1);

/// Shrinks the original run, and some of the failing short runs. Returns the shrinker with the smallest result.
fn shrink<'a, T: Send>(
    original: Shrinker<'a, T>,
    budget: &mut Budget<'_>,
    mut next_short_run: impl FnMut(&mut Budget<'_>) -> Option<Shrinker<'a, T>>,
) -> Shrinker<'a, T> {
    let limits = budget.limits();
    let mut best = original;
    let mut slice = limits.first_slice;
    let mut short_runs = 0;
    budget.note(best.script(), best.smallest.work);

    loop {
        let runs_before = budget.runs();
        best.round(budget, slice);
        if best.size() > READABLE_SIZE {
            best.redraw_cited(budget, slice / 2);
        }

        budget.allow(slice.saturating_mul(2));
        if best.size() > READABLE_SIZE
            && short_runs < MAX_SHORT_RUNS
            && let Some(mut other) = next_short_run(budget)
        {
            other.round(budget, slice);
            short_runs += usize::from(other.is_minimal);
            if other.size() < best.size() {
                best = other;
            }
        }

        let is_enough = limits.ends_when_readable && best.size() <= READABLE_SIZE;
        let has_tried_all = budget.runs() == runs_before;
        if best.is_minimal && (is_enough || has_tried_all) || budget.is_exhausted() {
            return best;
        }
        slice = slice.saturating_mul(2);
    }
}

/// Returns the size of a script: the number of its operations and faults.
pub fn parts(script: &Script) -> usize {
    script.operations.len() + script.removable_faults()
}

#[cfg(test)]
mod tests;
