//! The way from the input of a run to its explained verdict. Facts flow one way, as data:
//!
//! 1. A [`case`] gives the plan, which the engine runs and records.
//! 2. The [`checks`] turn the record into findings.
//! 3. The [`judge`], a pure function, turns these into a verdict.
//! 4. The [`explanation`] puts them into words and a diagram.
//! 5. The [`results`] hold all of that.
//!
//! A [`search`] does so for many seeds, and shrinks the runs that fail.

pub mod case;
pub mod checks;
pub mod explanation;
pub mod judge;
pub mod results;
pub mod search;
