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

    use glomer_test::replica::{Applied, Order, Replica, Rng};
    use glomer_test::{Test, faults};
    use serde::{Deserialize, Serialize};

    use super::{Change, Map};

    /// A failure prints and stores its edits.
    #[derive(PartialEq, Serialize, Deserialize)]
    struct Edit {
        key: String,
        value: Option<u64>,
    }

    fn draw(rng: &Rng) -> Edit {
        // With few keys, edits conflict often.
        let key = format!("k{}", rng.below(3));
        let value = rng.chance(0.7).then(|| rng.below(100));
        Edit { key, value }
    }

    impl Replica<Edit> for Map {
        type Update = Change;
        type Value = BTreeMap<String, u64>;

        // The others are `BySender` and `Causal`, with which each update arrives once.
        const ORDER: Order = Order::Any;

        fn new(id: u64) -> Map {
            Map::new(id)
        }

        fn edit(&mut self, edit: &Edit) -> Change {
            self.set(edit.key.clone(), edit.value)
        }

        fn apply(&mut self, change: Change) {
            self.merge(change);
        }

        fn value(&self) -> BTreeMap<String, u64> {
            self.values()
        }

        /// Each key has the value of a write that no other write of that key saw.
        fn check_value(map: &BTreeMap<String, u64>, edits: &[Applied<Edit>]) {
            for key in ["k0", "k1", "k2"] {
                let writes = || edits.iter().filter(|write| write.edit.key == key);
                let mut sources =
                    writes().filter(|write| write.edit.value == map.get(key).copied());
                let is_latest = sources.any(|source| !writes().any(|other| other.saw(source)));
                assert!(is_latest || writes().count() == 0, "{key} lost a write");
            }
        }
    }

    #[test]
    fn replicas_converge() {
        Test::replicas()
            .nemesis(faults::all())
            .run_replicas_with::<Map, _>(draw)
            .assert_valid();
    }
}
