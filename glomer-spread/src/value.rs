//! The values that a set accepts.

use glomer_runtime::Disk;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// How many arrays and objects a value may nest: the limit of `serde_json`, less the five levels of a message.
pub(super) const MAX_DEPTH: usize = 122;

/// Returns the value that other nodes load, if it differs from this one.
///
/// Panics unless all nodes load the same value, however many passed it on. A value that does not load
/// would also block all later values of its stream.
pub(super) fn altered<T: Ord + Serialize + DeserializeOwned>(value: &T) -> Option<T> {
    let loaded = reload(value);
    if loaded.cmp(value).is_eq() {
        return None;
    }
    assert!(
        reload(&loaded).cmp(&loaded).is_eq(),
        "the JSON of this `{}` loads as another value each time, so the nodes would not agree; make its \
         `Deserialize` return what its `Serialize` got",
        std::any::type_name::<T>()
    );
    Some(loaded)
}

fn reload<T: Serialize + DeserializeOwned>(value: &T) -> T {
    let loaded = Disk::reload(value).unwrap_or_else(|error| panic!("{}", error.text()));
    // A message nests the value five levels deep, which is more than an entry of the log does.
    assert!(
        Disk::check(&[[[[[value]]]]]).is_ok(),
        "the value nests more than {MAX_DEPTH} arrays and objects; flatten it"
    );
    loaded
}
