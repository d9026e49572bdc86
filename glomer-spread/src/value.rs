//! The values that a set accepts.

use glomer_runtime::Disk;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Panics unless the value reaches other nodes and the disk unchanged. A value that does not load would
/// also block all later values of its stream.
pub(super) fn check<T: Ord + Serialize + DeserializeOwned>(value: &T) {
    let loaded = Disk::reload(value).unwrap_or_else(|error| panic!("{}", error.text()));
    assert!(
        loaded.cmp(value).is_eq(),
        "the JSON of this `{}` loads as another value; avoid `Some(None)`, skipped fields, and untagged \
         variants with the same JSON",
        std::any::type_name::<T>()
    );
    // A message nests the value five levels deep, which is more than an entry of the log does.
    assert!(
        Disk::check(&[[[[[value]]]]]).is_ok(),
        "the value nests more than 122 arrays and objects; flatten it"
    );
}
