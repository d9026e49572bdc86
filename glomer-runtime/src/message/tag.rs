//! Refuses a message whose body needs the field `type` for itself, as an enum with `#[serde(tag = "type")]` does.

use serde::Serialize;
use serde::ser::Error as _;
use serde_json::Value;

use super::types::Message;

/// Returns whether the handler of a message can read a body; `None` if that is not known.
pub type Reads = Option<fn(&Value) -> bool>;

/// Fails if the handler can read a message with its own `type`, but not with `kind`, which replaces it.
pub(super) fn check<M: Message + Serialize>(message: &M, kind: &str) -> serde_json::Result<()> {
    let Some(reads) = M::READS else {
        return Ok(());
    };
    let Ok(mut body @ Value::Object(_)) = serde_json::to_value(message) else {
        return Ok(());
    };
    let original = std::mem::replace(&mut body["type"], kind.into());
    if reads(&body) {
        return Ok(());
    }
    body["type"] = original.clone();
    // The message is malformed in another way, which its receiver reports.
    if !reads(&body) {
        return Ok(());
    }
    Err(serde_json::Error::custom(format_args!(
        "its `type` {original} would become \"{kind}\", which the handler cannot read; give the enum another \
         tag, such as `#[serde(tag = \"kind\")]`, or write a handler for each variant"
    )))
}
