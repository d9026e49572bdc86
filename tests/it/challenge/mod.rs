//! `glomer challenge`.

mod contract;
mod extra_runs;
mod loops;
mod slow;
mod worst_cases;
