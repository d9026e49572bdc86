//! Raft as the part of another crate.

mod awkward;
mod large;
mod late_greet;
mod lossy_states;
mod owner;
mod panics;
mod requests;
mod same_change;
mod seal;
mod snapshots;
mod stored;
mod support;
