//! Raft as the part of another crate.

mod awkward;
mod greetings;
mod large;
mod long_entries;
mod lossy_states;
mod lost_disks;
mod owner;
mod panics;
mod repeated_changes;
mod requests;
mod seal;
mod snapshots;
mod stored;
mod storms;
mod support;
mod wire;
