//! A CRDT: a map in which the last write of each key wins.
//!
//! To test a library instead, add it to `Cargo.toml`, and implement `Replica` for a type that wraps it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// One replica of the map.
#[derive(Debug)]
pub struct Map {
    id: u64,
    /// The winning change of each key. A removal stays, so that older changes lose against it.
    changes: BTreeMap<String, Change>,
}

/// What a replica sends to its peers after a write.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Change {
    key: String,
    value: Option<u64>,
    /// The highest version wins. Its second part, the id of the replica, breaks ties.
    version: (u64, u64),
}

impl Map {
    /// Creates an empty replica. No other replica has the same id.
    pub fn new(id: u64) -> Map {
        let changes = BTreeMap::new();
        Map { id, changes }
    }

    /// Sets or removes a key, and returns the change for the peers.
    pub fn set(&mut self, key: String, value: Option<u64>) -> Change {
        let count = self.changes.get(&key).map_or(0, |last| last.version.0);
        let change = Change {
            key,
            value,
            version: (count + 1, self.id),
        };
        self.merge(change.clone());
        change
    }

    /// Applies a change. Changes arrive in any order, and some more than once.
    pub fn merge(&mut self, change: Change) {
        let last = self.changes.get(&change.key);
        if last.is_none_or(|last| last.version < change.version) {
            self.changes.insert(change.key.clone(), change);
        }
    }

    /// Returns the keys with their values.
    pub fn values(&self) -> BTreeMap<String, u64> {
        let entry = |change: &Change| Some((change.key.clone(), change.value?));
        self.changes.values().filter_map(entry).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use glomer_test::replica::{Order, Replica, Rng};
    use glomer_test::{Test, faults};

    use super::{Change, Map};

    impl Replica for Map {
        type Update = Change;
        type Value = BTreeMap<String, u64>;

        // The others are `BySender` and `Causal`, with which each update arrives once.
        const ORDER: Order = Order::Any;

        fn new(id: u64) -> Map {
            Map::new(id)
        }

        fn edit(&mut self, rng: &Rng) -> Change {
            // With few keys, edits conflict often.
            let key = format!("k{}", rng.below(3));
            self.set(key, rng.chance(0.7).then(|| rng.below(100)))
        }

        fn apply(&mut self, change: Change) {
            self.merge(change);
        }

        fn value(&self) -> BTreeMap<String, u64> {
            self.values()
        }
    }

    #[test]
    fn replicas_converge() {
        Test::replicas()
            .nemesis(faults::all())
            .run_replicas::<Map>()
            .assert_valid();
    }
}
