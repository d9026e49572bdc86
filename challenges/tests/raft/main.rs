//! Raft as the part of another crate.

mod large;
mod owner;
mod requests;
mod stored;
mod support;
