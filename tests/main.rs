//! Tests that need the whole workspace: real processes, stored data, documentation.

mod always;
mod clock;
mod cluster;
mod disk;
mod explained;
mod failing;
#[allow(dead_code, reason = "the program also has a `main`")]
#[path = "nodes/flood.rs"]
mod flood;
mod life;
mod place;
mod public_names;
mod readme;
mod reference;
mod replay;
mod same_run;
mod shared_builds;
mod stdio;
mod stored;
mod terminal;
mod timeouts;
mod virtual_time;
mod what_if;
mod why;
