//! The outcome of a run: its verdicts, their explanation, and the smallest run that fails in the
//! same way.
//!
//! Facts flow one way, as data:
//!
//! 1. The [checks] turn the record of a run into [findings](finding::Finding).
//! 2. The [judge](judge::judge), a pure function, turns these into a [judgement](judge::Judgement).
//! 3. [`Results`](results::Results) has the judgement in words, and the map that the command prints.
//! 4. [`Tested`](crate::Tested) has the results, the run and its plan.
//! 5. A [search](search::search) adds its runs to a [summary](summary::Summary), which has the verdict on all.

pub mod answers;
pub mod case;
pub mod checks;
mod coverage;
pub mod diagram;
pub mod difference;
pub mod draw;
pub mod ending;
mod evidence;
mod expectations;
pub mod explanation;
pub mod failures;
pub mod finding;
pub mod ignored_options;
pub mod incident;
pub mod journal_body;
pub mod judge;
mod judged;
pub mod recalled;
pub mod results;
pub mod rules;
pub mod search;
pub mod shrink;
pub(crate) mod states;
pub mod summary;
pub mod tested;
mod traffic;
pub mod verdicts;
pub mod what_if;
pub mod wrap;
