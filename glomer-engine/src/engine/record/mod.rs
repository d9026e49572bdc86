//! What a run leaves for the checks and the explanations, beside its history.

pub(super) mod hits;
pub mod impact;
pub mod journal;
pub mod problem;
pub mod shortcuts;
pub mod sightings;
pub mod stderr;
pub(super) mod step_recorder;
pub mod steps;
pub(super) mod values;
pub(super) mod warnings;
