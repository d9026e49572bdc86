//! `glomer challenge`.

mod contract;
mod extra_runs;
mod slow;
