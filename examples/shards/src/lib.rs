//! A sharded store of lists, whose appends take effect exactly once while shards move.
//! `docs/how-to/roles-and-retries.md` explains it.
//!
//! The first node is the [`controller`], and the others are [`server`]s. [`workload`] contains the clients,
//! which retry, and the check.

pub mod controller;
pub mod server;
pub mod workload;

use glomer_runtime::prelude::*;

pub use controller::Controller;
pub use server::{Bug, Server};
pub use workload::Shards;

/// The number of shards.
pub const SHARDS: usize = 3;

/// Returns the program of the node with this index.
pub fn program(node: usize) -> Program {
    match node {
        0 => Program::of::<Controller>(),
        _ => Program::of::<Server>(),
    }
}

/// Returns the shard that holds a key.
pub fn shard_of(key: usize) -> usize {
    key % SHARDS
}
