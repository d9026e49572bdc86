//! Shrinks a failing run to the smallest one that fails in the same way.
//!
//! Each attempt costs a whole run, so the cheap, large steps come first:
//!
//! 1. Cut the run: keep what the reason cites, and find the shortest failing prefix.
//! 2. If much remains, try the cited operations alone with other seeds. Then look
//!    for the same failure in short runs with fewer nodes. In a consensus
//!    protocol, each removal shifts all later elections, so a long run hardly shrinks.
//! 3. Remove faults, operations, clients and nodes by delta debugging (Zeller and Hildebrandt, Simplifying and
//!    Isolating Failure-Inducing Input, 2002). Each accepted candidate is cut at its violation.
//! 4. Once little remains, try each removal with other seeds, too.
//!
//! The end of faults, the recovery time and the final phase stay, since correct nodes fail without them. The
//! smaller runs have probes only if the failure needs them, or if the probes alone show it and the cited
//! operations alone do not.
//!
//! Invariant: a candidate replaces the best script only after it has run and failed in the same
//! way, with the same ending and the same [`Identity`](crate::checks::finding::Identity), or a special case of it. So
//! shrinking can stop at any time and still return a counterexample to the same check. The result
//! is at best a local minimum: no single removal failed with the seeds that were tried.
//!
//! Candidates run in parallel, but the first failing one in their order wins, and the budget counts
//! node turns. So for deterministic nodes, the result depends on neither the thread count nor the
//! machine, unless the user or the real-time limit interrupts the search.

mod budget;
mod frequency;
mod passes;
mod race;
pub mod replays;
mod result;
mod runner;
mod short_runs;
mod suspects;

use std::time::Duration;

use glomer_engine::internal::Script;

use self::budget::Budget;
pub use self::budget::{Headway, Limits, TURNS};
pub(crate) use self::budget::{TURNS_IN_PROCESS, USUAL_LIMIT};
use self::passes::Shrinker;
pub use self::result::{NotShrunk, Shrunk, Smallest, is_complete};
pub(super) use self::runner::Base;
pub(crate) use self::short_runs::Origin;

/// Number of operations and faults that is too small to be worth a search in other runs.
const FEW_PARTS: usize = 6;
/// Number of operations and faults for which each single removal is worth its runs.
const SOME_PARTS: usize = 15;
/// Number of operations up to which removing them comes before the search in other runs.
const SOME_OPERATIONS: usize = 30;
/// Maximum number of failing short runs that are shrunk.
const MAX_SHORT_RUNS: usize = 5;
/// The search for these runs gets this many times the patience of a pass.
const SHORT_RUN_PATIENCE: u64 = 8;
/// Time for which a smaller run continues after its last operation or fault.
const REMAINING_TIME: Duration = Duration::from_millis(1);

/// Shrinks the original run, and some of the failing short runs. Returns the shrinker with the smallest result.
fn shrink<'a, T: Send>(
    original: Shrinker<'a, T>,
    budget: &mut Budget<'_>,
    mut next_short_run: impl FnMut(&mut Budget<'_>) -> Option<Shrinker<'a, T>>,
) -> Shrinker<'a, T> {
    let mut best = original;
    best.cut(budget);
    // These runs have few turns, but starting a slow program for each would leave no time for the removals.
    if best.script().operations.len() > SOME_OPERATIONS && !budget.is_slow_to_start() {
        best.redraw_cited(budget);
    }
    let is_short = best.script().operations.len() <= SOME_OPERATIONS
        || best.script().time_limit < short_runs::LENGTH / 2;
    if is_short {
        best.remove(budget);
    }

    let mut turns = budget.patience().saturating_mul(SHORT_RUN_PATIENCE);
    for _ in 0..MAX_SHORT_RUNS {
        if best.parts() <= FEW_PARTS {
            break;
        }
        let before = budget.spent();
        budget.allow(turns);
        let Some(mut other) = next_short_run(budget) else {
            break;
        };
        turns = turns.saturating_sub(budget.spent() - before);

        other.cut(budget);
        other.remove(budget);
        if other.parts() < best.parts() {
            best = other;
        }
    }

    if !is_short && best.origin.is_none() {
        best.remove(budget);
    }
    if best.parts() <= SOME_PARTS {
        best.remove_with_other_seeds(budget);
    }
    best
}

/// Returns the number of operations and faults.
pub fn parts(script: &Script) -> usize {
    script.operations.len() + script.removable_faults()
}

#[cfg(test)]
mod tests;
