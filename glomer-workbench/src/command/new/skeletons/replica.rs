//! A CRDT: a map whose replicas converge, in whichever order they get the changes.

// Remove this line once the methods use their parameters.
#![allow(unused_variables)]

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// One replica of the map.
#[derive(Debug)]
pub struct Map {
    // Add what the replica remembers.
}

/// What a replica sends to its peers after a write.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Change {
    // Add what the peers need.
}

impl Map {
    /// Creates an empty replica. No other replica has the same id.
    pub fn new(id: u64) -> Map {
        Map {}
    }

    /// Sets or removes a key, and returns the change for the peers.
    pub fn set(&mut self, key: String, value: Option<u64>) -> Change {
        todo!("handle a write")
    }

    /// Applies a change. Changes arrive in any order, and some more than once.
    pub fn merge(&mut self, change: Change) {
        todo!("handle the change of a peer")
    }

    /// Returns the keys with their values.
    pub fn values(&self) -> BTreeMap<String, u64> {
        BTreeMap::new()
    }
}
