//! Writes values as JSON, and refuses those that a node could not load again.

use serde::ser::{Error as _, Serialize};
use serde_json::{Error, Result};

use crate::message::floats::Finite;

/// The deepest nesting of arrays and objects that `serde_json` reads.
const MAX_DEPTH: usize = 127;

/// `serde_json::Value` misreads an object that begins with this key.
const RESERVED: &str = r#"{"$serde_json::private::RawValue":"#;

/// Returns the JSON of a value that a node can load again.
pub(super) fn json<T: Serialize + ?Sized>(value: &T) -> Result<String> {
    let json = serde_json::to_string(&Finite(value))?;

    if json.len() > 2 * MAX_DEPTH && depth(&json) > MAX_DEPTH {
        return Err(Error::custom(format_args!(
            "it nests more than {MAX_DEPTH} arrays and objects, so the node could not load it; \
             store a flatter value"
        )));
    }
    if json.contains(RESERVED) {
        return Err(Error::custom(
            "it has a key that `serde_json` reserves, so the node could not load it",
        ));
    }
    Ok(json)
}

/// Returns the deepest nesting of arrays and objects in a JSON text.
fn depth(json: &str) -> usize {
    let mut depth = 0;
    let mut deepest = 0;
    let mut is_in_string = false;
    let mut bytes = json.bytes();
    while let Some(byte) = bytes.next() {
        match (byte, is_in_string) {
            (b'"', _) => is_in_string = !is_in_string,
            (b'\\', true) => _ = bytes.next(),
            (b'[' | b'{', false) => {
                depth += 1;
                deepest = deepest.max(depth);
            }
            (b']' | b'}', false) => depth -= 1,
            _ => {}
        }
    }
    deepest
}
