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
//! 4. [`Tested`](crate::Tested) has the results, the run and its plan.

#[cfg(feature = "command")]
pub(crate) mod case;
pub mod diagram;
pub mod difference;
pub mod explanation;
pub(crate) mod failure_kind;
pub mod failures;
pub(crate) mod inconclusive;
pub(crate) mod journal_body;
mod outages;
pub mod results;
pub mod shrink;
mod silent_nodes;
pub(crate) mod tested;
pub mod verdicts;
pub(crate) mod what_if;
pub(crate) mod wrap;
