//! `glomer challenge`.

mod contract;
mod extra_runs;
mod lessons;
mod loops;
mod slow;
mod worst_cases;
