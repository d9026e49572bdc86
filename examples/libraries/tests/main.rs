//! Searches for the findings of `docs/findings.md`, their controls, and reproductions without Glomer.

mod alone;
mod chores;
mod findings;
mod searches;
