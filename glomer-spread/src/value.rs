//! The values that a set accepts.

use glomer_runtime::{Disk, Error};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::news::json_len;

/// How many arrays and objects a value may nest: the limit of `serde_json`, less the five levels of a message.
pub(super) const MAX_DEPTH: usize = 122;

/// Returns the value that other nodes load, if it differs from this one.
///
/// Fails unless all nodes load the same value, however many passed it on. A value that does not load, or
/// has more than `max_bytes`, would also block all later values of its stream.
pub(super) fn altered<T>(value: &T, max_bytes: usize) -> Result<Option<T>, Error>
where
    T: Ord + Serialize + DeserializeOwned,
{
    let loaded = reload(value, max_bytes)?;
    if loaded.cmp(value).is_eq() {
        return Ok(None);
    }
    if reload(&loaded, max_bytes)?.cmp(&loaded).is_ne() {
        return Err(Error::abort(format!(
            "the JSON of this `{}` loads as another value each time, so the nodes would not agree; make its \
             `Deserialize` return what its `Serialize` got",
            std::any::type_name::<T>()
        )));
    }
    Ok(Some(loaded))
}

fn reload<T: Serialize + DeserializeOwned>(value: &T, max_bytes: usize) -> Result<T, Error> {
    let bytes = json_len(value);
    if bytes > max_bytes {
        return Err(Error::malformed_request(format!(
            "the value has {bytes} bytes in the JSON that nodes exchange, and the limit is {max_bytes}; \
             split it, or raise GLOMER_MAX_LINE on all nodes, or over NATS, `max_payload`"
        )));
    }
    let loaded = Disk::reload(value)?;
    // A message nests the value five levels deep, which is more than an entry of the log does.
    if bytes > 2 * MAX_DEPTH && Disk::check(&[[[[[value]]]]]).is_err() {
        return Err(Error::malformed_request(format!(
            "the value nests more than {MAX_DEPTH} arrays and objects; flatten it"
        )));
    }
    Ok(loaded)
}
