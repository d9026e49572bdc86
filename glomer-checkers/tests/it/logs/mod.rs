//! Logs of other systems.

mod coarse_times;
pub(crate) mod forms;
mod meanings;
mod missing_results;
mod reading;
mod support;
