//! The outcome of a run: its verdicts, their explanation, and the smallest run that fails in the
//! same way.
//!
//! Each checker reads the history and returns a [`Verdict`](crate::verdict::Verdict). The following
//! types build on each other:
//!
//! 1. [`Verdicts`](verdicts::Verdicts) has the verdicts of all checkers.
//! 2. [`Explanation`](explanation::Explanation) has the reasons of the verdicts, with the fates of
//!    messages.
//! 3. [`Results`](results::Results) has both, and the map that the command prints.
//! 4. [`Tested`](crate::Tested) has the results, the run and its plan. The judge creates it, and decides
//!    its verdict.
//! 5. The summary has the verdict on all runs of a search, and its evidence.

pub mod case;
mod coverage;
pub mod diagram;
pub mod difference;
pub mod draw;
mod evidence;
mod expectations;
pub mod explanation;
pub mod failure_kind;
pub mod failures;
mod fault_targets;
pub mod findings;
pub mod ignored_options;
pub mod incident;
mod inconclusive;
pub mod journal_body;
pub mod judge;
mod outages;
mod progress;
pub mod results;
pub mod rules;
pub mod shrink;
mod silent_nodes;
pub mod summary;
pub mod tested;
pub mod verdicts;
pub mod what_if;
pub mod wrap;
