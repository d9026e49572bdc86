//! Searches over seeds, and shrinking.

mod choices;
mod drawing;
mod invariants;
mod results;
mod shrinking;
mod slow;
