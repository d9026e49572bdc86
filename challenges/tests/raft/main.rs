//! Raft as the part of another crate.

mod awkward;
mod large;
mod late_greet;
mod long_entries;
mod lossy_states;
mod lost_disks;
mod owner;
mod panics;
mod requests;
mod same_change;
mod seal;
mod snapshots;
mod stored;
mod storms;
mod support;
mod wire;
