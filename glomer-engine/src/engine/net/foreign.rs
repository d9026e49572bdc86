//! Reads the kind and the description of a [foreign message](glomer_runtime::Foreign) from a body,
//! which may be truncated.

use std::borrow::Cow;

use serde::Deserialize;

/// Returns the kind of the foreign message in a body, if it has one.
pub fn foreign_kind(body: &str) -> Option<String> {
    text_after(body, r#""foreign_kind":"#)
}

/// Returns the kind and the description of the foreign message in a body, or else the body.
pub fn readable(body: &str) -> Cow<'_, str> {
    let Some(kind) = foreign_kind(body) else {
        return Cow::Borrowed(body);
    };
    let description = text_after(body, r#""foreign_description":"#).unwrap_or_default();
    let text = format!("{kind} {description}");
    // A body has no raw control characters either.
    Cow::Owned(text.trim_end().replace(char::is_control, " "))
}

/// Reads the string after a key. A string cannot contain the key, since it escapes its quotes.
fn text_after(body: &str, key: &str) -> Option<String> {
    // Most bodies lack the key, and `contains` is the faster search.
    if !body.contains(key) {
        return None;
    }
    let (_, rest) = body.split_once(key)?;
    String::deserialize(&mut serde_json::Deserializer::from_str(rest)).ok()
}
